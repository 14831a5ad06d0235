package recovery

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// crashed returns a log with the offsets 0 to 19 in two segments. Each run has 5 records in 100
// bytes. Epoch 1 begins at 5, and the first segment is fsynced.
func crashed() *Findings {
	run := func(from Offset, epoch int32) Run {
		pos := Position(from % 10 * 20)
		return Run{
			Pos: pos, End: pos + 100, From: from, To: from + 5, Records: 5,
			HasHeader: true, Epoch: epoch,
		}
	}
	return &Findings{
		Marks: Marks{RecoveryPoint: 10, HighWatermark: 10},
		Segments: []Segment{
			{Base: 0, Size: 200, Runs: []Run{run(0, 0), run(5, 1)}},
			{Base: 10, Size: 200, Runs: []Run{run(10, 1), run(15, 1)}},
		},
		Checkpoint: Epochs{{0, 0}, {1, 5}},
	}
}

func shutDown(f *Findings) {
	f.Marks = Marks{IsClean: true, IsListed: true, RecoveryPoint: 19, HighWatermark: 20}
	f.Snapshots, f.Tail = []Offset{10, 20}, &Tail{End: 20, IsValid: true}
}

// list gives the log a complete manifest with its first segments.
func list(f *Findings, segments int) {
	f.Listing, f.ManifestEnd = Complete, f.Segments[segments-1].Base
	f.Manifest = f.Checkpoint.before(f.ManifestEnd)
	for i := range segments {
		f.Segments[i].IsListed, f.Segments[i].IsDescribed = true, i < segments-1
	}
}

// rolled is a crash just after a roll, before the manifest has the new segment.
func rolled(f *Findings) { list(f, 1); f.Marks.RecoveryPoint = 9 }

// spoil changes the kind of the run that begins at an offset, and has all segments walked.
func spoil(f *Findings, from Offset, kind Kind) *Run {
	r := &f.Segments[from/10].Runs[from%10/5]
	if r.Kind, r.Records = kind, 0; from == 15 {
		r.To = Never
	}
	f.IgnoresRecoveryPoint = from < 10
	return r
}

// outcome is the main part of a Plan.
type outcome struct {
	end     End
	reindex Offset
	lost    Size
	corrupt int  // ranges that stay
	copies  bool // runs or the whole log are set aside
}

var examples = []struct {
	cases  string
	change func(*Findings)
	want   outcome
}{
	{"new-log", func(f *Findings) { *f = Findings{IsNew: true} },
		outcome{end: End{0, ByBatches}, reindex: Never}},
	{"created-at-shutdown", func(f *Findings) {
		f.Marks, f.Segments = Marks{IsClean: true}, []Segment{{LacksIndex: true}}
		f.Checkpoint = Epochs{}
	}, outcome{end: End{0, ByBatches}}},
	{"late-epochs", func(f *Findings) { f.Checkpoint = f.Checkpoint[1:] },
		outcome{end: End{20, ByBatches}}},
	{"no-epochs", func(f *Findings) { shutDown(f); f.Checkpoint, f.Tail = nil, nil },
		outcome{end: End{20, ByBatches}}},
	{"other-epochs", func(f *Findings) {
		f.Manifest, f.ManifestEnd, f.Checkpoint = f.Checkpoint, 10, Epochs{{0, 0}, {1, 4}}
	}, outcome{end: End{20, ByBatches}, reindex: 10}},
	{"crash", func(*Findings) {}, outcome{end: End{20, ByBatches}, reindex: 10}},
	{"missing-active-segment", func(f *Findings) {
		shutDown(f)
		f.Segments[1], f.Tail = Segment{Base: 10, IsMissing: true}, nil
	}, outcome{end: End{10, ByBatches}, reindex: 10}},
	{"changed-after-shutdown", func(f *Findings) { shutDown(f); f.Tail.HasChanged = true },
		outcome{end: End{20, ByBatches}, reindex: 10}},
	{"changed-after-shutdown", func(f *Findings) { shutDown(f); f.Snapshots = []Offset{10, 25} },
		outcome{end: End{20, ByBatches}, reindex: 10}},
	{"clean-shutdown", shutDown, outcome{end: End{20, ByShutdown}, reindex: Never}},
	{"clean-shutdown", func(f *Findings) { shutDown(f); f.ReindexMarks = []Offset{12} },
		outcome{end: End{20, ByShutdown}, reindex: 10}},
	{"clean-shutdown", func(f *Findings) { shutDown(f); f.Segments[0].HasBadTxnIndex = true },
		outcome{end: End{20, ByShutdown}}},

	{"crash, overlapping-segment", func(f *Findings) {
		f.Marks.RecoveryPoint, f.Segments[0].Runs[1].To = 0, 11
	}, outcome{end: End{11, ByBatches}, lost: 200}},
	{"crash, hole-before-segment", func(f *Findings) {
		f.Marks.RecoveryPoint, f.Segments[0].Runs[1].To = 0, 9
	}, outcome{end: End{9, ByBatches}, lost: 200}},
	{"crash", func(f *Findings) { // a gap of compaction
		f.Marks.RecoveryPoint, f.Segments[0].Runs[1].To, f.Snapshots = 0, 9, []Offset{10}
	}, outcome{end: End{20, ByBatches}}},

	{"crash, torn-write", func(f *Findings) { spoil(f, 15, Torn) },
		outcome{end: End{15, ByBatches}, reindex: 10, lost: 100}},
	{"crash, torn-write", func(f *Findings) { spoil(f, 10, Torn) },
		outcome{end: End{10, ByBatches}, reindex: 10, lost: 200, copies: true}},
	{"crash, corrupt-metadata", func(f *Findings) { f.IsMetadata = true; spoil(f, 10, Corrupt) },
		outcome{end: End{10, ByBatches}, reindex: 10, lost: 200, copies: true}},
	{"crash, corrupt-unknown-epoch", func(f *Findings) {
		spoil(f, 10, Corrupt)
		f.Segments[1].Runs[1].Epoch = 2
	}, outcome{end: End{10, ByBatches}, reindex: 10, lost: 200, copies: true}},
	{"crash, corrupt-range", func(f *Findings) { spoil(f, 10, Corrupt) },
		outcome{end: End{20, ByBatches}, reindex: 10, corrupt: 1}},
	{"crash, corrupt-segment-end", func(f *Findings) { spoil(f, 5, Corrupt) },
		outcome{end: End{20, ByBatches}, corrupt: 1}},
	{"crash, short-file", func(f *Findings) {
		spoil(f, 15, Corrupt).IsShort, f.Snapshots = true, []Offset{20}
	}, outcome{end: End{15, ByBatches}, reindex: 10, lost: 100, copies: true}},
	{"crash, corrupt-end-by-snapshot", func(f *Findings) {
		spoil(f, 15, Corrupt)
		f.Snapshots = []Offset{20}
	}, outcome{end: End{20, BySnapshot}, reindex: 10, corrupt: 1}},
	{"crash, corrupt-end-by-checkpoint", func(f *Findings) {
		spoil(f, 15, Corrupt)
		f.Marks.RecoveryPoint, f.Marks.HighWatermark = 19, 20
	}, outcome{end: End{20, ByCheckpoint}, reindex: 10, corrupt: 1}},
	{"crash, corrupt-end-unproven", func(f *Findings) { // its batch was never fsynced
		spoil(f, 15, Corrupt)
		f.Marks.HighWatermark = 20
	}, outcome{end: End{15, ByBatches}, reindex: 10, lost: 100, copies: true}},

	{"returned-segment, crash", func(f *Findings) { list(f, 2); f.HasReturned = true },
		outcome{end: End{20, ByBatches}, reindex: 10}},
	{"crash, short-segment", func(f *Findings) { list(f, 2); f.Segments[0].IsShort = true },
		outcome{end: End{20, ByBatches}, reindex: 10}},
	{"no-manifest", func(f *Findings) { f.Listing = Lost }, outcome{end: End{20, ByBatches}}},
	{"no-manifest", func(f *Findings) {
		shutDown(f)
		f.Listing, f.Tail.HasChanged = Unwritten, true
	}, outcome{end: End{20, ByBatches}}},
	{"clean-shutdown", func(f *Findings) { shutDown(f); f.Listing = Unwritten }, // a full disk
		outcome{end: End{20, ByShutdown}, reindex: Never}},
	{"clean-shutdown", func(f *Findings) { shutDown(f); f.Marks.IsListed = false }, // of Kafka
		outcome{end: End{20, ByShutdown}, reindex: Never}},
	{"unconfirmed-shutdown", func(f *Findings) {
		shutDown(f)
		list(f, 2)
		f.Marks.IsListed = false
	}, outcome{end: End{20, ByBatches}, reindex: 10}},
	{"past-manifest", func(f *Findings) { list(f, 1) }, outcome{end: End{20, ByBatches}}},
	{"crash", rolled, outcome{end: End{20, ByBatches}}},

	{"crash, mixed-before", func(f *Findings) { list(f, 2); f.WasMixed = true },
		outcome{end: End{20, ByBatches}, reindex: 10}},
	{"no-manifest, mixed-manifest", func(f *Findings) { f.Listing = Outdated },
		outcome{end: End{20, ByBatches}}},
	{"crash, corrupt-range, mixed-segments", func(f *Findings) {
		rolled(f)
		spoil(f, 0, Corrupt).IsForeign = true
	}, outcome{end: End{20, ByBatches}, corrupt: 1}},
	{"past-manifest, mixed-shutdown", func(f *Findings) { shutDown(f); list(f, 1) },
		outcome{end: End{20, ByBatches}}},
	{"crash, mixed-batches", func(f *Findings) { rolled(f); f.Segments[1].Runs[0].Epoch = 0 },
		outcome{end: End{20, ByBatches}}},
	{"crash, corrupt-segment-end, mixed-batches", func(f *Findings) {
		rolled(f)
		spoil(f, 5, Corrupt).Overlaps = true
	}, outcome{end: End{20, ByBatches}, corrupt: 1}},
	{"crash, mixed-batches", func(f *Findings) {
		rolled(f)
		f.Segments[0].Runs[1].To, f.Snapshots = 9, []Offset{10}
	}, outcome{end: End{20, ByBatches}}},
	{"crash, short-segment, mixed-batches", func(f *Findings) {
		f.Checkpoint, f.Marks.RecoveryPoint = Epochs{{1, 0}}, 0
		list(f, 2)
		f.Segments[0].IsShort = true
	}, outcome{end: End{20, ByBatches}}},
	{"no-manifest, mixed-batches", func(f *Findings) {
		f.Listing, f.Checkpoint = Lost, f.Checkpoint[:1]
	}, outcome{end: End{20, ByBatches}}},

	{"crash, unconfirmed-batch", func(f *Findings) { f.Segments[1].Runs[1].Epoch = 2 },
		outcome{end: End{20, ByBatches}, reindex: 10}},
	{"crash", func(f *Findings) { // its successor confirms the new epoch's first batch
		r := &f.Segments[1].Runs[1]
		r.Epoch, r.BeforeLast = 2, 17
	}, outcome{end: End{20, ByBatches}, reindex: 10}},
	{"crash, unconfirmed-batch", func(f *Findings) { f.Segments[1].Runs[1].LastBase = 16 },
		outcome{end: End{20, ByBatches}, reindex: 10}},
	{"crash", func(f *Findings) { f.Segments[1].Runs[1].LastBase, f.Marks.HighWatermark = 16, 20 },
		outcome{end: End{20, ByBatches}, reindex: 10}},

	{"clean-shutdown, wrong-log-start", func(f *Findings) { shutDown(f); f.Marks.LogStart = 30 },
		outcome{end: End{30, ByCheckpoint}, reindex: Never, lost: 400, copies: true}},
	{"crash, ends-before-log-start", func(f *Findings) { f.Marks.LogStart = 30 },
		outcome{end: End{30, ByCheckpoint}, reindex: 10, lost: 400}},
}

func TestEachExampleGetsItsCasesAndItsPlan(t *testing.T) {
	for _, e := range examples {
		t.Run(e.cases, func(t *testing.T) {
			f, untouched := crashed(), crashed()
			e.change(f)
			e.change(untouched)
			p := Decide(f)
			got := outcome{end: p.End, reindex: p.ReindexFrom, lost: p.Lost}
			got.copies = p.SetsAllAside || p.Cut != nil && len(p.Cut.Aside) > 0
			for _, k := range p.Kept {
				got.corrupt += len(k.Corrupt)
			}
			if p.Cases.String() != e.cases || got != e.want {
				t.Errorf("cases %q with %+v, want %+v", p.Cases, got, e.want)
			}
			if p.Cut != nil && p.SyncFrom > f.Segments[p.Cut.Segment].Base {
				t.Errorf("the fsyncs begin at %d, in or after the cut segment", p.SyncFrom)
			}
			if p.IsMixed != strings.Contains(e.cases, "mixed-") ||
				strings.Contains(e.cases, "short-segment") && !p.Kept[0].RepairsWhole {
				t.Errorf("IsMixed is %t, and the segments are %+v", p.IsMixed, p.Kept)
			}
			if !reflect.DeepEqual(f, untouched) {
				t.Errorf("Decide has changed its findings to %+v", f)
			}
		})
	}
}

func TestOnlyAConfirmedManifestShowsAReturnedSegment(t *testing.T) {
	f := &Findings{Listing: Complete, Segments: []Segment{
		{Base: 0}, {Base: 5, IsListed: true}, {Base: 7}, {Base: 10, IsListed: true}, {Base: 20},
	}}
	if got := Returned(f); !slices.Equal(got, []int{0, 2}) {
		t.Errorf("the segments %v have returned", got)
	}
	if f.Listing = Partial; Returned(f) != nil {
		t.Error("a partial manifest drops segments")
	}
	if f.Listing, f.Segments[1].IsShort = Complete, true; Returned(f) != nil {
		t.Error("a manifest that may be outdated drops segments")
	}
}

func TestEachCaseHasAnExampleAndIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	var torn Cases
	if torn.ExcusesSnapshot(true) || !torn.ExcusesSnapshot(false) {
		t.Error("a crash explains only a snapshot without a checksum")
	}
	var swap Cases
	if swap.DropsSwaps(Partial, false) || swap.DropsSwaps(Complete, true) ||
		!swap.DropsSwaps(Complete, false) {
		t.Error("a swap has ended only if the log has all segments of a complete manifest")
	}
	var replay Cases
	if replay.DistrustsReplay(true, false) || replay.DistrustsReplay(false, true) ||
		!replay.DistrustsReplay(true, true) {
		t.Error("a replay needs the first snapshot only after remote records")
	}
	tested := []string{torn.String(), swap.String(), replay.String()}
	for _, e := range examples {
		tested = append(tested, strings.Split(e.cases, ", ")...)
	}
	for _, r := range table {
		if !slices.Contains(tested, r.name) {
			t.Errorf("no example has the case %s", r.name)
		}
		if !strings.Contains(string(page), "`"+r.name+"`") {
			t.Errorf("docs/architecture.md lacks the case %s", r.name)
		}
	}
}
