package serve

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/sim/schedule"
)

// take returns the arrivals that take effect now, in their order.
//
// In a bubble of testing/synctest it first sleeps for a nanosecond, which ends only when all other
// goroutines are blocked. So it gets all arrivals of the past instant, however the goroutines were
// scheduled. It does so only at points that depend on the simulation alone.
func (s *Server) take() (arrivals []arrival, stopping bool) {
	gathers := s.inBubble && s.mayHaveArrivals
	if s.mayHaveArrivals = false; gathers {
		time.Sleep(time.Nanosecond)
	}
	s.mu.Lock()
	n := len(s.queue)
	if s.inBubble {
		now := time.Now()
		for n > 0 && (!gathers || !s.queue[n-1].at.Before(now)) {
			n--
		}
	}
	arrivals, stopping = s.queue[:n:n], s.stopping
	s.queue = append([]arrival(nil), s.queue[n:]...)
	s.mu.Unlock()
	s.sort(arrivals)
	return arrivals, stopping
}

func (s *Server) hasArrivals() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.queue) > 0 || s.stopping
}

// rank orders the connections of one instant.
type rank struct {
	draw  uint64
	first []byte // request of a new connection
}

// sort orders the arrivals of one instant by the seed and their content. Those of one connection
// keep their order, and so do calls, which come last.
func (s *Server) sort(arrivals []arrival) {
	if len(arrivals) < 2 {
		return
	}
	ranks := map[*conn]rank{nil: {draw: 1<<64 - 1}}
	for i := range arrivals {
		a := &arrivals[i]
		if _, has := ranks[a.conn]; !has || a.input.Kind == schedule.Request {
			ranks[a.conn] = s.rankOf(a)
		}
	}
	slices.SortStableFunc(arrivals, func(a, b arrival) int {
		x, y := ranks[a.conn], ranks[b.conn]
		return cmp.Or(cmp.Compare(x.draw, y.draw), bytes.Compare(x.first, y.first))
	})
}

// rankOf draws from a connection's number. A new one has none yet, so its broker, client id and
// API count. The body only breaks ties, because it may hold a client's random ids.
func (s *Server) rankOf(a *arrival) (r rank) {
	var header errorreply.Header
	if a.conn.id == 0 {
		r.first = a.input.Frame
		header, _ = errorreply.ReadHeader(r.first)
	}
	key := []byte(header.Client)
	for _, n := range []int64{
		int64(header.API), int64(a.conn.id), int64(a.conn.broker),
		int64(s.seed), int64(s.live.Now()),
	} {
		key = binary.BigEndian.AppendUint64(key, uint64(n))
	}
	h := fnv.New64a()
	h.Write(key)
	r.draw = h.Sum64()
	return r
}
