package rebuild

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Future is what comes after the start.
type Future struct {
	Seed       uint64
	Properties []string         // "key=value" of each node's server.properties; Kafka's election rule by default
	Faults     []schedule.Fault // times count from when the cluster has started
	For        time.Duration    // how long producers write; 0: not at all
	Options    run.RunOptions
}

// Add adds faults. Producers write until the last one has been over for a while.
func (f *Future) Add(faults []schedule.Fault) {
	const after = 15 * time.Second
	for _, fault := range faults {
		f.Faults = append(f.Faults, fault)
		f.For = max(f.For, fault.At+fault.For+after)
	}
}

// start is what one run has shown.
type start struct {
	outcome    Outcome
	nodes      []Node
	partitions []Partition
	recording  *schedule.Schedule
}

// lateBy is how long after the others a node starts that is to be last: by then they have leaders.
const lateBy = 40 * time.Second

// play has the cluster start under other settings, "key=value", if there are any, and go on. late is
// the node that starts last; -1: all start at once.
func (c *Cluster) play(f *Future, settings []string, late int32) (*start, error) {
	change, err := newChange(settings)
	if err != nil {
		return nil, err
	}
	s := c.Schedule(f.Seed, slices.Concat(f.Properties, change.properties))
	s.Faults = slices.Clone(f.Faults)
	if own := s.Options.Cluster.Node(late); own != nil {
		own.After = lateBy
	}
	d := newDoor()
	l, err := run.NewLive(s, run.LiveOptions{RunOptions: f.Options, Listener: d})
	if err != nil {
		return nil, err
	}
	defer l.Close()
	d.live = l
	if err := change.apply(d, c); err != nil {
		return nil, err
	}
	out := &start{nodes: c.nodesAfter(l.Cluster()), partitions: c.partitionsAfter(l.Cluster())}
	out.outcome.Setting, out.outcome.HasController = change.name, l.Cluster().Controller() != nil
	for i := range out.partitions {
		p := &out.partitions[i]
		if p.After.Node >= 0 && c.meta.image.IsTiered(p.Topic) {
			if err := c.addRemote(p, l.Cluster()); err != nil {
				return nil, err
			}
		}
		out.outcome.add(p)
	}
	if f.For > 0 {
		w := newWriter(d, c.writable())
		if err := w.writeUntil(l.Now() + f.For); err != nil {
			return nil, err
		}
		for _, m := range l.Ledger().Missing() {
			w.next.Gone += int64(m.Records)
		}
		for _, k := range l.Idle() {
			w.next.Idle = append(w.next.Idle, k.String())
		}
		out.outcome.Next = &w.next
	} else if err := l.Advance(l.Now() + time.Second); err != nil { // no schedule lasts for no time
		return nil, err
	}
	out.recording = l.Recording()
	return out, nil
}

// writable are the partitions that producers write to: not those of Kafka's own topics.
func (c *Cluster) writable() (partitions []event.Partition) {
	c.meta.image.Partitions(func(p *metadata.Partition) bool {
		if c.wants(p.Topic) && !isInternal(p.Topic) {
			partitions = append(partitions, p.Key())
		}
		return true
	})
	return partitions
}

func isInternal(topic string) bool { return len(topic) > 2 && topic[:2] == "__" }

func (c *Cluster) nodesAfter(now *cluster.Cluster) (nodes []Node) {
	for _, n := range now.Machines {
		own := c.find(n.ID)
		node := Node{ID: n.ID, Roles: own.Roles, Copies: own.DataDirs(), State: "ready"}
		switch {
		case n.Absent:
			node.State = "no copy"
		case n.Failed != nil:
			node.State = "does not start: " + n.Failed.Error()
		case !n.Up():
			node.State = "not ready: it is down"
		case !n.Broker.Ready() && now.Controller() == nil:
			node.State = "not ready: no controller is elected"
		case !n.Broker.Ready():
			node.State = "not ready: " + strings.Join(n.Broker.Unready(), ", and ")
		}
		nodes = append(nodes, node)
	}
	return nodes
}

func (c *Cluster) find(id int32) *schedule.NodeOptions {
	all := schedule.ClusterOptions{Nodes: c.nodes()}
	return all.Node(id)
}

// partitionsAfter compares the copies with what the leaders have now.
func (c *Cluster) partitionsAfter(now *cluster.Cluster) (partitions []Partition) {
	img := now.NewestImage()
	c.meta.image.Partitions(func(was *metadata.Partition) bool {
		if !c.wants(was.Topic) {
			return true
		}
		p := Partition{
			Topic: was.Topic, Index: was.Index, Replicas: was.Replicas, ISR: was.ISR, ELR: was.ELR,
			After: Leader{Node: -1, ISR: []int32{}}, Lost: []Loss{},
		}
		for _, r := range c.logs[was.Key()] {
			h := &r.history
			has := Replica{r.node, r.path, h.start, h.end, h.lastEpoch(), r.committed, r.damaged,
				r.localStart - h.start, r.isJournalSkipped}
			p.Before = append(p.Before, has)
		}
		var reg *metadata.Partition
		if img != nil {
			reg = img.Partition(was.Key())
		}
		if reg != nil {
			p.After.ISR = reg.ISR
			c.addLeader(&p, reg, now)
		}
		partitions = append(partitions, p)
		return true
	})
	return partitions
}

// addLeader adds the partition's leader and the records that it lacks.
func (c *Cluster) addLeader(p *Partition, reg *metadata.Partition, now *cluster.Cluster) {
	leader := now.ByID(reg.Leader)
	if leader == nil || !leader.Up() {
		return
	}
	replica := leader.Broker.Replicas().Partition(reg.Key())
	if replica == nil || replica.Log() == nil || !replica.IsLeader() {
		return
	}
	log := replica.Log()
	isClean := slices.Contains(p.inSync(), leader.ID)
	isUnclean := !isClean && len(p.inSync()) > 0
	p.After = Leader{leader.ID, reg.ISR, log.LogStartOffset(), log.LogEndOffset(), isUnclean}
	has := newHistory(log.LogStartOffset(), log.LogEndOffset(), log.Epochs())
	known := int64(0)
	for _, r := range c.logs[reg.Key()] {
		known = max(known, r.committed)
	}
	for _, r := range c.logs[reg.Key()] {
		if from, to := r.history.missingIn(&has); from < to {
			committed := max(min(known, to)-from, 0)
			isSpare := isClean && committed == 0 && c.lacking(p, from) > 1
			remote := max(r.localStart-from, 0)
			p.Lost = append(p.Lost, Loss{r.node, r.path, from, to, committed, isSpare, remote})
		}
	}
}

// lacking counts the replicas in sync whose copies end at or before an offset.
func (c *Cluster) lacking(p *Partition, offset int64) (count int) {
	for _, r := range c.logs[p.key()] {
		if slices.Contains(p.inSync(), r.node) && r.history.end <= offset {
			count++
		}
	}
	return count
}

// add counts what became of a partition: of records that several copies have once.
func (o *Outcome) add(p *Partition) {
	if p.After.Node < 0 {
		o.Offline++
	}
	committed := int64(0)
	for i := range p.Lost {
		committed = max(committed, p.Lost[i].Committed)
	}
	o.Lost += p.lost()
	o.Committed += committed
	o.RemoteMissing += p.Remote.missing()
}

// Play has the cluster start as it is, and then again under each of the other settings.
func (c *Cluster) Play(f *Future, settings []string) (*Report, *schedule.Schedule, error) {
	asIs, err := c.play(f, nil, -1)
	if err != nil {
		return nil, nil, err
	}
	r := &Report{
		Cluster: c.copies[0].Meta.ClusterID, LastAlive: time.UnixMilli(c.meta.timestamp).UTC(),
		Nodes: asIs.nodes, Topics: c.options.Topics, Partitions: asIs.partitions,
		Hindsight: hindsight(asIs.partitions), Played: []Outcome{asIs.outcome},
		Digest: asIs.recording.Expected.Digest, ElectionRule: electionrule.Of(asIs.recording.Options.Properties),
		Store: c.options.Store,
	}
	if r.Orders, err = c.playOrders(f, asIs.partitions); err != nil {
		return nil, nil, err
	}
	alternatives := make([][]string, len(settings))
	for i, s := range settings {
		alternatives[i] = []string{s}
	}
	if len(settings) > 1 {
		alternatives = append(alternatives, settings)
	}
	for _, a := range alternatives {
		other, err := c.play(f, a, -1)
		if err != nil {
			return nil, nil, fmt.Errorf("--set %s: %w", a[0], err)
		}
		r.Played = append(r.Played, other.outcome)
	}
	return r, asIs.recording, nil
}
