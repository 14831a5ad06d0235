package journal

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// crashed has lost the bytes of its three files. The journal has them in one frame each.
func crashed(t *testing.T) *rig {
	r := newRig(t, 1, 1<<20).opened()
	for _, f := range r.files {
		r.append(f, 3*pageBytes)
		r.settle()
	}
	r.losePower()
	return r
}

func (r *rig) restored() (all []bool) {
	for _, f := range r.files {
		all = append(all, bytes.Equal(r.disk.Peek(f.name), f.content))
	}
	return all
}

func TestReplayRestoresWhatAFaultHasSpared(t *testing.T) {
	const inSecondFrame = 4*pageBytes + 100
	for name, c := range map[string]struct {
		harm      func(d *simdisk.Disk, journal string)
		restored  []bool
		isCorrupt bool
	}{
		"none": {func(*simdisk.Disk, string) {}, []bool{true, true, true}, false},
		"a flipped bit": {
			func(d *simdisk.Disk, journal string) { d.CorruptBit(journal, inSecondFrame, 1) },
			[]bool{true, false, true}, true},
		"a torn last frame": {
			func(d *simdisk.Disk, journal string) { d.CorruptBit(journal, 8*pageBytes, 1) },
			[]bool{true, true, false}, false},
		"a bad sector": {
			func(d *simdisk.Disk, journal string) { d.MakeUnreadable(journal, inSecondFrame) },
			[]bool{true, false, true}, true},
		"a bad sector in the last frame": {
			func(d *simdisk.Disk, journal string) { d.MakeUnreadable(journal, 8*pageBytes) },
			[]bool{true, true, false}, true},
		"a removed file": {
			func(d *simdisk.Disk, _ string) { d.Lose("a-0/2.log") }, []bool{true, false, true}, false},
		"a removed directory": {
			func(d *simdisk.Disk, _ string) { d.Lose("a-0") }, []bool{false, false, true}, false},
		"a write that fails once": {
			func(d *simdisk.Disk, _ string) { d.FailNext(simdisk.OpWrite, disk.ErrIO) },
			[]bool{true, true, true}, false},
	} {
		r := crashed(t)
		journal := r.journalFiles()[0]
		c.harm(r.disk, journal)
		replay := r.newReplay()
		r.must(replay.Run)
		if got := r.restored(); !slices.Equal(got, c.restored) ||
			slices.Contains(r.corrupt, journal) != c.isCorrupt {
			t.Errorf("%s: restored %v, corrupt %v", name, got, r.corrupt)
		}
		isLost := strings.HasPrefix(name, "a removed")
		if slices.Contains(r.corrupt, "a-0/2.log") != isLost {
			t.Errorf("%s: reported %v", name, r.corrupt)
		}
		want := len(slices.DeleteFunc(c.restored, func(is bool) bool { return !is }))
		if replay.Files != want || replay.Entries != want {
			t.Errorf("%s: %d files and %d entries, want %d", name, replay.Files, replay.Entries, want)
		}
	}
}

func TestFailedReplayKeepsTheJournalForTheNextOne(t *testing.T) {
	errDisk := errors.New("the disk has failed")
	for _, c := range []struct {
		names func(string) bool
		ops   []simdisk.Op
	}{
		{isOfJournal, []simdisk.Op{simdisk.OpList, simdisk.OpOpen, simdisk.OpRead, simdisk.OpRemove}},
		{isOfMember, []simdisk.Op{simdisk.OpList, simdisk.OpOpen, simdisk.OpWrite, simdisk.OpSync}},
	} {
		for _, op := range c.ops {
			r := crashed(t)
			r.disk.FailNextOf(c.names, op, errDisk)
			if err := r.await(r.newReplay().Run); !errors.Is(err, errDisk) {
				t.Errorf("%v: %v", op, err)
			}
			r.losePower()
			r.recover()
		}
	}
}

func TestReplayFailsIfAReadableFileTakesNoWrite(t *testing.T) {
	r := crashed(t)
	r.disk.FailWrites(disk.ErrIO)
	if err := r.await(r.newReplay().Run); !errors.Is(err, disk.ErrIO) || !r.hasDir() {
		t.Errorf("%v; the journal is kept: %t", err, r.hasDir())
	}
}

// A partial write to a bad sector fails each time. The log's recovery deals with that range.
func TestReplayPassesOverABadSectorOfAMember(t *testing.T) {
	r := newRig(t, 1, 1<<20).opened()
	f := r.files[0]
	r.append(f, 100)
	r.settle()
	r.must(f.Sync)
	r.losePower()
	r.disk.RotSector(f.name, 0).InFolio(pageBytes, false)
	if err := r.await(r.newReplay().Run); err != nil || r.hasDir() {
		t.Errorf("%v; the journal is kept: %t", err, r.hasDir())
	}
}

func TestEntriesAreParsedUpToTheFirstMalformedOne(t *testing.T) {
	good := encode(1, "a/1", 7, []byte("one"))[frameHeaderSize:]
	bad := [][]byte{encode(1, "a/1", -1, []byte("one"))[frameHeaderSize:]}
	for n := 1; n < len(good); n++ {
		bad = append(bad, good[:n])
	}
	for _, rest := range bad {
		if all, isWhole := parseEntries(nil, slices.Concat(good, rest)); len(all) != 1 || isWhole {
			t.Errorf("before %x: %d entries, whole: %t", rest, len(all), isWhole)
		}
	}
}

// An overwrite needs space on a copy-on-write file system.
func TestReplayAfterAKillWritesNothing(t *testing.T) {
	r := newRig(t, 1, 1<<20).opened()
	for _, f := range r.files {
		r.append(f, 3*pageBytes)
	}
	r.settle()
	r.loop.Kill()
	r.disk.Kill()
	r.disk.FailWrites(disk.ErrNoSpace)
	r.recover()
}

func TestReplayWritesWhatOnlyThePageCacheHas(t *testing.T) {
	r := newRig(t, 1, 1<<20).opened()
	r.append(r.files[0], 100)
	r.settle()
	r.disk.ForgetFailedSyncs(true)
	r.disk.FailNextOf(isOfMember, simdisk.OpSync, disk.ErrIO)
	if r.release("a-0") == nil {
		t.Fatal("the fsync does not fail")
	}
	r.loop.Kill()
	r.disk.Kill()
	r.recover()
}

func TestFileThatComesBackIsIgnored(t *testing.T) {
	for name, end := range map[string]func(*rig){
		"after a checkpoint":   func(r *rig) { _ = r.release("a-0") },
		"into a later journal": func(r *rig) { r.must(r.Close); r.opened().append(r.files[2], 1) },
		"after a close":        func(r *rig) { r.must(r.Close) },
	} {
		r := newRig(t, 1, 1<<20).opened()
		f := r.files[0]
		r.append(f, 100)
		r.settle()
		old := r.journalFiles()[0]
		content := slices.Clone(r.disk.Peek(old))
		end(r)
		r.must(func(done func(error)) { f.Truncate(0, done) })
		r.must(f.Sync)
		r.settle()
		if r.losePower(); r.hasDir() {
			r.LeastSerial = 0 // the journal's own files suffice
		} else {
			r.disk.TakeDir(Dir)
		}
		r.disk.Take(old, content)
		r.must(r.newReplay().Run)
		if len(r.disk.Peek(f.name)) > 0 || !slices.Equal(r.corrupt, []string{old}) {
			t.Errorf("%s: %d bytes are back; reported %v", name, len(r.disk.Peek(f.name)), r.corrupt)
		}
	}
}

func TestJournalWithoutLabelsIsReplayed(t *testing.T) {
	const generation = 1<<62 + 5
	r := newRig(t, 1, 1<<20)
	r.losePower()
	r.disk.TakeDir(Dir)
	r.disk.Take(nameOf(generation), encode(generation, "a-0/1.log", 0, []byte("one")))
	r.LeastSerial = 1 << 50
	if r.must(r.newReplay().Run); string(r.disk.Peek("a-0/1.log")) != "one" {
		t.Errorf("the file has %q", r.disk.Peek("a-0/1.log"))
	}
}
