package controller

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
)

// violationOfChange returns the assertion that a change of one partition breaks, or "". Brokers 1
// to 3 are active, broker 4 is fenced, and min.insync.replicas is 2.
func violationOfChange(
	t *testing.T, p metadata.PartitionRecord, edit func(*metadata.PartitionChangeRecord),
) (text string) {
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
	r := metadata.NewPartitionChange(p.TopicID, 0)
	edit(r)
	c.checkRecords([]metadata.Record{r})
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
		got := violationOfChange(t, c.was, c.edit)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("got violation %q, want %q", got, c.want)
		}
	}
}
