package lesson

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// Fact is a question to a run, as "lost", "log end of broker 2" or "leader at 5s".
type Fact struct {
	kind *kind
	of   string        // the host or client that it is about, as "broker 2"; empty: all
	at   time.Duration // up to when; atEnd: the whole run
}

// atEnd is the time of facts about the whole run.
const atEnd time.Duration = -1

// kind is a kind of fact.
type kind struct {
	name string
	of   string // its subject: producer, consumer, client, member, broker, topic; empty: none
	unit unit
	end  bool // only the whole run has it
	doc  string
}

// kinds are all there are, as the page for teachers lists them.
var kinds = []kind{
	{"acked", "producer", count, false, "records that were acknowledged"},
	{"lost", "producer", count, true, "acknowledged records that are not in the final log"},
	{"duplicates", "producer", count, true, "records that are in the final log more than once"},
	{"errors", "client", count, false, "requests that failed or timed out"},
	{"read", "consumer", count, false, "records that were read"},
	{"stale", "consumer", seconds, true, "the most by which a consumer lagged the newest " +
		"acknowledged record"},
	{"stale reads", "consumer", share, true, "fetch responses during faults that lacked a record " +
		"acknowledged over 1 s before"},
	{"quiet", "consumer", seconds, true, "the longest time without a new record"},
	{"unavailable", "client", seconds, true, "the longest time without a successful request " +
		"since the first fault"},
	{"availability", "client", share, true, "requests begun during faults that succeeded within " +
		"1 s"},
	{"latency", "producer", seconds, true, "the median time from a write to its acknowledgement"},
	{"healthy latency", "producer", seconds, true, "the same for the writes before the first fault"},
	{"standby lost", "producer", count, true, "acknowledged records that a promoted standby " +
		"lacks; none unless a standby with a rack was promoted"},
	{"standby outage", "producer", seconds, true, "the time from that standby's loss of its " +
		"source to the first write in it, without the operator's decision"},
	{"leader", "topic", word, false, "the leader's broker id, or none"},
	{"isr", "topic", word, false, "the in-sync replicas, as 1,2,3"},
	{"in sync", "topic", count, false, "the size of the ISR"},
	{"least in sync", "topic", count, false, "the smallest size of the ISR so far"},
	{"leaders", "topic", count, false, "how many different brokers have been the leader"},
	{"epoch", "topic", count, false, "the leader epoch"},
	{"elections", "topic", count, false, "how often a broker became the leader"},
	{"controller", "", word, false, "the id of the active controller, or none"},
	{"log start", "broker", count, false, "the log start offset"},
	{"log end", "broker", count, false, "the log end offset"},
	{"high watermark", "broker", count, false, "the high watermark"},
	{"truncated", "broker", count, false, "records that the broker truncated from its log"},
	{"state", "broker", word, false, "up or down"},
	{"faults", "", count, true, "how many faults the schedule has"},
	{"committed", "", count, true, "transactions that were committed"},
	{"torn", "", count, true, "records of transactions that a delayed request has ended"},
	{"assigned", "member", count, false, "partitions that the group member reads"},
	{"unowned", "", seconds, true, "how long a partition had no owner in its group, on average"},
	{"reprocessed", "", count, true, "records that each group processed, minus all acknowledged " +
		"records"},
}

// factText takes a fact apart: its name, what it is about, and when.
var factText = regexp.MustCompile(`^(.+?)(?: of (.+?))?(?: at (\S+))?$`)

// parseFact reads a fact. One that does not say when means the given time.
func parseFact(text string, s *schedule.Schedule, at time.Duration) (f Fact, err error) {
	m := factText.FindStringSubmatch(strings.ToLower(strings.Join(strings.Fields(text), " ")))
	if m == nil {
		return f, fmt.Errorf("there is no fact")
	}
	if f.kind = kindOf(m[1]); f.kind == nil {
		return f, fmt.Errorf("no run has %q; the facts are: %s", m[1], kindNames())
	}
	if f.of, err = f.kind.parseOf(m[2], s); err != nil {
		return f, err
	}
	f.at = at
	if f.kind.end {
		f.at = atEnd
	}
	if m[3] == "" {
		return f, nil
	}
	f.at, err = time.ParseDuration(m[3])
	switch {
	case err != nil || f.at < 0 || f.at > s.Options.For:
		return f, fmt.Errorf("%q is no time of the run, which lasts %s", m[3], s.Options.For)
	case f.kind.end:
		return f, fmt.Errorf("%s is known in the end only", f.kind.name)
	}
	return f, nil
}

// FactDoc is what a kind of fact means.
type FactDoc struct {
	Name string `json:"name"`
	Of   string `json:"of,omitempty"`  // what it can be about
	End  bool   `json:"end,omitempty"` // only the whole run has it
	Doc  string `json:"doc"`
}

// Facts are all kinds of facts.
func Facts() (all []FactDoc) {
	for _, k := range kinds {
		all = append(all, FactDoc{k.name, k.of, k.end, k.doc})
	}
	return all
}

func kindOf(name string) *kind {
	for i := range kinds {
		if kinds[i].name == name {
			return &kinds[i]
		}
	}
	return nil
}

func kindNames() string {
	names := make([]string, len(kinds))
	for i := range kinds {
		names[i] = kinds[i].name
	}
	return strings.Join(names, ", ")
}

// String is the fact as a lesson has it.
func (f Fact) String() string {
	text := f.kind.name
	if f.of != "" {
		text += " of " + f.of
	}
	if f.at != atEnd {
		text += " at " + f.at.String()
	}
	return text
}

// inText finds facts in a lesson's text.
var inText = regexp.MustCompile(`\{([^{}]*)\}`)

// checkFacts finds facts in a line of text that no run has.
func (p *parser) checkFacts(line string) error {
	for _, m := range inText.FindAllStringSubmatch(line, -1) {
		if p.lesson.Schedule == nil {
			return fmt.Errorf("%s comes before the schedule", m[0])
		}
		if _, err := parseFact(m[1], p.lesson.Schedule, p.at); err != nil {
			return fmt.Errorf("%s: %w", m[0], err)
		}
	}
	return nil
}
