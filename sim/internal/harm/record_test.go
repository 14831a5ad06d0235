package harm

import (
	"math/bits"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// newRecord returns a record at the instant 10, and its clock.
func newRecord() (*Record, *scheduler.Instant) {
	now := scheduler.Instant(10)
	return New(func() scheduler.Instant { return now }), &now
}

func TestHarmCoversOnlyItsPlace(t *testing.T) {
	r, _ := newRecord()
	log := Dir(1, "t-0/")
	corrupt := r.Begin(Harm{Kind: Corrupt, Place: log.Offsets(5, 8)})
	swapped := r.Begin(Harm{Kind: Swapped, Place: Node(2)})
	for _, c := range []struct {
		kinds Kind
		place Place
		want  *Harm
	}{
		{Corrupt, Node(1), corrupt},
		{Corrupt | Cut, Log(1, event.Partition{Topic: "t"}), corrupt},
		{Corrupt, log.Offsets(0, 6), corrupt},
		{Corrupt, log.Offsets(7, 8), corrupt},
		{Corrupt, log.Offsets(0, 5), nil},
		{Corrupt, log.Offsets(8, 9), nil},
		{Corrupt, Dir(1, "t-1/"), nil},
		{Corrupt, Dir(2, "t-0/"), nil},
		{Swapped, log, nil},
		{Swapped, Dir(2, "t-0/").Offsets(3, 4), swapped},
	} {
		if got := r.Covering(c.kinds, c.place, Now); got != c.want {
			t.Errorf("kinds %b at %v: %v, want %v", c.kinds, c.place, got, c.want)
		}
	}
}

func TestHarmCoversOnlyItsTime(t *testing.T) {
	r, now := newRecord()
	wiped := r.Add(Harm{Kind: Wiped, Place: Node(1)})
	cut := Harm{Kind: Cut, Place: Node(1)}
	older, newer := r.Begin(cut), r.Begin(cut)
	elsewhere := r.Begin(Harm{Kind: Cut, Place: Node(2)})
	expect := func(kind Kind, since scheduler.Instant, want *Harm) {
		t.Helper()
		if got := r.Covering(kind, Node(1), since); got != want {
			t.Errorf("%s since %d: %#v, want %#v", texts[kind], since, got, want)
		}
	}
	expect(Wiped, 10, wiped)
	expect(Wiped, 11, nil)
	expect(Cut, Now, newer)
	*now = 20
	r.End(newer)
	expect(Cut, Now, older)
	*now = 30
	r.End(newer)
	r.EndAll(Cut, Node(1))
	expect(Cut, Ever, newer)
	expect(Cut, 21, older)
	expect(Cut, 31, nil)
	if !elsewhere.Lasts() {
		t.Error("the harm of another node has ended")
	}
}

func TestNodeCatchesUpOnlyAfterItsHarmsHaveEnded(t *testing.T) {
	r, _ := newRecord()
	reported := map[int32]Loss{}
	r.OnLoss = func(node int32, lost Loss) { reported[node] = lost }
	expect := func(node int32, want Loss) {
		t.Helper()
		if r.Lost(node) != want || reported[node] != want {
			t.Errorf("node %d has lost %d, reported as %d; want %d", node, r.Lost(node),
				reported[node], want)
		}
	}
	r.Begin(Harm{Kind: Corrupt, Place: Node(1)}) // it lasts, and takes nothing
	expect(1, Nothing)
	h := r.Begin(Harm{Kind: Corrupt, Place: Node(1), Takes: Synced})
	r.Lose(1, Unsynced)
	r.Lose(2, Unsynced)
	r.CaughtUp(1)
	expect(1, Synced)
	r.End(h)
	expect(1, Synced)
	r.CaughtUp(1)
	expect(1, Nothing)
	expect(2, Unsynced)
	r.Lose(1, Unsynced)
	expect(1, Unsynced)
}

func TestWatcherSeesAHarmInTheRecord(t *testing.T) {
	r, _ := newRecord()
	var seen []*Harm
	r.Watch(func(h *Harm) { seen = append(seen, r.Covering(h.Kind, h.Place, Ever)) })
	cut := Harm{Kind: Cut, Place: Node(1)}
	want := []*Harm{r.Begin(cut), r.Add(cut)}
	if !slices.Equal(seen, want) {
		t.Errorf("seen %v, want %v", seen, want)
	}
}

func TestEmbeddedKeeperSharesItsRecord(t *testing.T) {
	r, _ := newRecord()
	if Of(struct{ Keeper }{Keep(r)}) != r || Of(struct{}{}) != nil {
		t.Error("only a value with a Keeper has a record")
	}
}

func TestEachKindHasAText(t *testing.T) {
	for i := range bits.TrailingZeros16(uint16(endOfKinds)) {
		if texts[1<<i] == "" {
			t.Errorf("kind %d has no text", i)
		}
	}
	h := Harm{Kind: Corrupt, Place: Dir(1, "t-0/").Offsets(5, 8)}
	if want := "corrupt records on node 1, t-0/, offsets 5 to 7"; h.String() != want {
		t.Errorf("%q, want %q", h.String(), want)
	}
}
