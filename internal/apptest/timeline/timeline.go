// Package timeline describes a recording of real clients from the application's side: faults,
// rebalances, commits, transactions, retries, and records that were lost, repeated or skipped.
//
// It replays the recording, and uses only what brokers know: requests, responses and logs. So a
// record is "fetched" when a response with it reached the client. Whether the application then
// processed it is unknown.
package timeline

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/table"
)

// Timeline is lines in the order of their times.
type Timeline []Line

// Line is one event, or several of one kind.
type Line struct {
	T      scheduler.Instant `json:"t"`               // in ns, as in the trace
	Until  scheduler.Instant `json:"until,omitempty"` // of the last event, if there are several
	Count  int               `json:"count"`           // of events
	Client string            `json:"client"`          // client id; empty for the cluster
	Kind   Kind              `json:"kind"`
	Text   string            `json:"text"`
	// Offsets are the records that the line is about. For commits they are the committed offsets.
	Offsets []Range `json:"offsets,omitempty"`

	weight weight
}

// Kind is the kind of a line.
type Kind string

// The kinds.
const (
	Fault          Kind = "fault"
	Leader         Kind = "leader"
	Rebalance      Kind = "rebalance"
	Assignment     Kind = "assignment"
	Commit         Kind = "commit"
	CommitFailed   Kind = "commit-failed"
	TxnCommitted   Kind = "transaction-committed"
	TxnAborted     Kind = "transaction-aborted"
	TxnOpen        Kind = "transaction-open"
	Produced       Kind = "produced"
	ProduceFailed  Kind = "produce-failed"
	Stalled        Kind = "stalled"
	Retried        Kind = "retried"
	Deduplicated   Kind = "deduplicated"
	Duplicated     Kind = "duplicated"
	Lost           Kind = "lost"
	FetchedAgain   Kind = "fetched-again"
	FetchedAborted Kind = "fetched-aborted"
	NotRewound     Kind = "not-rewound"
	Skipped        Kind = "skipped"
	Error          Kind = "error"
	RepeatedError  Kind = "repeated-error"
)

// weight is how likely a line explains a failed test.
type weight int

const (
	routine    weight = iota // happens in every run
	background               // follows from a fault, and does no harm
	notable                  // the application has to handle it
	injected                 // a fault begins
	harmful                  // records are lost, repeated or skipped, or a client is stuck
)

// Highlights returns the few lines that most likely explain a failure.
func (t Timeline) Highlights() Timeline {
	const most = 10
	return t.heaviest(most, notable)
}

// heaviest keeps at most n lines of at least some weight. Of one weight, the first line of each
// kind comes before the second line of any kind.
func (t Timeline) heaviest(n int, least weight) (kept Timeline) {
	type class struct {
		Kind
		weight
	}
	var order []int
	rank, seen := make([]int, len(t)), map[class]int{}
	for i, l := range t {
		if c := (class{l.Kind, l.weight}); l.weight >= least {
			order, rank[i] = append(order, i), seen[c]
			seen[c]++
		}
	}
	// Many lines of one kind must not displace the only line of another.
	score := func(i int) int { return 3*int(t[i].weight) - min(rank[i], 7) }
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(score(b), score(a)) })
	order = order[:min(n, len(order))]
	slices.Sort(order)
	for _, i := range order {
		kept = append(kept, t[i])
	}
	return kept
}

// Print writes the timeline for people. Of a long one it omits the least relevant lines.
func (t Timeline) Print(w io.Writer) {
	const most = 60
	shown := t.heaviest(most, routine)
	for i, prefix := range shown.prefixes() {
		table.Paragraph(w, prefix, shown[i].sentence())
	}
	if omitted := len(t) - len(shown); omitted > 0 {
		fmt.Fprintf(w, "%d of %d lines omitted as less relevant; --json has all\n", omitted, len(t))
	}
}

// Strings returns each line as one line of text.
func (t Timeline) Strings() []string {
	lines := t.prefixes()
	for i := range lines {
		lines[i] += t[i].sentence()
	}
	return lines
}

// prefixes returns the columns of time and client id.
func (t Timeline) prefixes() (all []string) {
	const widest = 32 // one long client id must not indent all lines
	width := 0
	for _, l := range t {
		width = max(width, min(len([]rune(l.actor())), widest))
	}
	for _, l := range t {
		all = append(all, fmt.Sprintf("%8s  %-*s  ", clock(l.T), width, l.actor()))
	}
	return all
}

func (l Line) actor() string {
	if l.Client == "" && (l.Kind == Fault || l.Kind == Leader || l.Kind == Rebalance) {
		return "-"
	}
	return safetext.Line(clientName(l.Client))
}

func (l Line) sentence() string {
	if l.Count == 1 {
		return safetext.Line(l.Text)
	}
	unit := "times"
	switch l.Kind {
	case Leader:
		return safetext.Line(l.Text)
	case Produced, ProduceFailed, Retried, Deduplicated, Duplicated, Lost:
		unit = "batches"
	case FetchedAgain, FetchedAborted:
		unit = "responses"
	}
	return fmt.Sprintf("%s (%d %s until %s)", safetext.Line(l.Text), l.Count, unit, clock(l.Until))
}

func clock(t scheduler.Instant) string {
	ms := time.Duration(t).Milliseconds()
	return fmt.Sprintf("%d.%03ds", ms/1000, ms%1000)
}

func clientName(id string) string {
	if strings.TrimSpace(id) == "" {
		return "(no client id)"
	}
	return id
}
