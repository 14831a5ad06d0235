package dirstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk"
)

// inline runs callbacks on the store's goroutines.
type inline struct{}

func (inline) Post(f func()) { f() }

type rig struct {
	*testing.T
	store *Store
	root  string
}

func newRig(t *testing.T) rig { return openRig(t, filepath.Join(t.TempDir(), "store"), true) }

func openRig(t *testing.T, root string, create bool) rig {
	s, err := Open(inline{}, Options{Root: root, Create: create})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return rig{t, s, root}
}

func (r rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func await(call func(done func(error))) error {
	result := make(chan error, 1)
	call(func(err error) { result <- err })
	return <-result
}

func (r rig) put(key string) error {
	return await(func(done func(error)) { r.store.Put(key, disk.Body{Bytes: []byte("x")}, done) })
}

func (r rig) get(key string) error {
	return await(func(done func(error)) {
		r.store.Get(key, 0, make([]byte, 1), func(_ int, _ int64, err error) { done(err) })
	})
}

func (r rig) delete(key string) error {
	return await(func(done func(error)) { r.store.Delete(key, done) })
}

func (r rig) list(prefix string) (objects []disk.Object, err error) {
	err = await(func(done func(error)) {
		r.store.List(prefix, "", func(page []disk.Object, err error) { objects = page; done(err) })
	})
	return objects, err
}

// wantTree compares the files and directories below dir.
func (r rig) wantTree(dir string, want ...string) {
	r.Helper()
	var got []string
	r.must(fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		got = append(got, name)
		return err
	}))
	if !slices.Equal(got[1:], want) {
		r.Errorf("%s has %q, want %q", dir, got[1:], want)
	}
}

func (r rig) wantRejected(text string) {
	r.Helper()
	_, listErr := r.list("a/")
	for _, err := range []error{r.put("a/b"), r.get("a/b"), r.delete("a/b"), listErr} {
		if !errors.Is(err, disk.ErrStoreRejected) || errors.Is(err, disk.ErrNotExist) ||
			!strings.Contains(err.Error(), r.root) || !strings.Contains(err.Error(), text) {
			r.Errorf("got %v, want a rejection with %q", err, text)
		}
	}
}

func TestObjectIsTheFileAtItsKeyAndEmptyDirectoriesAreRemoved(t *testing.T) {
	r := newRig(t)
	r.must(errors.Join(r.put("t/0/a"), r.put("t/1/a")))
	r.wantTree(r.root, "t", "t/0", "t/0/a", "t/1", "t/1/a")
	r.must(errors.Join(r.delete("t/0/a"), r.delete("t/1")))
	r.wantTree(r.root, "t", "t/1", "t/1/a")
	r.must(r.delete("t/1/a"))
	r.wantTree(r.root)
}

func TestPutSurvivesDeletesThatRemoveItsDirectory(t *testing.T) {
	first := newRig(t)
	var brokers sync.WaitGroup
	for i, r := range []rig{first, openRig(t, first.root, false), openRig(t, first.root, false)} {
		brokers.Go(func() {
			key := fmt.Sprint("t/0/", i)
			for range 30 {
				if err := errors.Join(r.put(key), r.get(key), r.delete(key)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	brokers.Wait()
	first.wantTree(first.root)
}

func TestFailedPutLeavesNoTemporaryFile(t *testing.T) {
	r := newRig(t)
	r.must(r.put("a/b"))
	for _, key := range []string{"a", "a/b/c", strings.Repeat("x", 300)} {
		if r.put(key) == nil {
			t.Errorf("Put of %s succeeded", key)
		}
	}
	r.wantTree(r.root, "a", "a/b")
}

func TestKeysCannotLeaveTheRoot(t *testing.T) {
	r := newRig(t)
	parent := filepath.Dir(r.root)
	outside := filepath.Join(parent, "outside")
	r.must(os.WriteFile(outside, []byte("kept"), 0o644))
	for _, key := range []string{"../outside", "a/../../outside", outside, "", ".", "a//b", "a/"} {
		for _, err := range []error{r.put(key), r.get(key), r.delete(key)} {
			if !errors.Is(err, disk.ErrStoreRejected) {
				t.Errorf("key %q: %v", key, err)
			}
		}
	}
	if _, err := r.list("../"); !errors.Is(err, disk.ErrStoreRejected) {
		t.Errorf("List of the parent: %v", err)
	}
	r.must(os.Symlink("..", filepath.Join(r.root, "link")))
	if key := "link/outside"; r.put(key) == nil || r.get(key) == nil || r.delete(key) == nil {
		t.Error("a call followed a link out of the root")
	}
	r.wantTree(parent, "outside", "store", "store/link")
	if content, _ := os.ReadFile(outside); string(content) != "kept" {
		t.Errorf("the file outside has %q", content)
	}
}

func TestMissingRootIsAnErrorUntilItAppears(t *testing.T) {
	r := openRig(t, filepath.Join(t.TempDir(), "store"), false)
	r.wantRejected("does not exist")
	r.must(os.WriteFile(r.root, nil, 0o644))
	r.wantRejected("not a directory")
	r.must(errors.Join(os.Remove(r.root), os.Mkdir(r.root, 0o755)))
	r.must(r.store.Check(t.Context(), "prefix/"))
	r.wantTree(r.root)
}

func TestEmptyMountPointDoesNotPassForTheStore(t *testing.T) {
	r := newRig(t)
	r.must(r.put("a/b"))
	r.must(errors.Join(os.Rename(r.root, r.root+".volume"), os.Mkdir(r.root, 0o755)))
	r.wantRejected("replaced")
	r.wantTree(r.root)
	r.must(errors.Join(os.Remove(r.root), os.Rename(r.root+".volume", r.root)))
	r.must(r.get("a/b"))
}

func TestTemporaryFilesAreHiddenAndAbandonedOnesRemoved(t *testing.T) {
	r := newRig(t)
	old := time.Now().Add(-abandonedAfter - time.Minute)
	for name, written := range map[string]time.Time{
		tempPrefix + "crashed": old, tempPrefix + "live": time.Now(), "object": old,
	} {
		name = filepath.Join(r.root, name)
		r.must(errors.Join(os.WriteFile(name, nil, 0o644), os.Chtimes(name, written, written)))
	}
	if objects, err := r.list(""); err != nil || len(objects) != 1 {
		t.Errorf("List: %v, %v", objects, err)
	}
	openRig(t, r.root, false) // a restarted broker
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if _, err := os.Stat(filepath.Join(r.root, tempPrefix+"crashed")); err != nil {
			break
		}
		r.must(r.get("object"))
	}
	r.wantTree(r.root, tempPrefix+"live", "object")
}
