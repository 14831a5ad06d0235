package main

import (
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"log"
	"net"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// bare is the least that passes for a broker. It checks a batch's CRC, decompresses it, sends it to
// the other nodes and appends it to a file. It responds when all nodes have written the batch, and
// have fsynced it if the topic says so. It has no index, no metadata log and no error handling.
//
// The ceiling does less: it serves only pre-built requests, on one node and without fsync.
type bare struct {
	bareConfig
	logs      []*bareLog
	syncer    *bareSyncer // nil without flush.messages
	followers func() []*bareFollower
	chunks    func() <-chan []byte
	consumers [mixedGroups * mixedMembers]atomic.Pointer[bareConn]
}

// serveBare is the process of a bare broker.
func serveBare(arg string) {
	b := new(bare)
	must("reading the configuration", json.Unmarshal([]byte(arg), &b.bareConfig))
	for p := range b.Partitions {
		b.logs = append(b.logs, newBareLog(&b.bareConfig, p))
	}
	if b.Flush {
		b.syncer = newBareSyncer(&b.bareConfig, b.logs)
	}
	b.followers, b.chunks = sync.OnceValue(b.dialFollowers), sync.OnceValue(b.readObjects)
	if b.TLSAddrs != nil {
		own, err := tls.LoadX509KeyPair(b.Certificate, b.Certificate)
		must("reading the certificate", err)
		secure, err := net.Listen("tcp", b.TLSAddrs[b.Index])
		must("listening", err)
		go b.accept(secure, &tls.Config{Certificates: []tls.Certificate{own}})
	}
	plain, err := net.Listen("tcp", b.Addrs[b.Index])
	must("listening", err)
	b.accept(plain, nil)
}

func (b *bare) accept(l net.Listener, secure *tls.Config) {
	for {
		conn, err := l.Accept()
		must("accepting", err)
		if conn = withRawCalls(conn); secure != nil {
			conn = tls.Server(conn, secure)
		}
		go newBareConn(conn).read(b.onRequest)
	}
}

// The keys of requests that only bare brokers know.
const (
	// copyKey marks a request that a leader has passed on. The low byte is the original key.
	copyKey = 0x4000
	// subscribeKey is followed by one byte, the number of a consumer of the mixed load.
	subscribeKey = 0x2000
)

// onRequest gets a frame with its size.
func (b *bare) onRequest(from *bareConn, frame []byte, out *outbox) {
	key := int16(binary.BigEndian.Uint16(frame[4:]))
	if key == subscribeKey {
		b.consumers[frame[6]].Store(from)
		return
	}
	req, correlation := parseRequest(key&^copyKey, frame)
	r := new(bareReply)
	r.waits.Store(1)
	isCopy := key&copyKey != 0
	if k := kmsg.Key(key); k == kmsg.Produce || k == kmsg.OffsetFetch {
		binary.BigEndian.PutUint16(frame[4:], uint16(key|copyKey))
		for _, f := range b.followers() {
			f.send(frame, r, out)
		}
		if from.in.Buffered() == 0 {
			out.flush() // the followers work while this node does
		}
	}
	switch req := req.(type) {
	case *kmsg.ProduceRequest:
		r.add(responseFrame(correlation, b.produce(req, isCopy, r)), from)
		if b.syncer != nil {
			b.syncer.await(r)
		}
	case *kmsg.FetchRequest:
		b.fetch(req, correlation, from, out)
	default:
		r.add(responseFrame(correlation, b.describe(req)), from)
	}
	r.release(out)
}

func (b *bare) produce(req *kmsg.ProduceRequest, isCopy bool, r *bareReply) kmsg.Response {
	partitions := req.Topics[0].Partitions
	written := make([]kmsg.ProduceResponseTopicPartition, len(partitions))
	for i, p := range partitions {
		checkCRC(p.Records)
		if !isCopy {
			decompress(p.Records)
		}
		written[i].Partition, written[i].BaseOffset = p.Partition, b.logs[p.Partition].append(p.Records)
		for member := int(p.Partition) % mixedMembers; member < len(b.consumers); member += mixedMembers {
			if consumer := b.consumers[member].Load(); consumer != nil && !isCopy {
				r.add(deliveryFrame(p.Partition, p.Records), consumer)
			}
		}
	}
	if b.syncer != nil {
		b.syncer.write(partitions)
	}
	return &kmsg.ProduceResponse{
		Version: req.Version, Topics: []kmsg.ProduceResponseTopic{{Topic: topic, Partitions: written}},
	}
}

// The positions of fields in a batch.
const batchCRCAt, batchCodecAt, batchLastDeltaAt, batchRecordsAt = 17, 22, 23, 61

func checkCRC(batch []byte) {
	want := binary.BigEndian.Uint32(batch[batchCRCAt:])
	if crc32.Checksum(batch[batchBodyFrom:], castagnoli) != want {
		log.Fatal("a batch fails its CRC")
	}
}

func decompress(batch []byte) {
	const codecBits = 7
	if codec := kgo.CompressionCodecType(batch[batchCodecAt] & codecBits); codec != kgo.CodecNone {
		d := decompressors.Get().(*decompressor)
		defer decompressors.Put(d)
		must("decompressing", d.run(codec, batch[batchRecordsAt:]))
	}
}

// bareReply is frames that leave when the last of several events has happened. Each source of
// events reports them in the order of the requests, so the responses keep that order.
type bareReply struct {
	waits  atomic.Int32
	frames [][]byte
	links  []*bareConn // of each frame
}

func (r *bareReply) add(frame []byte, to *bareConn) {
	r.frames, r.links = append(r.frames, frame), append(r.links, to)
}

func (r *bareReply) release(out *outbox) {
	if r.waits.Add(-1) == 0 {
		for i, frame := range r.frames {
			out.send(r.links[i], frame)
		}
	}
}

// bareFollower is the connection to another node, which responds to each request in order.
type bareFollower struct {
	mu      sync.Mutex
	link    *bareConn
	waiting chan *bareReply
}

func (b *bare) dialFollowers() (followers []*bareFollower) {
	const mostInFlight = 4096
	for i, addr := range b.Addrs {
		if i == b.Index {
			continue
		}
		conn, err := net.Dial("tcp", addr)
		must("dialing a follower", err)
		link := newBareConn(withRawCalls(conn))
		f := &bareFollower{link: link, waiting: make(chan *bareReply, mostInFlight)}
		go f.link.read(func(_ *bareConn, _ []byte, out *outbox) { (<-f.waiting).release(out) })
		followers = append(followers, f)
	}
	return followers
}

func (f *bareFollower) send(frame []byte, r *bareReply, out *outbox) {
	r.waits.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting <- r
	out.send(f.link, frame)
}
