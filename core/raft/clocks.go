package raft

import (
	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Clocks compares the nodes' wall clocks. A few fetches carry its messages as wire.ClockTag.
type Clocks interface {
	// Report returns the field for the next fetch in an epoch, or nil.
	Report(epoch int32) []byte
	// OnReport takes that field on the leader.
	OnReport(field []byte)
	// Verdict returns the field for the leader's response to such a fetch.
	Verdict() []byte
	// OnVerdict runs for each response of the leader that has no error. field may be nil.
	OnVerdict(field []byte)
}

func (n *Node) reportClock(req *kmsg.FetchRequest) {
	if n.cfg.Clocks == nil {
		return
	}
	if field := n.cfg.Clocks.Report(n.election.epoch); field != nil {
		req.UnknownTags.Set(wire.ClockTag, field)
	}
}

// takeClockReport runs on the leader, and adds the verdict to the response.
func (f *fetch) takeClockReport(req *kmsg.FetchRequest) {
	clocks, field, done := f.n.cfg.Clocks, tagged.Find(&req.UnknownTags, wire.ClockTag), f.done
	if clocks == nil || field == nil {
		return
	}
	clocks.OnReport(field)
	f.done = func(resp *wire.FetchResponse, release func()) {
		resp.Clock = clocks.Verdict()
		done(resp, release)
	}
}

func (n *Node) takeClockVerdict(resp *kmsg.FetchResponse) {
	if n.cfg.Clocks != nil {
		n.cfg.Clocks.OnVerdict(tagged.Find(&resp.UnknownTags, wire.ClockTag))
	}
}
