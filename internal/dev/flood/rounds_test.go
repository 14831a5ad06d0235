//go:build memory && linux

package flood

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	connections = 16
	roundSteps  = 600 // of a flood with short names
	// noise is how much the heap may grow in a round and still be flat, in bytes.
	noise = 64 << 10
	// maxRounds of more than noise would take more than a node has.
	maxRounds = memoryCap / noise
)

// flood is a request, or a few that build on each other, to be repeated.
type flood struct {
	name string
	api  kmsg.Key
	run  func(*cluster, *step)
	// weight is how many ordinary steps one step is worth; 0 means 1.
	weight int
	// isNeverRejected is for a script whose state the node evicts, or that deletes its own.
	isNeverRejected bool
}

// serials begin above the ids of nodes.
var serials atomic.Int64

func newStep(client *client, v variant) *step {
	serial := 1000 + serials.Add(1)
	return &step{client: client, serial: serial, id: newName(serial, short), variant: v}
}

// try runs one step on the first node.
func (c *cluster) try(f flood, v variant, observe func(kmsg.Request)) error {
	s := newStep(newClient(c.running()[0]), v)
	defer s.close()
	s.observe = observe
	f.run(c, s)
	return s.err
}

// variants are the ways in which a flood's names change.
type variants struct {
	short, long []variant // each field in turn; then as often all that the node accepts together
	accepted    []variant // those of long with one field that the node accepts
}

// variantsOf finds the fields of a flood's requests, and the longest value that each may have.
func (c *cluster) variantsOf(f flood) (v variants) {
	names := []string{clientID}
	_ = c.try(f, nil, func(req kmsg.Request) { names = append(names, namesOf(req)...) })
	slices.Sort(names)
	allShort, allLong := variant{}, variant{}
	for _, name := range slices.Compact(names) {
		v.short, v.long = append(v.short, variant{name: short}), append(v.long, variant{name: long})
		isAccepted := func(length int) bool { return c.try(f, variant{name: length}, nil) == nil }
		if at := slices.IndexFunc(lengths, isAccepted); at >= 0 {
			allShort[name], allLong[name] = short, lengths[at]
			v.accepted = append(v.accepted, variant{name: lengths[at]})
		}
	}
	v.long = append(v.long, allLong)
	v.short = append(v.short, slices.Repeat([]variant{allShort}, len(v.short))...)
	return v
}

// tally counts steps by their error. The key of those that succeeded is empty.
type tally map[string]int

func (t tally) hasFailures() bool { return len(t) > 1 || t[""] == 0 }

// round runs some steps on all connections at once, and takes the variants in turn.
func (c *cluster) round(f flood, variants []variant, steps int, clients []*client) tally {
	var mu sync.Mutex
	var wg sync.WaitGroup
	var next atomic.Int64
	outcomes := tally{}
	for _, client := range clients {
		wg.Go(func() {
			for i := next.Add(1); i <= int64(steps) && c.failure() == nil; i = next.Add(1) {
				s, outcome := newStep(client, variants[int(i)%len(variants)]), ""
				if f.run(c, s); s.err != nil {
					outcome = fmt.Sprintf("%.32s", s.err)
				}
				mu.Lock()
				outcomes[outcome]++
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return outcomes
}

// repeat runs rounds until isDone, which gets the tally of the last one.
func (c *cluster) repeat(f flood, variants []variant, steps int, isDone func(tally) bool) tally {
	var clients []*client
	for i, nodes := 0, c.running(); i < connections; i++ {
		clients = append(clients, newClient(nodes[i%len(nodes)]))
		defer clients[i].close()
	}
	steps = max(steps/cmp.Or(f.weight, 1), len(variants), connections)
	all := tally{}
	cycles, progressed := c.neighbour.cycles.Load(), time.Now()
	for range maxRounds {
		last := c.round(f, variants, steps, clients)
		c.must(c.failure())
		for outcome, n := range last {
			all[outcome] += n
		}
		if now := c.neighbour.cycles.Load(); now > cycles {
			cycles, progressed = now, time.Now()
		} else if time.Since(progressed) > patience {
			c.t.Fatalf("the neighbour makes no progress next to %v", all)
		}
		if isDone(last) {
			return all
		}
	}
	c.t.Fatalf("no end after %d rounds of %v: %v", maxRounds, variants[0], all)
	return nil
}

func once(tally) bool { return true }

// heapGrowth returns the growth since the last call, in bytes.
func (c *cluster) heapGrowth() int64 {
	before := c.lastHeap
	c.lastHeap = c.sum((*node).heap)
	return c.lastHeap - before
}

// probe floods until the heap grows no faster than the node's count of it. The node limits what it
// counts, so further rounds would show nothing new.
//
// A freed buffer can hide the growth of one round, so the whole last third must be flat.
func (c *cluster) probe(f flood, variants []variant, steps int) {
	uncounted := []int64{c.lastHeap - c.lastCounted} // before the first round, and after each
	c.repeat(f, variants, steps, func(tally) bool {
		if c.heapGrowth() >= noise {
			c.lastCounted = c.sum((*node).counted) // it takes longer to read
		}
		rounds := len(uncounted)
		uncounted = append(uncounted, c.lastHeap-c.lastCounted)
		return uncounted[rounds]-uncounted[rounds*2/3] < noise
	})
}

// fill floods until the node is full, its heap is flat, and the neighbour has run since then.
func (c *cluster) fill(f flood, variants []variant) {
	var goal int64
	c.heapGrowth() // the sessions of earlier connections have ended
	all := c.repeat(f, variants, roundSteps, func(last tally) bool {
		if !f.isNeverRejected && !last.hasFailures() || c.heapGrowth() >= noise {
			return false
		}
		if !f.isNeverRejected && c.sum((*node).counted) < stateLimit/2 {
			return false
		}
		cycles := c.neighbour.cycles.Load()
		goal = cmp.Or(goal, cycles+1)
		return cycles >= goal
	})
	c.t.Logf("steps by error: %v", all)
}
