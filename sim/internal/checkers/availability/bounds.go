package availability

import (
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The core's timeouts that no configuration key changes. They are repeated here, not imported:
// a change of the core must not move the bounds that check it.
const (
	quorumFetchWait   = 500 * time.Millisecond // the quorum's leader holds an idle fetch
	metadataMaxAge    = 10 * time.Second       // a client sends another Metadata request
	reconnectBackoff  = 1200 * time.Millisecond
	controllerRequest = 5 * time.Second  // a broker waits for the controller's response
	markerRequest     = 15 * time.Second // a coordinator waits for a leader's response
	longestBuggify    = 2 * time.Second  // delay of a buggify site
)

// mostCandidacies is how many split votes the quorum may have in a row. Two election timeouts
// collide in less than one round of five, so a correct quorum needs more once in 10^8 elections.
const mostCandidacies = 12

// bounds derives from a run's configuration how long the cluster may take to react to a fault.
// docs/checkers.md has their main terms. The formulas of A12 are in earlyfences.go, of A13 in
// tieredreads.go, of A14 in halfalive.go and corruptleader.go, and of A16 and A17 in silence.go.
type bounds struct {
	options *schedule.Options
	node    *config.Config // all nodes have the same timeouts
}

// step bounds an operation that waits for no timer: a few round trips and fsyncs.
func (b bounds) step() time.Duration {
	return 10 * (b.options.Cluster.LongestDelay() + b.options.Cluster.DiskSync)
}

// reaction bounds how long a decision takes to be committed and known to all healthy nodes.
func (b bounds) reaction() time.Duration { return reconnectBackoff + quorumFetchWait + 3*b.step() }

// fence is the bound of A1. The controller needs no other node to decide.
func (b bounds) fence() time.Duration { return b.node.SessionTimeout + time.Second }

// unfence is the other bound of A1: the broker's last heartbeat may have been lost.
func (b bounds) unfence() time.Duration {
	return controllerRequest + b.node.HeartbeatInterval + b.reaction()
}

// candidacy is the bound of A2 for one round. The voter with the longest log times out, loses a
// pre-vote to voters that still hear the old leader, follows it again, and times out again. A
// leader that resigned waits for two election timeouts, each up to twice the configured one.
func (b bounds) candidacy() time.Duration {
	timeouts := max(4*b.node.ElectionTimeout, 2*b.node.ElectionTimeout+b.node.ElectionBackoffMax)
	return 2*b.node.QuorumFetchTimeout + timeouts + b.reaction()
}

// discovery is the bound of A2 for a node to find the new leader. The node asks the old leader and
// another controller in turn, and may try each dead controller first. A dynamic quorum's
// controllers are known twice, as voters and as bootstrap servers.
func (b bounds) discovery(deadControllers int) time.Duration {
	if b.options.Cluster.Controllers > 0 {
		deadControllers *= 2
	}
	turn := quorumFetchWait + b.node.QuorumRequest + b.node.QuorumFetchTimeout/4
	return time.Duration(1+deadControllers)*turn + b.reaction()
}

// shutdown is the bound of A3 for a controlled shutdown. The other brokers report by heartbeat
// that they know the new leaders, and a leader of the quorum waits for its successor.
func (b bounds) shutdown() time.Duration {
	return 2*b.node.HeartbeatInterval + 2*b.node.ElectionTimeout + 2*b.reaction()
}

// shrink is the bound of A4: a leader checks its ISR twice in replica.lag.time.max.ms.
func (b bounds) shrink() time.Duration { return 3*b.node.ReplicaLagTimeMax/2 + b.reaction() }

// replication bounds how long healthy followers take to fetch from a leader that is new.
func (b bounds) replication() time.Duration { return b.node.ReplicaFetchBackoff + b.reaction() }

// acknowledgement is the bound of A5: a request may still wait at the old leader.
func (b bounds) acknowledgement() time.Duration {
	return b.options.Cluster.RequestTimeout + b.replication()
}

// expiry is the bound of A6 for a silent member. A classic member has no session while it waits
// for JoinGroup or SyncGroup, and each of the two responses starts a new one.
func (b bounds) expiry(g *watchedGroup) time.Duration {
	if g.hasClassic {
		return 2*(g.session+g.rebalance) + g.delay + b.reaction()
	}
	return g.session + b.reaction()
}

// rebalance is the bound of A6 for one rebalance: each member hears of it or expires, revokes or
// rejoins, and then takes its assignment or expires.
func (b bounds) rebalance(g *watchedGroup) time.Duration {
	return 2*(g.session+g.rebalance) + g.revocation + g.delay + b.replication()
}

// abort is the bound of A7. A request for a marker may still wait at a silent broker.
func (b bounds) abort(hasSilentNode bool) time.Duration {
	var timeout time.Duration
	for i := range b.options.Txns {
		timeout = max(timeout, b.options.Txns[i].Timeout)
	}
	for i := range b.options.Groups {
		timeout = max(timeout, b.options.Groups[i].Timeout)
	}
	if b.options.HasSentry() {
		timeout = max(timeout, client.SentryTxnTimeout)
	}
	if hasSilentNode {
		timeout = max(timeout, markerRequest)
	}
	return timeout + b.node.Transactions.AbortInterval + b.replication() + 2*b.step()
}

// calm is how long after its last change the cluster has finished reacting (A8, A9).
func (b bounds) calm() time.Duration { return b.node.HeartbeatInterval + b.replication() }

// staleRequests bounds how long a request to a controller can hang after its fault has ended.
func (b bounds) staleRequests() time.Duration {
	return max(b.options.Cluster.DialTimeout, controllerRequest) + reconnectBackoff
}

// staleFetches is the same for the requests of followers and clients.
func (b bounds) staleFetches() time.Duration {
	return max(b.staleRequests(), b.node.ReplicaSocketTimeout+b.replication())
}

// rate is the range of bytes that A10 and A11 allow in a time. A broker measures over a sliding
// window, so it may be one whole window ahead or behind, and one burst in each window.
func (bounds) rate(limit, burst int64, window, elapsed time.Duration) (least, most int64) {
	bursts := burst * (2 + int64(elapsed/window))
	least = limit * (elapsed - window).Milliseconds() / 1000
	most = limit * (elapsed + window).Milliseconds() / 1000
	return least*3/4 - bursts, most*5/4 + bursts
}

// clientWindow is the longest time over which a broker measures a client's rate.
func (b bounds) clientWindow() time.Duration {
	return time.Duration(b.node.QuotaWindows+1) * b.node.QuotaWindow
}

// window is the same for the quota whose keys have a prefix.
func (b bounds) window(prefix string) time.Duration {
	length := time.Duration(b.number(prefix+"size.seconds")) * time.Second
	return time.Duration(b.number(prefix+"num")+1) * length
}

// number returns the value of a numeric broker key.
func (b bounds) number(key string) int64 {
	value, _ := b.node.Value(key)
	n, _ := strconv.ParseInt(value, 10, 64) // the node has parsed it
	return n
}

// millis returns the value of a broker key in ms.
func (b bounds) millis(key string) time.Duration {
	return time.Duration(b.number(key)) * time.Millisecond
}

// mayMissSession reports whether a healthy broker may be too late with its heartbeat.
func (b bounds) mayMissSession() bool {
	return 2*b.node.HeartbeatInterval+b.step() > b.node.SessionTimeout
}

// mayMissFetch reports whether a healthy follower may be too late with its fetch.
func (b bounds) mayMissFetch() bool {
	n := b.node
	return n.ReplicaFetchWaitMax+b.step() > min(n.ReplicaLagTimeMax, n.ReplicaSocketTimeout)
}

// mayMissQuorum reports whether a healthy voter may be too late with its fetch or its vote.
func (b bounds) mayMissQuorum() bool {
	n, step := b.node, b.step()
	return quorumFetchWait+step > min(n.QuorumFetchTimeout, n.QuorumRequest) ||
		2*step > min(n.ElectionTimeout, b.options.Cluster.DialTimeout)
}
