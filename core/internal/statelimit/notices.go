package statelimit

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

const key = "memory.state.max.bytes"

// notices is what the operator has been told about a kind.
type notices struct {
	warnedAt   int64 // eighths of the room
	rejections int64
	quietUntil scheduler.Instant
}

// Rejection is why a client may not add state.
type Rejection struct {
	kind  Kind
	node  int32
	room  Room
	bytes int64
}

func (r *Rejection) String() string {
	node := "the node"
	if r.node != ThisNode {
		node = fmt.Sprint("broker ", r.node)
	}
	return fmt.Sprintf("%s has too little memory for %d more bytes of %s: it holds %d of the %d "+
		"that %s leaves to them, and reserves the last quarter for existing state and small clients",
		node, r.bytes, r.kind, r.room.Used, r.room.Limit, key)
}

// As returns an error with the code of another and the rejection's text.
func (r *Rejection) As(code *kerr.Error) error { return rejected{code, r} }

type rejected struct {
	code *kerr.Error
	why  *Rejection
}

func (r rejected) Error() string { return r.why.String() }
func (r rejected) Unwrap() error { return r.code }

// reject reports a rejection of each kind once a minute.
func (l *Ledger) reject(kind Kind, by holder, node int32, room Room, bytes int64) *Rejection {
	n, r := &l.kinds[kind].notices, &Rejection{kind, node, room, bytes}
	n.rejections++
	if now := l.loop.Now(); now >= n.quietUntil {
		n.quietUntil = now.Add(time.Minute)
		l.emit(event.StateRejected, kind, room, fmt.Sprintf("rejected a request of %s, because %s; %s",
			by, r, l.blame(kind)))
	}
	return r
}

// warnIfDue warns at each eighth from the half on, and again after the state has shrunk.
func (l *Ledger) warnIfDue(kind Kind) {
	n, room := &l.kinds[kind].notices, l.Room(kind)
	eighths := min(room.Fill(0)>>7, 8)
	if eighths < 3 {
		n.warnedAt = 0
	}
	if eighths < 4 || eighths <= n.warnedAt {
		return
	}
	n.warnedAt = eighths
	consequence := "from three quarters on, the node rejects new ones"
	if eighths == 8 {
		consequence = "the node keeps them all, and may run out of memory"
	}
	l.emit(event.StateGrown, kind, room, fmt.Sprintf(
		"%s take %d of the %d bytes of memory that %s leaves to them: %s; %s",
		kind, room.Used, room.Limit, key, consequence, l.blame(kind)))
}

func (l *Ledger) blame(kind Kind) string {
	a := &l.kinds[kind]
	client, origin := a.holders.clients.largest(), a.holders.origins.largest()
	switch {
	case origin.bytes <= a.used/16:
		return "most of them were loaded or replicated, so their leaders may know the client"
	case client.bytes < origin.bytes/4:
		return fmt.Sprintf("the largest holder is %q with about %d bytes, under many client ids",
			origin.from, origin.bytes)
	}
	return fmt.Sprintf("the largest holder is %s with about %d bytes", client.holder, client.bytes)
}

func (l *Ledger) emit(e event.Kind, kind Kind, room Room, note string) {
	l.events.Emit(&event.Event{
		Kind: e, Peer: -1, Epoch: int32(kind), Offset: room.Used, Len: room.Limit, Note: note,
	})
}

// Usage is the state of a kind at one moment.
type Usage struct {
	Kind        string
	Used, Limit int64 // bytes
	Rejections  int64 // since the start

	// The largest holder: its principal or anonymous host, its client id, and its bytes.
	Origin, ClientID string
	Held             int64
}

// Usage returns the state of all kinds.
func (l *Ledger) Usage() (all []Usage) {
	if l == nil {
		return nil
	}
	for kind := range numKinds {
		a, room := &l.kinds[kind], l.Room(kind)
		top := a.holders.clients.largest()
		all = append(all, Usage{
			Kind: kind.String(), Used: room.Used, Limit: room.Limit, Rejections: a.notices.rejections,
			Origin: top.from, ClientID: top.clientID, Held: top.bytes,
		})
	}
	return all
}
