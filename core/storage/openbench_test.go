package storage

import (
	"testing"

	"github.com/lockstep/lockstep/disk"
)

// readCounter counts the files that are opened on a disk, and their reads.
type readCounter struct {
	disk.Disk
	opens, reads int
}

func (d *readCounter) Open(name string, done func(disk.File, int64, error)) {
	d.opens++
	d.Disk.Open(name, func(f disk.File, size int64, err error) { done(readsOf{f, d}, size, err) })
}

type readsOf struct {
	disk.File
	counter *readCounter
}

func (f readsOf) ReadAt(p []byte, pos int64, done func(int, error)) {
	f.counter.reads++
	f.File.ReadAt(p, pos, done)
}

// BenchmarkOpen opens a log of 10,000 small batches in 9 segments. After the crash it walks all.
func BenchmarkOpen(b *testing.B) {
	for _, name := range []string{"clean", "crash"} {
		b.Run(name, func(b *testing.B) {
			n, config := newNode(b, 1), DefaultLogConfig()
			config.SegmentBytes = 200_000
			o := n.options(config)
			l := n.open(o)
			for range 10_000 {
				n.append(l, batch(0, 0, 1, 100, 1), 0)
			}
			n.must("close", l.Close)
			counter := &readCounter{Disk: n.disk}
			n.env.Disk, o.Clean, o.HighWatermark = counter, name == "clean", 10_000
			b.ReportAllocs()
			for b.Loop() {
				n.events = n.events[:0]
				n.open(o).closeFiles()
			}
			b.ReportMetric(float64(counter.opens)/float64(b.N), "opens/op")
			b.ReportMetric(float64(counter.reads)/float64(b.N), "reads/op")
		})
	}
}
