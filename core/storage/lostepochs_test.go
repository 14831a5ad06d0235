package storage

import "testing"

// A power loss can leave a log that ends below its checkpointed start. An election compares the
// epoch of its last offset with those of other logs.
func TestLogThatEndsBelowItsStartKeepsTheEpochOfItsLastOffset(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(smallConfig()))
	n.append(l, batch(0, 0, 2, 10, 0), 0)
	n.append(l, batch(0, 1, 4, 10, 0), 1)
	n.must("close", l.Close)
	n.write(l.pathOf(0, logSuffix), batch(0, 0, 2, 10, 0))

	o := n.options(smallConfig())
	o.Clean, o.RecoveryPoint, o.LogStartOffset = false, 0, 5
	l = n.open(o)
	if l.LogEndOffset() != 5 || l.LatestEpoch() != 1 {
		t.Errorf("the log ends at %d with the epochs %v", l.LogEndOffset(), l.Epochs())
	}
}
