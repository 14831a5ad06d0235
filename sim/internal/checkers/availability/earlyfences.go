package availability

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// A12, fast fail-over. A controller fences a broker early only after the network has refused the
// controller's own connection to it, or for its silence (silence.go). That may be a false alarm, so
// the fence must not spread, must not cost a partition its leader, and must not lead to an unclean
// election. And a broker that is killed in a healthy cluster must in fact lose its partitions soon.

const (
	refusalCounts  = time.Second // a refusal is evidence for so long
	mistakePause   = time.Minute // without early fences, after a broker has proved alive
	failoverWithin = time.Second // on a network and disks without delay
)

// earlyFences are those of one controller in one epoch.
type earlyFences struct {
	all      []earlyFence
	provedAt scheduler.Instant // when the last of those brokers proved alive; 0: none did
	// spokeAt is the same for a silent broker, within its session. It pauses only such fences.
	spokeAt scheduler.Instant
}

type earlyFence struct {
	broker    int32
	epoch     int64
	at, until scheduler.Instant // until: when the session would have expired
	turn      uint64
	isAlive   bool
	isSilent  bool
	matched   []event.Partition // see onLogsCompared
}

// onFailoverEvent takes an event of a controller.
func (a *Checker) onFailoverEvent(node int32, e *event.Event, now scheduler.Instant) {
	of := a.earlyFences[node]
	switch {
	case e.Kind == event.ControllerActive:
		delete(a.earlyFences, node)
	case e.Kind == event.BrokerFencedEarly:
		a.onEarlyFence(node, e, now)
	case of == nil:
	case e.Kind == event.BrokerUnfenced, e.Kind == event.BrokerProvedAlive:
		epoch := a.Cluster.ControllerImage(node).Broker(e.Peer).Epoch
		for i := range of.all {
			if f := &of.all[i]; f.broker == e.Peer && f.epoch == epoch && !f.isAlive {
				of.onProof(f, now)
			}
		}
	case e.Kind == event.PartitionChanged && e.Peer < 0:
		if f := of.all[len(of.all)-1]; f.turn == a.World.Cause() && f.at == now {
			f.fail(a.Ledger.Compare(judge.A12), node, "that left %s without a leader", e.Partition)
		}
	case e.Kind == event.LogsCompared:
		for i := range of.all {
			of.all[i].onLogsCompared(e)
		}
	case e.Kind == event.UncleanElection && e.Note == "":
		a.checkUncleanElection(node, of, e, now)
	}
}

// onLogsCompared notes whether the winner's log is known to be at least as complete as the fenced
// broker's. That broker may have reported before the fence, and a wait would then save nothing.
func (f *earlyFence) onLogsCompared(e *event.Event) {
	isSame := func(p event.Partition) bool { return p == e.Partition }
	f.matched = slices.DeleteFunc(f.matched, isSame)
	own, winner := reportedLog(e.Note, f.broker), reportedLog(e.Note, e.Peer)
	if own != nil && slices.Compare(own, winner) <= 0 {
		f.matched = append(f.matched, e.Partition)
	}
}

// reportedLog returns a broker's last epoch and end offset from a note of LogsCompared, or nil.
func reportedLog(note string, broker int32) []int64 {
	_, text, _ := strings.Cut(note, fmt.Sprintf("broker %d has ", broker))
	epoch, end := int64(-1), int64(0)
	_, err := fmt.Sscanf(text, "end offset %d in epoch %d", &end, &epoch)
	if err != nil && !strings.HasPrefix(text, "an empty log") {
		return nil
	}
	return []int64{epoch, end}
}

func (of *earlyFences) onProof(f *earlyFence, now scheduler.Instant) {
	switch f.isAlive = true; {
	case !f.isSilent:
		of.provedAt = now
	case now < f.until:
		of.spokeAt = now
	}
}

func (a *Checker) onEarlyFence(node int32, e *event.Event, now scheduler.Instant) {
	c := a.Cluster
	img := c.ControllerImage(node)
	f := earlyFence{
		broker: e.Peer, epoch: img.Broker(e.Peer).Epoch, turn: a.World.Cause(),
		at: now, until: now.Add(time.Duration(e.Offset) * time.Millisecond),
		isSilent: e.Reason == event.ReasonSilent,
	}
	of := a.earlyFences[node]
	if of == nil {
		of = &earlyFences{}
		a.earlyFences[node] = of
	}
	check := a.Ledger.Compare(judge.A12)
	refused := c.Net.LastRefused(c.ByID(node).Name, c.ByID(f.broker).Name)
	away := slices.IndexFunc(of.all, func(x earlyFence) bool {
		return !inspect.ShareRack(img, x.broker, f.broker) && x.isAway(img, now)
	})
	switch {
	case !a.Schedule.Options.HasFastFailover():
		f.fail(check, node, "fast fail-over is off")
	case !f.isSilent && (refused == 0 || now.Sub(refused) > refusalCounts):
		f.fail(check, node, "that broker has not rejected a connection of the controller")
	case away >= 0:
		f.fail(check, node, "broker %d, fenced early at %s, is not back: a cascade",
			of.all[away].broker, judge.Seconds(of.all[away].at))
	case of.provedAt > 0 && now.Sub(of.provedAt) < mistakePause:
		f.fail(check, node, "a broker that it fenced early proved alive at %s",
			judge.Seconds(of.provedAt))
	case f.isSilent:
		a.checkSilentFence(check, node, f, of)
	}
	of.all = append(of.all, f)
}

// isAway reports whether the broker has been silent since the fence, within its old session.
func (f earlyFence) isAway(img *metadata.Image, now scheduler.Instant) bool {
	b := img.Broker(f.broker)
	return !f.isAlive && now < f.until && b != nil && b.Epoch == f.epoch
}

// checkUncleanElection takes an election in a topic with unclean.leader.election.enable. An
// operator may force one, and Kafka's rule elects the last known leader whatever the topic says.
func (a *Checker) checkUncleanElection(
	node int32, of *earlyFences, e *event.Event, now scheduler.Instant,
) {
	o, img := &a.Schedule.Options, a.Cluster.ControllerImage(node)
	p := img.Partition(e.Partition)
	byOperator := o.Cluster.Sweep > 0 || slices.ContainsFunc(a.Schedule.Faults,
		func(f schedule.Fault) bool { return f.Kind == schedule.ElectLeader })
	if byOperator || !a.comparesLogs() || p.Leader != e.Peer {
		return
	}
	for _, f := range of.all {
		if p.HasReplica(f.broker) && f.isAway(img, now) && !slices.Contains(f.matched, e.Partition) {
			f.fail(a.Ledger.Compare(judge.A12), node, "it elected broker %d uncleanly to lead "+
				"%s, before that session would have expired", e.Peer, e.Partition)
		}
	}
}

// fail reports that the fence was wrong, or has done harm.
func (f earlyFence) fail(check judge.Comparison, node int32, format string, args ...any) {
	cause := fmt.Sprintf("controller %d fenced broker %d at %s", node, f.broker, judge.Seconds(f.at))
	check.Fail("P9", cause, "controller %d fenced broker %d early, and %s", node, f.broker,
		fmt.Sprintf(format, args...))
}

// checkFastFailover requires the controller to act on the only recent fault, if that is
// the kill of a broker which it has known for a heartbeat.
func (a *Checker) checkFastFailover(img *metadata.Image) {
	o := &a.Schedule.Options
	if !a.isOnlyFault(schedule.Kill) || !o.HasFastFailover() {
		return
	}
	kill := a.recentFaults()[0]
	n := a.Cluster.ByName(kill.Target())
	bound := failoverWithin + 10*(o.Cluster.LongestDelay()+o.Cluster.DiskSync)
	if n == nil || n.Up() || a.now.Sub(kill.Began) <= bound ||
		kill.Began.Sub(a.controllerSince) < o.Cluster.Heartbeat {
		return
	}
	check := a.Ledger.Compare(judge.A12)
	img.Partitions(func(p *metadata.Partition) bool {
		isLate := len(p.ISR) > 1 && slices.Contains(p.ISR, n.ID)
		if isLate {
			a.fail(check, "broker %d is still in the ISR of %s, more than %s after its "+
				"process was killed", n.ID, p.Key(), bound)
		}
		return !isLate
	})
}
