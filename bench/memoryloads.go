package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// loadPartitions is the size of the topic under memoryLoads.
const loadPartitions = 500

// memoryLoad is clients that would take much memory of a node without a budget.
type memoryLoad struct {
	name string
	// prepare builds the requests. run sends them until its context ends.
	prepare func(context.Context, target) (run func(context.Context), err error)
}

var memoryLoads = []memoryLoad{
	{"300 unauthenticated ApiVersions of 500 kB", manyTags},
	{"Produce of 30 MB without an ACL", manyPartitions},
	{"20 unfinished requests of 100 MB", unfinished(20, 100_000_000)},
	{"1,000 unfinished requests of 1 MB", unfinished(1000, 1_000_000)},
	{"OffsetFetch that repeats a group", repeatedGroup},
	{"ShareFetch of 300,000 partitions", shareFetchOf(300_000)},
	{"ShareFetch of 24,000 partitions, within the limit", shareFetchOf(24_000)},
	{"denied group names of 32 kB", deniedNames},
	{"500 clients that read no responses", unreadResponses},
	{"abandoned long polls", abandonedPolls},
	{"200 producers of 1 MB batches", largeBatches},
	{"100 producers of batches that decompress to 64 MB", compressedBatches},
	{"4,000 idle connections", idleConnections},
}

// allLoads has the goal for memory only: it saturates the CPU, which quotas limit and no budget.
var allLoads = memoryLoad{"all loads at once", together}

func together(ctx context.Context, t target) (func(context.Context), error) {
	var runs []func(context.Context)
	for _, l := range memoryLoads {
		run, err := l.prepare(ctx, t)
		if err != nil {
			return nil, err
		}
		runs = append(runs, run)
	}
	return func(ctx context.Context) {
		var wg sync.WaitGroup
		for _, run := range runs {
			wg.Go(func() { run(ctx) })
		}
		wg.Wait()
	}, nil
}

// clients is connections that each repeat a step. One that fails connects again.
type clients struct {
	count        int
	addr         string
	authenticate bool
	pause        time.Duration // after each step
	step         func(net.Conn) error
}

func (x clients) run(ctx context.Context) {
	var wg sync.WaitGroup
	for i := range x.count {
		wg.Go(func() {
			sleep(ctx, time.Second*time.Duration(i)/time.Duration(x.count))
			for ; ctx.Err() == nil; sleep(ctx, time.Second) {
				x.connection(ctx)
			}
		})
	}
	wg.Wait()
}

// connection returns when the node or the step has closed it.
func (x clients) connection(ctx context.Context) {
	c, err := connect(ctx, x.addr)
	if err != nil {
		return
	}
	defer c.Close()
	if x.authenticate {
		handshake := &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}
		plain := &kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte("\x00app\x00bench")}
		if err = exchange(frameOf(handshake))(c); err == nil {
			err = exchange(frameOf(plain))(c)
		}
	}
	for err == nil && x.step(c) == nil {
		sleep(ctx, x.pause)
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// exchange is the step that sends a request and reads its response.
func exchange(frame []byte) func(net.Conn) error {
	return func(c net.Conn) error {
		var size [4]byte
		_, err := c.Write(frame)
		if err == nil {
			_, err = io.ReadFull(c, size[:])
		}
		if err == nil {
			_, err = io.CopyN(io.Discard, c, int64(binary.BigEndian.Uint32(size[:])))
		}
		return err
	}
}

// sendOnly is the step that reads nothing.
func sendOnly(b []byte) func(net.Conn) error {
	return func(c net.Conn) error { _, err := c.Write(b); return err }
}

// withBody is the frame of req with other bytes in place of its last n.
func withBody(req kmsg.Request, n int, parts ...[]byte) []byte {
	frame := frameOf(req)
	frame = append(frame[:len(frame)-n], bytes.Join(parts, nil)...)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

func manyTags(_ context.Context, t target) (func(context.Context), error) {
	req := &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "a", ClientSoftwareVersion: "1"}
	for tag := range uint32(130_000) {
		req.UnknownTags.Set(tag, nil)
	}
	return clients{count: 300, addr: t.sasl, pause: time.Second, step: exchange(frameOf(req))}.run, nil
}

func manyPartitions(_ context.Context, t target) (func(context.Context), error) {
	const partitions = 5_000_000
	req := &kmsg.ProduceRequest{Version: 9, Acks: 1}
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: topic}}
	// The frame ends with the empty array of partitions and the tags of the topic and the request.
	frame := withBody(req, 3, binary.AppendUvarint(nil, partitions+1), make([]byte, 6*partitions+2))
	x := clients{count: 1, addr: t.sasl, authenticate: true, pause: time.Second, step: exchange(frame)}
	return x.run, nil
}

func unfinished(count, size int) func(context.Context, target) (func(context.Context), error) {
	return func(_ context.Context, t target) (func(context.Context), error) {
		most := make([]byte, size/100*99)
		binary.BigEndian.PutUint32(most, uint32(size))
		return clients{count: count, addr: t.open, step: exchange(most)}.run, nil
	}
}

func repeatedGroup(ctx context.Context, t target) (func(context.Context), error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(t.open))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	var offsets kadm.Offsets
	for p := range int32(loadPartitions) {
		offsets.AddOffset(topic, p, 0, -1)
	}
	req := &kmsg.OffsetFetchRequest{Version: 8}
	for range 100_000 {
		req.Groups = append(req.Groups, kmsg.OffsetFetchRequestGroup{Group: "g"})
	}
	x := clients{count: 1, addr: t.open, pause: time.Second, step: exchange(frameOf(req))}
	return x.run, kadm.NewClient(client).CommitAllOffsets(ctx, "g", offsets)
}

func shareFetchOf(partitions int32) func(context.Context, target) (func(context.Context), error) {
	return func(_ context.Context, t target) (func(context.Context), error) {
		step := exchange(shareFetchFrame(partitions))
		return clients{count: 1, addr: t.open, pause: time.Second, step: step}.run, nil
	}
}

func shareFetchFrame(partitions int32) []byte {
	req := kmsg.NewPtrShareFetchRequest()
	req.Version, req.GroupID, req.MemberID = 1, kmsg.StringPtr("g"), kmsg.StringPtr("m")
	req.MaxBytes, req.MaxRecords = 1<<20, 500
	req.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: [16]byte{1}}}
	for p := range partitions {
		partition := kmsg.ShareFetchRequestTopicPartition{Partition: p}
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, partition)
	}
	return frameOf(req)
}

func deniedNames(_ context.Context, t target) (func(context.Context), error) {
	names := 0
	return clients{count: 1, addr: t.sasl, authenticate: true, step: func(c net.Conn) error {
		names++
		req := &kmsg.FindCoordinatorRequest{CoordinatorKey: fmt.Sprintf("%032000d", names)}
		return exchange(frameOf(req))(c)
	}}.run, nil
}

// unreadResponses has each response list all partitions, in 13 kB.
func unreadResponses(_ context.Context, t target) (func(context.Context), error) {
	frame := frameOf(&kmsg.MetadataRequest{Version: 9})
	poll := longPoll(1)
	return clients{count: 500, addr: t.open, pause: time.Minute, step: func(c net.Conn) error {
		// The poll comes first, so the responses stay in the node and not in the kernel's buffers.
		for err := sendOnly(poll)(c); ; err = sendOnly(frame)(c) {
			if err != nil {
				return err
			}
			time.Sleep(250 * time.Millisecond)
		}
	}}.run, nil
}

func abandonedPolls(_ context.Context, t target) (func(context.Context), error) {
	poll := longPoll(loadPartitions - 1)
	return clients{count: 100, addr: t.open, step: func(c net.Conn) error {
		defer c.Close()
		for range 10 {
			if err := sendOnly(poll)(c); err != nil {
				return err
			}
			time.Sleep(50 * time.Millisecond)
		}
		return io.EOF
	}}.run, nil
}

// produceTo is a Produce for a partition that is not the other client's.
func produceTo(batch []byte) []byte {
	partitions := []kmsg.ProduceRequestTopicPartition{{Partition: 1, Records: batch}}
	topics := []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}}
	return frameOf(&kmsg.ProduceRequest{Version: 9, Acks: 1, TimeoutMillis: 30_000, Topics: topics})
}

func largeBatches(_ context.Context, t target) (func(context.Context), error) {
	step := exchange(produceTo(rawBatch(1_000_000)))
	return clients{count: 200, addr: t.open, pause: time.Second, step: step}.run, nil
}

func compressedBatches(_ context.Context, t target) (func(context.Context), error) {
	const header, attributesAt = 61, 22
	plain := rawBatch(64_000_000)
	compressor, err := kgo.DefaultCompressor(kgo.ZstdCompression())
	if err != nil {
		return nil, err
	}
	records, codec := compressor.Compress(new(bytes.Buffer), plain[header:])
	batch := append(plain[:header:header], records...)
	batch[attributesAt] = byte(codec)
	binary.BigEndian.PutUint32(batch[8:], uint32(len(batch)-12))
	binary.BigEndian.PutUint32(batch[17:], crc32.Checksum(batch[batchBodyFrom:], castagnoli))
	step := exchange(produceTo(batch))
	return clients{count: 100, addr: t.open, pause: time.Second, step: step}.run, nil
}

func idleConnections(_ context.Context, t target) (func(context.Context), error) {
	step := exchange(frameOf(&kmsg.ApiVersionsRequest{}))
	return clients{count: 4000, addr: t.open, pause: time.Minute, step: step}.run, nil
}

// longPoll is a Fetch that waits five minutes, on partitions that are not the other client's.
func longPoll(partitions int32) []byte {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxWaitMillis, req.MinBytes, req.SessionEpoch = 12, 300_000, 1, -1
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic}}
	for index := int32(1); index <= partitions; index++ {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition = index
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, p)
	}
	return frameOf(req)
}
