package storage

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/disk"
)

// interruptedSwaps ends the swaps that a crash has interrupted after a log file became a .swap.
// Until then the directory does not show which segments the log has.
type interruptedSwaps struct {
	job
	names fileNames // of the directory; after end, without these swaps

	generation int64 // that the manifest must have
}

// end removes what each swap replaces, and gives it its name. Recovery makes its indexes again.
func (p *interruptedSwaps) end(done func(error)) {
	var swaps []int64
	steps(done, p.list, p.dropSplits,
		func(next func(error)) {
			p.findSwaps(func(bases []int64, err error) { swaps = bases; next(err) })
		},
		func(next func(error)) {
			finish := func(i int, next func(error)) { p.finishSwap(swaps[i], next) }
			sequence(len(swaps), finish, next)
		},
		func(next func(error)) {
			if len(swaps) == 0 {
				next(nil)
				return
			}
			p.list(next)
		})
}

// findSwaps leaves out the files of swaps that have ended before. The opener removes those.
func (p *interruptedSwaps) findSwaps(done func(bases []int64, err error)) {
	l, bases := p.log, p.names.offsets(logSuffix+swapSuffix)
	if len(bases) == 0 || !p.names.has(ManifestFile) || l.home == nil || l.home.isInherited {
		done(bases, nil)
		return
	}
	ReadFile(l.env.Disk, l.path(ManifestFile), func(b []byte, err error) {
		if isCorruption(err) {
			b, err = nil, nil // the logReader reports it
		}
		m, bad := parseManifest(b, l.partition)
		isMissing := func(d description) bool { return !p.names.has(fileName(d.base, logSuffix)) }
		if bad == nil && m.generation >= p.generation &&
			l.cases.DropsSwaps(m.listing(), slices.ContainsFunc(m.segments, isMissing)) {
			bases = nil
		}
		done(bases, err)
	})
}

func (p *interruptedSwaps) list(next func(error)) {
	p.log.env.Disk.List(p.log.dir, func(names []string, err error) {
		p.names = names
		next(err)
	})
}

// dropSplits removes the parts of a segment that Kafka was splitting. While one of them is still a
// .cleaned, the later ones that are a .swap do not make up for the segment.
func (p *interruptedSwaps) dropSplits(next func(error)) {
	unfinished := p.names.offsets(logSuffix + cleanedSuffix)
	var parts []string
	p.names = slices.DeleteFunc(p.names, func(name string) bool {
		base, isSwap := parseFileName(name, logSuffix+swapSuffix)
		isPart := isSwap && len(unfinished) > 0 && base >= unfinished[0]
		if isPart {
			parts = append(parts, p.log.path(name))
		}
		return isPart
	})
	remove := func(i int, next func(error)) { removeFile(p.log.env.Disk, parts[i], next) }
	sequence(len(parts), remove, next)
}

func (p *interruptedSwaps) finishSwap(base int64, next func(error)) {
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
func (p *interruptedSwaps) basesBetween(from, to int64) []int64 {
	all := []int64{from}
	for _, name := range p.names {
		if base, ok := parseFileName(name, logSuffix); ok && base > from && base < to {
			all = append(all, base)
		}
	}
	return all
}

// endOfFile is where the batches in a file end that are written as a segment from base on.
func (p *interruptedSwaps) endOfFile(name string, base int64, done func(end int64, err error)) {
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
