package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sharedConsume is the only member of a new share group (KIP-932). It reads the topic from the start,
// and accepts each record when it asks for more. What it takes to join does not count.
func sharedConsume(j job) result {
	group := fmt.Sprint("share-", time.Now().UnixNano())
	beginAtStart(j, group)
	client := j.client(kgo.ShareGroup(group), kgo.ConsumeTopics(topic))
	defer client.Close()
	var first int64
	for first == 0 {
		first = pollRecords(client)
	}
	left := j.Filled - first
	var got int64
	m := j.startMeter()
	for got < left && !m.enough(got*int64(j.Row.Size)) {
		got += pollRecords(client)
	}
	return m.result(got*int64(j.Row.Size), got)
}

// pollRecords waits for records, and counts them.
func pollRecords(client *kgo.Client) int64 {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	fetches := client.PollFetches(ctx)
	if err := fetches.Err(); err != nil {
		// The client joins again by itself, as it must while the coordinator is loading.
		if _, ofGroup := errors.AsType[*kgo.ErrGroupSession](err); !ofGroup {
			log.Fatalf("the share group: %v", err)
		}
	}
	return int64(fetches.NumRecords())
}

// beginAtStart has a share group read what is there before it begins.
func beginAtStart(j job, group string) {
	client := j.client()
	defer client.Close()
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeGroupConfig, group
	c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	c.Name, c.Value = "share.auto.offset.reset", kmsg.StringPtr("earliest")
	r.Configs = append(r.Configs, c)
	req.Resources = append(req.Resources, r)
	resp, err := req.RequestWith(context.Background(), client)
	if err == nil {
		err = kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		log.Fatalf("the share group: %v", err)
	}
}
