package check

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// The keys of Result.Counts, in addition to the kinds of fault.
const (
	recordsAcknowledged = "records acknowledged"
	recordsCompacted    = "records compacted"
	recordsRemote       = "records read from the remote tier"
	txnsCommitted       = "transactions committed"
	txnsAborted         = "transactions aborted"
	offsetsCompared     = "committed offsets compared"
	batchesCompared     = "batches compared"
)

func measures() []string {
	return []string{
		recordsAcknowledged, recordsCompacted, recordsRemote,
		txnsCommitted, txnsAborted, offsetsCompared, batchesCompared,
	}
}

// checkActivity fails a run in which a rule had nothing to check.
func (c *checker) checkActivity() {
	active, localStart := map[string]bool{}, map[history.Partition]int64{}
	for _, e := range c.events {
		switch e.Kind {
		case history.Ack:
			c.Counts[recordsAcknowledged]++
		case history.Fault:
			c.Counts[e.Text]++
		case history.Stored:
			active[e.Group] = true
		case history.Remote:
			localStart[e.Partition] = e.Offset
		case history.Read:
			active[e.Topic] = true
			if e.Client == history.Final && e.Offset < localStart[e.Partition] {
				c.Counts[recordsRemote]++
			}
		}
	}
	if len(c.Violations) > 0 {
		return // the run has failed anyway, and may have stopped early
	}
	for _, name := range append(measures(), history.Faults()...) {
		if c.Counts[name] == 0 {
			c.fail("idle", "the count %q is 0", name)
		}
	}
	for _, name := range append(history.Topics(), history.Groups()...) {
		if !active[name] {
			c.fail("idle", "the workload %q did nothing", name)
		}
	}
}

// Totals returns the counts as a part of a sentence.
func (r Result) Totals() string {
	list := func(names []string) string {
		for i, name := range names {
			names[i] = fmt.Sprint(r.Counts[name], " ", name)
		}
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("faults: %s; %s", list(history.Faults()), list(measures()))
}
