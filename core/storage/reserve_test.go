package storage

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// sized makes the node's disk one of a known size that waits, with a reserve.
func (n *node) sized(bytes int64) *PatientDisk {
	n.disk.SetSize(bytes)
	p := n.patient()
	n.keepReserve(p)
	return p
}

func (n *node) keepReserve(p *PatientDisk) {
	n.must("reserve", func(done func(error)) { p.KeepReserve(func() { done(nil) }) })
}

func (n *node) reserveSize() int64 {
	n.t.Helper()
	size := int64(-1)
	if slices.Contains(n.names("."), reserveFile) {
		n.must("look at the reserve", func(done func(error)) {
			ReadFile(n.env.Disk, reserveFile, func(b []byte, err error) { size = int64(len(b)); done(err) })
		})
	}
	return size
}

func TestTheReserveIsASmallPartOfTheDisk(t *testing.T) {
	for _, c := range []struct{ total, want int64 }{
		{-1, 0}, {0, 0}, {256 << 10, 0}, {4 << 20, 64 << 10}, {64 << 20, 1 << 20}, {1 << 40, 4 << 20},
	} {
		n := newNode(t, 1)
		n.sized(c.total)
		if got := max(n.reserveSize(), 0); got != c.want {
			t.Errorf("of %d bytes %d are kept back, not %d", c.total, got, c.want)
		}
	}
}

// metadataLog opens the log of which a full disk must not be short.
func (n *node) metadataLog() *Log {
	o := n.options(DefaultLogConfig())
	o.Dir, o.Partition, o.AnyBatch = event.MetadataPartition.String(), event.MetadataPartition, true
	return n.open(o)
}

func TestAFullDiskTakesMetadataAndNoRecords(t *testing.T) {
	n := newNode(t, 1)
	p := n.sized(4 << 20)
	l, meta := n.open(n.options(smallConfig())), n.metadataLog()
	n.append(l, batch(0, 0, 1, 100, 1), 0)
	n.fill()
	written := false
	n.lead(l, batch(0, 0, 1, 1000, 1), 0, func(err error) { written = err == nil })
	n.wait(time.Second / 2)
	if !p.IsFull() || n.reserveSize() >= 0 {
		t.Fatalf("full: %t; %d bytes are kept back", p.IsFull(), n.reserveSize())
	}
	for range 100 {
		n.append(meta, batch(0, 0, 1, 100, 1), 0)
	}
	n.must("epochs", func(done func(error)) { l.AssignEpoch(5, l.NextOffset()); n.wait(10 * time.Millisecond); done(nil) })
	n.wait(time.Minute)
	if written || p.IsStarving() {
		t.Fatalf("records are written: %t; metadata waits: %t", written, p.IsStarving())
	}
	n.disk.SetCapacity(0)
	n.wait(3 * time.Second)
	if !written || p.IsFull() || n.reserveSize() != 64<<10 {
		t.Errorf("with space again: written: %t; full: %t; %d bytes are kept back", written, p.IsFull(), n.reserveSize())
	}
}

func TestMetadataGetsTheReserveWithoutWaitingForARetry(t *testing.T) {
	n := newNode(t, 1)
	p := n.sized(4 << 20)
	meta := n.metadataLog()
	n.append(meta, batch(0, 0, 1, 100, 1), 0)
	n.fill()
	written := false
	n.lead(meta, batch(0, 0, 1, 10_000, 1), 0, func(err error) { written = err == nil })
	if n.wait(roomRetry / 2); !written || !p.IsFull() {
		t.Errorf("written: %t; full: %t", written, p.IsFull())
	}
}

func TestADiskStarvesOnlyWhileMetadataWaits(t *testing.T) {
	for _, size := range []int64{0, 4 << 20} { // without a reserve, and with one
		n := newNode(t, 1)
		p := n.sized(size)
		meta := n.metadataLog()
		for range 2 {
			n.fill()
			written := false
			n.lead(meta, batch(0, 0, 1, 2*reserveMin, 1), 0, func(err error) { written = err == nil })
			if n.wait(5 * time.Second); written || !p.IsStarving() {
				t.Fatalf("size %d, full: written: %t; starving: %t", size, written, p.IsStarving())
			}
			n.disk.SetCapacity(0)
			if n.wait(5 * time.Second); !written || p.IsStarving() {
				t.Fatalf("size %d, with space: written: %t; starving: %t", size, written, p.IsStarving())
			}
		}
	}
}

func TestADiskThatIsFullAtTheStartTakesNoRecords(t *testing.T) {
	n := newNode(t, 1)
	n.disk.SetSize(4 << 20)
	n.fill()
	p := n.patient()
	n.keepReserve(p)
	if !p.IsFull() || n.reserveSize() >= 0 {
		t.Fatalf("full: %t; %d bytes are kept back", p.IsFull(), n.reserveSize())
	}
	n.disk.SetCapacity(n.disk.Used() + 100<<10)
	n.wait(time.Minute)
	if !p.IsFull() {
		t.Fatal("what is there is less than the reserve and a sixteenth of the disk")
	}
	n.disk.SetCapacity(n.disk.Used() + 400<<10)
	n.wait(time.Minute)
	if p.IsFull() {
		t.Fatal("there is space")
	}
}

// A disk that fills again as soon as it has space is full for longer each time.
func TestADiskAtItsEdgeDoesNotFlap(t *testing.T) {
	n := newNode(t, 1)
	n.sized(4 << 20)
	l := n.open(n.options(smallConfig()))
	for range 600 { // once a second there is space, and it is used up at once
		n.disk.SetCapacity(0)
		n.wait(time.Second)
		n.fill()
		n.lead(l, batch(0, 0, 1, 1000, 1), 0, nil)
		n.wait(time.Second / 10)
	}
	if times := n.count(event.DiskFull); times == 0 || times > 20 {
		t.Errorf("it became full %d times in ten minutes", times)
	}
}

// A replica that follows another one from now on has not to wait for what it was about to write as the leader.
func TestWhatWaitsForSpaceCanBeDropped(t *testing.T) {
	for _, size := range []int64{0, 4 << 20} { // without a reserve, and with one
		n := newNode(t, 1)
		n.sized(size)
		l := n.open(n.options(smallConfig()))
		n.append(l, producerBatch(0, 0, 1, 100, 1, 7, 0, 0), 0)
		n.fill()
		var ended []error
		for seq := range int32(3) {
			n.lead(l, producerBatch(0, 0, 1, 1000, 1, 7, 0, 1+seq), 0, func(err error) { ended = append(ended, err) })
		}
		n.wait(5 * time.Second)
		if len(ended) > 0 || l.LogEndOffset() != 1 {
			t.Fatalf("there is space: %v", ended)
		}
		l.DropUnwritten()
		n.wait(time.Second)
		if !slices.Equal(ended, []error{ErrTruncated, ErrTruncated, ErrTruncated}) || l.NextOffset() != 1 || l.failure != nil {
			t.Fatalf("size %d: dropped with %v; the log ends at %d; %v", size, ended, l.NextOffset(), l.failure)
		}
		n.disk.SetCapacity(0)
		n.wait(3 * time.Second)
		if _, err := l.AppendAsFollower(producerBatch(1, 1, 1, 50, 1, 7, 0, 1), nil, nil); err != nil {
			t.Fatalf("append as follower: %v", err)
		}
		n.must("close", l.Close)
		again := n.open(n.options(smallConfig()))
		if again.LogEndOffset() != 2 || again.LatestEpoch() != 1 {
			t.Errorf("opened again it ends at %d, in epoch %d", again.LogEndOffset(), again.LatestEpoch())
		}
	}
}

// A log whose last batches found no space is closed as any other: the broker has not acknowledged
// them.
func TestALogOnAFullDiskIsClosedCleanly(t *testing.T) {
	n := newNode(t, 1)
	p := n.sized(4 << 20)
	l := n.open(n.options(smallConfig()))
	n.append(l, batch(0, 0, 1, 100, 1), 0)
	n.fill()
	n.lead(l, batch(0, 0, 1, 1000, 1), 0, nil)
	n.wait(time.Second)
	l.DropUnwritten()
	p.GiveUp()
	n.must("close", l.Close)
	o := n.options(smallConfig())
	o.Clean, o.RecoveryPoint = true, 1
	if again := n.open(o); again.LogEndOffset() != 1 {
		t.Errorf("opened again it ends at %d", again.LogEndOffset())
	}
}

// A cleaning that finds no space ends: a caller that waits for its end must not wait for space.
func TestACleaningEndsWhenTheDiskIsFull(t *testing.T) {
	n := newNode(t, 1)
	p := n.sized(4 << 20)
	l := n.open(n.options(compactConfig()))
	for range 12 {
		n.put(l, put("k", "v"))
	}
	n.roll(l)
	n.put(l, put("k", "v"))
	n.fill()
	cfg := DefaultCleanerConfig()
	n.must("clean", func(done func(error)) { dirtyRangeOf(l).clean(&cfg, func() { done(nil) }) })
	if !p.IsFull() || l.failure != nil {
		t.Errorf("full: %t; %v", p.IsFull(), l.failure)
	}
}
