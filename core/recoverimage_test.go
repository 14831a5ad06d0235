package core

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
)

func TestRecoveredMetadataHandsOutNothingTwice(t *testing.T) {
	build := func(records []metadata.Record) *metadata.Image {
		img := metadata.NewImage()
		for _, r := range records {
			if err := img.Apply(r); err != nil {
				t.Fatal(err)
			}
		}
		return img
	}
	id, all := [16]byte{1}, []int32{1, 2}
	img := build(recoveredRecords(build([]metadata.Record{
		&metadata.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 5},
		&metadata.TopicRecord{Name: "t", TopicID: id},
		&metadata.PartitionRecord{TopicID: id, Replicas: all, Isr: all, Leader: 1, LeaderEpoch: 7},
		&metadata.ProducerIdsRecord{BrokerID: 1, BrokerEpoch: 5, NextProducerID: 3000},
	}), true))
	p := img.Topic("t").Partition(0)
	if !p.WasRecoveredSince(7+1000) || p.PartitionEpoch < metadata.RecoveryEpochs ||
		img.NextProducerID() != 3000+skippedProducerIDs || !img.Broker(1).Fenced {
		t.Errorf("partition %+v, next producer id %d, broker %+v", p, img.NextProducerID(), img.Broker(1))
	}
}

func TestRecoveryTrustsNoISR(t *testing.T) {
	for _, c := range []struct {
		replicas             []int32
		comparesLogs, hasELR bool
		want                 string // leader, ISR, last known leader
	}{
		{[]int32{1, 2}, true, true, "-1 [] []"},
		{[]int32{1, 2}, true, false, "-1 [] []"},
		{[]int32{1, 2}, false, true, "-1 [] [2]"},
		{[]int32{1, 2}, false, false, "-1 [2] []"},
		{[]int32{2}, true, true, "-1 [] [2]"},
	} {
		r := &metadata.PartitionRecord{Replicas: c.replicas, Isr: c.replicas, Leader: 2}
		depose(r, c.comparesLogs, c.hasELR)
		if got := fmt.Sprint(r.Leader, r.Isr, r.LastKnownElr); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestRecoveryNamesAReplicaAsTheLastLeaderOfALeaderlessPartition(t *testing.T) {
	for want, r := range map[string]metadata.PartitionRecord{
		"[2]": {LastKnownElr: []int32{2}, EligibleLeaderReplicas: []int32{3}},
		"[3]": {LastKnownElr: []int32{9}, EligibleLeaderReplicas: []int32{3}}, // 9 was reassigned away
		"[1]": {Isr: []int32{1}},
		"[]":  {},
	} {
		r.Replicas, r.Leader = []int32{1, 2, 3}, metadata.NoLeader
		withELR, without := r, r
		depose(&withELR, false, true)
		depose(&without, false, false)
		if fmt.Sprint(withELR.LastKnownElr) != want || fmt.Sprint(without.Isr) != want {
			t.Errorf("last known ELR %v, ISR %v, want %s", withELR.LastKnownElr, without.Isr, want)
		}
	}
}
