package main

import (
	"encoding/binary"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A bare broker has two ways to deliver records. It relays the objects of a remote store to one
// stock consumer, and it pushes new batches to the consumers of the mixed load.

const (
	chunkSize   = mib // a stock consumer asks for so much
	chunksAhead = 8
)

// readObjects begins to read the objects in order. Each chunk is whole batches with a good CRC, and
// is valid until the next one is received.
func (b *bare) readObjects() <-chan []byte {
	chunks := make(chan []byte, chunksAhead)
	go func() {
		defer close(chunks)
		ring := make([][chunkSize]byte, chunksAhead+2)
		var rest []byte // the start of a batch, after the last chunk
		turn := 0
		for _, name := range b.Objects {
			object := openObject(name)
			for err := error(nil); err == nil; {
				buf := ring[turn%len(ring)][:]
				kept, n := copy(buf, rest), 0
				n, err = io.ReadFull(object, buf[kept:])
				end := checkBatches(buf[:kept+n])
				if rest = buf[end : kept+n]; end > 0 {
					chunks <- buf[:end]
					turn++
				} else if len(rest) > 0 {
					log.Fatalf("%s has no whole batch in %d bytes: %v", name, len(rest), err)
				}
			}
			object.Close()
		}
	}()
	return chunks
}

func openObject(name string) io.ReadCloser {
	if !strings.HasPrefix(name, "http") {
		file, err := os.Open(name)
		must("opening an object", err)
		return file
	}
	resp, err := http.Get(name)
	must("downloading an object", err)
	if resp.StatusCode != http.StatusOK {
		log.Fatalf("downloading an object: %s", resp.Status)
	}
	return resp.Body
}

// checkBatches returns the end of the whole batches in p.
func checkBatches(p []byte) (end int) {
	const lengthAt, lengthEnd = 8, 12
	for len(p)-end >= lengthEnd {
		next := end + lengthEnd + int(binary.BigEndian.Uint32(p[end+lengthAt:]))
		if next > len(p) {
			break
		}
		checkCRC(p[end:next])
		end = next
	}
	return end
}

// fetch responds with the next chunk, whatever the request's offset is.
func (b *bare) fetch(req *kmsg.FetchRequest, correlation []byte, to *bareConn, out *outbox) {
	chunk, isThere := <-b.chunks()
	if !isThere {
		time.Sleep(time.Duration(req.MaxWaitMillis) * time.Millisecond)
	}
	partitions := []kmsg.FetchResponseTopicPartition{kmsg.NewFetchResponseTopicPartition()}
	frame := responseFrame(correlation, &kmsg.FetchResponse{
		Version: req.Version, Topics: []kmsg.FetchResponseTopic{{Topic: topic, Partitions: partitions}},
	})
	// The frame ends with the length of the records, and the tags of partition, topic and response.
	var tags [3]byte
	head := binary.AppendUvarint(frame[:len(frame)-1-len(tags)], uint64(len(chunk)+1))
	out.send(to, withSize(head, len(chunk)+len(tags)), chunk, tags[:])
}

// deliveryFrame has a partition and a batch.
func deliveryFrame(partition int32, batch []byte) []byte {
	frame := binary.BigEndian.AppendUint32(make([]byte, 4, 8+len(batch)), uint32(partition))
	return withSize(append(frame, batch...), 0)
}

// subscribe is joinGroups for bare brokers. Each consumer has a connection to each node, and sends
// a request after each response, as it would to fetch.
func (x *mixed) subscribe() {
	for consumer := range mixedGroups * mixedMembers {
		request := withSize([]byte{0, 0, 0, 0, subscribeKey >> 8, 0, byte(consumer)}, 0)
		for node := range x.Addrs {
			link := newBareConn(x.connect(int32(node)))
			// The response to a second request shows that the node has the first.
			_, err := link.conn.Write(request)
			must("subscribing", err)
			_, err = exchangeFrames(link.conn, frameOf(&kmsg.ApiVersionsRequest{}))
			must("subscribing", err)
			go link.read(func(_ *bareConn, frame []byte, out *outbox) {
				partition, offset := binary.BigEndian.Uint32(frame[4:]), binary.BigEndian.Uint64(frame[8:])
				x.receive(consumer/mixedMembers, int32(partition), int64(offset), time.Now())
				out.send(link, request)
			})
		}
	}
}
