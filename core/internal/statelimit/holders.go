package statelimit

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
)

// Client is the sender of a request.
type Client interface {
	// Identity returns the principal, or the host of an anonymous client, and the client id.
	// Both are empty for a node of the cluster.
	Identity() (origin, clientID string)
}

// holder is the clients that count as one. The zero value is a node of the cluster.
type holder struct{ from, clientID string }

// longestName bounds what is kept of a principal and of a client id, in bytes.
const longestName = 128

// holderOf cuts a client id at its first digit. Libraries number their instances, so an application
// that leaks producers uses producer-1, producer-2 and so on.
func holderOf(c Client) holder {
	if c == nil {
		return holder{}
	}
	if h, isCut := c.(holder); isCut {
		return h
	}
	from, id := c.Identity()
	if at := strings.IndexAny(id, "0123456789"); at >= 0 {
		id = id[:at] + "*"
	}
	return holder{shortened(from), shortened(id)}
}

func shortened(name string) string {
	if len(name) > longestName {
		name = name[:longestName] + "*"
	}
	return strings.ToValidUTF8(name, "?")
}

// Identity implements Client.
func (h holder) Identity() (origin, clientID string) { return h.from, h.clientID }

func (h holder) origin() holder { return holder{from: h.from} }

func (h holder) String() string {
	if h == (holder{}) {
		return "another node"
	}
	return fmt.Sprintf("client id %q of %q", h.clientID, h.from)
}

// holders estimates which clients hold the state. No entry of the state names its creator, so
// this counts what each client has created on this node, and takes removals from all in proportion.
type holders struct{ clients, origins ranking }

func (h *holders) add(by holder, bytes int64) {
	if by != (holder{}) {
		h.clients.add(by, bytes)
		h.origins.add(by.origin(), bytes)
	}
}

func (h *holders) shrinkTo(bytes int64) {
	h.clients.shrinkTo(bytes)
	h.origins.shrinkTo(bytes)
}

// ranked is how many holders a ranking has at most.
const ranked = 64

// ranking has the largest holders. A new one replaces the smallest and inherits its bytes, so no
// client stays unseen by many small requests (Metwally et al., "Space-Saving").
type ranking []rank

type rank struct {
	holder
	bytes int64
}

func (r ranking) find(h holder) int {
	return slices.IndexFunc(r, func(x rank) bool { return x.holder == h })
}

func (r ranking) of(h holder) int64 {
	if at := r.find(h); at >= 0 {
		return r[at].bytes
	}
	return 0
}

func (r *ranking) add(h holder, bytes int64) {
	at := r.find(h)
	if at < 0 && len(*r) < ranked {
		at, *r = len(*r), append(*r, rank{})
	}
	if at < 0 {
		at = r.extreme(-1)
	}
	(*r)[at] = rank{h, (*r)[at].bytes + bytes}
}

// extreme returns the index of the largest holder, or with the sign -1 that of the smallest.
func (r ranking) extreme(sign int64) (at int) {
	for i := range r {
		if sign*r[i].bytes > sign*r[at].bytes {
			at = i
		}
	}
	return at
}

func (r ranking) largest() rank {
	if len(r) == 0 {
		return rank{}
	}
	return r[r.extreme(1)]
}

// isAmongLargest reports whether a holder with some more bytes has at least the given least, and
// half as much as the largest one.
func (r ranking) isAmongLargest(h holder, more, least int64) bool {
	return h != holder{} && r.of(h)+more >= max(least, r.largest().bytes/2)
}

func (r ranking) shrinkTo(bytes int64) {
	var sum int64
	for _, x := range r {
		sum += x.bytes
	}
	if sum <= bytes {
		return
	}
	for i := range r {
		hi, lo := bits.Mul64(uint64(r[i].bytes), uint64(bytes))
		share, _ := bits.Div64(hi, lo, uint64(sum))
		r[i].bytes = int64(share)
	}
}
