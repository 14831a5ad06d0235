package experiments

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim"
)

// Events are what the brokers did in a run, for the columns that ask.
type Events struct {
	Appended map[replica]int64 // records of clients
	Seen     []sim.Entry       // what is news
}

// replica is a partition on a broker.
type replica struct {
	broker    int32
	partition string
}

// Trace implements sim.Tracer.
func (e *Events) Trace(x *sim.Entry) {
	if x.Kind == "appended" && strings.HasPrefix(x.Partition, "t") {
		e.Appended[replica{x.Node, x.Partition}] += x.Len
	}
	if sim.IsNews(x) {
		e.Seen = append(e.Seen, *x)
	}
}

// between is the time from the first event of a kind to the last one of another within the next 3
// s, or to the first one if none is so near; 0 if there is none.
func (e *Events) between(from, to string) (d time.Duration) {
	began, start := false, scheduler.Instant(0)
	for i := range e.Seen {
		switch x := &e.Seen[i]; {
		case !began && x.Kind == from:
			began, start = true, x.T
		case began && x.Kind == to && (d == 0 || x.T.Sub(start) < 3*time.Second):
			d = x.T.Sub(start)
		}
	}
	return d
}

// retained is where the log of the usual partition begins in the end: all below is gone.
func (e *Events) retained() (start int64) {
	for i := range e.Seen {
		if x := &e.Seen[i]; x.Kind == "log-start-moved" && x.Partition == "t0-0" {
			start = max(start, x.Offset)
		}
	}
	return start
}

// inSyncAgain is the time from a broker's last start to its return to the ISR of the usual
// partition; 0 if it never returns.
func (e *Events) inSyncAgain(broker int32) (d time.Duration) {
	var started scheduler.Instant
	for i := range e.Seen {
		switch x := &e.Seen[i]; {
		case x.Node == broker && x.Kind == "node-starting":
			started, d = x.T, 0
		case d == 0 && x.Kind == "isr-committed" && x.Partition == "t0-0" &&
			slices.Contains(strings.Split(x.Note, ","), fmt.Sprint(broker)):
			d = x.T.Sub(started)
		}
	}
	return d
}

// leadsAgain is the time from a broker's last start to when it leads the usual partition; 0 if it
// never does.
func (e *Events) leadsAgain(broker int32) (d time.Duration) {
	var back scheduler.Instant
	for i := range e.Seen {
		switch x := &e.Seen[i]; {
		case x.Node != broker:
		case x.Kind == "node-ready":
			back = x.T
		case x.Kind == "became-leader" && x.Partition == "t0-0":
			d = x.T.Sub(back)
		}
	}
	return d
}
