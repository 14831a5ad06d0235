package check

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

func TestValidRunPassesAndItsPlantedLossIsFound(t *testing.T) {
	dir, events := validRun().save(t)
	if found, err := FindsPlantedLoss(dir, events); !found || err != nil {
		t.Errorf("planted loss: found %t, error %v", found, err)
	}
	if got := Run(dir, events).Violations; len(got) > 0 {
		t.Errorf("violations: %q", got)
	}
}

type change = func(*fixture)

func keepOn(id string, nodes ...int32) change {
	return func(f *fixture) { f.batch(id).nodes = nodes }
}

func setKey(id, key string) change { return func(f *fixture) { f.batch(id).key = key } }

func without(kind history.Kind, name string) change {
	return func(f *fixture) { f.forget(kind, name) }
}

func with(kind history.Kind) change {
	return func(f *fixture) { f.add(history.Event{Kind: kind}) }
}

func flipAt(position int) change {
	return func(f *fixture) { f.tamper = func(file []byte) { file[position] ^= 1 } }
}

func fetch(offset int64) change {
	return func(f *fixture) { f.offset(history.Classic, offset, history.Query, history.Fetched) }
}

func TestEachRuleFires(t *testing.T) {
	for _, c := range []struct {
		want   string // the start of a violation
		change change
	}{
		{"crash", with(history.Crash)},
		{"stall", with(history.Stall)},
		{"fatal", with(history.Fatal)},
		{"corrupt", flipAt(30)},
		{"corrupt", flipAt(9)},   // the length
		{"diverged", flipAt(15)}, // the leader epoch, which the CRC does not cover
		{"diverged: node 2 repeats", keepOn("new", 1, 2, 2)},
		{"gap: node 2", keepOn("p0", 1)},
		{"gap: plain-0 ends", keepOn("p1", 1)},
		{"gap: node 1", keepOn("remote")},
		{"compaction: node 2", keepOn("new", 1)},
		{"compaction: node 1", keepOn("abort", 2)},
		{"lost: p1", keepOn("p1")},
		{"lost: p1", func(f *fixture) { f.ends[history.Plain]-- }},
		{"lost: new", keepOn("new")},
		{"lost: remote", keepOn("remote")},
		{"invented", setKey("p0", "changed")},
		{"invented", without(history.Send, "p0")},
		{"duplicated", func(f *fixture) { f.write(history.Plain, "", "p1", 0) }},
		{"moved: p1", func(f *fixture) { f.batch("p1").offset++ }},
		{"moved: offset 1", func(f *fixture) { f.batch("p1").id = "other" }},
		{"reordered: producer", func(f *fixture) { slices.Reverse(f.events[:4]) }},
		{"reordered: live", func(f *fixture) { f.read(history.Live, "", "p1") }},
		{"atomicity: paid was committed", setKey("commit", abortKey)},
		{"atomicity: bad is committed", setKey("abort", commitKey)},
		{"atomicity: bad is still open", keepOn("abort")},
		{"isolation", without(history.EndTxn, "")},
		{"isolation", func(f *fixture) {
			f.add(history.Event{Kind: history.EndTxn, Txn: "bad"})
			f.read(history.Live, "", "undone")
		}},
		{"exactly-once: offset 0 of plain-0 has 2", setKey("c1", "p0")},
		{"exactly-once: offset 1 of plain-0 has 0", keepOn("c1")},
		{"skipped: classic", without(history.Read, history.Classic)},
		{"skipped: final", without(history.Read, "remote")},
		{"skipped: final", without(history.Read, "new")},
		{"offsets", fetch(-1)},
		{"offsets", fetch(1)},
		{"offsets", fetch(3)},
		{`idle: the count "damage"`, without(history.Fault, history.Damage)},
		{`idle: the count "records compacted"`, keepOn("old", 1, 2)},
		{`idle: the count "records read`, without(history.Remote, "")},
		{`idle: the count "batches`, func(f *fixture) { clear(f.ends); f.batches = nil }},
		{`idle: the workload "copier"`, without(history.Stored, history.Copier)},
	} {
		f := validRun()
		c.change(f)
		got := Run(f.save(t)).Violations
		if !slices.ContainsFunc(got, func(v string) bool { return strings.HasPrefix(v, c.want) }) {
			t.Errorf("want %q, got %q", c.want, got)
		}
	}
}
