//go:build memory && linux

package flood

import (
	"context"
	"flag"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/internal/kafka/access"
	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	memoryCap = budget.Minimum
	// maxHeap is for the state and the caches. Requests need the rest of Go's memory limit.
	maxHeap  = memoryCap * 3 / 8
	patience = time.Minute // for what must happen; no promise of speed
	pause    = 20 * time.Millisecond
)

var (
	program  = flag.String("lockstepd", "", "absolute path of the program; default: build it")
	profiles = flag.String("profiles", "", "directory for the heap profiles of each case")

	stateLimit = budget.New(memoryCap, 0).State
)

func TestMain(m *testing.M) {
	flag.Parse()
	if *program == "" {
		dir, err := os.MkdirTemp("", "lockstep-flood-")
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(dir)
		if *program, err = harness.Build(context.Background(), "lockstepd", dir); err != nil {
			panic(err)
		}
	}
	m.Run()
}

// bench hands a node from case to case, for as long as it is healthy and has room for state.
type bench struct{ cluster *cluster }

func (b *bench) take(t *testing.T) *cluster {
	if b.cluster != nil {
		b.cluster.t = t
		if b.cluster.lastCounted > stateLimit/2 {
			b.retire()
		}
	}
	if b.cluster == nil {
		var err error
		b.cluster, err = newCluster(t, 1, fewCoordinators)
		b.cluster.must(err)
	}
	return b.cluster
}

// retire ends a node's use with a restart.
func (b *bench) retire() {
	b.cluster.restart(b.cluster.nodes...)
	b.close()
}

func (b *bench) close() {
	if b.cluster != nil {
		b.cluster.close()
		b.cluster = nil
	}
}

func (b *bench) run(t *testing.T, name string, test func(*testing.T)) {
	if !t.Run(name, test) {
		b.close()
	}
}

// requestFloods has a flood for each case of package access. It also has one with a blank request
// for each API whose cases leave out a field.
func requestFloods() (floods []flood) {
	cases := access.Cases([16]byte{})
	for _, api := range wire.APIs {
		var covered []string
		for i, a := range cases {
			// That case of DeleteTopics would delete the topic of the others. A script replaces it.
			if a.Request.Key() != api.Key || api.Key == kmsg.DeleteTopics.Int16() {
				continue
			}
			covered = append(covered, namesOf(withVersion(a.Request))...)
			floods = append(floods, flood{name: api.Name, api: kmsg.Key(api.Key),
				run: func(c *cluster, s *step) {
					if req := clone(c.cases[i].Request); a.AtController {
						s.sendTo(s.node.member.ControllerAddr, req)
					} else {
						s.send(req)
					}
				}})
		}
		blank := kmsg.RequestForKey(api.Key)
		populate(reflect.ValueOf(withVersion(blank)).Elem())
		isNew := func(name string) bool { return !slices.Contains(covered, name) }
		if len(covered) == 0 || slices.ContainsFunc(namesOf(blank), isNew) {
			floods = append(floods, flood{name: api.Name + " blank", api: kmsg.Key(api.Key),
				run: func(_ *cluster, s *step) { s.send(clone(blank)) }})
		}
	}
	return floods
}

func TestMemoryStaysBoundedUnderEveryAPI(t *testing.T) {
	t.Parallel()
	var b bench
	defer b.close()
	for _, f := range requestFloods() {
		b.run(t, f.name, func(t *testing.T) {
			c := b.take(t)
			v := c.variantsOf(f)
			c.probe(f, v.short, roundSteps)
			c.probe(f, v.long, 4*len(v.long))
			switch {
			case c.lastCounted < stateLimit/8: // the request leaves nothing behind
			case slices.ContainsFunc(scripts, func(s flood) bool { return s.api == f.api }):
				b.close() // its state would slow down the next cases
			default:
				f.isNeverRejected = true
				c.fill(f, v.short)
				b.retire()
			}
		})
	}
	b.run(t, "restart", func(t *testing.T) {
		t.Logf("the cap is enforced by %s", b.take(t).nodes[0].Method)
		b.retire()
	})
}

func TestMemoryStaysBoundedUnderEveryKindOfState(t *testing.T) {
	t.Parallel()
	for _, f := range scripts {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			var b bench
			defer b.close()
			c := b.take(t)
			c.awaitAcceptance(f)
			v := c.variantsOf(f)
			for _, one := range v.accepted {
				b.take(t).probe(f, []variant{one}, connections)
			}
			c = b.take(t)
			c.fill(f, []variant{nil, v.short[len(v.short)-1]})
			c.readAllState()
			b.retire()
		})
	}
}

// awaitAcceptance fails the test if a script is not valid.
func (c *cluster) awaitAcceptance(f flood) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	c.must(harness.Poll(ctx, "a step to succeed", func() error { return c.try(f, nil, nil) }))
}

// readAllState sends each request that describes or lists state, on all connections at once.
func (c *cluster) readAllState() {
	c.repeat(flood{run: func(c *cluster, s *step) {
		for _, a := range c.cases {
			name := kmsg.NameForKey(a.Request.Key())
			isRead := strings.Contains(name, "Describe") || strings.Contains(name, "List")
			if isRead || a.Lists != "" {
				s.send(clone(a.Request))
				s.err = nil
			}
		}
	}}, []variant{nil}, connections, once)
}

// mixOf returns a flood whose steps take turns among others.
func mixOf(floods []flood) flood {
	return flood{run: func(c *cluster, s *step) {
		f := floods[s.serial%int64(len(floods))]
		if turn := s.serial / int64(len(floods)); turn%int64(max(f.weight, 1)) == 0 {
			f.run(c, s)
		}
	}}
}

// mixedVariants are mostly valid, and their number is a prime so that each flood gets all.
var mixedVariants = []variant{
	nil, nil, nil, {clientID: short}, {clientID: long}, {padding: long}, {"Metadata": 4000},
}

func TestMemoryStaysBoundedUnderAllFloodsAtOnce(t *testing.T) {
	t.Parallel()
	c, err := newCluster(t, 1, defaultCoordinators)
	defer c.close()
	c.must(err)
	all := mixOf(slices.Concat(scripts, scripts, requestFloods(), largeRequests))
	c.fill(all, mixedVariants)
	c.repeat(mixOf(largeRequests), []variant{nil}, 0, once)
	c.readAllState()
	c.restart(c.nodes...)
}

func TestMemoryOfSurvivorsHoldsTheCoordinatorsOfAKilledNode(t *testing.T) {
	t.Parallel()
	c, err := newCluster(t, 3, defaultCoordinators)
	defer c.close()
	c.must(err)
	c.fill(mixOf(scripts), mixedVariants)
	c.report("before the kill")
	c.nodes[0].kill()
	c.awaitRecovery()
	c.fill(mixOf(scripts), mixedVariants)
	c.restart(c.nodes[0])
}

func TestMemoryOfARestartHoldsLargeBatchesOfAllCoordinators(t *testing.T) {
	t.Parallel()
	c, err := newCluster(t, 1, defaultCoordinators)
	defer c.close()
	c.must(err)
	for i := range rune(defaultCoordinators) {
		group := "group-" + string('A'+i) // consecutive hashes give different partitions
		// The records of a deleted group stay in the log until it is compacted.
		c.awaitAcceptance(flood{run: func(_ *cluster, s *step) {
			member := s.joinAndSync(classicJoin(group, "i", nil), make([]byte, 1_000_000))
			s.send(&kmsg.LeaveGroupRequest{Version: 2, Group: group, MemberID: member})
			s.send(&kmsg.DeleteGroupsRequest{Groups: []string{group}})
		}})
	}
	c.restart(c.nodes...)
}
