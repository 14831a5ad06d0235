// Package budget divides the memory of a node into shares, and counts what connections hold of
// each. docs/limits.md describes it for operators.
//
// Two users have limits of their own:
//
//   - Validated reads for consumers hold at most 3/128 of the budget, or 64 MiB. Further fetches
//     get their first batch and 32 KiB of each partition.
//   - Fetch sessions have 4/128 of the budget, half of it for consumers, and take 256 bytes for
//     each partition. Share sessions may have as many partitions as that half.
package budget

import (
	"fmt"
	"math"
)

// Minimum is the smallest budget, in bytes.
const Minimum = 64 << 20

// Budget is the memory of one node.
//
// Its parts on the heap add up to less than Total. They are rarely all full, so HeapLimit is below
// their sum.
type Budget struct {
	Total int64

	// One for each network.Class.
	Client, Unauthenticated, Node Class

	// LeaderResponses counts what a follower has fetched and not yet written.
	LeaderResponses *Share

	// Buffers counts the large read and write buffers, without which a connection is only slower.
	Buffers *Share

	// Sockets counts what the kernel holds for accepted connections. It lies outside HeapLimit.
	Sockets *Share

	// The core enforces these limits itself. All but Segments and Connections are in bytes.
	RecentBatches int64
	FetchSessions int64
	WaitingPolls  int64
	CleanerKeys   int64
	State         int64 // that clients create: producers, groups, topics and the like
	Decompression int64 // all work on decompressed records
	RemoteReads   int64 // 0 without tiered storage
	Indexes       int64
	Segments      int64
	Connections   int
}

// Class is the shares of one network.Class of connections. A request takes from Received first and
// from Decoded second, so requests never wait for each other in a cycle.
type Class struct{ Received, Decoded, Responses *Share }

// connectionCost is about what an idle connection takes: two stacks and a read buffer.
const connectionCost = 16 << 10

// TLSConnectionCost adds the keys, the peer's certificates and a buffer for the largest record.
const TLSConnectionCost = 64 << 10

// CountTLS lowers Connections for a node that has a listener with TLS.
func (b *Budget) CountTLS() { b.Connections = b.Connections * connectionCost / TLSConnectionCost }

// segmentCost is about what a local or remote segment takes without its indexes.
const segmentCost = 1536

// minQueued is the least that queued.max.request.bytes leaves to clients. Waiting fetch requests
// hold part of that share.
const minQueued = 1 << 20

// New divides total bytes. A positive maxQueued is queued.max.request.bytes.
func New(total, maxQueued int64) *Budget { return divide(total, maxQueued, plain) }

// NewTiered is New for a broker with tiered storage.
func NewTiered(total, maxQueued int64) *Budget { return divide(total, maxQueued, tiered) }

// parts are the shares that depend on tiered storage, in 128ths of the budget.
type parts struct{ clientRequests, connections, remoteReads int64 }

var (
	plain  = parts{clientRequests: 28, connections: 16}
	tiered = parts{clientRequests: 20, connections: 12, remoteReads: 12}
)

func divide(total, maxQueued int64, p parts) *Budget {
	part := func(n int64) int64 { return total / 128 * n }
	share := func(name string, n int64) *Share {
		return newShare(name, part(n), fmt.Sprintf("%d/128 of memory.max.bytes=%d", n, total))
	}
	class := func(name string, received, decoded, responses int64) Class {
		return Class{
			Received:  share(name+"_requests", received),
			Decoded:   share(name+"_decoded", decoded),
			Responses: share(name+"_responses", responses),
		}
	}
	clients, nodes := class("client", p.clientRequests, 8, 8), class("node", 2, 4, 5)
	leaders := share("leader_responses", 4)
	if maxQueued > 0 && maxQueued < clients.Received.limit {
		clients.Received = newShare("client_requests", max(maxQueued, minQueued),
			"queued.max.request.bytes")
	}
	// That key and tiered storage bound the queue, not the size of a request.
	clients.Received.largest = part(plain.clientRequests)
	clients.Decoded.largest = part(24)
	// A broker forwards requests of any legal size, and has no way to make them smaller. A follower
	// must take any batch that its leader has.
	for _, s := range []*Share{nodes.Received, nodes.Decoded, nodes.Responses, leaders} {
		s.largest = math.MaxInt64
	}
	b := &Budget{
		Total:         total,
		Buffers:       share("buffers", 4),
		Sockets:       share("sockets", 16),
		RecentBatches: part(6),
		Indexes:       part(2),
		Segments:      part(1) / segmentCost,
		FetchSessions: part(4),
		WaitingPolls:  min(clients.Received.limit, clients.Decoded.limit) / 2,
		CleanerKeys:   part(4),
		State:         part(16),
		Decompression: part(12),
		RemoteReads:   part(p.remoteReads),
		Connections:   int(part(p.connections) / connectionCost),
	}
	b.Client, b.Node, b.LeaderResponses = clients, nodes, leaders
	b.Unauthenticated = class("unauthenticated", 1, 1, 1)
	return b
}

// HeapLimit is Go's memory limit for a process with a budget of total bytes. That limit is soft,
// and it does not count the program's code or the kernel's socket buffers.
func HeapLimit(total int64) int64 { return total / 4 * 3 }

// Shares returns all shares, always in the same order.
func (b *Budget) Shares() []*Share {
	var all []*Share
	for _, c := range []Class{b.Client, b.Unauthenticated, b.Node} {
		all = append(all, c.Received, c.Decoded, c.Responses)
	}
	return append(all, b.Buffers, b.LeaderResponses, b.Sockets)
}
