package osdisk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/disk"
)

// soon makes the next change of the file look it up: watchEvery has passed.
func (f *File) soon() {
	f.checked.Store(0)
	f.disk.watch.checked.Store(0)
}

func openIn(t *testing.T, dir string) (*Disk, turns, *File) {
	d, p := newDisk(t)
	d.Mkdir(dir, func(error) {})
	p.run(1)
	f := p.open(t, d, dir+"/log")
	t.Cleanup(f.Close)
	return d, p, f
}

// change tries each kind of change on an open file.
func (f *File) change(p turns, want func(error)) {
	f.soon()
	f.WriteAt([][]byte{{1}}, 0, want)
	p.run(1)
	f.soon()
	f.WriteAt([][]byte{make([]byte, 2*inlineSize)}, 0, want)
	p.run(1)
	f.soon()
	f.Truncate(0, want)
	p.run(1)
	f.soon()
	f.Sync(want)
	p.run(1)
}

func TestChangeOfAFileWhoseDirectoryIsGoneFails(t *testing.T) {
	for name, take := range map[string]func(t *testing.T, root string) error{
		"log directory removed":  func(_ *testing.T, root string) error { return os.RemoveAll(root) },
		"log directory renamed":  func(_ *testing.T, root string) error { return os.Rename(root, root+"-old") },
		"log directory replaced": replaceRoot,
		"folder removed":         func(_ *testing.T, root string) error { return os.RemoveAll(filepath.Join(root, "t-0")) },
		"folder moved": func(t *testing.T, root string) error {
			return os.Rename(filepath.Join(root, "t-0"), filepath.Join(t.TempDir(), "t-0"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			d, p, f := openIn(t, "t-0")
			f.change(p, func(err error) {
				if err != nil {
					t.Error(err)
				}
			})
			if err := take(t, d.root.path); err != nil {
				t.Fatal(err)
			}
			f.change(p, func(err error) {
				if !errors.Is(err, ErrGone) || errors.Is(err, disk.ErrNotExist) {
					t.Errorf("got %v, want %v", err, ErrGone)
				}
				if errors.Is(err, disk.ErrUnlinked) != strings.HasPrefix(name, "folder") {
					t.Errorf("%v: only a file in an intact log directory can be restored", err)
				}
			})
		})
	}
}

func replaceRoot(t *testing.T, root string) error {
	if err := os.Rename(root, filepath.Join(t.TempDir(), "old")); err != nil {
		return err
	}
	return os.MkdirAll(filepath.Join(root, "t-0"), 0o755)
}

func TestNothingIsMadeInADirectoryThatTookTheOnesPlace(t *testing.T) {
	d, p, _ := openIn(t, "t-0")
	if err := replaceRoot(t, d.root.path); err != nil {
		t.Fatal(err)
	}
	d.watch.checked.Store(0)
	d.Mkdir("new", func(error) {}) // into the one that was opened, or nowhere
	p.run(1)
	if names, err := os.ReadDir(d.root.path); err != nil || len(names) != 1 {
		t.Errorf("%v, %v", names, err)
	}
}

// What is not there is no fault of the disk, but for when nothing is: then no call may take it for a file that was
// never made.
func TestCallsOnALogDirectoryThatIsGoneFail(t *testing.T) {
	d, p, f := openIn(t, "t-0")
	if err := os.RemoveAll(d.root.path); err != nil {
		t.Fatal(err)
	}
	want := func(err error) {
		if !errors.Is(err, ErrGone) || errors.Is(err, disk.ErrNotExist) {
			t.Errorf("got %v, want %v", err, ErrGone)
		}
	}
	d.Remove("t-0", want)
	d.Mkdir("t-1", want)
	d.Rename("t-0", "t-1", want)
	d.SyncDir("t-0", want)
	d.List("t-0", func(_ []string, err error) { want(err) })
	d.Open("t-1/log", func(_ disk.File, _ int64, err error) { want(err) })
	p.run(6)
	f.WriteAt([][]byte{{1}}, 0, want)
	p.run(1)
	if _, err := os.Stat(d.root.path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory was made anew: %v", err)
	}
}
