package storage

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

func (n *node) sleep(d time.Duration) {
	ended := false
	n.loop.AfterFunc(d, func() { ended = true })
	n.run("a pause", &ended)
}

// scrubScene is a directory with an empty log between two that have several segments.
func scrubScene(t *testing.T) (n *node, m *Manager, size int64) {
	n = newNode(t, 1)
	m = n.openManager()
	n.create(m, event.Partition{Topic: "t", Index: 1}, 1)
	for _, index := range []int32{0, 2} {
		l := n.create(m, event.Partition{Topic: "t", Index: index}, 1)
		for i := range 40 {
			n.append(l, batch(0, 0, 2, 100, 1000), int32(i/7))
		}
		l.SetHighWatermark(l.LogEndOffset())
		n.settle(l)
		size += l.Size()
	}
	return n, m, size
}

func TestScrubberFindsDamageInEverySegment(t *testing.T) {
	for _, pos := range []int64{7, 10, 15, 16, 100} { // offset, length, epoch, version, a value
		n, m, _ := scrubScene(t)
		l := m.Get(event.Partition{Topic: "t", Index: 2})
		for i, g := range l.segments.all() {
			if name := l.pathOf(g.base, logSuffix); i == 3 {
				n.disk.MakeUnreadable(name, 0)
			} else {
				n.disk.CorruptBit(name, pos, 4)
			}
		}
		m.StartScrubbing(ScrubConfig{BytesPerSecond: 1 << 20, Interval: time.Hour})
		n.sleep(time.Minute)
		if got, want := len(l.CorruptRanges()), len(l.segments.all()); got != want {
			t.Errorf("byte %d: %d ranges in %d segments: %v", pos, got, want, l.CorruptRanges())
		}
	}
}

func TestScrubberKeepsItsRateAndItsInterval(t *testing.T) {
	n, m, size := scrubScene(t)
	m.StartScrubbing(ScrubConfig{BytesPerSecond: 1000, Interval: time.Hour})
	for seconds := int64(1); seconds < 600; seconds++ {
		if n.sleep(time.Second); m.dirs[0].ScrubMeter().Bytes > 1000*seconds {
			t.Fatalf("%+v after %d s", m.dirs[0].ScrubMeter(), seconds)
		}
	}
	n.sleep(45 * time.Minute)
	if got := m.dirs[0].ScrubMeter(); got.Bytes != size || got.AgeMs < 45*60_000 {
		t.Errorf("%+v after one pass over %d bytes", got, size)
	}
	n.sleep(15 * time.Minute)
	if got := m.dirs[0].ScrubMeter(); got.Bytes != 2*size || got.AgeMs > 10*60_000 {
		t.Errorf("%+v after two passes over %d bytes", got, size)
	}
}

func TestScrubberChangesItsPaceWhileItRuns(t *testing.T) {
	n, m, size := scrubScene(t)
	after := func(rate int64, interval, wait time.Duration) ScrubMeter {
		m.StartScrubbing(ScrubConfig{BytesPerSecond: rate, Interval: interval})
		n.sleep(wait)
		return m.dirs[0].ScrubMeter()
	}
	if got := after(1000, time.Hour, time.Minute); got.Bytes == 0 || got.Bytes >= size {
		t.Fatalf("%+v in the first pass over %d bytes", got, size)
	}
	if got := after(0, time.Hour, time.Minute); got.Enabled {
		t.Errorf("%+v at a rate of 0", got)
	}
	if got := after(1<<20, time.Hour, time.Minute); got.Bytes != size {
		t.Errorf("%+v: a higher rate must finish the pass over %d bytes", got, size)
	}
	if got := after(1<<20, time.Minute, 10*time.Second); got.Bytes != 2*size {
		t.Errorf("%+v: a shorter interval must begin the second pass", got)
	}
}

func TestScrubberWaitsForABusyActiveSegment(t *testing.T) {
	n := newNode(t, 1)
	m := n.openManager()
	l := n.create(m, testPartition, 1)
	l.config.SegmentBytes = 1 << 20
	n.append(l, batch(0, 0, 100, 1000, 1000), 0)
	l.SetHighWatermark(l.LogEndOffset())
	n.disk.CorruptBit(l.pathOf(0, logSuffix), l.Size()-100, 1)
	m.StartScrubbing(ScrubConfig{BytesPerSecond: minScrubChunk, Interval: time.Hour})
	for range 60 {
		n.append(l, batch(0, 0, 10, 1000, 1000), 0)
		n.sleep(time.Second)
	}
	if got := m.dirs[0].ScrubMeter().Bytes; got != minScrubChunk {
		t.Errorf("read %d bytes", got)
	}
	if n.sleep(3 * time.Minute); len(l.CorruptRanges()) != 1 {
		t.Errorf("the pass has found %v: %+v", l.CorruptRanges(), m.dirs[0].ScrubMeter())
	}
}

func TestScrubberContinuesAfterARestart(t *testing.T) {
	n, m, size := scrubScene(t)
	cfg := ScrubConfig{BytesPerSecond: 1000, Interval: time.Hour}
	read := int64(0)
	for range 30 { // a pass takes about six minutes
		m.StartScrubbing(cfg)
		n.sleep(time.Minute)
		read += m.dirs[0].ScrubMeter().Bytes
		n.must("shutdown", m.Shutdown)
		m = n.openManager()
	}
	if read != size {
		t.Errorf("read %d bytes of %d", read, size)
	}
}

func TestCorruptScrubCheckpointStartsANewPass(t *testing.T) {
	mark := scrubMark{5, 3, event.Partition{Topic: "a.b-c", Index: 7}, 9}
	if got := parseScrubMark(mark.marshal()); got != mark {
		t.Errorf("%+v", got)
	}
	for _, text := range []string{"", "1\n1\n5 3\n", "0\n2\n5 3\nt 1\n", "0\n2\n5 3\nt 1 -9\n"} {
		if got := parseScrubMark([]byte(text)); got != (scrubMark{}) {
			t.Errorf("%q: %+v", text, got)
		}
	}
}

// cachedFile is a file whose first byte is corrupt on the device, and valid in the page cache.
type cachedFile struct{ disk.File }

func (f cachedFile) ReadUncached(p []byte, pos int64, done func(int, error)) {
	f.ReadAt(p, pos, func(n int, err error) {
		if pos == 0 {
			p[0] ^= 1
		}
		done(n, err)
	})
}

func TestPageCacheHidesNoDamageFromTheScrubber(t *testing.T) {
	n, m, _ := scrubScene(t)
	l := m.Get(testPartition)
	l.segments.first().file = cachedFile{l.segments.first().file}
	m.StartScrubbing(ScrubConfig{BytesPerSecond: 1 << 20, Interval: time.Hour})
	n.sleep(time.Minute)
	if got := l.CorruptRanges(); len(got) != 1 || got[0] != (OffsetRange{0, 2}) {
		t.Errorf("corrupt ranges %v", got)
	}
}
