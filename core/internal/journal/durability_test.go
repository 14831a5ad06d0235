package journal

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"pgregory.net/rapid"
)

func TestAcknowledgedBytesSurviveAndTruncatedOnesNeverReturn(t *testing.T) {
	const maxBytes = 4000
	rapid.Check(t, func(t *rapid.T) {
		r := newRig(t, rapid.Uint64().Draw(t, "seed"), maxBytes).opened()
		steps := func() {
			for range rapid.IntRange(0, 25).Draw(t, "steps") {
				r.world.Step()
			}
		}
		crash := func() {
			r.loop.Kill()
			r.disk.PowerLoss()
		}
		for range 60 {
			f := r.files[rapid.IntRange(0, 2).Draw(t, "file")]
			switch rapid.IntRange(0, 15).Draw(t, "action") {
			default:
				r.append(f, rapid.IntRange(1, 900).Draw(t, "size"))
			case 9, 10:
				steps()
			case 11, 12:
				name := rapid.SampledFrom([]string{f.name, path.Dir(f.name)}).Draw(t, "name")
				if err := r.release(name); err != nil || r.Holds(f.name) ||
					!bytes.Equal(r.disk.PeekDurable(f.name), f.content) {
					t.Fatalf("%s is not durable by itself after its release: %v", f.name, err)
				}
				f.content, f.durable = f.content[:f.durable/2], f.durable/2
				r.must(func(done func(error)) { f.Truncate(int64(f.durable), done) })
				r.must(f.Sync)
			case 13:
				r.must(r.Close)
				if r.hasDir() || r.ended != r.begun || r.disk.OpenFiles() != len(r.files) {
					t.Fatalf("Close leaves its directory, an append or a file: %v", r.disk.Names())
				}
			case 14, 15:
				if crash(); r.hasDir() { // the first replay is interrupted
					r.newReplay().Run(func(error) {})
					steps()
					crash()
				}
				r.recover()
				r.start(maxBytes)
				r.opened()
			}
			for _, name := range r.journalFiles() {
				if size := len(r.disk.Peek(name)); size > maxBytes/2 {
					t.Fatalf("%s has %d bytes", name, size)
				}
			}
		}
		r.settle()
		r.losePower()
		r.recover()
	})
}

// The loop computes the CRC of a small frame, and a worker that of a large one.
func TestFramesOfEachSizeAreReplayed(t *testing.T) {
	for _, size := range []int{1, inlineBytes - 100, inlineBytes + 1, readBytes + pageBytes + 1} {
		r := newRig(t, 1, 8<<20).opened()
		r.append(r.files[0], size)
		r.settle()
		if r.losePower(); len(r.disk.Peek(r.files[0].name)) > 0 || r.files[0].durable != size {
			t.Fatalf("%d bytes were not acknowledged on the strength of the journal", size)
		}
		r.recover()
	}
}

func TestAppendsOfOneTurnShareAFrame(t *testing.T) {
	r := newRig(t, 1, 1<<20).opened()
	var commits []func()
	want := frameHeaderSize
	for _, f := range r.files {
		commits = append(commits, r.write(f, 10))
		want += labelSize + entryHeaderSize + 2*len(f.name) + 10
	}
	for _, commit := range commits {
		commit()
	}
	r.settle()
	name := r.journalFiles()[0]
	content := r.disk.PeekDurable(name)
	if used := len(bytes.TrimRight(content, "\x00")); used != want || len(content) != 2*want {
		t.Errorf("%d of %d bytes are used, want %d and as many zeros", used, len(content), want)
	}
	var visited []string
	Visit(path.Base(name), content, func(file string, pos int64, b []byte) {
		visited = append(visited, fmt.Sprint(file, " ", pos, "+", len(b)))
	})
	if got := fmt.Sprint(visited); got != "[a-0/1.log 0+10 a-0/2.log 0+10 b-0/1.log 0+10]" {
		t.Errorf("the entries are %s", got)
	}
	r.append(r.files[0], 10)
	if r.settle(); len(r.disk.Peek(name)) != 2*want {
		t.Error("the next frame does not overwrite the zeros")
	}
}

func TestJournalTakesOnlyWhatFitsInOneOfItsFiles(t *testing.T) {
	const largest = int64(1000 - frameHeaderSize - labelSize - entryHeaderSize - 2*longestName)
	r := newRig(t, 1, 2000)
	r.Takes(largest + 1)
	if r.settle(); r.hasDir() {
		t.Error("the journal opens for an append that it cannot take")
	}
	if r.opened(); !r.Takes(largest) || r.Takes(largest+1) {
		t.Errorf("the largest append is not %d bytes", largest)
	}
	r.losePower()
	if _, ok := r.disk.Dir(obstacle); !ok || len(r.journalFiles()) != 2 {
		t.Errorf("the directory of an open journal is not durable: %v", r.disk.Names())
	}
}

func TestJournalHoldsAFileAndItsDirectoryUntilACheckpoint(t *testing.T) {
	r := newRig(t, 1, 1<<20).opened()
	r.append(r.files[0], 10)
	r.settle()
	names := []string{"a-0/1.log", "a-0", "a-0/2.log", "b-0"}
	held := func() []string {
		return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return !r.Holds(n) })
	}
	if err := r.release("b-0"); err != nil || !slices.Equal(held(), names[:2]) {
		t.Errorf("the journal holds %v: %v", held(), err)
	}
	if err := r.release("a-0"); err != nil || len(held()) > 0 || len(r.members) > 0 {
		t.Errorf("after the release the journal holds %v: %v", held(), err)
	}
}

func TestCloseWhileOpeningLeavesNoDirectory(t *testing.T) {
	r := newRig(t, 1, 1<<20)
	r.Takes(1)
	r.must(r.Close)
	if r.losePower(); r.hasDir() {
		t.Error("the directory is there")
	}
}

// faultyRun opens a journal and fills it twice, while one operation on it fails.
func faultyRun(t *testing.T, op simdisk.Op, err error) *rig {
	r := newRig(t, 1, 4000)
	r.disk.FailNextOf(isOfJournal, op, err)
	r.Takes(1)
	r.settle()
	for i := range 12 {
		r.append(r.files[i%3], 400)
	}
	r.settle()
	return r
}

var journalOps = []simdisk.Op{
	simdisk.OpMkdir, simdisk.OpOpen, simdisk.OpSyncDir, simdisk.OpWrite, simdisk.OpRename,
}

func TestFullDiskClosesTheJournalForAWhileAndFailsNoAppend(t *testing.T) {
	for _, op := range journalOps {
		t.Run(op.String(), func(t *testing.T) {
			r := faultyRun(t, op, disk.ErrNoSpace)
			r.Takes(1)
			if r.settle(); len(r.failures) > 0 || r.hasDir() {
				t.Fatalf("failures %v, files %v", r.failures, r.disk.Names())
			}
			r.world.RunUntil(r.world.Now().Add(reopenDelay - time.Second))
			r.opened().append(r.files[0], 10)
			r.settle()
			r.losePower()
			r.recover()
		})
	}
}

func TestFailedDiskIsReportedOnceAndFailsAllThatWaits(t *testing.T) {
	for _, op := range append(journalOps, simdisk.OpSync) {
		t.Run(op.String(), func(t *testing.T) {
			r := faultyRun(t, op, disk.ErrIO)
			if err := r.await(r.Close); len(r.failures) != 1 || !errors.Is(err, disk.ErrIO) {
				t.Fatalf("failures %v; Close: %v", r.failures, err)
			}
			if r.Takes(1) {
				t.Error("the journal takes more")
			}
			r.losePower()
			r.recover()
		})
	}
}

func TestFailedFsyncOfAMemberKeepsItsEntriesForTheReplay(t *testing.T) {
	for name, end := range map[string]func(*rig) error{
		"release": func(r *rig) error { return r.release("a-0") },
		"close":   func(r *rig) error { return r.await(r.Close) },
	} {
		r := newRig(t, 1, 4000).opened()
		r.append(r.files[0], 10)
		r.settle()
		r.disk.FailNextOf(isOfMember, simdisk.OpSync, disk.ErrIO)
		if err := end(r); !errors.Is(err, disk.ErrIO) || len(r.failures) != 1 {
			t.Errorf("%s: %v, failures %v", name, err, r.failures)
		}
		r.losePower()
		r.recover()
	}
}

func TestCheckpointThatFailsDuringAFrameEndsEachAppendOnce(t *testing.T) {
	for seed := range uint64(30) {
		r := newRig(t, seed, 4000).opened()
		r.disk.FailNextOf(isOfMember, simdisk.OpSync, disk.ErrIO)
		var commits []func()
		for i := range 20 {
			commits = append(commits, r.write(r.files[i%3], 400))
		}
		for _, commit := range commits {
			commit()
		}
		if r.settle(); len(r.failures) != 1 {
			t.Fatalf("seed %d: failures %v", seed, r.failures)
		}
		r.losePower()
		r.recover()
	}
}

func TestJournalKeepsAMemberOpenOnlyUntilItIsDurable(t *testing.T) {
	r := newRig(t, 1, 4000).opened()
	for i := range 7 { // both files of the journal get members
		r.append(r.files[i%3], 400)
	}
	for _, f := range r.files {
		f.Close()
	}
	if r.must(r.Close); r.disk.OpenFiles() > 0 || len(r.members) > 0 {
		t.Errorf("%d files are open", r.disk.OpenFiles())
	}
}
