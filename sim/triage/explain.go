package triage

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/exchange"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// explainCauses is how many events an explanation has at most. The manual states the number.
const explainCauses = 35

// leastWeight keeps remote and repeated events from filling the lines that are left.
const leastWeight = 20

// Cause is a line of an explanation: what happened, and why that is told.
type Cause struct {
	T    scheduler.Instant `json:"t"`
	Node string            `json:"node"`
	What string            `json:"what"`
	Why  string            `json:"why"`
	// Code is the core's stack at the event or response, innermost first, one function a line.
	Code string `json:"code,omitempty"`

	until      scheduler.Instant // the last time, if it was repeated
	order      int               // in the trace
	weight     int
	isDecisive bool // its code is worth printing
}

// Explanation is the most relevant events before a violation.
type Explanation struct {
	Result *run.Result `json:"-"`
	Causes []Cause     `json:"causes"` // by time
	Left   int         `json:"left"`   // causes that were left out, as less telling
}

// Explain runs a schedule, and selects the events and requests that are related to its first
// violation: to its record, partition, group, transaction, producer or node.
func Explain(s *schedule.Schedule, interrupted func() bool) *Explanation {
	c := &cone{options: &s.Options, exchanges: exchange.NewLog(), stacks: stacks{}}
	x := &Explanation{}
	x.Result = run.Run(s, run.RunOptions{
		Trace: c, Messages: true, Interrupted: interrupted, Watch: startWatch{began: &c.began},
		Event: c.onEvent, Frame: c.onFrame,
	})
	var causes []Cause
	switch {
	case len(x.Result.Violations) > 0:
		c.aim(&x.Result.Violations[0])
		causes = c.diversify(append(c.collectEvents(), c.collectRequests()...))
		x.Left = len(causes)
		causes = slices.DeleteFunc(causes, func(c Cause) bool { return c.weight < leastWeight })
	case s.Options.Live.On():
		causes = c.whatClientsMet()
	default:
		return x
	}
	slices.SortStableFunc(causes, func(a, b Cause) int { return cmp.Or(b.weight-a.weight, b.order-a.order) })
	x.Left = max(x.Left, len(causes)) - min(len(causes), explainCauses)
	causes = causes[:min(len(causes), explainCauses)]
	slices.SortStableFunc(causes, func(a, b Cause) int { return a.order - b.order })
	for i := range causes {
		causes[i].Code = strings.Join(c.details[causes[i].order].stack.frames(), "\n")
	}
	x.Causes = causes
	return x
}

// cone is a run's trace, and what its violation is about.
type cone struct {
	options   *schedule.Options
	began     scheduler.Instant // the main phase
	entries   []trace.Entry
	details   []detail // by entry
	stacks    stacks
	exchanges *exchange.Log

	subject
	violation      *run.Violation
	violationEntry int
	lastTurn       uint64         // in which a checker noticed the violation; 0: none
	leftDisk       map[int32]bool // nodes whose local start has passed the record
}

// detail is what an entry of the trace lacks.
type detail struct {
	stack           *callers
	subject         string // see event.Event.Subject
	transactionalID string
	batch           string // of an append, if its producer is idempotent
	producerID      int64  // of the batch or the transaction
	isMarker        bool
	endsOurs        bool // the marker ends the transaction of the violation's record
}

// Trace implements Tracer.
func (c *cone) Trace(e *trace.Entry) {
	if e.Kind == "violation" && c.violationEntry == 0 {
		c.violationEntry = len(c.entries)
		// The checks at the end of a run belong to no turn.
		if last := len(c.entries) - 1; last >= 0 && c.entries[last].Seq == e.Seq && c.entries[last].T == e.T {
			c.lastTurn = e.Seq
		}
	}
	c.entries, c.details = append(c.entries, *e), append(c.details, detail{})
}

// onEvent follows the event's call of Trace.
func (c *cone) onEvent(_ int32, e *event.Event) {
	c.exchanges.OnEvent(e)
	d := &c.details[len(c.details)-1]
	d.stack = c.stacks.capture()
	d.subject, d.transactionalID, d.producerID = e.Subject(), e.TransactionalID, e.ProducerID
	if d.batch = exchange.DescribeBatch(e.Batch); d.batch != "" {
		d.producerID, d.isMarker = record.Batch(e.Batch).ProducerID(), record.Batch(e.Batch).IsControl()
	}
}

// onFrame follows the message's call of Trace.
func (c *cone) onFrame(_ *trace.Entry, frame []byte) {
	last := len(c.entries) - 1
	e := &c.entries[last] // the argument lacks its turn
	c.exchanges.OnFrame(e, last, frame)
	if e.Kind == trace.Sent {
		c.details[last].stack = c.stacks.capture()
	}
}

func (c *cone) isOurs(e *trace.Entry) bool { return e.Partition != "" && e.Partition == c.partition }

func (c *cone) holds(e *trace.Entry) bool { return c.covers(e.Offset, e.Offset+max(e.Len, 1)) }

// collectEvents weighs each entry up to the first violation. Others would displace its causes.
func (c *cone) collectEvents() (causes []Cause) {
	passed := map[int32]bool{} // nodes whose high watermark has passed the record
	for i := range c.entries[:c.violationEntry+1] {
		e := &c.entries[i]
		if weight, why := c.weigh(i, passed); weight > 0 {
			what := strings.TrimSpace(e.String() + " " + c.details[i].batch)
			causes = append(causes, c.causeOf(i, what, weight, why))
		}
	}
	return causes
}

func (c *cone) causeOf(entry int, what string, weight int, why string) Cause {
	e := &c.entries[entry]
	return Cause{T: e.T, Node: run.HostName(c.options, e.Node), What: what, Why: why, until: e.T,
		order: entry, weight: weight}
}

// diversify lowers the weight of each further cause of one kind, so that no kind displaces all the
// others. A cause also loses weight with its distance from the moments of the violation.
func (c *cone) diversify(causes []Cause) []Cause {
	const step, mostForReason, pointPer, mostForDistance = 3, 8, 200 * time.Millisecond, 20
	const decisive, decisiveIfFirst = 86, 85
	distance := func(x *Cause) time.Duration { return min(c.distance(x.T), c.distance(x.until)) }
	near := func(x *Cause) int { return x.weight - min(int(distance(x)/pointPer), mostForDistance) }
	slices.SortStableFunc(causes, func(a, b Cause) int {
		return cmp.Or(near(&b)-near(&a), cmp.Compare(distance(&a), distance(&b)), b.order-a.order)
	})
	seen := map[string]int{}
	for i := range causes {
		x := &causes[i]
		kind, _, _ := strings.Cut(x.What, " ")
		x.isDecisive = x.weight >= decisive || x.weight >= decisiveIfFirst && seen[x.Why] == 0
		x.weight = near(x) - step*seen[x.Why+kind] - min(seen[x.Why]-seen[x.Why+kind], mostForReason)
		seen[x.Why]++
		seen[x.Why+kind]++
	}
	return causes
}

// weigh says how relevant an entry is, 0 if it is not, and why.
func (c *cone) weigh(entry int, passed map[int32]bool) (weight int, why string) {
	e, d := &c.entries[entry], &c.details[entry]
	weight, why = c.weighKind(e, d, passed)
	if related, how := c.weighRelatedEvent(e, d); c.discountStart(e.T, related) > weight {
		weight, why = c.discountStart(e.T, related), cmp.Or(why, how)
	}
	isAboutIt := c.isOurs(e) || weight >= 80 || entry == c.violationEntry-1 && e.Node >= 0
	switch {
	case trace.IsMessage(e) || e.Kind == "violation":
	case e.Seq == c.lastTurn && isAboutIt:
		return max(weight, 96), cmp.Or(why, "in the turn of the violation")
	case c.isNamed(e.T) && isAboutIt && weight > 0:
		return max(weight, 94), why
	}
	return weight, why
}

// weighKind weighs the kinds whose meaning for a violation is known.
func (c *cone) weighKind(e *trace.Entry, d *detail, passed map[int32]bool) (int, string) {
	switch e.Kind {
	case "violation":
		return 100, "the violation"
	case "fault":
		if strings.HasPrefix(e.Note, "begins") {
			return 76, "a fault"
		}
		if e.Note == "ends" {
			return 62, "a fault ended"
		}
		return 0, ""
	case "killed", "lost-power":
		if len(c.nodes) > 0 && !c.nodes[e.Node] && !c.suspects[e.Node] {
			return 50, "another process exited"
		}
		return 84, "the process exited"
	case "unclean-election":
		if c.isOurs(e) || c.partition == "" && c.group == "" {
			return 80, "an election"
		}
	case "log-dir-failed", "wiped":
		return 72, "the disk failed"
	case "remote-store-failing", "remote-metadata-failing":
		return 55, "old records are unavailable"
	case "broker-fenced", "broker-unfenced", "controller-active":
		if c.distance(e.T) < time.Millisecond {
			return 85, "determines the leader"
		}
		return 40, "determines the leader"
	}
	if weight, why := c.weighCoordinator(e, d); weight > 0 {
		return weight, why
	}
	if c.isOurs(e) {
		return c.weighOurs(e, passed)
	}
	return 0, ""
}

// weighOurs weighs an entry about the violation's partition.
func (c *cone) weighOurs(e *trace.Entry, passed map[int32]bool) (int, string) {
	switch e.Kind {
	case "truncated", "raft-truncated":
		if c.offset >= 0 && e.Offset <= c.offset {
			return 95, "removed the record"
		}
		return 85, "a truncation"
	case "appended":
		if c.holds(e) {
			return 90, "wrote the record's offset"
		}
		if c.distance(e.T) < time.Second {
			return 52, "another write"
		}
	case "log-start-moved":
		return 68, "the log start moved"
	case "high-watermark", "raft-high-watermark":
		if c.offset >= 0 && e.Offset > c.offset && !passed[e.Node] {
			passed[e.Node] = true
			return 78, "committed that offset, in this node's view"
		}
	case "became-leader", "raft-became":
		return 82, "an election"
	case "became-follower", "diverged", "raft-voted", "replica-removed":
		return 62, "a result of the election"
	case "partition-changed":
		return 74, "the controller's decision"
	case "recovered":
		return 66, "the state after a restart"
	case "isr-proposed", "isr-committed", "isr-rejected":
		return 64, "an ISR change"
	case "remote-segment-deleted":
		if c.holds(e) {
			return 94, "deleted a remote copy of the record"
		}
	case "local-start-moved":
		if c.offset >= 0 && e.Offset > c.offset && !c.leftDisk[e.Node] {
			c.leftDisk[e.Node] = true
			return 86, "deleted the record from this node's disk"
		}
	}
	return 0, ""
}

// Verdict is the violation in a sentence, with its first cause. It never calls a recording of real
// clients passed: their test may have failed.
func (x *Explanation) Verdict() string {
	if reason := x.Result.Reason(); len(x.Result.Violations) == 0 && reason != "" {
		return x.Result.Verdict().String() + ": " + reason
	}
	if told := x.Result.ToldClients(); x.Result.Verdict() == run.Passed && told != "" {
		return told + "; the cluster's checkers found no violation, but they do not check the " +
			"application"
	}
	if len(x.Result.Violations) == 0 {
		return x.Result.Verdict().String() + ": nothing to explain"
	}
	return strings.ReplaceAll(x.Result.Violations[0].Error(), "\n", " ")
}
