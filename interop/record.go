package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/interop/differential"
)

// compatibility is the measured part of docs/COMPATIBILITY.md.
type compatibility struct {
	recorded.Origin
	Results []result
	// Differences is nil if the responses were not compared with Apache Kafka's.
	Differences []differential.Difference
}

// absolutePath matches the directories of a path, which mean nothing on another machine.
var absolutePath = regexp.MustCompile(`(^|[ ="])/\S*/`)

// newCompatibility keeps what the page shows: the start of each detail, every unexplained
// difference, and the APIs of each explained one.
func newCompatibility(results []result, found []differential.Difference) *compatibility {
	c := new(compatibility)
	for _, r := range results {
		r.Detail = fmt.Sprintf("%.300s", absolutePath.ReplaceAllString(firstLine(r.Detail), "$1…/"))
		c.Results = append(c.Results, r)
	}
	seen := map[[3]any]bool{}
	for _, d := range found {
		key := [3]any{d.Reason, d.API, isAtController(d)}
		if d.Reason == "" {
			c.Differences = append(c.Differences, d)
		} else if !seen[key] {
			seen[key] = true
			c.Differences = append(c.Differences, differential.Difference{
				API: d.API, Story: d.Story, Path: d.Path, Section: d.Section, Reason: d.Reason})
		}
	}
	return c
}

func isAtController(d differential.Difference) bool {
	return strings.HasPrefix(d.Story, "controller, ")
}

// publish writes the page of --doc, and the record of --record.
func (o *options) publish(record interface{ Page() string }) error {
	if o.record != "" {
		if err := recorded.Write(o.record, record); err != nil {
			return err
		}
	}
	return os.WriteFile(o.doc, []byte(record.Page()), 0o644)
}
