package dirstore

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/disk"
)

// List implements blocking.Backend.
func (d *directory) List(ctx context.Context, prefix, after string) ([]disk.Object, error) {
	start, _ := path.Split(prefix)
	if start != "" {
		if err := checkKey(strings.TrimSuffix(start, "/")); err != nil {
			return nil, err
		}
	}
	l := listing{prefix: prefix, after: after}
	err := d.within(func(root *os.Root) error {
		l.root = root
		return l.walk(ctx, start)
	})
	return l.objects, err
}

// listing collects one page.
type listing struct {
	root          *os.Root
	prefix, after string
	objects       []disk.Object
}

// walk adds the objects below dir, which is empty or ends in a slash, in the order of their keys.
//
// It examines only the entries that it reaches. An entry that turns out to be a directory moves
// back to the place of its name with a slash: "a-b" comes before "a/b", although "a" comes first.
func (l *listing) walk(ctx context.Context, dir string) error {
	entries, err := l.entries(dir)
	for err == nil && len(entries) > 0 && len(l.objects) < disk.ListPage {
		if err = ctx.Err(); err != nil {
			break
		}
		entry := entries[0]
		entries = entries[1:]
		if strings.HasSuffix(entry, "/") {
			err = l.walk(ctx, entry)
			continue
		}
		var isDir bool
		if isDir, err = l.add(entry); isDir {
			at, _ := slices.BinarySearch(entries, entry+"/")
			entries = slices.Insert(entries, at, entry+"/")
		}
	}
	return err
}

// entries returns the sorted paths in dir that may be, or may contain, keys of the page.
func (l *listing) entries(dir string) ([]string, error) {
	f, err := l.root.Open(path.Clean(dir))
	var names []string
	if err == nil {
		defer f.Close()
		names, err = f.Readdirnames(0)
	}
	if isMissing(err) {
		return nil, nil
	}
	var entries []string
	for _, name := range names {
		entry := dir + name
		// All keys below a directory are less than its name with '0', the byte after the slash.
		if strings.HasPrefix(entry, l.prefix) && entry+"0" > l.after &&
			!strings.HasPrefix(entry, tempPrefix) {
			entries = append(entries, entry)
		}
	}
	slices.Sort(entries)
	return entries, err
}

// add appends an entry to the page if it is an object.
func (l *listing) add(entry string) (isDir bool, err error) {
	info, err := l.root.Lstat(entry)
	if isMissing(err) {
		return false, nil // deleted meanwhile
	}
	if err != nil {
		return false, err
	}
	if info.Mode().IsRegular() && entry > l.after {
		l.objects = append(l.objects, disk.Object{Key: entry, Size: info.Size()})
	}
	return info.IsDir(), nil
}
