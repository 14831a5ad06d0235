package storage

import (
	"testing"
	"time"
)

func TestWriteBackWaitsForTheEndOfAShortBurst(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(DefaultLogConfig()))
	for l.Size() < writeBackBytes+2<<20 {
		n.append(l, batch(0, 0, 100, 10_000, 1), 0)
	}
	n.world.RunUntil(n.world.Now().Add(writeBackDelay / 2))
	if l.synced != 0 {
		t.Errorf("synced up to %d before the delay", l.synced)
	}
	n.world.RunUntil(n.world.Now().Add(writeBackDelay))
	if l.synced != l.LogEndOffset() {
		t.Errorf("synced up to %d of %d after the delay", l.synced, l.LogEndOffset())
	}
}

func TestWriteBackOfASteadyLoadIsSmallAndPrompt(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(DefaultLogConfig()))
	write := func(bytes int64, wait time.Duration) (isSynced bool) {
		before := l.synced
		for end := l.Size() + bytes; l.Size() < end; {
			n.append(l, batch(0, 0, 100, 10_000, 1), 0)
		}
		n.world.RunUntil(n.world.Now().Add(wait))
		return l.synced > before
	}
	write(writeBackBytes, writeBackDelay+time.Second)
	if !write(writeBackBytes/steadyPart, writeBackDelay*2) {
		t.Error("a load that continues is not written back")
	}
	if write(writeBackBytes/steadyPart, writeBackDelay*2) {
		t.Error("a small burst after a pause is written back")
	}
}

func TestCleanCloseMakesEveryAppendDurableWithAnyFlushSetting(t *testing.T) {
	const appends = 5
	for _, messages := range []int64{1, 2, 3, 1000, Never} {
		for _, ms := range []int64{0, 1, 60_000, Never} {
			n, c := newNode(t, 1), smallConfig()
			c.FlushMessages, c.FlushMs = messages, ms
			l := n.open(n.options(c))
			for range appends {
				n.append(l, batch(0, 0, 1, 10, 1), 0)
			}
			n.must("close", l.Close)
			n.losePower()
			if got := len(split(t, n.disk.Peek(l.pathOf(0, logSuffix)))); got != appends {
				t.Errorf("flush.messages %d, flush.ms %d: %d of %d batches survive a power loss",
					messages, ms, got, appends)
			}
		}
	}
}
