package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// A quiet seed is an availability seed whose failure announces nothing: a machine is silent, a
// broker is half alive, or a segment is corrupt. Each failure has many preconditions, so quiet
// seeds take the scenarios in turn, and draw only the details.

const quietScenarios = silentScenarios + halfAliveScenarios + corruptScenarios

// quietScenario mixes the three families, with a stride that is coprime to quietScenarios.
func quietScenario(seed uint64) int {
	return int(turnIn(quietKind, seed) % quietScenarios * 9 % quietScenarios)
}

// isQuietAndTiered gives tiered storage to one in six of the quiet seeds that can have it.
func (s *Schedule) isQuietAndTiered() bool {
	return virtual.Rand(s.Seed, "options/tiered").IntN(6) == 0 && len(s.Options.Consumers) > 0 &&
		!slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Kind == CorruptSegment })
}

func (s *Schedule) drawQuietFailure(r *rand.Rand) {
	o := &s.Options
	o.For = 24 * time.Second
	switch n := quietScenario(s.Seed); {
	case n < silentScenarios:
		s.drawSilence(r, n)
	case n < silentScenarios+halfAliveScenarios:
		s.drawHalfAliveFaults(r, n-silentScenarios)
	default:
		s.drawCorruption(r, n-silentScenarios-halfAliveScenarios)
	}
	if o.Offsets.Partitions == 0 && !o.HasTransactions() && r.IntN(2) == 0 {
		o.drawCoordinatedClients(r)
	}
	s.drawLaterFault()
}

// drawLaterFault has a third of the single faults followed by another, when the cluster is calm
// again: the same one, or the kill of a leader. The first outlasts a session, so it is no false
// alarm.
func (s *Schedule) drawLaterFault() {
	o, r := &s.Options, virtual.Rand(s.Seed, "faults/later")
	if len(s.Faults) != 1 || s.Faults[0].Kind.Has(TakesDisk) || r.IntN(3) > 0 {
		return
	}
	first := &s.Faults[0]
	later := pick(r, *first, *first, Fault{Kind: Kill, Target: of(RoleLeader, drawPartition(r, o))})
	first.For = max(first.For, o.Cluster.Session+5*time.Second)
	at := first.At + first.For + 12*time.Second
	o.For = max(o.For, (at + 8*time.Second).Truncate(time.Second))
	s.addFault(later, at, 7*time.Second)
}

// addFault labels a fault and adds it.
func (s *Schedule) addFault(f Fault, at, lasts time.Duration) {
	f.Label, f.At, f.For = fmt.Sprintf("%s/%d", f.Kind, len(s.Faults)), at, lasts
	s.Faults = append(s.Faults, f)
}

const silentScenarios = 7

// drawSilence draws faults that close no connection, or are over before Kafka's timeouts expire.
func (s *Schedule) drawSilence(r *rand.Rand, scenario int) {
	const second = time.Second
	o := &s.Options
	c, p := &o.Cluster, drawPartition(r, o)
	c.Session, c.Heartbeat, c.ReplicaLag = 9*second, 2*second, 30*second
	// This also restores the default of replica.socket.timeout.ms.
	o.Properties = []string{FastFailover, config.KeySilence + "=" + pick(r, "1000", "2000")}
	o.drawScrubber(s.Seed)
	if scenario != 4 { // the report of a hanging disk would be a sign of life
		o.drawHalfAlive(s.Seed)
	}
	leader, follower := of(RoleLeader, p), of(RoleFollower, p)
	at, lasts := span{3 * second, 5 * second}.draw(r), 8*second
	f := Fault{Kind: pick(r, Pause, PowerLoss, Isolate), Target: pick(r, leader, follower)}
	switch scenario {
	case 0:
		f = Fault{Kind: HalfOpen, Target: leader, Peer: follower}
	case 1:
		f, lasts = Fault{Kind: RejectingFirewall, Target: leader, Peer: follower}, second
		f.Size = pick(r, RejectBothWays, RejectAllNodes)
	case 2: // mostly a broker falls silent with its controller
		c.Combined = r.IntN(8) > 0
		f = Fault{Kind: pick(r, Pause, IsolateNodes), Target: RoleController}
	case 3: // the broker proves alive, and then another one stalls
		c.Combined = false
		f, lasts = Fault{Kind: Pause, Target: follower}, 5*second
		s.addFault(Fault{Kind: Pause, Target: leader}, at+7*second, 3*second)
	case 4: // a new topic makes the broker write to its metadata log
		f = Fault{Kind: FrozenDisk, Target: follower}
		s.addFault(Fault{Kind: RecreateTopic, Target: leader, Size: 1}, at+second, second)
	case 5: // a network partition heals, and one of its links does so later
		c.Brokers, c.Voters, c.Combined, o.Topics[0].Partitions = 3, 3, false, 3
		n := r.Int32N(3)
		f = Fault{Kind: IsolateNodes, Target: NodeName(1 + n)}
		link := Fault{Kind: PartitionTwo, Target: f.Target, Peer: NodeName(1 + (n+1)%3)}
		s.addFault(link, at+second, lasts+8*second)
	}
	s.addFault(f, at, lasts)
}
