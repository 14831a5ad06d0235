package daemon

import (
	"time"

	"github.com/lockstep/lockstep/core"
)

const (
	quorumCheckEvery = time.Second
	// An ordinary election is over before the first warning.
	quorumWarnAfter = 5 * time.Second
	quorumWarnEvery = 30 * time.Second
)

// quorumWatch logs which controllers a node without a quorum waits for. It runs on the node's loop.
type quorumWatch struct {
	node     *node
	waited   time.Duration // without a quorum
	nextWarn time.Duration
}

func watchQuorum(n *node) {
	w := &quorumWatch{node: n, nextWarn: quorumWarnAfter}
	n.loop.AfterFunc(quorumCheckEvery, w.check)
}

func (w *quorumWatch) check() {
	n := w.node
	n.loop.AfterFunc(quorumCheckEvery, w.check)
	quorum := n.broker.Raft()
	if quorum == nil || n.stops {
		return
	}
	waiting := quorum.Waiting()
	if waiting == "" {
		if w.nextWarn > quorumWarnAfter {
			n.logf(levelInfo, "the metadata quorum has a leader again, after %s", w.waited)
		}
		w.waited, w.nextWarn = 0, quorumWarnAfter
		return
	}
	if w.waited += quorumCheckEvery; w.waited >= w.nextWarn {
		w.nextWarn += quorumWarnEvery
		n.logf(levelWarn, "%s", n.withContainerHint(waiting))
	}
}

// unsafeToRestart is the reasons of /healthz/restart-safe: partitions first, then the quorum.
func (m *monitor) unsafeToRestart() []string {
	reasons := m.ask((*core.Broker).WouldMiss)
	answer := make(chan string, 1)
	m.node.loop.Post(func() {
		m.node.broker.WouldLoseQuorum(func(reason string) { answer <- reason })
	})
	select {
	case reason := <-answer:
		if reason != "" {
			reasons = append(reasons, reason)
		}
		return reasons
	case <-time.After(loopPatience):
		return append(reasons, "the metadata quorum did not respond within "+loopPatience.String())
	}
}
