package verify

import (
	"io"
	"os"
	"strings"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/base/directio"
)

// findings is the result for one file.
type findings struct {
	size         int64
	corrupt      []Range
	lost         []Range // the whole file, if it is empty and should have offsets
	gaps         []Gap   // outside the corrupt ranges; none in a compacted log
	hasBatches   bool
	endsAfterGap bool // the file's last batch is valid, and follows the last gap
}

// reader reads like os.File.ReadAt.
type reader func(p []byte, pos int64) (int, error)

// open opens a file for reads that bypass the page cache, if its file system allows that.
func open(path string) (f *os.File, read reader, err error) {
	if f, err = os.OpenFile(path, os.O_RDONLY|directio.Flag, 0); err == nil {
		read = func(p []byte, pos int64) (int, error) { return directio.ReadAt(f, p, pos) }
		if _, err = read(make([]byte, 1), 0); !directio.IsUnsupported(err) {
			return f, read, nil
		}
		f.Close()
	}
	if f, err = os.Open(path); err != nil {
		return nil, nil, err
	}
	return f, f.ReadAt, nil
}

func checkFile(f file, onRead func(n int)) (findings, error) {
	h, read, err := open(f.path)
	if err != nil {
		return findings{}, err
	}
	defer h.Close()
	info, err := h.Stat()
	if err != nil {
		return findings{}, err
	}
	f.size = info.Size()
	return f.examine(read, onRead), nil
}

// walk visits the spans of the file, in order.
func (f file) walk(read reader, onRead func(n int), visit func(storage.Span)) {
	// The epochs are read last: a broker checkpoints them before it rolls or closes the log.
	w := storage.NewWalker(storage.WalkOptions{
		Size: f.size, Base: f.base, End: f.end, Durable: f.durable,
		CompactedBelow: f.compactedBelow, MayLackEpochs: f.mayLackEpochs(), Epochs: f.epochs(),
	})
	for r, more := w.Next(); more; r, more = w.Next() {
		n, err := read(r.Buf, r.Pos)
		if err == io.EOF {
			err = nil
		}
		if err == nil {
			onRead(n)
		}
		for _, s := range w.Feed(n, err) {
			visit(s)
		}
	}
}

func (f file) examine(read reader, onRead func(n int)) findings {
	found, next := findings{size: f.size}, f.base
	f.walk(read, onRead, func(s storage.Span) {
		if s.Kind == storage.SpanTorn && s.End == f.size && f.end == noEnd {
			return // a broker is writing it, or crashed before it was fsynced
		}
		// A compressed message set begins with its last offset.
		found.hasBatches, found.endsAfterGap = true, s.From > next && !s.Header.IsLegacy()
		if found.endsAfterGap {
			found.gaps = append(found.gaps, Gap{next, s.From - 1})
		}
		if next = s.To; s.Kind != storage.SpanValid {
			found.corrupt = append(found.corrupt, f.describe(s))
		}
	})
	if f.end != noEnd && next < f.end {
		found.gaps, found.endsAfterGap = append(found.gaps, Gap{next, f.end - 1}), false
	}
	if len(found.gaps) > 0 && (f.isSnapshot || f.isCompacted()) {
		found.gaps = nil
	}
	if len(found.gaps) > 0 && f.size == 0 { // a start leaves such a file for a missing segment
		all := storage.Span{Kind: storage.SpanCorrupt, From: f.base, To: f.end, Problem: io.EOF}
		found.lost = append(found.lost, f.describe(all))
	}
	return found
}

func (f file) describe(s storage.Span) Range {
	r := Range{
		File: f.path, Position: s.Pos, Length: s.End - s.Pos,
		FirstOffset: s.From, LastOffset: s.To - 1,
		Problem: strings.TrimPrefix(s.Problem.Error(), storage.ErrCorrupt.Error()+": "),
		file:    f, span: s,
	}
	if s.To == noEnd {
		r.LastOffset = -1
	}
	if f.isSnapshot {
		r.FirstOffset, r.LastOffset = -1, -1
	}
	return r
}
