package plan

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const mib = 1 << 20

// eachSeed runs a property on many random inputs, the same in each run.
func eachSeed(t *testing.T, property func(r *rand.Rand) error) {
	t.Helper()
	for seed := range uint64(1000) {
		if err := property(rand.New(rand.NewPCG(seed, 0))); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func brokersIn(n, racks int) (all []Broker) {
	for i := range n {
		b := Broker{ID: int32(10 + i)}
		if racks > 0 {
			b.Rack = fmt.Sprint("r", i%racks)
		}
		all = append(all, b)
	}
	return all
}

// striped adds a topic whose replicas follow each other on the first used brokers.
func (c *Cluster) striped(topic string, partitions, factor, used int, size func() int64) {
	first := len(c.Partitions)
	for i := range partitions {
		p := Partition{ID: ID{topic, int32(i)}, Bytes: size()}
		for k := range factor {
			p.Replicas = append(p.Replicas, c.Brokers[(first+i+k)%used].ID)
		}
		c.Partitions = append(c.Partitions, p)
	}
}

// anyCluster has replicas anywhere on some of its brokers, and sizes of all magnitudes.
func anyCluster(r *rand.Rand, racks int) Cluster {
	c := Cluster{Brokers: brokersIn(1+r.IntN(9), racks)}
	used := 1 + r.IntN(len(c.Brokers))
	for topic := range r.IntN(6) {
		factor, scale := 1+r.IntN(min(used, 4)), int64(1)<<r.IntN(36)
		for i := range 1 + r.IntN(20) {
			p := Partition{ID: ID{fmt.Sprint("t", topic), int32(i)}, Bytes: r.Int64N(scale)}
			for _, b := range r.Perm(used)[:factor] {
				p.Replicas = append(p.Replicas, c.Brokers[b].ID)
			}
			c.Partitions = append(c.Partitions, p)
		}
	}
	return c
}

func troubledCluster(r *rand.Rand) (Cluster, Goal) {
	c, g := anyCluster(r, r.IntN(5)), Goal{AllowFewerRacks: r.IntN(4) == 0}
	for i := range c.Brokers {
		c.Brokers[i].Down, c.Brokers[i].Cordoned = r.IntN(10) == 0, r.IntN(10) == 0
		if r.IntN(10) == 0 {
			g.Remove = append(g.Remove, c.Brokers[i].ID)
		}
	}
	for i := range c.Partitions {
		c.Partitions[i].Offline = r.IntN(30) == 0
	}
	if r.IntN(4) == 0 {
		g.ReplicationFactor = 1 + r.IntN(4)
	}
	return c, g
}

func (c Cluster) after(p *Plan) Cluster {
	to := map[ID][]int32{}
	for _, m := range p.Moves {
		to[m.ID] = m.To
	}
	c.Partitions = slices.Clone(c.Partitions)
	for i := range c.Partitions {
		if replicas, moves := to[c.Partitions[i].ID]; moves {
			c.Partitions[i].Replicas = replicas
		}
	}
	return c
}

func (c Cluster) broker(id int32) Broker { return c.Brokers[id-10] }

func (c Cluster) racksOf(replicas []int32) int {
	racks := map[string]bool{}
	for _, id := range replicas {
		racks[c.broker(id).Rack] = true
	}
	return len(racks)
}

func (c Cluster) loadOf(id int32) (l Load) {
	for _, p := range c.Partitions {
		if slices.Contains(p.Replicas, id) {
			l.Replicas, l.Bytes = l.Replicas+1, l.Bytes+p.Bytes
		}
		if p.Replicas[0] == id {
			l.Leaders++
		}
	}
	return l
}

// spread returns by how much the brokers that are not removed differ after a plan.
func spread(p *Plan, removed []int32, of func(Load) int64) int64 {
	var values []int64
	for _, b := range p.Brokers {
		if !slices.Contains(removed, b.ID) {
			values = append(values, of(b.After))
		}
	}
	return slices.Max(values) - slices.Min(values)
}

func replicas(l Load) int64 { return int64(l.Replicas) }
func leaders(l Load) int64  { return int64(l.Leaders) }
func size(l Load) int64     { return l.Bytes }

func mustMake(t testing.TB, c Cluster, g Goal) *Plan {
	t.Helper()
	p, err := Make(c, g)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func checkPartition(c Cluster, g Goal, p *Plan, was, now Partition) error {
	isLeft := len(Without(now.Replicas, g.Remove)) < len(now.Replicas) ||
		len(now.Replicas) < g.ReplicationFactor
	switch {
	case was.Offline && !slices.Equal(was.Replicas, now.Replicas):
		return fmt.Errorf("it is offline and moves")
	case isLeft != slices.Contains(p.Offline, was.ID) || isLeft && !was.Offline:
		return fmt.Errorf("it misses the goal: %t; offline are %v", isLeft, p.Offline)
	case !was.Offline && len(now.Replicas) != max(len(was.Replicas), g.ReplicationFactor):
		return fmt.Errorf("wrong replication factor")
	case len(slices.Compact(slices.Sorted(slices.Values(now.Replicas)))) != len(now.Replicas):
		return fmt.Errorf("a broker twice")
	case c.racksOf(now.Replicas) < c.racksOf(was.Replicas) && !g.AllowFewerRacks:
		return fmt.Errorf("fewer racks")
	}
	for _, id := range Without(now.Replicas, was.Replicas) {
		if b := c.broker(id); b.Down || b.Cordoned {
			return fmt.Errorf("closed broker %d gets a replica", id)
		}
	}
	for _, id := range Without(Without(was.Replicas, now.Replicas), g.Remove) {
		if b := c.broker(id); b.Down || b.Cordoned {
			return fmt.Errorf("broker %d gives up a replica", id)
		}
	}
	return nil
}

func TestEveryPlanIsSafeReachesItsGoalAndReportsTrueLoads(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		c, g := troubledCluster(r)
		p, err := Make(c, g)
		if err != nil {
			return nil // see TestOnlyImpossibleGoalsAreRejected
		}
		after := c.after(p)
		for i, was := range c.Partitions {
			if err := checkPartition(c, g, p, was, after.Partitions[i]); err != nil {
				return fmt.Errorf("%+v becomes %v: %w", was, after.Partitions[i].Replicas, err)
			}
		}
		for _, b := range p.Brokers {
			if b.Before != c.loadOf(b.ID) || b.After != after.loadOf(b.ID) {
				return fmt.Errorf("wrong loads: %+v", b)
			}
		}
		return nil
	})
}

func TestOnlyImpossibleGoalsAreRejected(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		c, g := troubledCluster(r)
		isPossible := true
		for _, p := range c.Partitions {
			kept := Without(p.Replicas, g.Remove)
			usable := slices.Clone(kept)
			for _, b := range c.Brokers {
				if !b.Down && !b.Cordoned && !slices.Contains(slices.Concat(kept, g.Remove), b.ID) {
					usable = append(usable, b.ID)
				}
			}
			hasRacks := g.AllowFewerRacks || c.racksOf(usable) >= c.racksOf(p.Replicas)
			hasBrokers := len(usable) >= max(len(p.Replicas), g.ReplicationFactor)
			isPossible = isPossible && (p.Offline || hasRacks && hasBrokers)
		}
		if _, err := Make(c, g); isPossible != (err == nil) {
			return fmt.Errorf("possible: %t, error: %v", isPossible, err)
		}
		return nil
	})
}

func TestPlanDependsOnNoOrderAndLeavesItsInputAlone(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		c, g := troubledCluster(r)
		before := fmt.Sprint(c)
		first, _ := Make(c, g)
		if fmt.Sprint(c) != before {
			return fmt.Errorf("the input has changed")
		}
		slices.Reverse(c.Brokers)
		r.Shuffle(len(c.Partitions), reflect.Swapper(c.Partitions))
		if second, _ := Make(c, g); !reflect.DeepEqual(first, second) {
			return fmt.Errorf("%+v, then %+v", first, second)
		}
		return nil
	})
}

func TestSecondPlanIsEmpty(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		c, g := troubledCluster(r)
		if p, err := Make(c, g); err == nil {
			if again := mustMake(t, c.after(p), g); len(again.Moves) > 0 {
				return fmt.Errorf("it has %+v", again.Moves)
			}
		}
		return nil
	})
}

func TestWithoutRacksReplicasGetEvenWithTheFewestCopies(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		p := mustMake(t, anyCluster(r, 0), Goal{IgnoreBytes: true})
		var counts []int
		total := 0
		for _, b := range p.Brokers {
			counts, total = append(counts, b.Before.Replicas), total+b.Before.Replicas
		}
		slices.Sort(counts)
		fewest := 0
		for i, n := range counts { // the fullest brokers keep the remainder
			fewest += max(n-(total+i)/len(counts), 0)
		}
		if spread(p, nil, replicas) > 1 || p.CopiedReplicas != fewest {
			return fmt.Errorf("%d copies, %d suffice: %+v", p.CopiedReplicas, fewest, p.Brokers)
		}
		return nil
	})
}

func TestPartitionsSpanAllRacksAndTheBrokersOfARackAreEven(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		racks := 1 + r.IntN(4)
		c := anyCluster(r, racks)
		p := mustMake(t, c, Goal{})
		for _, now := range c.after(p).Partitions {
			if c.racksOf(now.Replicas) != min(len(now.Replicas), racks) {
				return fmt.Errorf("%+v in %d racks", now, racks)
			}
		}
		for _, a := range p.Brokers {
			for _, b := range p.Brokers {
				if a.Rack == b.Rack && a.After.Replicas > b.After.Replicas+1 {
					return fmt.Errorf("%+v and %+v", a, b)
				}
			}
		}
		return nil
	})
}

func TestGrowingAndShrinkingKeepsReplicasBytesAndLeadersEven(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		if r.IntN(5) > 0 {
			return nil // these clusters are larger
		}
		used := 3 + r.IntN(4)
		c := Cluster{Brokers: brokersIn(used+1+r.IntN(4), 0)}
		for topic := range 2 + r.IntN(4) {
			scale := int64(mib) << r.IntN(10)
			c.striped(fmt.Sprint("t", topic), 30+r.IntN(30), 3, used,
				func() int64 { return scale + r.Int64N(scale) })
		}
		for _, g := range []Goal{{}, {Remove: []int32{c.Brokers[r.IntN(len(c.Brokers))].ID}}} {
			p := mustMake(t, c, g)
			c = c.after(p)
			mean := int64(0)
			for _, b := range p.Brokers {
				mean += b.After.Bytes / int64(len(p.Brokers)-len(g.Remove))
			}
			allowed := mean / 10 * int64(1+len(g.Remove)) // a removal accepts a tenth to each side
			if spread(p, g.Remove, replicas) > 1+int64(len(g.Remove)) ||
				spread(p, g.Remove, leaders) > 1 || spread(p, g.Remove, size) > allowed {
				return fmt.Errorf("%+v: %+v", g, p.Brokers)
			}
		}
		return nil
	})
}

func TestRemovalMovesOtherReplicasOnlyIfTheRestWouldBeUneven(t *testing.T) {
	c, g := Cluster{Brokers: brokersIn(6, 0)}, Goal{Remove: []int32{10}}
	c.striped("t", 60, 3, 6, func() int64 { return mib })
	if p := mustMake(t, c, g); p.CopiedReplicas != 30 || spread(p, g.Remove, replicas) > 0 {
		t.Errorf("%d copies: %+v", p.CopiedReplicas, p.Brokers)
	}
	c.Brokers = brokersIn(9, 0)
	if p := mustMake(t, c, g); p.CopiedReplicas != 66 || spread(p, g.Remove, replicas) > 1 {
		t.Errorf("%d copies: %+v", p.CopiedReplicas, p.Brokers)
	}
	if p := mustMake(t, c, Goal{Remove: []int32{18}}); len(p.Moves) > 0 {
		t.Errorf("the removal of an empty broker has moves: %+v", p.Moves)
	}
}

func TestNewBrokerGetsItsShareOfEachTopic(t *testing.T) {
	c := Cluster{Brokers: brokersIn(6, 3)}
	for topic := range 10 {
		c.striped(fmt.Sprint("t", topic), 40, 3, 3, func() int64 { return 0 })
	}
	held := map[string]int{}
	for _, p := range c.after(mustMake(t, c, Goal{})).Partitions {
		for _, id := range p.Replicas {
			held[fmt.Sprint(p.Topic, " on ", id)]++
		}
	}
	for place, n := range held { // order: independent checks
		if n < 18 || n > 22 || len(held) != 60 {
			t.Errorf("%s: %d replicas, want about 20", place, n)
		}
	}
}

func TestBytesGetEvenBySwapsButNotAroundOneHugePartition(t *testing.T) {
	c := Cluster{Brokers: brokersIn(2, 0)}
	c.striped("t", 20, 1, 2, func() int64 { return int64(1+len(c.Partitions)%2*9) * mib })
	if p := mustMake(t, c, Goal{}); spread(p, nil, size) > 11*mib || p.CopiedReplicas > 10 {
		t.Errorf("%d copies: %+v", p.CopiedReplicas, p.Brokers)
	}
	c.Partitions[1].Bytes = 100_000 * mib
	if p := mustMake(t, c, Goal{}); len(p.Moves) > 0 {
		t.Errorf("moves that do not help: %+v", p.Moves)
	}
}

func TestImpossibleGoalNamesItsCause(t *testing.T) {
	c := Cluster{Brokers: brokersIn(4, 3)}
	c.Brokers[3].Free = mib
	c.striped("t", 4, 3, 3, func() int64 { return mib })
	for want, g := range map[string]Goal{ // order: independent checks
		"t-0 needs 5 replicas, but only 4 brokers":  {ReplicationFactor: 5},
		"only 2 brokers can hold one (4 brokers: 2": {Remove: []int32{10, 11}},
		"t-0 would span 2 racks instead of 3":       {Remove: []int32{11}},
		"broker 13 would get 4194304 more bytes":    {Remove: []int32{10}},
	} {
		if _, err := Make(c, g); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", g, err, want)
		}
	}
}

func largeCluster(brokers, used, racks int) Cluster {
	c, r := Cluster{Brokers: brokersIn(brokers, racks)}, rand.New(rand.NewPCG(1, 0))
	for topic := range 1000 {
		scale := int64(1) << r.IntN(34)
		c.striped(fmt.Sprint("t", topic), 50, 3, used, func() int64 { return r.Int64N(scale) })
	}
	return c
}

func TestFiftyThousandPartitionsGetEven(t *testing.T) {
	p := mustMake(t, largeCluster(30, 24, 3), Goal{})
	if spread(p, nil, replicas) > 1 || spread(p, nil, leaders) > 1 || p.CopiedReplicas > 31_000 {
		t.Errorf("%d copies: %+v", p.CopiedReplicas, p.Brokers)
	}
	// Three replicas in three racks can move only within their rack.
	var mean int64
	for _, b := range p.Brokers {
		mean += b.After.Bytes / int64(len(p.Brokers))
	}
	for _, a := range p.Brokers {
		for _, b := range p.Brokers {
			if gap := a.After.Bytes - b.After.Bytes; a.Rack == b.Rack && gap > mean/10 {
				t.Errorf("brokers %d and %d differ by %d bytes; the mean is %d", a.ID, b.ID, gap, mean)
			}
		}
	}
}

func BenchmarkFiftyThousandPartitions(b *testing.B) {
	for _, x := range []struct {
		brokers, used, racks int
		remove               []int32
	}{{5, 3, 0, nil}, {5, 3, 3, nil}, {30, 24, 3, nil}, {200, 100, 4, nil}, {30, 30, 3, []int32{10}}} {
		c := largeCluster(x.brokers, x.used, x.racks)
		b.Run(fmt.Sprintf("%+v", x), func(b *testing.B) {
			for b.Loop() {
				mustMake(b, c, Goal{Remove: x.remove})
			}
		})
	}
}
