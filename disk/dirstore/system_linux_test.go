package dirstore

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/disk"
)

// Opening a named pipe blocks in the kernel, as a call to a dead NFS server does.
func TestHungReadsEndWhenCanceledAndDoNotStopWrites(t *testing.T) {
	r := newRig(t)
	pipe := filepath.Join(r.root, "hung")
	r.must(unix.Mkfifo(pipe, 0o644))
	for range 3 * maxReaders {
		err := await(func(done func(error)) {
			cancel := r.store.Get("hung", 0, nil, func(_ int, _ int64, err error) { done(err) })
			defer cancel()
			r.must(r.put("other"))
		})
		if !errors.Is(err, disk.ErrCanceled) {
			t.Fatalf("hung Get: %v", err)
		}
	}
	// The hung calls keep their places, so further reads wait instead of taking more threads.
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := r.store.Probe(ctx, ""); !errors.Is(err, disk.ErrStoreUnavailable) {
		t.Errorf("Probe: %v", err)
	}
	writer, err := os.OpenFile(pipe, os.O_RDWR, 0)
	r.must(err)
	defer writer.Close()
	r.must(r.get("other"))
}

// segment lends its descriptor, as a file of osdisk does.
type segment struct {
	disk.File
	file *os.File
}

func (s segment) Borrow() (*os.File, error) { return s.file, nil }
func (s segment) Return()                   {}

// copy_file_range fails between file systems, which is the usual case.
func TestRegionIsCopiedFromAnotherFileSystem(t *testing.T) {
	r := newRig(t)
	fd, err := unix.MemfdCreate("segment", unix.MFD_CLOEXEC)
	r.must(err)
	f := os.NewFile(uintptr(fd), "segment")
	defer f.Close()
	content := make([]byte, 3*writeStep+17)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	_, err = f.Write(content)
	r.must(err)
	region := disk.Region{File: segment{file: f}, Pos: 5, Len: len(content) - 6}
	r.must(await(func(done func(error)) { r.store.Put("log", disk.Body{Region: region}, done) }))
	got, err := os.ReadFile(filepath.Join(r.root, "log"))
	if err != nil || !bytes.Equal(got, content[5:len(content)-1]) {
		t.Errorf("the copy has %d bytes and differs, %v", len(got), err)
	}
}

func TestOtherUsersCannotReadAnObject(t *testing.T) {
	defer unix.Umask(unix.Umask(0o022))
	r := newRig(t)
	r.must(r.put("topic/0/segment"))
	r.must(filepath.Walk(r.root, func(name string, info os.FileInfo, err error) error {
		if err == nil && info.Mode().Perm()&0o007 != 0 {
			t.Errorf("%s has the mode %v", name, info.Mode())
		}
		return err
	}))
}
