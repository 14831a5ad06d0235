package trace

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// laneWidth is how far apart the columns of two nodes are.
const laneWidth = 22

// TextTracer writes a trace for people: a column for the world and its clients and one for each
// node. A line may run over the columns right of its own; nothing else is on it.
type TextTracer struct {
	W     io.Writer
	Nodes []int32             // the columns after the first
	Keep  func(e *Entry) bool // nil: everything
	Lane  int                 // how far apart the columns are; 0: 22
	name  func(id int32) string
}

// NewTextTracer has a column for each node.
func NewTextTracer(w io.Writer, h Hosts) *TextTracer {
	return &TextTracer{W: w, Nodes: h.Nodes, name: h.Name}
}

func (t *TextTracer) lane() int { return cmp.Or(t.Lane, laneWidth) }

// Header writes the columns' names.
func (t *TextTracer) Header() {
	fmt.Fprintf(t.W, "%14s  %-*s", "time", t.lane(), "world")
	for _, id := range t.Nodes {
		name := fmt.Sprint(id)
		if t.name != nil {
			name = t.name(id)
		}
		fmt.Fprintf(t.W, "%-*s", t.lane(), name)
	}
	fmt.Fprintln(t.W)
}

// Trace implements Tracer.
func (t *TextTracer) Trace(e *Entry) {
	if t.Keep != nil && !t.Keep(e) {
		return
	}
	column := 0
	for i, id := range t.Nodes {
		if id == e.Node {
			column = 1 + i
		}
	}
	fmt.Fprintf(t.W, "%14s  %s%s\n", Clock(e.T), strings.Repeat(" ", column*t.lane()), e)
}

// Clock is a time since the start of a run.
func Clock(t scheduler.Instant) string {
	return fmt.Sprintf("%d.%06ds", int64(t)/int64(time.Second), int64(t)%int64(time.Second)/1000)
}
