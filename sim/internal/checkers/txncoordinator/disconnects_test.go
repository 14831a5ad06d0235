package txncoordinator

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type fakeNodes struct {
	limit time.Duration
	epoch int64
}

func (n *fakeNodes) StallLimit(int32) time.Duration { return n.limit }
func (n *fakeNodes) BrokerEpochs(int32) []int64     { return []int64{n.epoch} }

func TestDisconnectNeedsItsCause(t *testing.T) {
	const notStalled = "no AddOffsetsToTxn"
	for history, want := range map[string]string{
		"add wait close":                            "",
		"unanswered wait close":                     "",
		"add reconnect end wait close":              "",
		"add wait close fence add wait close":       "",
		"add wait close fence wait close":           notStalled,
		"add wait close restart add wait close":     "",
		"add wait restart close":                    notStalled,
		"add wait close apply wait close":           "has done so before",
		"add close":                                 notStalled,
		"add wait add close":                        notStalled,
		"add end wait close":                        notStalled,
		"rejected wait close":                       notStalled,
		"end wait close":                            notStalled,
		"add wait rejected close":                   "",
		"add wait off close":                        "is 0",
		"add wait close fence fence add wait close": "",
	} {
		var found judge.Violations
		var now scheduler.Instant
		nodes, conn := &fakeNodes{limit: time.Second}, 1
		d := NewDisconnects(judge.New(func() scheduler.Instant { return now }, found.Add), nodes)
		emit := func(kind event.Kind) {
			d.Observe(1, &event.Event{Kind: kind, TransactionalID: "a", ProducerID: 7}, now)
		}
		ask := func(req kmsg.Request, err error) {
			d.Sent(1, "a", req, now)
			d.Responded(1, "a", req, now, conn, err)
		}
		steps := map[string]func(){
			"add":        func() { ask(kmsg.NewPtrAddOffsetsToTxnRequest(), nil) },
			"rejected":   func() { ask(kmsg.NewPtrAddOffsetsToTxnRequest(), kerr.NotCoordinator) },
			"unanswered": func() { d.Sent(1, "a", kmsg.NewPtrAddOffsetsToTxnRequest(), now) },
			"end":        func() { ask(kmsg.NewPtrEndTxnRequest(), nil) },
			"reconnect":  func() { conn++ },
			"wait":       func() { now = now.Add(time.Second) },
			"off":        func() { nodes.limit = 0 },
			"fence":      func() { nodes.epoch ^= 1; emit(event.MetadataApplied) },
			"apply":      func() { emit(event.MetadataApplied) },
			"restart":    func() { emit(event.NodeStarting) },
			"close":      func() { emit(event.ProducerDisconnected) },
		}
		for step := range strings.FieldsSeq(history) {
			steps[step]()
		}
		if got := fmt.Sprint(found); (len(found) > 0) != (want != "") || !strings.Contains(got, want) {
			t.Errorf("%s: found %s, want %q", history, got, want)
		}
	}
}
