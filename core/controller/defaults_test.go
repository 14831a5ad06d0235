package controller

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// oldRelease stands for the file of a broker that does not register its values.
const oldRelease = "old"

// defaultsOf reads "key=value key=value".
func defaultsOf(file string) *Defaults {
	if file == oldRelease {
		return nil
	}
	d := &Defaults{}
	for setting := range strings.FieldsSeq(file) {
		key, value, _ := strings.Cut(setting, "=")
		d.Set(key, int16(numberOf(value)))
	}
	return d
}

// withFile gives the controller Lockstep's defaults and a file.
func withFile(file string, voters int, isBroker bool) func(*Config) {
	return func(c *Config) {
		c.Defaults = defaultsOf(file)
		c.Defaults.Voters, c.Defaults.IsBroker = func() int { return voters }, isBroker
		c.DefaultReplicationFactor = int16(valueAmong(c.Defaults.values, config.KeyDefaultReplicas))
	}
}

// join registers brokers that have this file, or registers them again as after a reload.
func (w *world) join(file string, ids ...int32) {
	w.t.Helper()
	for _, id := range ids {
		req := registration(id, 0)
		req.Rack = new("rack-" + strconv.Itoa(int(id%10)))
		req.Features = append(req.Features, defaultsOf(file).Registered()...)
		w.register(req)
		w.heartbeat(id)
	}
}

// runFor lets time pass while all unfenced brokers send heartbeats.
func (w *world) runFor(d time.Duration) {
	for ; d > 0; d -= 10 * time.Second {
		w.expire()
	}
}

func (w *world) minISROf(resourceType int8, name string) string {
	value, _ := w.committed.ConfigValue(resourceType, name, keyMinInsyncReplicas)
	return value
}

func TestDefaultReplicationFactor(t *testing.T) {
	const waits, single = 0, config.KeyOffsetsReplicas + "=1"
	for name, row := range map[string]struct {
		controller        string
		voters            int
		isCombined        bool
		brokers           []string
		atOnce, afterward int16
	}{
		"a single node":           {"", 1, true, []string{""}, 1, 1},
		"two nodes":               {"", 2, true, []string{"", ""}, 2, 2},
		"three nodes":             {"", 3, true, []string{"", "", ""}, 3, 3},
		"five brokers":            {"", 3, false, []string{"", "", "", "", ""}, 3, 3},
		"two of three nodes":      {"", 3, true, []string{"", ""}, waits, waits},
		"a node that has grown":   {"", 1, true, []string{"", "", ""}, 3, 3},
		"Kafka's sample file":     {single, 3, true, []string{single}, waits, 1},
		"a compose file":          {"", 1, false, []string{single}, 1, 1},
		"one controller":          {"", 1, false, []string{""}, waits, 1},
		"three controllers":       {"", 3, false, []string{""}, waits, waits},
		"an older broker":         {"", 3, false, []string{oldRelease}, 1, 1},
		"a stated size":           {"", 1, false, []string{config.KeyOffsetsReplicas + "=3"}, waits, waits},
		"the brokers' own factor": {"", 1, false, []string{"", "", config.KeyDefaultReplicas + "=2"}, 2, 2},
		"the controller's own factor": {
			config.KeyDefaultReplicas + "=1", 1, false, []string{"", config.KeyDefaultReplicas + "=2"}, 1, 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, withFile(row.controller, row.voters, row.isCombined))
			for i, file := range row.brokers {
				w.join(file, int32(i+1))
			}
			for i, want := range []int16{row.atOnce, row.afterward} {
				got := w.create(kmsg.CreateTopicsRequestTopic{
					Topic: "t" + strconv.Itoa(i), NumPartitions: -1, ReplicationFactor: -1,
				})
				isWaiting := got.ErrorCode == kerr.InvalidReplicationFactor.Code &&
					strings.Contains(*got.ErrorMessage, config.KeyOffsetsReplicas)
				if isWaiting != (want == waits) || !isWaiting && got.ReplicationFactor != want {
					t.Errorf("creation %d: %d replicas and error %d, want %d replicas",
						i, got.ReplicationFactor, got.ErrorCode, want)
				}
				w.runFor(w.cfg.SessionTimeout)
			}
		})
	}
}

func TestOnlyATopicOfClientsEndsTheWaitForABrokerForEachVoter(t *testing.T) {
	w := newWorld(t, withFile("", 3, false))
	w.join("", 1)
	w.runFor(w.cfg.SessionTimeout)
	byDefault := kmsg.CreateTopicsRequestTopic{Topic: "t", NumPartitions: -1, ReplicationFactor: -1}
	w.topic(config.ConsumerOffsets, 1)
	if got := w.create(byDefault); got.ErrorCode != kerr.InvalidReplicationFactor.Code {
		t.Errorf("after an internal topic: error %d, want a wait", got.ErrorCode)
	}
	w.topic("first", 1)
	if got := w.create(byDefault); got.ErrorCode != 0 || got.ReplicationFactor != 1 {
		t.Errorf("%d replicas and error %d, want 1 replica", got.ReplicationFactor, got.ErrorCode)
	}
}

func TestFirstBrokerGivesItsMinISRUnlessTheControllerHasOne(t *testing.T) {
	for _, row := range []struct{ controller, broker, want string }{
		{"", "", "2"},
		{"", "min.insync.replicas=3", "3"},
		{"", "min.insync.replicas=1", "1"},
		{"min.insync.replicas=2", "min.insync.replicas=1", "2"},
	} {
		w := newWorld(t, withFile(row.controller, 1, false))
		w.join(row.broker, 1, 2, 3)
		w.runFor(time.Second)
		if got := w.minISROf(metadata.ResourceBroker, ""); got != row.want {
			t.Errorf("%+v: the cluster has min.insync.replicas=%s", row, got)
		}
	}
}

// upgraded is a cluster that has stored min.insync.replicas=1, and whose controller is upgraded.
func upgraded(t *testing.T) *world {
	w := newWorld(t, func(c *Config) { withFile("", 1, false)(c); c.MinInsyncReplicas = 1 })
	w.join(oldRelease, 1, 2, 3)
	w.topic("one", 1)
	w.topic("two", 1, 2)
	w.topic("three", 1, 2, 3)
	return w
}

func TestStoredMinISRIsRaisedWhenThatStopsNoWrite(t *testing.T) {
	w := upgraded(t)
	expect := func(when, want string) {
		t.Helper()
		w.runFor(time.Second)
		if got := w.minISROf(metadata.ResourceBroker, ""); got != want {
			t.Fatalf("%s, the cluster has min.insync.replicas=%s, want %s", when, got, want)
		}
	}
	w.join("", 1, 2)
	expect("with an older broker", "1")
	w.alter("three", []int32{1})
	w.join("", 3)
	expect("with an ISR of one", "1")
	w.alter("three", []int32{1, 2})
	expect("afterwards", "2")
	for topic, want := range map[string]string{"one": "", "two": "1", "three": ""} {
		if got := w.minISROf(metadata.ResourceTopic, topic); got != want {
			t.Errorf("topic %s has its own min.insync.replicas=%q, want %q", topic, got, want)
		}
	}
	if n := w.count(event.ReplicationRaised); n != 1 {
		t.Errorf("%d reports, want 1", n)
	}
	set := kmsg.IncrementalAlterConfigOpSet
	w.setConfig(kmsg.ConfigResourceTypeBroker, "", keyMinInsyncReplicas, set, "1")
	w.failOver(3)
	expect("after an operator has chosen it", "1")
	w.setConfig(kmsg.ConfigResourceTypeBroker, "", keyMinInsyncReplicas, set, "2")
	if w.isMinISRConfirmed() {
		t.Error("the mark outlasts the value 1")
	}
}

func TestStoredMinISRFollowsTheBrokersFiles(t *testing.T) {
	for _, want := range []string{"1", "3"} {
		w := upgraded(t)
		w.join("", 1, 2)
		w.join("min.insync.replicas="+want, 3)
		w.runFor(time.Second)
		if got := w.minISROf(metadata.ResourceBroker, ""); got != want {
			t.Errorf("the cluster has min.insync.replicas=%s, want the file's %s", got, want)
		}
		if got := w.minISROf(metadata.ResourceTopic, "three"); want == "3" && got != "2" {
			t.Errorf("a topic of three replicas has its own min.insync.replicas=%q, want 2", got)
		}
	}
}

func TestInternalTopicsAreWidenedWhenTheThirdBrokerJoins(t *testing.T) {
	const offsets, transactions, shares = "__consumer_offsets", "__transaction_state",
		"__share_group_state"
	w := newWorld(t, withFile("share.coordinator.state.topic.replication.factor=1", 1, true))
	w.join("", 1)
	w.topicOf(offsets, slices.Repeat([][]int32{{1}}, widenedTogether+1)...)
	for _, topic := range []string{transactions, shares, "orders"} {
		w.topic(topic, 1)
	}
	w.setConfig(kmsg.ConfigResourceTypeTopic, transactions, keyMinInsyncReplicas,
		kmsg.IncrementalAlterConfigOpSet, "1")
	expect := func(when string, want map[string]int) {
		t.Helper()
		w.runFor(time.Second)
		for _, topic := range []string{offsets, transactions, shares, "orders"} {
			widened := 0
			for _, p := range w.committed.Topic(topic).Partitions {
				if len(p.Replicas) > 1 {
					widened++
				}
			}
			if widened != want[topic] {
				t.Fatalf("%s, %s has %d widened partitions, want %d", when, topic, widened, want[topic])
			}
		}
	}
	w.join("", 2)
	expect("with two brokers", nil)
	w.join(oldRelease, 3)
	w.join("", 11, 12) // in the racks of 1 and 2
	expect("with an older broker", nil)
	w.join("", 3)
	expect("with five brokers", map[string]int{offsets: widenedTogether, transactions: 1})
	for _, p := range w.committed.Topic(offsets).Partitions[:widenedTogether] {
		if len(p.Replicas) != 3 || !slices.Contains(p.Replicas, 3) || slices.Contains(p.Replicas, 11) {
			t.Errorf("the replicas are %v, want one in each rack", p.Replicas)
		}
	}
	w.alter(offsets, w.partition(offsets).Replicas)
	expect("after a reassignment", map[string]int{offsets: widenedTogether + 1, transactions: 1})
	if got := w.minISROf(metadata.ResourceTopic, transactions); got != "2" {
		t.Errorf("%s has min.insync.replicas=%s, want 2", transactions, got)
	}
}
