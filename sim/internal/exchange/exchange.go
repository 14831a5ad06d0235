package exchange

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Exchange is a request that has reached a server, and the server's response.
type Exchange struct {
	API            string
	Client, Server int32
	Request        *Message
	Response       *Message // nil if the server sent none

	Received  scheduler.Instant
	Responded scheduler.Instant
	Delivered scheduler.Instant // when the response reached the client; 0: never
	// Entry is the trace's entry of the response, or of the request if there is none.
	Entry int
	Turn  uint64 // in which the request arrived
}

// Log collects the exchanges of a run.
type Log struct {
	All []*Exchange // by the arrival of their requests

	topics   map[[16]byte]string
	waiting  map[call]*Exchange
	inFlight map[flight]*Exchange
	sessions map[session]*Part // the last that a fetcher said about a partition
}

// call identifies a request. Replicas and the quorum fetch on two connections with the same ids.
type call struct {
	client, server, correlationID int32
	isMetadataFetch               bool
}

// flight identifies a frame on its way.
type flight struct {
	from, to int32
	number   int64
}

type session struct {
	client, server int32
	partition      string
}

// NewLog returns an empty log.
func NewLog() *Log {
	return &Log{topics: map[[16]byte]string{}, waiting: map[call]*Exchange{},
		inFlight: map[flight]*Exchange{}, sessions: map[session]*Part{}}
}

// OnEvent learns the names of topic ids.
func (l *Log) OnEvent(e *event.Event) {
	if name := cmp.Or(e.Topic, e.Partition.Topic); name != "" && e.TopicID != [16]byte{} {
		l.topics[e.TopicID] = name
	}
}

// OnFrame takes a message with its entry, and the entry's index in the trace.
func (l *Log) OnFrame(e *trace.Entry, index int, frame []byte) {
	isRequest := strings.Contains(e.Note, " request ")
	switch {
	case isRequest && e.Kind == trace.Arrived:
		if m := decode(frame, true, l.topics); m != nil {
			l.onRequest(e, index, m)
		}
	case !isRequest && e.Kind == trace.Sent:
		if m := decode(frame, false, l.topics); m != nil {
			l.onResponse(e, index, m)
		}
	case !isRequest:
		id := flight{e.Peer, e.Node, e.Offset}
		if x := l.inFlight[id]; x != nil {
			x.Delivered = e.T
			delete(l.inFlight, id)
		}
	}
}

func callOf(e *trace.Entry, m *Message) call {
	isMetadata := m.key == kmsg.Fetch.Int16() && m.Find(event.MetadataPartition.String()) != nil
	return call{e.Peer, e.Node, m.correlationID, isMetadata}
}

func (l *Log) onRequest(e *trace.Entry, index int, m *Message) {
	x := &Exchange{API: wire.KeyName(m.key), Client: e.Peer, Server: e.Node, Request: m,
		Received: e.T, Entry: index, Turn: e.Seq}
	l.All, l.waiting[callOf(e, m)] = append(l.All, x), x
	if x.IsFetch() {
		for _, p := range m.Parts {
			l.sessions[session{x.Client, x.Server, p.Partition}] = p
		}
	}
}

func (l *Log) onResponse(e *trace.Entry, index int, m *Message) {
	x := l.waiting[callOf(e, m)]
	if x == nil {
		return
	}
	delete(l.waiting, callOf(e, m))
	x.Response, x.Responded, x.Entry = m, e.T, index
	l.inFlight[flight{e.Node, e.Peer, e.Offset}] = x
	if !x.IsFetch() {
		return
	}
	for _, p := range m.Parts { // an incremental fetch omits a partition whose offset is unchanged
		known := l.sessions[session{x.Client, x.Server, p.Partition}]
		if known != nil && x.Request.Find(p.Partition) == nil {
			x.Request.Parts = append(x.Request.Parts, known)
		}
	}
}

// IsFetch reports whether the request is a Fetch.
func (x *Exchange) IsFetch() bool { return x.Request.key == kmsg.Fetch.Int16() }

// Error returns the response's error, or that of a partition; of any if partition is empty.
func (x *Exchange) Error(partition string) string {
	if x.Response == nil {
		return ""
	}
	name := x.Response.Error
	for _, p := range x.Response.Parts {
		if partition == "" || p.Partition == partition {
			name = cmp.Or(name, p.Error)
		}
	}
	return name
}

// Matches counts the names, and the fields such as "offset=7", that the exchange has.
func (x *Exchange) Matches(names map[string]bool) int {
	var found []string
	for _, m := range []*Message{x.Request, cmp.Or(x.Response, &Message{})} {
		found = slices.Concat(found, m.Names, m.Fields)
		for _, p := range m.Parts {
			found = append(found, p.Fields...)
		}
	}
	found = slices.DeleteFunc(found, func(word string) bool { return !names[word] })
	slices.Sort(found)
	return len(slices.Compact(found))
}

// Text describes the exchange as its server sees it, limited to a partition if that is not empty.
// A long message is cut, but keeps the fields with the names.
func (x *Exchange) Text(client, partition string, names map[string]bool) string {
	text := x.API + " from " + client
	if fields := x.Request.text(partition, true, names); fields != "" {
		text += " (" + fields + ")"
	}
	if x.Response == nil {
		return text + ": no response"
	}
	isNews := func(field string) bool { return !slices.Contains(x.Request.Fields, field) }
	if r := x.Response; r.Error == "" && len(r.Parts) == 0 && !slices.ContainsFunc(r.Fields, isNews) {
		return text + ": ok" // it only repeats the request
	}
	return text + ": " + cmp.Or(x.Response.text(partition, false, names), "ok")
}

// Delivery says what was unusual about the response's way; empty if nothing was.
func (x *Exchange) Delivery() (text string) {
	if took := x.Responded.Sub(x.Received); took >= 100*time.Millisecond && !x.IsFetch() {
		text = fmt.Sprintf(", after %s", took.Round(time.Millisecond))
	}
	if x.Response != nil && x.Delivered == 0 {
		text += ", not delivered"
	}
	return text
}
