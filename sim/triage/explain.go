package triage

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/lockstep/lockstep/sim/words"
)

// explainCauses is how many events an explanation has at most. The manual states the number.
const explainCauses = 35

// Cause is a line of an explanation: what happened, and why that is told.
type Cause struct {
	T    scheduler.Instant `json:"t"`
	Node string            `json:"node"`
	What string            `json:"what"`
	Why  string            `json:"why"`

	seq    uint64
	order  int // in the trace
	weight int
}

// Explanation is the happens-before cone of a violation, as far as it tells something.
type Explanation struct {
	Result *run.Result `json:"-"`
	Causes []Cause     `json:"causes"` // by time
	Left   int         `json:"left"`   // causes that were left out, as less telling
}

// Explain runs a schedule and looks back from its violation: along what scheduled what, and along what happened on each node
// to the partition concerned.
func Explain(s *schedule.Schedule, interrupted func() bool) *Explanation {
	c := &cone{options: &s.Options}
	x := &Explanation{}
	x.Result = run.Run(s, run.RunOptions{
		Trace: c, Messages: true, Turn: c.turn, Interrupted: interrupted, Watch: startWatch{began: &c.began},
	})
	var causes []Cause
	switch {
	case len(x.Result.Violations) > 0:
		c.aim(&x.Result.Violations[0])
		causes = c.collect()
	case s.Options.Live.On():
		causes = c.whatClientsMet()
	default:
		return x
	}
	slices.SortStableFunc(causes, func(a, b Cause) int { return cmp.Or(b.weight-a.weight, b.order-a.order) })
	x.Left = max(len(causes)-explainCauses, 0)
	causes = causes[:min(len(causes), explainCauses)]
	slices.SortStableFunc(causes, func(a, b Cause) int { return a.order - b.order })
	x.Causes = causes
	return x
}

// cone is a run's trace, and what scheduled each of its events.
type cone struct {
	options   *schedule.Options
	began     scheduler.Instant // the main phase
	entries   []trace.Entry
	parents   []uint64 // by seq
	violation *run.Violation
	partition string // "" if the violation is of none
	offset    int64  // of the record; -1 if it is of none
	chain     map[uint64]int
	carried   map[uint64]bool
	leftDisk  map[int32]bool // nodes whose local start has passed the record
}

// Trace implements Tracer.
func (c *cone) Trace(e *trace.Entry) { c.entries = append(c.entries, *e) }

func (c *cone) turn(w *virtual.World, _ int32) {
	for uint64(len(c.parents)) <= w.Cause() {
		c.parents = append(c.parents, 0)
	}
	c.parents[w.Cause()] = w.Parent()
}

var (
	recordIn    = regexp.MustCompile(`([A-Za-z_][\w.-]*-\d+)@(\d+)`)
	partitionIn = regexp.MustCompile(`\b([A-Za-z_][\w.-]*-\d+)\b`)
)

// aim finds what the violation is about.
func (c *cone) aim(v *run.Violation) {
	c.violation, c.offset = v, -1
	if m := recordIn.FindStringSubmatch(v.Text); m != nil {
		c.partition = m[1]
		c.offset, _ = strconv.ParseInt(m[2], 10, 64)
	} else if m := partitionIn.FindStringSubmatch(v.Text); m != nil {
		c.partition = m[1]
	} else if v.Promise == "P4" {
		c.partition = event.MetadataPartition.String()
	}
	c.chain = c.ancestors(v.Seq)
	c.carried, c.leftDisk = map[uint64]bool{}, map[int32]bool{}
	for i := range c.entries {
		if e := &c.entries[i]; e.Kind == "appended" && c.isOurs(e) && c.holds(e) {
			c.carry(e.Seq)
		}
	}
}

// ancestors are the events that an event hangs on, each with how many steps it is away.
func (c *cone) ancestors(seq uint64) map[uint64]int {
	chain := map[uint64]int{}
	for step := 0; seq != 0; step++ {
		chain[seq] = step
		if seq >= uint64(len(c.parents)) {
			break
		}
		seq = c.parents[seq]
	}
	return chain
}

// carry marks the nearest message that an append hangs on: the one that brought the record.
func (c *cone) carry(seq uint64) {
	for step := 0; seq != 0 && seq < uint64(len(c.parents)) && step < 20; step++ {
		c.carried[seq] = true
		seq = c.parents[seq]
	}
}

func (c *cone) isOurs(e *trace.Entry) bool { return e.Partition != "" && e.Partition == c.partition }

func (c *cone) holds(e *trace.Entry) bool {
	return c.offset >= 0 && e.Offset <= c.offset && c.offset < e.Offset+max(e.Len, 1)
}

// collect weighs each entry of the cone.
func (c *cone) collect() (causes []Cause) {
	passed := map[int32]bool{} // nodes whose high watermark has passed the record
	violations := 0
	for i := range c.entries {
		e := &c.entries[i]
		if e.Kind == "violation" {
			if violations++; violations > 1 {
				continue // only the first is explained, and the others would displace its causes
			}
		}
		weight, why := c.weigh(e, passed)
		if weight == 0 {
			continue
		}
		what := e.String()
		if trace.IsMessage(e) {
			what = messageText(c.options, e)
		}
		causes = append(causes, Cause{T: e.T, Node: run.HostName(c.options, e.Node), What: what, Why: why, seq: e.Seq, order: i, weight: weight})
	}
	return causes
}

func messageText(o *schedule.Options, e *trace.Entry) string {
	if e.Kind == trace.Sent {
		return "sends " + e.Note + " to " + run.HostName(o, e.Peer)
	}
	return "receives " + e.Note + " from " + run.HostName(o, e.Peer)
}

// weigh says how telling an entry is, 0 if it is not in the cone, and why.
func (c *cone) weigh(e *trace.Entry, passed map[int32]bool) (weight int, why string) {
	weight, why = c.weighKind(e, passed)
	if step, ok := c.chain[e.Seq]; ok && e.Kind != "violation" {
		link := fmt.Sprintf("cause, %s earlier", words.Count(step, "event"))
		if weight == 0 && step < 100 {
			return linkWeight(e), link
		}
		if weight > 0 {
			return weight + 5, why + "; " + link
		}
	}
	return weight, why
}

// linkWeight is how telling an entry is that is in the cone only because something had to schedule the violation.
func linkWeight(e *trace.Entry) int {
	switch {
	case e.Kind == trace.Arrived:
		return 50
	case e.Kind == trace.Sent, e.Partition != "" && trace.IsNews(e):
		return 10
	case trace.IsNews(e):
		return 45
	}
	return 0
}

func (c *cone) weighKind(e *trace.Entry, passed map[int32]bool) (int, string) {
	switch e.Kind {
	case "violation":
		return 100, "the violation"
	case "fault":
		return 75, "a fault"
	case "killed", "lost-power":
		return 76, "the process exited"
	case "unclean-election":
		return 80, "an election"
	case "log-dir-failed", "wiped":
		return 72, "the disk failed"
	case trace.Arrived:
		if c.carried[e.Seq] {
			return 60, "led to a write at that offset"
		}
		return 0, ""
	case "remote-store-failing", "remote-metadata-failing":
		return 55, "old records are unavailable"
	case "broker-fenced", "controller-active":
		return 40, "determines the leader"
	}
	if c.isOurs(e) {
		return c.weighOurs(e, passed)
	}
	return c.weighReaction(e)
}

// weighOurs weighs an entry about the violation's partition.
func (c *cone) weighOurs(e *trace.Entry, passed map[int32]bool) (int, string) {
	switch e.Kind {
	case "truncated", "raft-truncated":
		if c.offset >= 0 && e.Offset <= c.offset {
			return 95, "removed the record"
		}
		return 70, "a truncation"
	case "appended":
		if c.holds(e) {
			return 90, "wrote the record's offset"
		}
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
	case "isr-committed", "isr-rejected":
		return 48, "an ISR change"
	}
	return c.weighTiered(e)
}

// weighTiered weighs an event of tiered storage in the violation's partition.
func (c *cone) weighTiered(e *trace.Entry) (int, string) {
	switch e.Kind {
	case "remote-copy-finished":
		if c.holds(e) {
			return 88, "copied the record to the store"
		}
		return 30, "a copy to the store"
	case "remote-segment-deleted":
		if c.holds(e) {
			return 94, "deleted a remote copy of the record"
		}
		return 32, "a deletion in the store"
	case "local-start-moved":
		if c.offset >= 0 && e.Offset > c.offset && !c.leftDisk[e.Node] {
			c.leftDisk[e.Node] = true
			return 86, "deleted the record from this node's disk"
		}
	case "remote-state-restored":
		return 79, "the follower skipped the remote records"
	case "remote-records-missing", "remote-segment-corrupt":
		return 84, "the store lacks records"
	}
	return 0, ""
}

// Verdict is the violation in a sentence, with its first cause.
func (x *Explanation) Verdict() string {
	if reason := x.Result.Reason(); len(x.Result.Violations) == 0 && reason != "" {
		return x.Result.Verdict().String() + ": " + reason
	}
	if told := x.Result.ToldClients(); x.Result.Verdict() == run.Passed && told != "" {
		return x.Result.Verdict().String() + ": the cluster has kept its promises; " + told
	}
	if len(x.Result.Violations) == 0 {
		return x.Result.Verdict().String() + ": nothing to explain"
	}
	return strings.ReplaceAll(x.Result.Violations[0].Error(), "\n", " ")
}
