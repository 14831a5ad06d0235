// Package stale derives damages from the history of a node's disks: files that return, and
// directories that mix several moments.
package stale

import (
	"bytes"
	"maps"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Past is the history of a node's disks up to an instant.
type Past struct {
	files      []file // by disk and path; a directory comes before its files
	began, now scheduler.Instant
}

// Change is what a damage does to one file or directory.
type Change struct {
	Name    string // as in a schedule; that of a directory ends with a slash
	Disk    *simdisk.Disk
	Path    string
	Content []byte // nil: it is removed
}

// file is a name that a disk has had. Its Content is the current one.
type file struct {
	Change
	versions []simdisk.Version
}

// Of returns the past of a node's disks. It is empty unless they keep their history.
func Of(disks []*simdisk.Disk, now scheduler.Instant) *Past {
	p := &Past{began: now, now: now}
	for i, d := range disks {
		history := d.History()
		for _, path := range slices.Sorted(maps.Keys(history)) {
			f := file{Change{Name: path, Disk: d, Path: path}, history[path]}
			if f.Content = f.at(now); i > 0 {
				f.Name = strconv.Itoa(i) + ":" + path
			}
			p.files, p.began = append(p.files, f), min(p.began, f.versions[0].Since)
		}
	}
	return p
}

func (f *file) isDir() bool { return strings.HasSuffix(f.Name, "/") }

// at returns the content at an instant, or nil.
func (f *file) at(t scheduler.Instant) []byte {
	n := sort.Search(len(f.versions), func(i int) bool { return f.versions[i].Since > t })
	if n == 0 {
		return nil
	}
	return f.versions[n-1].Content
}

// lastVersions returns the version before each removal or renaming of the file, the newest first.
func (f *file) lastVersions() (all []simdisk.Version) {
	for i, v := range slices.Backward(f.versions) {
		if v.Content == nil {
			all = append(all, f.versions[i-1])
		}
	}
	return all
}

// Changes returns what one of schedule.StaleDamages does, or nil if it changes nothing.
func (p *Past) Changes(x Damage) (all []Change) {
	at := slices.IndexFunc(p.files, func(f file) bool { return f.Name == x.File })
	if at < 0 && x.File != schedule.AllFiles {
		return nil
	}
	contentOf := p.mix(x.Kind, at, p.moment(x.Size))
	if x.Kind == schedule.Returned {
		if at < 0 || p.files[at].Content != nil {
			return nil
		}
		contentOf = p.returned(&p.files[at], x.Size)
	}
	for i, f := range p.files {
		if content := contentOf(i); !isSame(content, f.Content) {
			all = append(all, Change{f.Name, f.Disk, f.Path, content})
		}
	}
	return all
}

func isSame(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// moment returns the instant some microseconds ago, modulo the length of the history.
func (p *Past) moment(size int64) scheduler.Instant {
	ago := time.Duration(size%(p.now.Sub(p.began).Microseconds()+1)) * time.Microsecond
	return p.now.Add(-ago)
}

// returned gives a missing file its last content. A directory gets the files that it had at its
// last write, before its removal began.
func (p *Past) returned(gone *file, size int64) func(int) []byte {
	versions := gone.lastVersions()
	v := versions[size%int64(len(versions))]
	isBelow := func(f *file) bool { return gone.isDir() && strings.HasPrefix(f.Name, gone.Name) }
	left := gone.versions[slices.IndexFunc(gone.versions, func(x simdisk.Version) bool {
		return x.Content == nil && x.Since >= v.Since
	})].Since
	written := v.Since
	for _, f := range p.files {
		for _, x := range f.versions {
			if isBelow(&f) && x.Content != nil && x.Since < left {
				written = max(written, x.Since)
			}
		}
	}
	return func(i int) []byte {
		switch f := &p.files[i]; {
		case f == gone:
			return v.Content
		case isBelow(f):
			return f.at(written)
		default:
			return f.Content
		}
	}
}

// mix returns the contents in a copy that began at an instant and ends now. The copy stalls before
// the file with an index, or has an even pace if that is negative.
func (p *Past) mix(kind string, stall int, began scheduler.Instant) func(int) []byte {
	return func(i int) []byte {
		f, n := &p.files[i], len(p.files)
		done, isEarly := i, i < stall
		if kind == schedule.CopiedBackwards {
			done, isEarly = n-1-i, i > stall
		}
		switch {
		case kind == schedule.CopiedTwice && f.Content != nil:
			return f.Content
		case kind == schedule.CopiedTwice, stall >= 0 && isEarly:
			return f.at(began)
		case stall >= 0:
			return f.Content
		}
		return f.at(began.Add(p.now.Sub(began) * time.Duration(done+1) / time.Duration(n)))
	}
}

// Apply makes changes durable. A directory stays if it has files.
func Apply(changes []Change) error {
	for _, c := range slices.Backward(changes) {
		hasFiles := strings.HasSuffix(c.Path, "/") && len(c.Disk.NamesIn(c.Path)) > 0
		if !hasFiles {
			c.Disk.Lose(c.Path)
		}
		if c.Content != nil {
			if err := c.Disk.Put(c.Path, c.Content); err != nil {
				return err
			}
		}
	}
	return nil
}
