package storage

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// fewInodes is a disk that holds a limited number of files. Directories are free.
type fewInodes struct {
	*simdisk.Disk
	n        *node
	creating int
}

const testInodes = 200

func (d *fewInodes) free() int64 { return int64(testInodes - len(d.Names()) - d.creating) }

func (d *fewInodes) Inodes(done func(total, free int64)) {
	d.n.loop.Post(func() { done(testInodes, d.free()) })
}

func (d *fewInodes) Open(name string, done func(disk.File, int64, error)) {
	switch {
	case slices.Contains(d.Names(), path.Clean(name)):
		d.Disk.Open(name, done)
	case d.free() <= 0:
		d.n.loop.Post(func() { done(nil, 0, disk.ErrNoSpace) })
	default:
		d.creating++
		d.Disk.Open(name, func(f disk.File, size int64, err error) {
			d.creating--
			done(f, size, err)
		})
	}
}

// startWithFewInodes ends the node's process, if it has one, and starts another.
func (n *node) startWithFewInodes() (*PatientDisk, *Manager) {
	n.loop.Kill()
	n.disk.Kill()
	n.disk.SetSize(1 << 30)
	n.env.Disk = &fewInodes{Disk: n.disk, n: n}
	p := n.patient()
	n.keepReserve(p)
	return p, n.openManager()
}

func TestANodeWithoutInodesRestartsAndADeletionHealsIt(t *testing.T) {
	for _, idle := range []int{1, 15} { // the reserve suffices for a clean shutdown, or it does not
		n := newNode(t, 1)
		p, m := n.startWithFewInodes()
		for i := range idle {
			l := n.create(m, event.Partition{Topic: fmt.Sprint("idle", i)}, 2)
			n.append(l, batch(0, 0, 1, 100, 1), 0)
		}
		l, acked := n.create(m, testPartition, 1), int64(0)
		for !p.IsFull() {
			n.lead(l, batch(0, 0, 1, 1000, 1), 0, func(err error) {
				if err == nil {
					acked++
				}
			})
			n.wait(time.Second / 10)
		}
		if !slices.ContainsFunc(n.events, func(e event.Event) bool {
			return e.Kind == event.DiskFull && strings.Contains(e.Note, "run out of inodes")
		}) {
			t.Error("no event names the inodes")
		}
		for restart := range 3 {
			m.DropUnwritten()
			p.GiveUp()
			err := n.await("shutdown", m.Shutdown)
			if isClean := idle == 1; restart == 0 && (err == nil) != isClean ||
				err != nil && !errors.Is(err, disk.ErrNoSpace) && !errors.Is(err, ErrOffline) {
				t.Fatalf("shutdown with %d idle logs: %v", idle, err)
			}
			p, m = n.startWithFewInodes()
			if end := m.Get(testPartition).LogEndOffset(); end < acked || !p.IsFull() {
				t.Fatalf("the log ends at %d of %d; full: %t", end, acked, p.IsFull())
			}
		}
		n.must("delete", func(done func(error)) { m.Delete(testPartition, done) })
		if n.wait(time.Minute); idle == 1 && (p.IsFull() || len(p.reserve.spares) != spareFiles) {
			t.Errorf("full: %t, with %d spare files", p.IsFull(), len(p.reserve.spares))
		}
	}
}

// Partition logs that wait for inodes must not take the inodes that checkpoints release.
func TestCheckpointsDoNotUseUpTheSpareFiles(t *testing.T) {
	n := newNode(t, 1)
	p, _ := n.startWithFewInodes()
	n.must("mkdir", func(done func(error)) { p.Mkdir("t-0", done) })
	for i := range 2 * testInodes {
		rewriteFile(p, "t-0/"+fileName(int64(i), indexSuffix), nil, func(error) {})
	}
	for range 2 * spareFiles {
		n.wait(time.Second + time.Second/7)
		written := false
		WriteFileAtomic(p, recoveryPointFile, []byte("0"), func(err error) { written = err == nil })
		if n.wait(time.Second); !written {
			t.Fatalf("a checkpoint waits, with %d spare files", len(p.reserve.spares))
		}
	}
}

func TestAStartWithoutInodesRemovesLogsThatWereNotBegun(t *testing.T) {
	n := newNode(t, 1)
	_, m := n.startWithFewInodes()
	n.append(n.create(m, testPartition, 1), batch(0, 0, 1, 100, 1), 0)
	for i := range int32(testInodes) {
		m.Create(m.Emptiest(), event.Partition{Topic: "big", Index: i}, [16]byte{2}, smallConfig(),
			func(*Log, error) {})
	}
	n.wait(5 * time.Second)
	if _, m = n.startWithFewInodes(); m.Get(testPartition).LogEndOffset() != 1 {
		t.Error("the record is lost")
	}
}
