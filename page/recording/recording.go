// Package recording is a simulated run as the page shows it: everything that happened, in a form
// that a browser reads quickly, and what came of it.
package recording

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Run is a recording. Its lists of numbers are tables without names, one row after the other, as
// the page's recording.ts reads them. Times are µs since the clients began, and negative before.
type Run struct {
	Build    string   `json:"build"`
	Schedule string   `json:"schedule"` // text
	Digest   string   `json:"digest"`
	Verdict  string   `json:"verdict"`
	Reason   string   `json:"reason"`
	Length   int64    `json:"length"` // µs in which clients and faults were at work
	End      int64    `json:"end"`    // µs until everything was over
	Hosts    []Host   `json:"hosts"`
	Words    []string `json:"words"`  // that rows refer to by number; the first is empty
	Events   []int64  `json:"events"` // EventColumns a row
	Messages []int64  `json:"messages"`
	LeftOut  int64    `json:"leftOut,omitempty"` // messages before those
	Clients  []int64  `json:"clients"`
	Fates    []int64  `json:"fates"` // of acknowledged records
	// Writers and Readers are what producers and consumers got, as the package measure defines it.
	Writers []Writer `json:"writers"`
	Readers []Reader `json:"readers"`
	Causes  []Cause  `json:"causes,omitempty"` // of a violation
	// Acked and Lost count records, by producer. What is lost was acknowledged, and is in no
	// leader's log in the end.
	Acked []int64 `json:"acked"`
	Lost  []int64 `json:"lost"`
	// Deadline is the time in µs within which a request must succeed to count as available. A
	// recording without it used the clients' request timeout.
	Deadline int64 `json:"deadline,omitempty"`
	// Batches numbers the batch that each row of Fates is about. An offset does not identify it:
	// during a network partition two leaders can acknowledge the same offset.
	Batches []int64 `json:"batches,omitempty"`
	Rule    *Rule   `json:"rule,omitempty"`
	// StaleStretches is when each consumer got stale reads.
	StaleStretches [][]Stretch `json:"staleStretches,omitempty"`
}

// Host is a node or a client.
type Host struct {
	ID       int32  `json:"id"`
	Name     string `json:"name"`
	IsBroker bool   `json:"isBroker,omitempty"`
	Rack     string `json:"rack,omitempty"`
}

// The columns of the tables.
const (
	// EventColumns: time, kind (a word), host, peer, partition (a word), offset, length, epoch,
	// note (a word).
	EventColumns = 9
	// MessageColumns: when it was sent, how long it took (-1: it never arrived), from, to, its
	// number on that way, what it is (a word), bytes.
	MessageColumns = 7
	// ClientColumns: time, host, outcome (a word: acked, read, or an error's name), records.
	ClientColumns = 4
	// FateColumns: time, partition (a word), offset, records, their Fate from now on.
	FateColumns = 5
)

// Make runs a schedule and records it.
func Make(text string) (*Run, error) {
	s, err := parse(text)
	if err != nil {
		return nil, err
	}
	r := newRecorder(s)
	result := r.play(func() bool { return r.rows() > mostRows })
	if result.Interrupted {
		return nil, tooMuch("more than %d events and messages", mostRows)
	}
	return r.finish(result)
}

// mostMessages is how many messages a report has at least, if there were as many: the last ones.
const mostMessages = 200_000

// Report runs a schedule of any length and records it, with its last messages only if there are
// very many.
func Report(s *schedule.Schedule, interrupted func() bool) (*Run, *run.Result, error) {
	r := newRecorder(s)
	r.most = mostMessages
	result := r.play(interrupted)
	out, err := r.finish(result)
	return out, result, err
}

func (r *recorder) play(interrupted func() bool) *run.Result {
	return run.Run(r.schedule, run.RunOptions{
		Trace: r, Messages: true, Frame: r.message, Watch: r, Interrupted: interrupted,
	})
}

// recorder builds a recording while the run goes on.
type recorder struct {
	*measure.Watch
	schedule *schedule.Schedule
	out      *Run
	words    map[string]int64
	hosts    map[int32]bool
	sent     map[way]int // by message that has not arrived, how many were sent before it
	most     int         // messages to keep; 0: all
	left     int         // messages that were left out
	began    scheduler.Instant
	now      scheduler.Instant
	fates    *fates
	commits  map[commitKey]*kmsg.OffsetCommitRequest // that have no response yet
}

// way is a message on its way between two hosts.
type way struct {
	from, to int32
	number   int64
}

func newRecorder(s *schedule.Schedule) *recorder {
	r := &recorder{Watch: measure.New(s), schedule: s}
	r.out = &Run{ // the page reads no null
		Events: []int64{}, Messages: []int64{}, Clients: []int64{}, Fates: []int64{},
	}
	r.words, r.hosts, r.sent = map[string]int64{}, map[int32]bool{}, map[way]int{}
	r.commits = map[commitKey]*kmsg.OffsetCommitRequest{}
	batches := map[*acked]int64{}
	r.fates = newFates(func(partition string, a *acked) {
		if batches[a] == 0 {
			batches[a] = int64(len(batches)) + 1
		}
		r.out.Batches = append(r.out.Batches, batches[a])
		r.out.Fates = append(r.out.Fates,
			micros(r.now), r.word(partition), a.offset, a.records, int64(a.fate))
	})
	r.word("")
	r.out.Acked = make([]int64, len(s.Options.Producers))
	for _, id := range schedule.NodeIDs(&s.Options.Cluster) {
		r.host(id)
		r.out.Hosts[len(r.out.Hosts)-1].Rack = schedule.RackOf(&s.Options.Cluster, id)
	}
	return r
}

func (r *recorder) rows() int {
	return len(r.out.Events)/EventColumns + len(r.out.Messages)/MessageColumns
}

func (r *recorder) word(s string) int64 {
	n, known := r.words[s]
	if !known {
		n = int64(len(r.out.Words))
		r.words[s] = n
		r.out.Words = append(r.out.Words, s)
	}
	return n
}

func (r *recorder) host(id int32) int64 {
	if id >= 0 && !r.hosts[id] {
		r.hosts[id] = true
		o := &r.schedule.Options
		isBroker := id >= 1 && int(id) <= o.Cluster.Brokers
		r.out.Hosts = append(r.out.Hosts, Host{ID: id, Name: run.HostName(o, id), IsBroker: isBroker})
	}
	return int64(id)
}

func micros(t scheduler.Instant) int64 { return int64(t) / int64(time.Microsecond) }

// Trace implements trace.Tracer.
func (r *recorder) Trace(e *trace.Entry) {
	if trace.IsMessage(e) {
		return // message gets it
	}
	r.now = e.T
	r.fates.see(e)
	note := e.Note
	if e.Fault != "" {
		note = e.Fault + " " + note
	}
	r.out.Events = append(r.out.Events,
		micros(e.T), r.word(e.Kind), r.host(e.Node), int64(e.Peer), r.word(e.Partition),
		e.Offset, e.Len, int64(e.Epoch), r.word(note))
}

// metadataID is the topic id of the metadata log, which its fetches and answers have in them.
var metadataID = append(make([]byte, 15), 1)

// message implements run.FrameTap.
func (r *recorder) message(e *trace.Entry, frame []byte) {
	if e.Kind == trace.Sent {
		what, _, _ := strings.Cut(e.Note, " #") // numbers would make a word of each message
		if strings.HasPrefix(what, "Fetch ") && bytes.Contains(frame, metadataID) {
			what += " (metadata)"
		}
		r.seeCommit(e, frame)
		r.leaveOut()
		r.sent[way{e.Node, e.Peer, e.Offset}] = r.left + len(r.out.Messages)/MessageColumns
		r.out.Messages = append(r.out.Messages,
			micros(e.T), -1, r.host(e.Node), r.host(e.Peer), e.Offset, r.word(what), e.Len)
		return
	}
	if e.Node == client.LiveNode {
		r.client(e.Node, "read", recordsIn(frame), e.T)
	}
	w := way{e.Peer, e.Node, e.Offset}
	if n, known := r.sent[w]; known {
		if row := (n - r.left) * MessageColumns; row >= 0 {
			r.out.Messages[row+1] = micros(e.T) - r.out.Messages[row]
		}
		delete(r.sent, w)
	}
}

// leaveOut drops the older half of the messages when there are twice as many as wanted.
func (r *recorder) leaveOut() {
	if r.most == 0 || len(r.out.Messages) < 2*r.most*MessageColumns {
		return
	}
	r.out.Messages = append(r.out.Messages[:0], r.out.Messages[r.most*MessageColumns:]...)
	r.left += r.most
}

// finish puts all times on the clients' clock, and adds what came of the run.
func (r *recorder) finish(result *run.Result) (*Run, error) {
	if result.Bug != "" {
		return nil, fmt.Errorf("the simulator failed: %s\n%s", result.Bug, result.Stack)
	}
	zero := micros(r.began)
	for i := 0; i < len(r.out.Events); i += EventColumns {
		r.out.Events[i] -= zero
	}
	for i := 0; i < len(r.out.Messages); i += MessageColumns {
		r.out.Messages[i] -= zero
	}
	for i := 0; i < len(r.out.Clients); i += ClientColumns {
		r.out.Clients[i] -= zero
	}
	for i := 0; i < len(r.out.Fates); i += FateColumns {
		r.out.Fates[i] -= zero
	}
	r.measure(result)
	for i := range r.out.Readers {
		r.out.StaleStretches = append(r.out.StaleStretches, r.staleStretches(i))
	}
	r.out.Build, r.out.Schedule = schedule.Build(), r.schedule.Short()
	r.out.Digest = result.Expected().Digest
	r.out.Verdict, r.out.Reason = result.Verdict().String(), result.Reason()
	r.out.Length = r.schedule.Options.For.Microseconds()
	r.out.End = result.Stats.Simulated.Microseconds() - zero
	r.out.Lost, r.out.LeftOut = result.Lost, int64(r.left)
	r.addRule(result)
	if result.Verdict() == run.Violated {
		r.explain()
	}
	return r.out, nil
}
