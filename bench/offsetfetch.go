package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

const (
	offsetFetchVersion = 7 // the last with one group
	committedOffset    = 1
)

// offsetFetchRows read committed offsets on three nodes. Before lockstepd responds, its followers
// confirm that it is still the coordinator. Apache Kafka responds at once.
func offsetFetchRows() []row {
	rows := []row{
		{Name: "offset fetches, 3 nodes, 1 client", Connections: 1},
		{Name: "offset fetches, 3 nodes, 16 clients", Connections: 16},
	}
	for i := range rows {
		r := &rows[i]
		r.section, r.peers, r.warmed, r.measure = &threeNodeSection, kafkaOnly, true, measureWrites
		r.Kind, r.nodes, r.For, r.Bytes = offsetFetchKind, 3, burst, 16*1024*mib
		r.figures = []figure{operationRate, cpuPerOperation}
		r.goals = []goal{nearLimit(operationRate)}
		r.limitByBare(operationRate, cpuPerOperation)
	}
	return rows
}

// fetchOffsets has a group for each client, and one pre-built request in flight for it.
func fetchOffsets(j job) result {
	var clients []func() int64
	for i := range j.Row.Connections {
		group, addr := fmt.Sprint("bench-", i), j.Addrs[i%len(j.Addrs)]
		if !j.Bare {
			addr = j.commitOnce(group)
		}
		c, err := net.Dial("tcp", addr)
		must("dialing the coordinator", err)
		defer c.Close()
		responses := bufio.NewReader(c)
		frame := frameOf(&kmsg.OffsetFetchRequest{
			Version: offsetFetchVersion, Group: group, RequireStable: true,
			Topics: []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{0}}},
		})
		clients = append(clients, func() int64 {
			_, err := c.Write(frame)
			must("sending OffsetFetch", err)
			checkFetchedOffset(readAnswer(responses))
			return operationBytes
		})
	}
	return j.repeat(clients)
}

// commitOnce gives a group its offset, and returns the address of its coordinator.
func (j *job) commitOnce(group string) (addr string) {
	client := j.client(retryEvery(10 * time.Millisecond)...)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	admin := kadm.NewClient(client)
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, committedOffset, -1)
	must(j.Row.Name, harness.Poll(ctx, "the coordinator", func() error {
		err := admin.CommitAllOffsets(ctx, group, offsets)
		found := admin.FindGroupCoordinators(ctx, group)[group]
		addr = net.JoinHostPort(found.Host, fmt.Sprint(found.Port))
		return errors.Join(err, found.Err)
	}))
	return addr
}

func checkFetchedOffset(answer []byte) {
	const header = 5 // the correlation id and the tags
	resp := kmsg.OffsetFetchResponse{Version: offsetFetchVersion}
	must("reading OffsetFetch", resp.UnsafeReadFrom(answer[header:]))
	if !slices.ContainsFunc(resp.Topics, func(t kmsg.OffsetFetchResponseTopic) bool {
		return t.Partitions[0].Offset == committedOffset
	}) {
		log.Fatalf("OffsetFetch returned %+v", resp)
	}
}
