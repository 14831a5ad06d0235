package storage

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// straysOf lists the directories of a disk that were set aside.
func (n *twoDirs) straysOf(i int) (names []string) {
	n.must("list", func(done func(error)) {
		n.disks[i].List(".", func(all []string, err error) {
			for _, name := range all {
				if strings.HasSuffix(name, straySuffix+"/") {
					names = append(names, strings.TrimSuffix(name, "/"))
				}
			}
			done(err)
		})
	})
	return names
}

// A log that is set aside comes back whole, as it was, also after a restart: with its log start, high watermark and producers, under the topic id that it had.
func TestALogThatWasSetAsideComesBack(t *testing.T) {
	for _, restart := range []bool{false, true} {
		n := newTwoDirs(t)
		n.mustOpen()
		l := n.create(n.dirs[1], testPartition, 1)
		for i := range 8 {
			n.append(l, producerBatch(0, 0, 1, 500, int64(i), 7, 0, int32(i)), int32(i/3))
		}
		l.SetHighWatermark(7)
		l.AdvanceLogStart(5)
		l.cleaned = 4
		whole := n.content(l)
		n.must("set aside", func(done func(error)) { n.m.SetAside(testPartition, done) })
		if strays := n.straysOf(1); n.m.Get(testPartition) != nil || len(strays) != 1 || !strings.HasPrefix(strays[0], "t-0.") {
			t.Fatalf("strays: %v", strays)
		}
		other := n.create(n.dirs[0], testPartition, 2) // of another topic of its name
		n.append(other, batch(0, 0, 1, 100, 1), 0)
		if restart {
			n.must("shutdown", n.m.Shutdown)
			n.mustOpen()
		}
		n.must("set aside", func(done func(error)) { n.m.SetAside(testPartition, done) })
		if d := n.m.StrayDir(testPartition, [16]byte{1}); d != n.dirs[1] {
			t.Fatalf("it is in %v", d)
		}
		back := n.create(n.dirs[1], testPartition, 1)
		got := n.content(back)
		if len(got) != len(whole) || back.LogStartOffset() != 5 || back.HighWatermark() != 7 || back.LogEndOffset() != 8 || back.cleaned != 4 || len(back.Producers()) != 1 {
			t.Errorf("restart %t: [%d,%d), high watermark %d, cleaned up to %d, %d batches", restart, back.logStart, back.written, back.highWatermark, back.cleaned, len(got))
		}
		if len(n.straysOf(1)) != 0 || len(n.straysOf(0)) != 1 || n.m.StrayDir(testPartition, [16]byte{1}) != nil {
			t.Errorf("strays: %v", n.straysOf(1))
		}
		n.append(back, batch(0, 0, 1, 100, 1), 5)
	}
}

// Whatever a loss of power leaves while a log is set aside, or taken back, the next start finds it, by one name or the other, with where it starts.
func TestEveryCrashStateOfAStrayHasTheLog(t *testing.T) {
	n := newTwoDirs(t)
	n.mustOpen()
	l := n.create(n.dirs[0], testPartition, 1)
	for i := range 3 {
		n.append(l, batch(0, 0, 1, 100, int64(i)), 0)
	}
	l.SetHighWatermark(3)
	l.AdvanceLogStart(2)
	n.must("flush", l.Flush)
	n.must("checkpoint", n.m.Checkpoint)
	states, aside := 0, 0
	check := func() {
		for a := range n.disks[0].CrashStates() {
			states++
			c := newTwoDirs(t, a, &simdisk.Image{})
			c.mustOpen()
			if c.m.Get(testPartition) == nil {
				aside++
				c.create(c.dirs[0], testPartition, 1)
			}
			if l := c.m.Get(testPartition); l.LogEndOffset() != 3 || l.LogStartOffset() != 2 || len(c.content(l)) != 1 {
				t.Fatalf("[%d,%d) in %v", l.logStart, l.written, a.Dirs)
			}
		}
	}
	for _, f := range []func(done func(error)){
		func(done func(error)) { n.m.SetAside(testPartition, done) },
		func(done func(error)) {
			n.m.Create(n.dirs[0], testPartition, [16]byte{1}, smallConfig(), func(_ *Log, err error) { done(err) })
		},
		n.m.Checkpoint,
	} {
		ended, seen := false, uint64(0)
		f(func(err error) {
			if ended = true; err != nil {
				t.Error(err)
			}
		})
		for !ended && n.world.Step() {
			if v := n.disks[0].Version(); v != seen {
				seen = v
				check()
			}
		}
	}
	if states < 50 || aside < 10 {
		t.Errorf("%d states, %d of them aside", states, aside)
	}
}

// Two strays of one partition have two names, and the longer one comes back.
func TestTheLongerOfTwoStraysComesBack(t *testing.T) {
	n := newTwoDirs(t)
	n.mustOpen()
	p := event.Partition{Topic: strings.Repeat("t", 249), Index: 12}
	for i, records := range []int{1, 3, 2} {
		l := n.create(n.dirs[i%2], p, 1)
		for at := l.NextOffset(); at < int64(records); at++ {
			n.append(l, batch(0, 0, 1, 100, 1), 0)
		}
		n.must("set aside", func(done func(error)) { n.m.SetAside(p, done) })
		n.m.strays.byKey = map[strayKey][]*stray{} // each is copied here from another broker
	}
	n.mustOpen()
	names := append(n.straysOf(0), n.straysOf(1)...)
	if len(names) != 3 || slices.ContainsFunc(names, func(name string) bool { return len(name) != 255 }) {
		t.Fatalf("strays: %v", names)
	}
	if l := n.create(n.m.StrayDir(p, [16]byte{1}), p, 1); l.LogEndOffset() != 3 {
		t.Errorf("it ends at %d", l.LogEndOffset())
	}
}

// A log in a directory that fails is not made anew in the other one.
func TestAStrayIsLostWithItsDirectory(t *testing.T) {
	n := newTwoDirs(t)
	n.mustOpen()
	n.create(n.dirs[0], testPartition, 1)
	n.must("set aside", func(done func(error)) { n.m.SetAside(testPartition, done) })
	n.m.Fail(n.dirs[0], ErrCorrupt)
	if !n.m.HasLost(testPartition, [16]byte{1}) || n.m.HasLost(testPartition, [16]byte{2}) {
		t.Error("it may be made in the other directory")
	}
}

// Another program may have changed the stray's segments, and has left its manifest as it was.
func TestAStrayLosesItsManifestOnlyIfAnotherProgramHasRun(t *testing.T) {
	for _, isInherited := range []bool{false, true} {
		n := newTwoDirs(t)
		n.mustOpen()
		l, d := n.create(n.dirs[0], testPartition, 1), n.disks[0]
		for i := range 8 {
			n.append(l, batch(0, 0, 1, 500, int64(i)), 0)
		}
		n.wait(3 * lateWriteDelay)
		n.must("set aside", func(done func(error)) { n.m.SetAside(testPartition, done) })
		n.must("shutdown", n.m.Shutdown)
		if isInherited {
			d.Overwrite(replicationFile, []byte("0\n0\n"))
		}
		n.mustOpen()
		n.loop.Kill()
		d.WorstPowerLoss()
		if has := d.Peek(n.straysOf(0)[0]+"/"+ManifestFile) != nil; has == isInherited {
			t.Errorf("another program has run: %t; the stray has a manifest: %t", isInherited, has)
		}
	}
}
