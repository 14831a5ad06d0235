package storage

import (
	"math"
	"strings"

	"github.com/lockstep/lockstep/disk"
)

// finishSwaps goes on with a swap that a crash interrupted after its log file had become a .swap: what it replaces is removed, and
// it takes its name. Its indexes are made anew.
func (p *opener) finishSwaps(next func(error)) {
	var swaps []int64
	for _, name := range p.names {
		if plain, is := strings.CutSuffix(name, swapSuffix); is {
			if base, ok := parseFileName(plain, logSuffix); ok {
				swaps = append(swaps, base)
			}
		}
	}
	if len(swaps) == 0 {
		next(nil)
		return
	}
	steps(next,
		func(next func(error)) {
			sequence(len(swaps), func(i int, next func(error)) { p.finishSwap(swaps[i], next) }, next)
		},
		p.list)
}

func (p *opener) finishSwap(base int64, next func(error)) {
	l := p.log
	var gone []int64
	name := l.pathOf(base, logSuffix)
	steps(next,
		func(next func(error)) {
			p.endOfFile(name+swapSuffix, base, func(end int64, err error) {
				gone = p.basesBetween(base, end)
				next(err)
			})
		},
		func(next func(error)) {
			sequence(len(gone), func(i int, next func(error)) {
				segmentFiles{l, gone[i], ""}.remove(next)
			}, next)
		},
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
		func(next func(error)) { l.env.Disk.Rename(name+swapSuffix, name, next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
}

// basesBetween lists the segments of which there are files, with bases in [from, to), from itself in any case.
func (p *opener) basesBetween(from, to int64) []int64 {
	all := []int64{from}
	for _, name := range p.names {
		if base, ok := parseFileName(name, logSuffix); ok && base > from && base < to {
			all = append(all, base)
		}
	}
	return all
}

// endOfFile is where the batches in a file end that are written as a segment from base on.
func (p *opener) endOfFile(name string, base int64, done func(end int64, err error)) {
	l := p.log
	l.env.Disk.Open(name, func(f disk.File, size int64, err error) {
		if err != nil {
			done(base, err)
			return
		}
		g, end := &segment{base: base, file: f}, base
		o := walkOptions(l, g, size, NoEnd)
		o.CompactedBelow = math.MaxInt64
		visit := func(s *Span) bool {
			if s.Kind == SpanValid {
				end = s.To
			}
			return true
		}
		p.walk(g, o, visit, func(err error) {
			f.Close()
			done(end, err)
		})
	})
}
