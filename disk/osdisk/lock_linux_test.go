package osdisk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// kafkaLock takes fcntl's lock on the whole file, as Java's FileChannel.tryLock does.
func kafkaLock(t *testing.T, root string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(root, lockName), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f, unix.FcntlFlock(f.Fd(), unix.F_SETLK, wholeFile())
}

func TestDirectoryThatKafkaUsesIsRefused(t *testing.T) {
	root := t.TempDir()
	kafka, err := kafkaLock(t, root)
	if err != nil {
		t.Fatal(err)
	}
	_, err = New(root, newTurns())
	if !errors.Is(err, ErrInUse) || !strings.Contains(err.Error(), fmt.Sprintf("pid %d", os.Getpid())) {
		t.Errorf("the error does not say that process %d uses the directory: %v", os.Getpid(), err)
	}
	kafka.Close()
	d, err := New(root, newTurns())
	if err != nil {
		t.Fatalf("the directory is free: %v", err)
	}
	d.Close()
}

func TestKafkaIsKeptOffAnOpenDirectory(t *testing.T) {
	d, _ := newDisk(t)
	if _, err := kafkaLock(t, d.root.path); !errors.Is(err, unix.EAGAIN) {
		t.Errorf("the lock answers %v, want %v", err, unix.EAGAIN)
	}
}

// A child process has a copy of each descriptor between its fork and its exec.
func TestCloseUnlocksThoughTheDescriptorHasACopy(t *testing.T) {
	root := t.TempDir()
	d, err := New(root, newTurns())
	if err != nil {
		t.Fatal(err)
	}
	copied, err := unix.Dup(int(d.lock.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(copied)
	d.Close()
	if d, err = New(root, newTurns()); err != nil {
		t.Fatalf("the directory is still locked: %v", err)
	}
	d.Close()
}
