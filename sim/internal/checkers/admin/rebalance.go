package admin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// Rebalance compares the metadata after `lockstepd rebalance` or `lockstepd decommission` with the
// metadata before, and with the command's goal.
type Rebalance struct {
	// RackOf returns a broker's rack.
	RackOf func(broker int32) string
	// Before has the replicas of the partitions that no other client reassigns.
	Before map[event.Partition][]int32
	// Throttles has the operator's own throttle configs, by ThrottleKey. Nil: another client
	// changes throttles, so they are not compared.
	Throttles map[string]string

	// The goal; the zero values for a command that has not reached it.
	Emptied []int32
	Topic   string // has Factor replicas
	Factor  int
}

// ThrottleKey names a config of a topic, or of the cluster if the topic is empty.
func ThrottleKey(topic, key string) string { return strings.TrimSpace(topic + " " + key) }

// Judge returns what is wrong with the metadata; empty if nothing is.
func (r *Rebalance) Judge(img *metadata.Image) (wrong string) {
	wrong = r.judgeThrottles(img, metadata.ResourceBroker, "")
	img.Partitions(func(p *metadata.Partition) bool {
		if was, isWatched := r.Before[p.Key()]; isWatched && wrong == "" {
			wrong = r.judgePartition(p, was)
			if wrong == "" {
				wrong = r.judgeThrottles(img, metadata.ResourceTopic, p.Topic)
			}
		}
		return wrong == ""
	})
	return wrong
}

func (r *Rebalance) judgePartition(p *metadata.Partition, was []int32) string {
	now := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool {
		return slices.Contains(p.Removing, id)
	})
	factor := len(was)
	if p.Topic == r.Topic {
		factor = max(factor, r.Factor)
	}
	var wrong string
	switch {
	case len(now) < factor:
		wrong = fmt.Sprintf("it needs %d", factor)
	case r.racks(now) < r.racks(was):
		wrong = fmt.Sprintf("it spanned %d racks, and now spans %d", r.racks(was), r.racks(now))
	case slices.ContainsFunc(p.Replicas, func(id int32) bool {
		return slices.Contains(r.Emptied, id)
	}):
		wrong = fmt.Sprintf("the brokers %v were reported empty", r.Emptied)
	default:
		return ""
	}
	return fmt.Sprintf("%s had the replicas %v and has %v: %s", p.Key(), was, p.Replicas, wrong)
}

func (r *Rebalance) racks(replicas []int32) int {
	racks := map[string]bool{}
	for _, id := range replicas {
		racks[r.RackOf(id)] = true
	}
	return len(racks)
}

func (r *Rebalance) judgeThrottles(img *metadata.Image, kind int8, name string) string {
	suffix := ".replication.throttled.replicas"
	if kind == metadata.ResourceBroker {
		suffix = ".replication.throttled.rate"
	}
	for _, side := range []string{"leader", "follower"} {
		got, _ := img.ConfigValue(kind, name, side+suffix)
		if key := ThrottleKey(name, side+suffix); r.Throttles != nil && got != r.Throttles[key] {
			return fmt.Sprintf("%s is %q, but the operator had set %q", key, got, r.Throttles[key])
		}
	}
	return ""
}
