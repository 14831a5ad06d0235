// Package check compares the history of a finished run with the files of its nodes. It shares no
// code with the broker or the simulator. The comment of the command chaos lists the rules.
package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// shownPerRule limits the report, because one bug can break a rule for thousands of records.
const shownPerRule = 5

// Result is the outcome of a check.
type Result struct {
	Violations []string       `json:"violations"` // each starts with its rule and a colon
	Counts     map[string]int `json:"counts"`
}

type checker struct {
	Result
	dir    string
	events []history.Event
	broken map[string]int            // violations by rule
	sent   map[string]*history.Event // by record ID
	logs   []*partitionLog
	byName map[history.Partition]*partitionLog
}

// Run checks the history of the run in dir against its directories.
func Run(dir string, events []history.Event) Result {
	c := &checker{
		Result: Result{Violations: []string{}, Counts: map[string]int{}},
		dir:    dir, events: events, broken: map[string]int{},
		sent: map[string]*history.Event{}, byName: map[history.Partition]*partitionLog{},
	}
	for _, e := range c.all(history.Crash, history.Stall, history.Fatal) {
		c.fail(string(e.Kind), "%s", e.Text)
	}
	for _, e := range c.all(history.Send) {
		c.sent[e.ID] = e
	}
	for _, end := range c.all(history.End) {
		c.checkPartition(end)
	}
	c.checkIdentities()
	c.checkOrder()
	c.checkOffsets()
	if len(c.logs) > 0 { // a run that stopped early has no final state
		c.checkDurability()
		c.checkTransactions()
		c.checkCopies()
		c.checkConsumers()
	}
	c.checkActivity()
	for _, rule := range slices.Sorted(maps.Keys(c.broken)) {
		if more := c.broken[rule] - shownPerRule; more > 0 {
			c.Violations = append(c.Violations, fmt.Sprintf("%s: %d more", rule, more))
		}
	}
	return c.Result
}

func (c *checker) fail(rule, format string, args ...any) {
	if c.broken[rule]++; c.broken[rule] <= shownPerRule {
		c.Violations = append(c.Violations, rule+": "+fmt.Sprintf(format, args...))
	}
}

// all returns the events of some kinds in their order.
func (c *checker) all(kinds ...history.Kind) []*history.Event {
	var events []*history.Event
	for i := range c.events {
		if slices.Contains(kinds, c.events[i].Kind) {
			events = append(events, &c.events[i])
		}
	}
	return events
}
