package fault

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// File is a file of a node, at the moment of a DamagedFile.
type File struct {
	Name    string // in a further log directory, it begins with that one's number, as in "1:"
	Content []byte
	Older   [][]byte // its earlier contents, the oldest first

	disk    *simdisk.Disk
	path    string
	end     int64    // the base of the next segment
	purged  []string // the paths that go with a closed segment of a partition
	foreign [][]byte // the contents of the corresponding files in other directories
}

var digits = regexp.MustCompile(`[0-9]+`)

// KindOfFile returns a name with N in place of each number.
func KindOfFile(name string) string { return digits.ReplaceAllString(name, "N") }

// filesOf returns every file on a node's disks. The contents are valid until the next event.
func filesOf(n *cluster.Node) (all []File) {
	for i, d := range n.Disks() {
		for _, name := range d.Names() {
			f := File{Name: name, Content: d.Peek(name), disk: d, path: name}
			if i > 0 {
				f.Name = strconv.Itoa(i) + ":" + name
			}
			all = append(all, f)
		}
	}
	return all
}

// keepVersions notes the contents of all files now and then, for some time.
func (c *Chaos) keepVersions(left time.Duration) {
	for _, n := range c.cluster.Machines {
		for _, f := range filesOf(n) {
			key := [2]string{n.Name, f.Name}
			if old := c.versions[key]; len(old) == 0 || !bytes.Equal(old[len(old)-1], f.Content) {
				c.versions[key] = append(old, bytes.Clone(f.Content))
			}
		}
	}
	if left > LookEvery {
		c.world.After(LookEvery, func() { c.keepVersions(left - LookEvery) })
	}
}

// listFiles returns copies of a node's files, with what may replace each. A foreign file has the
// same name in another directory, or else differs only in its numbers.
func (c *Chaos) listFiles(n *cluster.Node) []File {
	all, kinds := filesOf(n), []string(nil)
	for i, f := range all {
		all[i].Content, kinds = bytes.Clone(f.Content), append(kinds, KindOfFile(path.Base(f.path)))
	}
	for i := range all {
		f := &all[i]
		isSame := func(b []byte) bool { return bytes.Equal(b, f.Content) }
		f.Older = slices.DeleteFunc(slices.Clone(c.versions[[2]string{n.Name, f.Name}]), isSame)
		var similar [][]byte
		for j, other := range all {
			switch {
			case kinds[i] != kinds[j] || isSame(other.Content):
			case path.Base(other.path) == path.Base(f.path):
				f.foreign = append(f.foreign, other.Content)
			case path.Dir(other.path) != path.Dir(f.path):
				similar = append(similar, other.Content)
			}
		}
		if f.foreign == nil {
			f.foreign = similar
		}
		f.purged, f.end = purgedWith(f, all)
	}
	return all
}

// purgedWith returns what an operator removes who keeps only a log's files after a segment, and
// where the log then starts.
func purgedWith(f *File, all []File) (paths []string, start int64) {
	dir := path.Dir(f.Name)
	if !cluster.IsSegment(f.path) || path.Dir(f.path) == event.MetadataPartition.String() {
		return nil, 0
	}
	for _, other := range all {
		offset := digits.FindString(path.Base(other.Name))
		switch {
		case path.Dir(other.Name) != dir:
		case offset > digits.FindString(path.Base(f.Name)):
			if start == 0 && cluster.IsSegment(other.path) { // the names are sorted
				start, _ = strconv.ParseInt(offset, 10, 64)
			}
		default:
			paths = append(paths, other.path)
		}
	}
	return paths, start
}

// drawDamage completes a fault with a file and a damage that changes it. It first draws the kind of
// file and the damage, and prefers the files that decide what consumers get, and those of the
// active segments, which no manifest describes.
func drawDamage(r *rand.Rand, all []File, f schedule.Fault) (name, damage string) {
	kindOf := func(x File) string {
		if path.Dir(x.path) == event.MetadataPartition.String() {
			return KindOfFile(x.path)
		}
		return KindOfFile(path.Base(x.path))
	}
	kinds := slices.Repeat([]string{
		"N.log", "N.log", "N.txnindex", "N.timeindex", "leader-epoch-checkpoint",
		KindOfFile(event.MetadataPartition.String()) + "/N.log",
	}, 4)
	for _, x := range all {
		if !slices.Contains(kinds, kindOf(x)) {
			kinds = append(kinds, kindOf(x))
		}
	}
	for range 1000 {
		kind := pick(r, kinds...)
		isOfClients := r.IntN(3) > 0 && path.Dir(kind) == "."
		ofKind := slices.DeleteFunc(slices.Clone(all), func(x File) bool {
			return kindOf(x) != kind || isOfClients && strings.HasPrefix(x.path, "__") ||
				f.File != "" && x.Name != f.File && kind != f.File
		})
		if damage = cmp.Or(f.Damage, pick(r, schedule.Damages...)); len(ofKind) > 0 {
			x := pick(r, ofKind...)
			if r.IntN(2) == 0 {
				x = lastInDirectory(ofKind, x)
			}
			if _, applies := x.Damaged(damage, f.Size); applies {
				return x.Name, damage
			}
		}
	}
	return f.File, f.Damage
}

func lastInDirectory(sorted []File, last File) File {
	for _, x := range sorted {
		if path.Dir(x.Name) == path.Dir(last.Name) {
			last = x
		}
	}
	return last
}

// lastBatch returns the last batch of a segment's content, or nil.
func lastBatch(content []byte) (last []byte) {
	for b, rest, err := record.Parse(content); err == nil; b, rest, err = record.Parse(rest) {
		last = b
	}
	return last
}

// Damaged returns the content that a damage leaves, and whether the damage changes anything. The
// size counts modulo what the file has: bits, bytes or versions.
func (f *File) Damaged(damage string, size int64) (content []byte, applies bool) {
	content = bytes.Clone(f.Content)
	switch length := int64(len(content)); {
	case damage == schedule.RemovedFile, damage == schedule.Unreadable && length > 0:
		return content, true
	case damage == schedule.Purged, damage == schedule.PurgedUnnoticed:
		return content, f.end > 0
	case damage == schedule.OlderVersion && len(f.Older) > 0:
		content = f.Older[size%int64(len(f.Older))]
	case damage == schedule.ForeignFile && len(f.foreign) > 0:
		content = f.foreign[size%int64(len(f.foreign))]
	case length == 0:
	case damage == schedule.FlippedBit:
		content[size/8%length] ^= 1 << (size % 8)
	case damage == schedule.WrongEpoch:
		if b := lastBatch(content); cluster.IsSegment(f.path) && b != nil {
			b[magicPos-1-size/8%4] ^= 1 << (size % 8)
		}
	case damage == schedule.Zeros:
		clear(content[size%length:])
	case damage == schedule.CutShort:
		content = content[:size%length]
	}
	return content, !bytes.Equal(content, f.Content)
}
