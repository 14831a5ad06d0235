package verify

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

const firstSegment, lastSegment = "00000000000000000000.log", "00000000000000000030.log"

// flipped returns a segment with a flipped bit in some of its ten batches.
func flipped(base int64, batches ...int) []byte {
	content := segment(base, 2)
	for _, i := range batches {
		content[i*len(content)/10+70] ^= 1
	}
	return content
}

func plan(t *testing.T, dir string, remedies Remedies) Repair {
	t.Helper()
	all := Plan(&Report{Corrupt: check(t, dir)}, remedies)
	if len(all) != 1 {
		t.Fatalf("%+v", all)
	}
	return all[0]
}

func expectFile(t *testing.T, name string, want []byte) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("%s has %d bytes that differ from the %d wanted: %v", name, len(got), len(want), err)
	}
}

func apply(t *testing.T, p *Repair) {
	t.Helper()
	if err := p.Apply(time.Now(), func(_, _ int64) {}); err != nil || p.Problem != "" {
		t.Fatalf("%v; %s", err, p.Problem)
	}
}

func TestAPatchRestoresEachBatchAndKeepsTheOriginal(t *testing.T) {
	backup := logDir(t, segment(0, 2), segment(30, 2), 60)
	for i := range 20 {
		files, base := [][]byte{segment(0, 2), segment(30, 2)}, int64(i/10*30)
		files[i/10] = flipped(base, i%10)
		p := plan(t, logDir(t, files[0], files[1], 60), Remedies{PatchFrom: backup})
		want := []Gap{{int64(3 * i), int64(3*i + 2)}}
		if len(p.Changes) != 1 || !slices.Equal(p.Changes[0].Patched, want) ||
			Confirmation([]Repair{p}) != "" {
			t.Fatalf("batch %d: %+v", i, p)
		}
		apply(t, &p)
		expectFile(t, p.File, segment(base, 2))
		expectFile(t, p.Original, files[i/10])
	}
}

func TestACutLosesOnlyWhatTheBackupLacks(t *testing.T) {
	good := segment(0, 2)
	size := len(good) / 10
	backup := logDir(t, flipped(0, 4), segment(30, 2), 60)
	dir := logDir(t, flipped(0, 3, 4, 8), segment(30, 2), 60)
	p := plan(t, dir, Remedies{PatchFrom: backup})
	if !strings.Contains(p.Problem, "no valid copy of offsets 12 to 14") {
		t.Fatalf("without a cut: %+v", p)
	}
	p = plan(t, dir, Remedies{PatchFrom: backup, Cut: true})
	if !slices.Equal(p.Changes[0].Lost, []Gap{{12, 14}}) || len(p.Changes[1].Lost) > 0 {
		t.Fatalf("%+v", p)
	}
	if other := plan(t, dir, Remedies{Cut: true}); Confirmation([]Repair{p}) == "" ||
		Confirmation([]Repair{p}) == Confirmation([]Repair{other}) {
		t.Fatal("the code does not identify the loss")
	}
	apply(t, &p)
	expectFile(t, p.File, slices.Concat(good[:4*size], good[5*size:]))
	if err := p.Apply(time.Now(), func(_, _ int64) {}); err == nil {
		t.Fatal("a plan was applied twice")
	}
}

func TestRecordsOfAnotherHistoryAreNoPatch(t *testing.T) {
	write := func(dir, name, content string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for want, change := range map[string]func(dir, backup string){
		"another topic": func(dir, backup string) {
			write(dir, "orders-0/partition.metadata", "version: 0\ntopic_id: A\n")
			write(backup, "orders-0/partition.metadata", "version: 0\ntopic_id: B\n")
		},
		"leader epoch 3 there, and 2 here": func(_, backup string) {
			content := segment(0, 2)
			for i := range 10 {
				content[i*len(content)/10+15] = 3
			}
			write(backup, "orders-0/"+firstSegment, string(content))
			write(backup, "orders-0/leader-epoch-checkpoint", "0\n1\n3 0\n")
		},
		"no valid copy of offsets 12 to 14 that fits": func(dir, backup string) {
			write(dir, "cleaner-offset-checkpoint", "0\n1\norders 0 30\n")
			write(backup, "orders-0/"+firstSegment, string(segment(0, 3)))
		},
	} {
		dir := logDir(t, flipped(0, 4), segment(30, 2), 60)
		backup := logDir(t, segment(0, 2), segment(30, 2), 60)
		change(dir, backup)
		if p := plan(t, dir, Remedies{PatchFrom: backup}); !strings.Contains(p.Problem, want) {
			t.Errorf("want %q: %+v", want, p)
		}
	}
}

func TestACutAtTheEndOfTheLogHasNoLastOffset(t *testing.T) {
	p := plan(t, logDir(t, segment(0, 2), flipped(30, 9), 60), Remedies{Cut: true})
	if got := Offsets(p.Changes[0].Lost); got != "offsets 57 to the end of the log" ||
		filepath.Base(p.File) != lastSegment {
		t.Fatalf("%s loses %s", p.File, got)
	}
}
