package fault

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// productionPace is the time from one cut of lockstepd to the next.
const productionPace = time.Second

// Standby is a second site that runs `lockstepd standby follow` on each of its nodes.
type Standby struct {
	Label  string
	Nodes  []*StandbyNode
	Rack   string // see schedule.Fault
	IsLost bool   // the site has lost its source, and its followers have stopped
	LostAt scheduler.Instant
	Wrong  string // the first thing that a follower must not have done

	chaos    *Chaos
	rand     *rand.Rand
	layout   standby.Layout
	pace     time.Duration
	pending  *check.Backup           // of the cut under way
	promised map[int64]*check.Backup // by cut
}

// follow starts a standby. Unless it has a rack, its nodes crash and fill their disks until the
// faults end.
func (c *Chaos) follow(s *Strike, _ *cluster.Node) {
	if c.Standby != nil || c.SiteOf == nil {
		return
	}
	y := &Standby{
		Label: s.Fault.Label, Rack: s.Fault.Rack, chaos: c, pace: productionPace,
		promised: map[int64]*check.Backup{},
	}
	y.rand = c.world.Stream(c.plan.Seed, "standby/"+y.Label)
	if y.Rack == "" {
		y.pace = []time.Duration{100, 250, 250, 1000}[y.rand.IntN(4)] * time.Millisecond
	}
	distance := time.Duration(s.Fault.Size/schedule.StandbyEndings) * time.Millisecond
	for i, cfg := range c.SiteOf(s.Fault) {
		source := client.NewStandbyClient(c.clients, i, distance)
		if y.Rack != "" {
			c.cluster.Place(source.Name, y.Rack)
		}
		y.layout = append(y.layout, standby.Member{ID: cfg.NodeID, IsBroker: cfg.Broker})
		y.Nodes = append(y.Nodes, newStandbyNode(y, cfg, source))
	}
	c.Standby, s.did = y, happened
	for _, n := range y.Nodes {
		n.start()
	}
	if y.Rack == "" {
		y.troubleLater()
	}
	if s.Fault.Size%schedule.StandbyEndings == schedule.SourceIsLost {
		c.world.After(s.Fault.For, y.loseSource)
	}
}

func (y *Standby) troubleLater() {
	y.chaos.world.After(y.within(8*y.pace+2*time.Second), func() {
		if y.IsLost || y.chaos.Healing {
			return
		}
		switch n := y.Nodes[y.rand.IntN(len(y.Nodes))]; y.rand.IntN(4) {
		case 0:
			n.fillDisk(y.within(time.Second))
		case 1:
			n.interrupt()
		default:
			n.crash(y.within(1500 * time.Millisecond))
		}
		y.troubleLater()
	})
}

func (y *Standby) within(d time.Duration) time.Duration {
	return time.Duration(y.rand.Int64N(int64(d)))
}

// peerDelay is the time that a node takes to read the state of another one.
func (y *Standby) peerDelay() time.Duration {
	if y.Rack != "" {
		return 2 * y.chaos.plan.Options.Cluster.MaxLinkDelay
	}
	return y.within(y.pace / 5)
}

// loseSource is the disaster, as far as the standby can tell. The source runs on for its checkers.
func (y *Standby) loseSource() {
	y.chaos.Note(y.Nodes[0].client.Loop.ID(), "standby-source-lost", y.Label)
	y.Stop()
}

// Stop ends all followers permanently. Without a rack, some machines lose their power.
func (y *Standby) Stop() {
	if y.IsLost {
		return
	}
	y.IsLost, y.LostAt = true, y.chaos.world.Now()
	for _, n := range y.Nodes {
		if y.Rack == "" {
			n.crash(0)
		} else {
			n.stop(false, 0)
		}
	}
}

// AsOf is the time of the newest cut that all nodes are known to have; zero: there is none.
func (y *Standby) AsOf() time.Time {
	if s := y.node(y.layout.Lead().ID).state; s != nil && s.Common != 0 {
		return s.Find(s.Common).Taken
	}
	return time.Time{}
}

// Now is the time by the clocks of the site.
func (y *Standby) Now() time.Time { return time.UnixMilli(y.Nodes[0].loop.UnixMilli()) }

// Describe says what holds the nodes back.
func (y *Standby) Describe() (text string) {
	for _, n := range y.Nodes {
		text += fmt.Sprintf("; node %d: ", n.Config.NodeID)
		if s := n.state; s != nil {
			text += fmt.Sprintf("%d cuts %s%s %s",
				len(s.Cuts), s.Conflict, s.Failure, s.PeerFailure)
		}
		if n.failure != nil {
			text += " " + n.failure.Error()
		}
	}
	return text
}

func (y *Standby) node(id int32) *StandbyNode {
	for _, n := range y.Nodes {
		if n.Config.NodeID == id {
			return n
		}
	}
	panic(cluster.HarnessError(fmt.Sprintf("the standby has no node %d", id)))
}

func (y *Standby) onCutting() {
	if checker := y.chaos.BackupChecker; checker != nil {
		y.pending = checker.Begin(y.chaos.world.Now())
	}
}

// Promised returns what a promotion at a cut of the lead must have; nil in a run without checkers.
// The first call for a cut must come before the lead begins the next one.
func (y *Standby) Promised(id int64, c *backup.Cut) *check.Backup {
	if b := y.pending; b != nil && y.promised[id] == nil {
		y.promised[id], y.pending = b, nil
		b.Finish(y.chaos.world.Now())
		b.OfStandby()
		c.Each(func(p event.Partition, _ [16]byte, at *backup.CutPartition) {
			b.Copied(p, at.LeaderEpoch, at.TailEnd())
		})
	}
	return y.promised[id]
}
