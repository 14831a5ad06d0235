package lesson

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/trace"
)

// Began implements run.Watcher.
func (s *Seen) Began(t scheduler.Instant) {
	s.began = t
	s.Watch.Began(t)
}

// Acked implements run.Watcher.
func (s *Seen) Acked(producer, records int, t scheduler.Instant) {
	s.add("acked", fmt.Sprintf("producer %d", producer+1), t, int64(records))
}

// Fetched implements run.Watcher.
func (s *Seen) Fetched(consumer, records int, t scheduler.Instant) {
	s.Watch.Fetched(consumer, records, t)
	s.add("read", fmt.Sprintf("consumer %d", consumer+1), t, int64(records))
}

// ProducerFailed implements run.Watcher.
func (s *Seen) ProducerFailed(producer int, _ string, t scheduler.Instant) {
	s.add("errors", fmt.Sprintf("producer %d", producer+1), t, 1)
}

// ConsumerFailed implements run.Watcher.
func (s *Seen) ConsumerFailed(consumer int, _ string, t scheduler.Instant) {
	s.add("errors", fmt.Sprintf("consumer %d", consumer+1), t, 1)
}

// Owned implements run.Watcher.
func (s *Seen) Owned(member, partition int, yes bool, t scheduler.Instant) {
	s.Watch.Owned(member, partition, yes, t)
	change := int64(-1)
	if yes {
		change = 1
	}
	s.add("assigned", fmt.Sprintf("member %d", member+1), t, change)
}

// Trace implements trace.Tracer.
func (s *Seen) Trace(e *trace.Entry) {
	broker := fmt.Sprintf("broker %d", e.Node)
	switch e.Kind {
	case "killed", "lost-power", event.NodeStopped.String():
		s.set("state", broker, e.T, worded("down"))
	case event.NodeReady.String():
		s.set("state", broker, e.T, worded("up"))
	case event.ControllerActive.String():
		s.set("controller", "", e.T, worded(fmt.Sprint(e.Node)))
	case event.PartitionChanged.String():
		s.partition(e)
	case event.BecameLeader.String():
		s.elected(e)
	default:
		if e.Partition == s.first() {
			s.log(broker, e)
		}
	}
}

// first is the partition whose logs lessons look at.
func (s *Seen) first() string { return kindOf("leader").plain(s.schedule) }

// partition takes what the controller wrote of a partition.
func (s *Seen) partition(e *trace.Entry) {
	leader := "none"
	if e.Peer >= 0 {
		leader = fmt.Sprint(e.Peer)
	}
	isr, _, _ := strings.Cut(strings.TrimPrefix(e.Note, "isr="), " ")
	brokers := strings.FieldsFunc(isr, func(r rune) bool { return r == ',' })
	slices.Sort(brokers)
	s.set("leader", e.Partition, e.T, worded(leader))
	s.set("isr", e.Partition, e.T, worded(cmp.Or(strings.Join(brokers, ","), "none")))
	least := int64(len(brokers))
	if before := s.latest("least in sync", e.Partition); before > 0 {
		least = min(least, before)
	}
	s.set("least in sync", e.Partition, e.T, counted(least))
	s.set("in sync", e.Partition, e.T, counted(len(brokers)))
	s.set("epoch", e.Partition, e.T, counted(e.Epoch))
}

// elected takes that a broker leads now.
func (s *Seen) elected(e *trace.Entry) {
	s.add("elections", e.Partition, e.T, 1)
	led := name{"led by", e.Partition + " " + fmt.Sprint(e.Node)}
	if s.facts[led] == nil {
		s.add("leaders", e.Partition, e.T, 1)
	}
	s.add(led.fact, led.of, e.T, 1)
}

// log takes what happened to a broker's log.
func (s *Seen) log(broker string, e *trace.Entry) {
	switch e.Kind {
	case event.Appended.String():
		s.set("log end", broker, e.T, counted(e.Offset+e.Len))
	case event.Truncated.String(), event.Recovered.String():
		if cut := s.latest("log end", broker) - e.Offset; cut > 0 {
			s.add("truncated", broker, e.T, cut)
		}
		s.set("log end", broker, e.T, counted(e.Offset))
	case event.LogStartMoved.String():
		s.set("log start", broker, e.T, counted(e.Offset))
	case event.HighWatermark.String():
		s.set("high watermark", broker, e.T, counted(e.Offset))
	}
}
