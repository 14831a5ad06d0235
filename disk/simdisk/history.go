package simdisk

import (
	"bytes"
	"maps"
	"strings"

	"github.com/lockstep/lockstep/scheduler"
)

// Version is what reads saw under a name from an instant on.
type Version struct {
	Since   scheduler.Instant
	Content []byte // to be read only; nil: the name did not exist; empty for a directory
}

// history has the versions of each name. A nil history keeps nothing.
type history struct {
	disk     *Disk
	versions map[string][]Version
	names    map[*inode]string // the latest name of each file
}

// KeepHistory makes the disk remember each change of its files and directories from now on.
func (d *Disk) KeepHistory() {
	if d.history == nil {
		d.history = &history{d, map[string][]Version{}, map[*inode]string{}}
		d.history.renamed(".")
	}
}

// History returns the versions of each name since KeepHistory, the oldest first. The name of a
// directory ends with a slash. Later changes of the disk do not change the result.
func (d *Disk) History() map[string][]Version {
	if d.history == nil {
		return nil
	}
	d.history.renamed(".")
	return maps.Clone(d.history.versions)
}

// written notes a file's content, unless the file has lost its name.
func (h *history) written(n *inode) {
	if h != nil && n.linked && h.names[n] != "" {
		h.note(h.names[n], n)
	}
}

// renamed notes what a name now leads to, with everything below it.
func (h *history) renamed(name string) {
	if h == nil {
		return
	}
	name, _ = clean(name) // the operation has succeeded
	if name == "." || h.versions[name+"/"] != nil {
		for old := range h.versions { // order: each alone
			isBelow := name == "." || strings.HasPrefix(old, name+"/")
			if isBelow && h.disk.find(strings.TrimSuffix(old, "/")) == nil {
				h.note(old, nil)
			}
		}
	}
	h.noteTree(name, h.disk.find(name))
}

func (h *history) noteTree(name string, n *inode) {
	if n == nil || !n.isDir() {
		h.note(name, n)
		return
	}
	prefix := ""
	if name != "." {
		prefix = name + "/"
		h.note(prefix, n)
	}
	for base, child := range n.entries { // order: each alone
		h.noteTree(prefix+base, child)
	}
}

// note adds a version if it differs from the last one. Appends share the memory of that one.
func (h *history) note(name string, n *inode) {
	var last, content []byte
	all := h.versions[name]
	if len(all) > 0 {
		last = all[len(all)-1].Content
	}
	switch {
	case n == nil:
	case last != nil && bytes.HasPrefix(n.data, last):
		h.names[n], content = name, append(last, n.data[len(last):]...)
	default:
		h.names[n], content = name, append([]byte{}, n.data...)
	}
	if (content == nil) != (last == nil) || !bytes.Equal(content, last) {
		h.versions[name] = append(all, Version{h.disk.node.Now(), content})
	}
}
