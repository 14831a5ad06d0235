package tcpnet

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/network"
)

const (
	// stalledChecks is for how long the queues of a stalled socket have not changed.
	stalledChecks = checksPerStall / 2
	// minSendBuffer is the least that shrinkBuffers leaves a socket.
	minSendBuffer = 64 << 10
)

// holder is a connection whose socket holds memory.
type holder struct {
	conn     *conn
	bytes    int64
	standing standing
}

// standing is the order in which sockets must free memory. A fast consumer on a long link has
// megabytes in flight, and a stalled one holds 32 KiB. So the size alone would select the wrong one.
type standing uint8

const (
	stalledClient standing = iota
	movingClient
	otherNode
)

func (c *conn) standing() standing {
	switch {
	case c.account.Load().class == network.Node:
		return otherNode
	case c.socket.unchangedFor >= stalledChecks:
		return stalledClient
	}
	return movingClient
}

// freeSockets frees excess bytes of a share.
func freeSockets(share *budget.Share, holders []holder, excess int64, isOverdue bool) {
	room := share.Limit() / 2 / int64(len(holders))
	closed, shrunk := choose(holders, excess, room, isOverdue)
	for _, h := range closed {
		why := "its socket holds a backlog that does not move"
		if h.standing != stalledClient {
			why = "its socket holds a backlog, and so do too many others"
		}
		h.conn.end(closing(share, why))
	}
	for _, h := range shrunk {
		h.conn.shrinkBuffers(room)
	}
}

// choose closes stalled clients. If that is not enough, it shrinks other sockets to room bytes, or
// closes them if that is overdue.
func choose(holders []holder, excess, room int64, isOverdue bool) (closed, shrunk []holder) {
	slices.SortFunc(holders, func(a, b holder) int {
		return cmp.Or(cmp.Compare(a.standing, b.standing), cmp.Compare(b.bytes, a.bytes))
	})
	for _, h := range holders {
		switch {
		case excess < 0:
		case h.standing == stalledClient || isOverdue:
			closed = append(closed, h)
			excess -= h.bytes
		case h.bytes > room:
			shrunk = append(shrunk, h)
			excess -= h.bytes - room
		}
	}
	return closed, shrunk
}

// shrinkBuffers lets a socket drain to about room bytes. It drops nothing.
func (c *conn) shrinkBuffers(room int64) {
	if c.socket.sent > room/2 {
		c.sock.SetWriteBuffer(int(max(room, minSendBuffer) / 2)) // Linux doubles it
	}
	if c.socket.received > max(room/2, 2*fixedReceiveBuffer) {
		c.sock.SetReadBuffer(fixedReceiveBuffer)
	}
}
