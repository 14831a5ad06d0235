package daemon

import (
	"time"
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
