// Package trace is what happens in a simulated cluster, entry by entry, and the forms in which people and other programs read it.
package trace

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/scheduler"
)

// Entry is one line of a trace: the one schema for logs, pages and exporters.
type Entry struct {
	Seq       uint64            `json:"seq"`
	T         scheduler.Instant `json:"t"`     // ns
	Cause     uint64            `json:"cause"` // seq of the event that scheduled this one
	Kind      string            `json:"kind"`
	Node      int32             `json:"node"` // -1: the world; from 999 on: clients
	Peer      int32             `json:"peer"` // -1: none, as in the next three
	Partition string            `json:"partition,omitempty"`
	Offset    int64             `json:"offset"`
	Len       int64             `json:"len,omitempty"`
	Epoch     int32             `json:"epoch"`
	Fault     string            `json:"fault,omitempty"`
	Note      string            `json:"note,omitempty"`
}

// Messages have entries of two kinds: Sent, of the sender, and Arrived, of the receiver. Peer is the other host, Offset the frame's
// number on its way from one host to the other, Len its bytes, and Note what it is: "Fetch v17 request #12", where the number counts
// the requests of the connection.
const (
	Sent    = "sent"
	Arrived = "message"
)

// IsMessage reports whether an entry is about a frame between two hosts.
func IsMessage(e *Entry) bool { return e.Kind == Sent || e.Kind == Arrived }

// Hosts names the hosts in a trace.
type Hosts struct {
	Nodes []int32               // of the cluster
	Name  func(id int32) string // of a node, a client or, for -1, the world
}

// Tracer gets what happens, in order.
type Tracer interface{ Trace(e *Entry) }

// TracerFunc is a function as a Tracer.
type TracerFunc func(e *Entry)

// Trace implements Tracer.
func (f TracerFunc) Trace(e *Entry) { f(e) }

// String is the entry without time and place.
func (e *Entry) String() string {
	var b strings.Builder
	b.WriteString(e.Kind)
	if e.Fault != "" {
		b.WriteString(" " + e.Fault)
	}
	if e.Partition != "" {
		b.WriteString(" " + e.Partition)
	}
	if e.Peer >= 0 {
		fmt.Fprintf(&b, " peer=%d", e.Peer)
	}
	if e.Epoch >= 0 {
		fmt.Fprintf(&b, " epoch=%d", e.Epoch)
	}
	if e.Offset >= 0 {
		fmt.Fprintf(&b, " offset=%d", e.Offset)
	}
	if e.Len != 0 {
		fmt.Fprintf(&b, " len=%d", e.Len)
	}
	if e.Note != "" {
		fmt.Fprintf(&b, " (%s)", e.Note)
	}
	return safetext.Line(b.String()) // labels and notes have names that users chose
}

// IsNews reports whether an entry is more than one of the many that say that records flow.
func IsNews(e *Entry) bool {
	switch e.Kind {
	case "appended", "written", "high-watermark", "raft-high-watermark", "metadata-applied", "connection-lost", Sent, Arrived:
		return false
	}
	return true
}

// JSONTracer writes one object a line.
type JSONTracer struct{ Encoder *json.Encoder }

// NewJSONTracer writes to w.
func NewJSONTracer(w io.Writer) *JSONTracer { return &JSONTracer{json.NewEncoder(w)} }

// Trace implements Tracer.
func (t *JSONTracer) Trace(e *Entry) { _ = t.Encoder.Encode(e) }
