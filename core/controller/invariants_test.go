package controller

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
)

// violationOf returns the assertion that a step breaks, or "". The image has one partition. Brokers
// 1 to 3 are active, broker 4 is fenced, and min.insync.replicas is 2.
func violationOf(t *testing.T, p metadata.PartitionRecord, step func(*Controller)) (text string) {
	c := &Controller{env: &env.Env{}, cfg: Config{MinInsyncReplicas: 2}, img: metadata.NewImage()}
	p.TopicID, p.Replicas = [16]byte{1}, []int32{1, 2, 3, 4}
	records := []metadata.Record{
		&metadata.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: elrNeedsVersion},
		&metadata.FeatureLevelRecord{Name: FeatureELR, FeatureLevel: 1},
		&metadata.TopicRecord{Name: "t", TopicID: p.TopicID}, &p,
	}
	for _, id := range p.Replicas {
		records = append(records, &metadata.RegisterBrokerRecord{BrokerID: id, Fenced: id == 4})
	}
	for _, r := range records {
		if err := c.img.Apply(r); err != nil {
			t.Fatal(err)
		}
	}
	defer func() {
		if v := recover(); v != nil {
			text = v.(invariant.Violation).Text
		}
	}()
	step(c)
	return ""
}

func TestAssertionsRejectAnUnsafePartitionChange(t *testing.T) {
	type (
		partition = metadata.PartitionRecord
		change    = metadata.PartitionChangeRecord
		ids       = []int32
	)
	healthy := partition{Leader: 1, Isr: ids{1, 2}}
	for _, c := range []struct {
		want string
		was  partition
		edit func(*change)
	}{
		{"", healthy, func(r *change) { r.Isr = ids{1, 2, 3} }},
		{"", healthy,
			func(r *change) { r.Leader, r.Isr, r.EligibleLeaderReplicas = 2, ids{2}, ids{1} }},
		// Another controller has left the leader outside of the ISR.
		{"", partition{Leader: 3, Isr: ids{1}}, func(r *change) { r.Isr = ids{1, 4} }},
		{"contradict each other", healthy, func(r *change) { r.Leader = 3 }},
		{"inactive broker joins", healthy, func(r *change) { r.Isr = ids{1, 2, 4} }},
		{"inactive broker is elected", partition{Leader: 1, Isr: ids{1, 4}},
			func(r *change) { r.Leader = 4 }},
		{"joins the ISR unmarked", healthy, func(r *change) { r.Leader, r.Isr = 3, ids{3} }},
		{"forbids this unclean election", healthy,
			func(r *change) { r.Leader, r.Isr, r.LeaderRecoveryState = 3, ids{3}, metadata.Recovering }},
		{"joins the ELR", healthy,
			func(r *change) { r.Isr, r.EligibleLeaderReplicas = ids{1}, ids{2, 3} }},
		{"the ELR stays", partition{Leader: 1, Isr: ids{1}, EligibleLeaderReplicas: ids{2}},
			func(r *change) { r.Isr = ids{1, 3} }},
		{"is forgotten", healthy, func(r *change) { r.Isr = ids{1} }},
		{"unchallenged", partition{Leader: -1, Isr: ids{1}, LeaderRecoveryState: metadata.Recovering},
			func(r *change) { r.Leader = 1 }},
		{"ends before a new replica", partition{Leader: 1, Isr: ids{1, 2}, AddingReplicas: ids{3}},
			func(r *change) { r.AddingReplicas = ids{} }},
		{"within a leader epoch", healthy, func(r *change) { r.Replicas = ids{1, 2, 3} }},
		{"removes every replica", healthy,
			func(r *change) { r.Leader, r.Isr, r.Replicas = -1, ids{}, ids{3, 4} }},
	} {
		r := metadata.NewPartitionChange([16]byte{1}, 0)
		c.edit(r)
		got := violationOf(t, c.was, func(c *Controller) { c.checkRecords([]metadata.Record{r}) })
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("got violation %q, want %q", got, c.want)
		}
	}
}

func TestAssertionsRejectAnUnsafeBrokerChangeOrContest(t *testing.T) {
	type step = func(*Controller)
	register := func(epoch int64, isFenced bool) step {
		r := &metadata.RegisterBrokerRecord{BrokerID: 5, BrokerEpoch: epoch, Fenced: isFenced}
		return func(c *Controller) { c.checkRecords([]metadata.Record{r}) }
	}
	unfence := func(hasRead int64) step {
		r := &metadata.BrokerRegistrationChangeRecord{BrokerID: 4, Fenced: metadata.Unfence}
		return func(c *Controller) {
			c.sessions = &sessions{byID: map[int32]*session{4: {metadataOffset: hasRead}}}
			c.checkRecords([]metadata.Record{r})
		}
	}
	fence := func(id int32) step {
		r := &metadata.BrokerRegistrationChangeRecord{BrokerID: id, Fenced: metadata.Fence}
		return func(c *Controller) { c.checkDeparture(r) }
	}
	contest := func(isForced bool) step {
		return func(c *Controller) {
			c.recoveries = &recoveries{}
			c.checkContest(&recovery{}, c.img.Topic("t").Partition(0), isForced)
		}
	}
	healthy := metadata.PartitionRecord{Leader: 1, Isr: []int32{1, 2}}
	leaderless := metadata.PartitionRecord{Leader: -1}
	for _, c := range []struct {
		want string
		was  metadata.PartitionRecord
		step step
	}{
		{"", healthy, register(0, true)},
		{"with epoch 7", healthy, register(7, true)},
		{"fenced=false", healthy, register(0, false)},
		{"", healthy, unfence(0)},
		{"before it has read its registration", healthy, unfence(-1)},
		{"", healthy, fence(3)},
		{"broker 2 departs", healthy, fence(2)},
		{"", leaderless, contest(true)},
		{"passes over ISR", healthy, contest(false)},
		{"before broker 1 has reported", leaderless, contest(false)},
	} {
		got := violationOf(t, c.was, c.step)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("got violation %q, want %q", got, c.want)
		}
	}
}
