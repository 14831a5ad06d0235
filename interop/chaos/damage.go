package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// checksAllReads reports whether a node's files may be damaged while it runs. The other nodes send
// new records to consumers unchecked, which is the default.
func checksAllReads(n *cluster.Node) bool { return n.ID%2 == 0 }

// fileDamage is a change of one file.
type fileDamage struct {
	kind, path    string
	before, after []byte
}

// damage damages one file of a node, and waits until the node has started and repaired it.
func (r *run) damage(ctx context.Context, random *rand.Rand) (effective bool, err error) {
	n, states := pick(random, r.Nodes), []string{"stopped", "killed", "running", "running"}
	if !checksAllReads(n) {
		states = states[:2]
	}
	state, dir := pick(random, states), history.LogDir(r.dir, n.ID)
	r.readFiles(dir)
	sleep(ctx, time.Second) // so that some files have an older version
	halt := map[string]func() error{
		"stopped": func() error { return n.Stop(ctx) }, "killed": n.Kill, "running": n.Process.Pause,
	}
	if err := halt[state](); err != nil {
		return false, err
	}
	d := drawDamage(random, r.readFiles(dir), r.older)
	r.logf("node %d, %s: damage %q of %s", n.ID, state, d.kind, d.path[len(dir)+1:])
	if d.kind == "removed" {
		err = os.Remove(d.path)
	} else {
		err = os.WriteFile(d.path, d.after, 0o644)
	}
	if err != nil {
		return false, err
	}
	r.count(history.Damage, n)
	err, name := r.outlive(ctx, n, d), filepath.Base(d.path)
	switch {
	case n.Crashed() == nil || !strings.Contains(n.Process.Log(), name):
	case name == "meta.properties" || name == "quorum-state":
		r.logf("node %d has stopped; restoring %s", n.ID, name)
		err = cmp.Or(os.WriteFile(d.path, d.before, 0o644), n.Start())
	case state == "running" && d.kind == "removed" && filepath.Ext(name) == ".log": // a limit of P14
		r.logf("node %d has stopped, because it was writing to %s", n.ID, name)
		err = cmp.Or(n.Start(), r.awaitRepair(ctx, d))
	}
	return true, err
}

// outlive starts a damaged node. A paused one first continues, and then shuts down.
func (r *run) outlive(ctx context.Context, n *cluster.Node, d fileDamage) error {
	if n.Process != nil {
		if err := cmp.Or(n.Process.Resume(), r.awaitRepair(ctx, d), n.Stop(ctx)); err != nil {
			return err
		}
	}
	return cmp.Or(n.Start(), r.awaitRepair(ctx, d))
}

// awaitRepair waits for a healthy cluster, and until a log's segment has lost the wrong bytes. Only
// the scrubber may find those. The final check shows whether a segment lacks records.
func (r *run) awaitRepair(ctx context.Context, d fileDamage) error {
	isOfLog, _ := filepath.Match("*/*/*.log", strings.TrimPrefix(d.path, history.DataDir(r.dir)+"/"))
	return r.Await(ctx, "the repair of "+d.path, func(ctx context.Context) error {
		now, _ := os.ReadFile(d.path) // retention may have deleted it
		if isOfLog && !bytes.HasPrefix(d.before, d.after) && bytes.HasPrefix(now, d.after) {
			return errors.New("the file is still corrupt")
		}
		return r.Healthy(ctx)
	})
}

// readFiles returns the contents of the files below a directory, and remembers those of new files.
func (r *run) readFiles(dir string) map[string][]byte {
	files := map[string][]byte{}
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if content, err := os.ReadFile(path); err == nil { // else a directory, or just deleted
			if files[path] = content; r.older[path] == nil {
				r.older[path] = content
			}
		}
		return nil
	})
	return files
}

var digits = regexp.MustCompile(`[0-9]+`)

// drawDamage draws a damage that changes one of the files. Half of the draws give each kind of file
// the same chance, and the others each file.
func drawDamage(random *rand.Rand, files, older map[string][]byte) fileDamage {
	byKind, kinds := map[string][]string{}, []string(nil)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		kind := digits.ReplaceAllString(filepath.Base(path), "N")
		byKind[kind], kinds = append(byKind[kind], path), append(kinds, kind)
	}
	paths := byKind[pick(random, pick(random, [][]string{kinds, slices.Sorted(maps.Keys(byKind))}))]
	d := fileDamage{path: pick(random, paths)}
	for d.before = files[d.path]; ; {
		d.kind = pick(random, []string{"bit", "zeros", "cut", "removed", "older", "foreign"})
		d.after = bytes.Clone(d.before)
		switch at, other := random.IntN(max(len(d.before), 1)), pick(random, paths); {
		case d.kind == "removed":
			return d
		case d.kind == "older":
			d.after = older[d.path]
		case d.kind == "foreign" && filepath.Dir(other) != filepath.Dir(d.path):
			d.after = files[other]
		case d.kind == "cut":
			d.after = d.after[:at]
		case d.kind == "zeros":
			clear(d.after[at:])
		case d.kind == "bit" && len(d.before) > 0:
			d.after[at] ^= 1 << random.IntN(8)
		}
		if !bytes.Equal(d.after, d.before) {
			return d
		}
	}
}
