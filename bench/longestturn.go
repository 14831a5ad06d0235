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
	return row{
		Name: "longest turn, CreateTopics", section: &sizeSection, measure: measureLongestTurn,
		Partitions: 10_000, For: 2 * time.Second, fresh: true, alone: true, last: true,
		figures: []figure{wait}, goals: []goal{below(wait, 50)},
	}
}

// measureLongestTurn sends the largest legal CreateTopics. Another connection sends ApiVersions
// each millisecond, also for a while after the response, when the broker creates the logs. Its
// longest wait is an upper bound of the loop's longest turn.
func measureLongestTurn(ctx context.Context, t *trial) ([]result, error) {
	req := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 60_000}
	for i := range namesPerTopic * t.row.Partitions {
		req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{
			Topic: fmt.Sprint("turn-", i), NumPartitions: 1, ReplicationFactor: 1,
		})
	}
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
	create, ping := frameOf(req), frameOf(&kmsg.ApiVersionsRequest{})
	var response []byte
	created := make(chan error, 1)
	go func() {
		var err error
		response, err = exchangeFrames(conns[0], create)
		sleep(ctx, t.row.For)
		created <- err
	}()
	var r result
	for ; r.Count == 0 || len(created) == 0; r.Count++ {
		began := time.Now()
		if _, err := exchangeFrames(conns[1], ping); err != nil {
			return nil, err
		}
		r.WorstMs = max(r.WorstMs, ms(time.Since(began)))
		sleep(ctx, time.Millisecond)
	}
	if err := <-created; err != nil {
		return nil, err
	}
	return []result{r}, checkCreated(response, t.row.Partitions)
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
