package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// namesPerTopic makes a request that creates 10,000 topics name 250,000. Both are the limits.
const namesPerTopic = 25

func longestTurnRow() row {
	wait := figure{"longest wait of another client", "ms", worst.of}
	r := row{
		Name: "longest turn, CreateTopics", section: &sizeSection, measure: measureLongestTurn,
		Partitions: 10_000, For: 2 * time.Second, fresh: true, alone: true, last: true,
		figures: []figure{wait}, goals: []goal{below(wait, 50)},
	}
	r.limitBy(measureBesideDecoding, wait)
	return r
}

// measureLongestTurn sends the largest legal CreateTopics. The pings go on for a while after the
// response, when the broker creates the logs.
func measureLongestTurn(ctx context.Context, t *trial) ([]result, error) {
	create := largestCreateTopics(t.row)
	var response []byte
	results, err := t.pingDuring(ctx, func(c net.Conn) (err error) {
		response, err = exchangeFrames(c, create)
		sleep(ctx, t.row.For)
		return err
	})
	if err != nil {
		return nil, err
	}
	return results, checkCreated(response, t.row.Partitions)
}

// measureBesideDecoding sends the same request to a bare broker, which only decodes it.
func measureBesideDecoding(ctx context.Context, t *trial) ([]result, error) {
	create := largestCreateTopics(t.row)
	return t.onBare(ctx, func(bare *trial) ([]result, error) {
		if err := bare.cluster.createTopic(ctx, &row{}); err != nil {
			return nil, err
		}
		return bare.pingDuring(ctx, func(c net.Conn) error {
			_, err := exchangeFrames(c, create)
			sleep(ctx, t.row.For)
			return err
		})
	})
}

func largestCreateTopics(r *row) []byte {
	req := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 60_000}
	for i := range namesPerTopic * r.Partitions {
		req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{
			Topic: fmt.Sprint("turn-", i), NumPartitions: 1, ReplicationFactor: 1,
		})
	}
	return frameOf(req)
}

// pingDuring sends ApiVersions each millisecond while work uses another connection. The longest
// wait for a response is an upper bound of the loop's longest turn.
func (t *trial) pingDuring(ctx context.Context, work func(net.Conn) error) ([]result, error) {
	var conns [2]net.Conn
	for i := range conns {
		c, err := net.Dial("tcp", t.cluster.nodes[0].Addr)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		defer context.AfterFunc(ctx, func() { c.Close() })()
		conns[i] = c
	}
	ping, ended := frameOf(&kmsg.ApiVersionsRequest{}), make(chan error, 1)
	go func() { ended <- work(conns[0]) }()
	var r result
	for ; r.Count == 0 || len(ended) == 0; r.Count++ {
		began := time.Now()
		if _, err := exchangeFrames(conns[1], ping); err != nil {
			return nil, err
		}
		r.WorstMs = max(r.WorstMs, ms(time.Since(began)))
		sleep(ctx, time.Millisecond)
	}
	return []result{r}, <-ended
}

func exchangeFrames(c net.Conn, request []byte) ([]byte, error) {
	var size uint32
	_, err := c.Write(request)
	if err = errors.Join(err, binary.Read(c, binary.BigEndian, &size)); err != nil {
		return nil, err
	}
	response := make([]byte, size)
	_, err = io.ReadFull(c, response)
	return response, err
}

func checkCreated(response []byte, want int) error {
	const header = 5
	resp, created := kmsg.CreateTopicsResponse{Version: 7}, 0
	if err := resp.ReadFrom(response[header:]); err != nil {
		return err
	}
	for i := range resp.Topics {
		if resp.Topics[i].ErrorCode == 0 {
			created++
		}
	}
	if created < want {
		return fmt.Errorf("CreateTopics created %d topics, want %d", created, want)
	}
	return nil
}
