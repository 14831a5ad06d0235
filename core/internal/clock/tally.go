package clock

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

const (
	minNodes        = 3                  // fewer cannot outvote a wrong clock
	readingLifetime = 3 * reportInterval // the clock of a node that is silent for longer has no vote
	patience        = 5 * time.Second    // of an active controller that gets no report at all
)

// tally is the state of the node that leads the quorum.
type tally struct {
	readings   []reading         // of other nodes
	hasHeard   bool              // any report, in this process
	isDisputed bool              // by the last comparison
	aloneUntil scheduler.Instant // the end of its patience; 0 before it has led
}

// reading is the last report of a node.
type reading struct {
	node    int32
	at      scheduler.Instant
	machine int64 // an offset, as is the next
	offset  int64
	source  source
}

// OnReport takes the tagged field of a fetch that this node has received as the leader.
func (c *Clock) OnReport(b []byte) {
	if len(b) < reportSize {
		return
	}
	r := reading{node: int32(binary.BigEndian.Uint32(b[verdictSize:])), at: c.Now()}
	r.source, r.offset = c.parseVerdict(b)
	r.machine = c.parseOffset(b[verdictSize+4:])
	c.readings = slices.DeleteFunc(c.readings, func(old reading) bool { return old.node == r.node })
	c.readings, c.hasHeard = append(c.readings, r), true
	c.Compare()
}

// Verdict returns the tagged field for the response to a fetch that had a report.
func (c *Clock) Verdict() []byte {
	if c.isDisputed {
		return c.appendVerdict(nil, disputed, c.machineOffset())
	}
	return c.appendVerdict(nil, c.source, c.offset)
}

// Compare decides the cluster's time, if this node leads the quorum.
func (c *Clock) Compare() {
	leads, isCaughtUp := c.cluster.Leads()
	if !leads {
		return
	}
	isOld := func(r reading) bool { return c.Now().Sub(r.at) > readingLifetime }
	c.readings = slices.DeleteFunc(c.readings, isOld)
	if isCaughtUp && c.aloneUntil == 0 {
		c.aloneUntil = c.Now().Add(patience)
	}
	s, offset := c.decide(isCaughtUp)
	c.isDisputed = s == disputed
	c.adopt(s, offset)
}

func (c *Clock) decide(isCaughtUp bool) (s source, offset int64) {
	if isCaughtUp && max(c.cluster.Nodes(), 1+len(c.readings)) < minNodes {
		return own, 0
	}
	if median, hasMajority := c.median(); hasMajority {
		return majority, median
	}
	if c.source == majority {
		return majority, c.offset
	}
	for _, r := range c.readings {
		if r.source == majority { // that node has run since an earlier comparison
			return majority, r.offset
		}
	}
	switch {
	case len(c.readings) > 0:
		return disputed, c.readings[0].machine
	case isCaughtUp && !c.hasHeard && c.Now() >= c.aloneUntil:
		return own, 0 // the other nodes are down, or they are Apache Kafka or an older release
	}
	return unconfirmed, 0
}

// median returns the median offset of the machines, and whether most of them are near it. Of two
// medians it takes the earlier one, by which nothing expires early.
func (c *Clock) median() (median int64, hasMajority bool) {
	all := append(make([]int64, 0, 1+len(c.readings)), c.machineOffset())
	for _, r := range c.readings {
		all = append(all, r.machine)
	}
	slices.Sort(all)
	median, near := all[(len(all)-1)/2], 0
	for _, offset := range all {
		if c.isNear(offset, median) {
			near++
		}
	}
	return median, near > 1 && 2*near > len(all)
}
