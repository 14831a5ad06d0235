// Package outage turns the waits of the sentry, a client that reacts at once, into the outages of
// each operation during one failure.
package outage

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// Operation is what a lane of the sentry repeats.
type Operation string

// The operations.
const (
	Write        Operation = "write"
	LargeWrite   Operation = "large-write"
	Fetch        Operation = "fetch"
	Commit       Operation = "commit"
	OffsetFetch  Operation = "offset-fetch"
	ClassicJoin  Operation = "classic-join"
	ConsumerJoin Operation = "consumer-join"
	ShareJoin    Operation = "share-join"
	StreamsJoin  Operation = "streams-join"
	Transaction  Operation = "transaction"
	ShareAck     Operation = "share-ack"
	AdminChange  Operation = "admin"
)

// Operations returns all operations, in the order of a Report.
func Operations() []Operation {
	return []Operation{
		Write, LargeWrite, Fetch, Commit, OffsetFetch, ClassicJoin, ConsumerJoin, ShareJoin,
		StreamsJoin, Transaction, ShareAck, AdminChange,
	}
}

// Wait is the time from a lane's first attempt at its operation to the success.
type Wait struct {
	Operation Operation
	Lane      string
	From, To  scheduler.Instant // To is 0 while the lane waits
	Partition event.Partition   // whose leader got the last request
	Brokers   []int32           // that got the attempts
	LastError string            // of the last attempt that failed, with its broker; may be empty
}

// Window is the time of a failure.
type Window struct {
	From, To scheduler.Instant
	Goal     time.Duration // after From, every operation should work again
	Timeout  time.Duration // a longer wait is an outage
}

// Clip returns the part of a wait within the window. It is empty if they do not overlap.
func (w Window) Clip(x *Wait) (from, to scheduler.Instant) {
	from, to = max(x.From, w.From), w.To
	if x.To != 0 {
		to = min(x.To, w.To)
	}
	return from, max(from, to)
}

// Deadline is when the goal has passed.
func (w Window) Deadline() scheduler.Instant { return w.From.Add(w.Goal) }

// Report is what the sentry saw during a failure. JSON has its durations in ns.
type Report struct {
	Goal       time.Duration `json:"goal"`
	Operations []Outage      `json:"operations"`

	// These count what the controller did after the goal, in all partitions.
	Reentries     int `json:"isrReentries"`
	LeaderChanges int `json:"leaderChanges"`
}

// Outage is the worst that the lanes of one operation saw.
type Outage struct {
	Operation Operation     `json:"operation"`
	Longest   time.Duration `json:"longest"`
	// Lasts says that an outage ended only with the failure.
	Lasts bool `json:"lasts,omitempty"`
	// Flaps counts the outages that began after the goal, or after an earlier one of their lane.
	Flaps int `json:"flaps,omitempty"`
}

// Measure returns the outages of each operation. The waits of a lane are in the order of time.
func Measure(waits []Wait, w Window) (all []Outage) {
	hadOutage := map[string]bool{} // by lane
	for _, op := range Operations() {
		o := Outage{Operation: op}
		for i := range waits {
			x := &waits[i]
			if x.Operation != op {
				continue
			}
			from, to := w.Clip(x)
			if o.Longest = max(o.Longest, to.Sub(from)); to.Sub(from) <= w.Timeout {
				continue
			}
			if hadOutage[x.Lane] || from > w.Deadline() {
				o.Flaps++
			}
			hadOutage[x.Lane], o.Lasts = true, o.Lasts || to == w.To
		}
		all = append(all, o)
	}
	return all
}
