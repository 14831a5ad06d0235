package schedule

import (
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
)

// The rare stories in this file are about the ISR, leader epochs and the quorum.

// fixRoles puts the topic on the first brokers, so that a story can name them. The ISR shrinks long
// before the separate controller fences a broker. It disarms the drawn buggify sites.
func (w *smallWorld) fixRoles(rf int) {
	c, t := &w.o.Cluster, w.topic()
	c.Combined, c.Voters, c.Session, c.ReplicaLag = false, 1, 3*time.Second, time.Second
	t.Replicas = strings.Join([]string{"1", "2", "3"}[:rf], ",")
	t.RF, t.MinISR, t.Unclean, w.o.Buggify = rf, 2, false, nil
}

// proposalOutlivesItsFollower holds an expansion of the ISR until the new member has lost its
// records and has registered again (KIP-903).
func (w *smallWorld) proposalOutlivesItsFollower() {
	const second = time.Second
	w.fixRoles(3)
	at, proposed := w.drawStart()/2, event.IsrProposed.String()+"@n1"
	w.o.For = 8 * second
	w.stage(
		Fault{Kind: Clog, Target: "n3", Peer: "n1", At: at, For: 3 * second},
		// The follower's session thus ends before that of the leader, whose heartbeats are held too.
		Fault{
			Kind: PartitionTwo, Target: "n3", Peer: RoleController, At: at + second,
			For: 5 * second / 2,
		},
		Fault{
			Kind: HoldMessage, Message: "AlterPartition", Target: "n1", Peer: RoleController,
			At: at + 5*second/2, For: 5 * second / 2,
		},
		Fault{
			Kind: PowerLoss, Size: 1, Target: "n3", At: at + 5*second/2, On: proposed, For: second / 20,
		},
		Fault{
			Kind: PartitionTwo, Target: "n1", Peer: "n3", At: at + 5*second/2, On: proposed,
			For: 4 * second,
		})
}

// followersReturnTogether has the leader propose the second follower before the metadata log has
// the first. It then hears neither from the controller nor from that follower.
func (w *smallWorld) followersReturnTogether() {
	const away = 2500 * time.Millisecond
	w.fixRoles(3)
	at, proposed := w.drawStart()/2, event.IsrProposed.String()+"/1,2,3@n1"
	w.o.For, w.o.Cluster.FetchWait = 7*time.Second, 20*time.Millisecond
	w.o.Cluster.MaxLinkDelay, w.o.Cluster.DiskSync = 5*time.Millisecond, 20*time.Millisecond
	w.stage(
		Fault{Kind: Clog, Target: "n2", Peer: "n1", At: at, For: away},
		Fault{Kind: Clog, Target: "n3", Peer: "n1", At: at, For: away + 10*time.Millisecond},
		Fault{Kind: PartitionTwo, Target: "n3", Peer: "n1", At: at, On: proposed, For: away},
		Fault{
			Kind: Clog, Target: RoleController, Peer: "n1", At: at, On: proposed, For: away,
			Delay: drawUpTo(w.Rand, 10*time.Millisecond),
		})
}

// leaderHasNoRecordOfItsEpoch elects broker 1 again while it may not write. Broker 2 then fetches
// at the end of an epoch that only broker 2 has.
func (w *smallWorld) leaderHasNoRecordOfItsEpoch() {
	const second = time.Second
	w.fixRoles(2)
	c, at := &w.o.Cluster, w.drawStart()
	c.ReplicaLag, c.MetadataAge, w.o.Producers[0].Interval = 10*second, second/10, second/20
	w.stage(
		Fault{Kind: PartitionTwo, Target: "n1", Peer: "n2", At: at, For: 2 * second},
		Fault{Kind: ElectLeader, Target: w.leader(), At: at + second/5, For: second / 5},
		Fault{Kind: Kill, Target: "n2", At: at + second, For: 4 * second})
}

// assignmentHidesBehindRetry adds a replica while the response to a change of the ISR is lost. The
// response to the retry has the partition epoch of both changes.
func (w *smallWorld) assignmentHidesBehindRetry() {
	const second = time.Second
	w.fixRoles(2)
	at := w.drawStart() / 2
	w.o.For, w.o.Cluster.Session, w.topic().MinISR = 10*second, 9*second, 1
	w.stage(
		Fault{Kind: Pause, Target: "n2", At: at, For: 5 * second},
		Fault{
			Kind: PartitionOne, Target: RoleController, Peer: "n1", At: at + second/2,
			For: 13 * second / 2,
		},
		Fault{Kind: Reassign, Target: w.leader(), At: at + 3*second, For: second})
}

// followerQueriesPausedVoter sends the only live follower to another voter, again and again.
func (w *smallWorld) followerQueriesPausedVoter() {
	c := &w.o.Cluster
	c.Voters, c.QuorumTimeout, c.Session = 3, 0, 9*time.Second
	w.o.Buggify = []buggify.Armed{{Site: buggify.RaftBackoff, OneIn: 4}}
	w.stage(Fault{Kind: Pause, Target: RoleVoter, At: w.drawStart(), For: w.o.For})
}

// snapshotReplacesLongerLog has an isolated controller fence all brokers. It later gets its
// successor's snapshot, and loses power before it has dropped its own log.
func (w *smallWorld) snapshotReplacesLongerLog() {
	c, at := &w.o.Cluster, w.drawStart()/2
	c.Combined, c.Voters, c.QuorumTimeout, w.topic().Partitions = false, 3, 0, 3
	w.o.Buggify = always(buggify.SnapshotNow)
	w.stage(
		Fault{
			Kind: IsolateNodes, Target: RoleController, At: at, For: 4 * time.Second,
			Until: anywhere(event.ControllerActive),
		},
		Fault{
			Kind: PowerLoss, Size: 1, Target: RoleStruck, At: at + time.Second,
			On: event.Truncated.String(), For: 100 * time.Millisecond,
		})
}
