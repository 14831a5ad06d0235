package experiments

import (
	"cmp"
	"strings"
)

// labels are what tables and pictures show for some cases and columns. Their names cannot change,
// because --case and programs that read the JSON select by name.
var labels = map[string]string{
	// Columns.
	capOutage:                           "max write outage (s)",
	capLost:                             "lost writes",
	writesA:                             "write avail. side A (%)",
	writesB:                             "write avail. side B (%)",
	readsA:                              "read avail. side A (%)",
	readsB:                              "read avail. side B (%)",
	staleOnA:                            "stale reads side A (%)",
	staleOnB:                            "stale reads side B (%)",
	"writes wait (s)":                   "longest write outage (s)",
	"reads wait (s)":                    "longest read outage (s)",
	"lost":                              "acknowledged records lost",
	"writes available (%)":              "writes acknowledged within 1 s (%)",
	"acks=all available there (%)":      "acks=all acknowledged within 1 s (%)",
	"the reader there is behind by (s)": "consumer lags by (s)",
	"readers are behind by (s)":         "consumer lags by (s)",
	"read by who comes late (%)":        "records that a new consumer reads (%)",
	"records that were there":           "failed records that are in the log",
	"records that retention took":       "records deleted by retention",
	"lost of 13 moves":                  "records lost in 13 elections",
	"copies it reads of 100 records":    "output records per 100 input records",
	"a partition is unread for (s)":     "time a partition has no owner (s)",

	// Cases.
	cpd:                            "CP+D: CP with flush.messages=1",
	"stands still":                 "is frozen", // wording: a released case name
	"too few replicas are in sync": "not enough in-sync replicas",
	"is shut down":                 "controlled shutdown",
	"is killed":                    "kill -9",
	"are kept":                     "enabled",
	"are not kept":                 "disabled",
}

func labelOf(name string) string { return cmp.Or(labels[name], name) }

// scenario is a group of cases with the same faults.
type scenario struct {
	prefix string // of the names of its cases; the last scenario may have none
	title  string
}

// describe returns the title of a case's scenario, if it has one, and the case's label.
func (e *Experiment) describe(name string) (title, label string) {
	for _, s := range e.scenarios {
		if rest, ok := strings.CutPrefix(name, s.prefix); ok {
			return s.title, labelOf(rest)
		}
	}
	return "", labelOf(name)
}

// byScenario groups the rows in the order of the scenarios. Without scenarios there is one group.
func (t *Table) byScenario() (groups [][]*Row) {
	for _, s := range t.experiment.scenarios {
		var rows []*Row
		for _, row := range t.Rows {
			if row.Scenario == s.title {
				rows = append(rows, row)
			}
		}
		groups = append(groups, rows)
	}
	if groups == nil {
		return [][]*Row{t.Rows}
	}
	return groups
}
