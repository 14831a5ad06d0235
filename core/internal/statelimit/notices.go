package statelimit

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
)

const key = "memory.state.max.bytes"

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
	return fmt.Sprintf("%s has too little memory for %d more bytes of %s: its clients' state takes "+
		"%d bytes of %s=%d, and the last quarter is reserved for existing state and small clients",
		node, r.bytes, r.kind, r.room.Used, key, r.room.Limit)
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
	a, r := &l.kinds[kind], &Rejection{kind, node, room, bytes}
	a.rejections++
	if now := l.loop.Now(); now >= a.quietUntil {
		a.quietUntil = now.Add(time.Minute)
		l.emit(event.StateRejected, room,
			fmt.Sprintf("rejected a request of %s, because %s; %s", by, r, l.blame()))
	}
	return r
}

// warnIfDue warns at each eighth from the half on, and again after the state has shrunk.
func (l *Ledger) warnIfDue() {
	room := Room{Used: l.used, Limit: l.limit}
	eighths := min(room.Fill(0)>>7, 8)
	if eighths < 3 {
		l.warnedAt = 0
	}
	if eighths < 4 || eighths <= l.warnedAt {
		return
	}
	l.warnedAt = eighths
	consequence := "from three quarters on, the node rejects new state"
	if eighths == 8 {
		consequence = "the node keeps it all, and may run out of memory"
	}
	l.emit(event.StateGrown, room, fmt.Sprintf("the clients' state takes %d bytes of %s=%d: %s; %s",
		l.used, key, l.limit, consequence, l.blame()))
}

// blame names the largest kind and the largest holder.
func (l *Ledger) blame() string {
	var most Kind
	for kind := range numKinds {
		if l.kinds[kind].used > l.kinds[most].used {
			most = kind
		}
	}
	text := fmt.Sprintf("%d bytes are %s, and ", l.kinds[most].used, most)
	client, origin := l.holders.clients.largest(), l.holders.origins.largest()
	switch {
	case origin.bytes <= l.used/16:
		return text + "most were loaded or replicated, so another node may name the client"
	case client.bytes < origin.bytes/4:
		return text + fmt.Sprintf("the largest holder is %q with about %d, under many client ids",
			origin.from, origin.bytes)
	}
	return text + fmt.Sprintf("the largest holder is %s with about %d", client.holder, client.bytes)
}

func (l *Ledger) emit(kind event.Kind, room Room, note string) {
	l.events.Emit(&event.Event{
		Kind: kind, Peer: -1, Epoch: -1, Offset: room.Used, Len: room.Limit, Note: note,
	})
}

// Usage is the state of a ledger at one moment.
type Usage struct {
	Limit int64 // bytes
	Kinds []KindUsage

	// The largest holder: its principal or anonymous host, its client id, and its bytes.
	Origin, ClientID string
	Held             int64
}

// KindUsage is the bytes of a kind, and its rejections since the start.
type KindUsage struct {
	Name             string
	Used, Rejections int64
}

// Usage returns the zero value for a nil ledger.
func (l *Ledger) Usage() Usage {
	if l == nil {
		return Usage{}
	}
	top := l.holders.clients.largest()
	u := Usage{Limit: l.limit, Origin: top.from, ClientID: top.clientID, Held: top.bytes}
	for kind, a := range l.kinds {
		u.Kinds = append(u.Kinds, KindUsage{Kind(kind).String(), a.used, a.rejections})
	}
	return u
}
