package fault

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strconv"
	"time"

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
	}
	return all
}

// Damaged returns the content that a damage leaves, and whether the damage changes anything. The
// size counts modulo what the file has: bits, bytes or versions.
func (f *File) Damaged(damage string, size int64) (content []byte, applies bool) {
	content = bytes.Clone(f.Content)
	switch length := int64(len(content)); {
	case damage == schedule.RemovedFile, damage == schedule.Unreadable && length > 0:
		return content, true
	case damage == schedule.OlderVersion && len(f.Older) > 0:
		content = f.Older[size%int64(len(f.Older))]
	case damage == schedule.ForeignFile && len(f.foreign) > 0:
		content = f.foreign[size%int64(len(f.foreign))]
	case length == 0:
	case damage == schedule.FlippedBit:
		content[size/8%length] ^= 1 << (size % 8)
	case damage == schedule.Zeros:
		clear(content[size%length:])
	case damage == schedule.CutShort:
		content = content[:size%length]
	}
	return content, !bytes.Equal(content, f.Content)
}
