package statelimit

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

const limit, item = 1 << 20, 1 << 10

type client struct{ from, id string }

func (c client) Identity() (string, string) { return c.from, c.id }

// rig is a node whose state of each kind is only a number.
type rig struct {
	*Ledger
	t     *testing.T
	world *virtual.World
	state [numKinds]int64
	notes []string
}

func (r *rig) Emit(e *event.Event) { r.notes = append(r.notes, e.Note) }

func newRig(t *testing.T) *rig {
	r := &rig{t: t, world: virtual.New(1)}
	r.Ledger = NewLedger(r.world.Node(1), r, limit)
	for kind := range numKinds {
		r.Main(kind).Watch(func() int64 { return r.state[kind] })
	}
	return r
}

func (r *rig) add(c Client, kind Kind, want Want) bool {
	r.Serve(c)
	if r.Main(kind).Admit(want, item) != nil {
		return false
	}
	r.state[kind] += item
	return true
}

// flood adds items until the first rejection, and expects the node to be full to some 32nds then.
func (r *rig) flood(by func(i int) client, kind Kind, want Want, full int64) {
	r.t.Helper()
	for i := 0; i < 2*limit/item && r.add(by(i), kind, want); i++ {
	}
	if r.used != limit*full/32 {
		r.t.Fatalf("the state has %d bytes, want %d/32 of %d", r.used, full, limit)
	}
}

func leaking(i int) client  { return client{"User:app", fmt.Sprint("producer-", i)} }
func renaming(i int) client { return client{"User:app", letters(i)} }
func crowd(i int) client    { return client{letters(i), "c"} }

func letters(i int) string { return fmt.Sprintf("%c%c", 'a'+i%26, 'a'+i/26%26) }

func TestTheLargestHolderIsRejectedFirst(t *testing.T) {
	r := newRig(t)
	r.flood(leaking, Producers, New, 24)
	r.flood(leaking, Groups, New, 24)
	r.flood(renaming, Producers, New, 25)
	r.flood(crowd, Producers, New, 29)
	if !r.add(client{"User:small", ""}, Groups, New) {
		t.Error("a kind without any state got no room")
	}
}

func TestExistingStateGrowsIntoTheReserve(t *testing.T) {
	r := newRig(t)
	r.flood(leaking, Groups, Growth, 25)
	r.flood(renaming, Groups, Growth, 26)
	r.flood(crowd, Groups, Growth, 27)
	r.flood(crowd, Groups, New, 29)
	if !r.add(nil, Groups, Growth) {
		t.Error("a node's own request was rejected")
	}
}

func TestLoadedStateAboveTheLimitStaysAndMayGrowAndShrink(t *testing.T) {
	r := newRig(t)
	r.state[Metadata] = 2 * limit
	r.Main(Metadata).Recount()
	if len(r.notes) != 1 || !strings.Contains(r.notes[0], "keeps it all") {
		t.Errorf("the warnings are %q", r.notes)
	}
	for range 1000 {
		if !r.add(leaking(0), Groups, Growth) {
			t.Fatal("a rebalance that leaves nothing behind was rejected")
		}
		r.state[Groups] = 0
	}
	r.Main(Groups).Recount()
	r.flood(crowd, Producers, New, 64+1)
}

func TestExpiredStateFreesItsRoom(t *testing.T) {
	r := newRig(t)
	r.flood(leaking, Offsets, New, 24)
	r.state[Offsets] = 0
	r.world.RunUntil(r.world.Now().Add(2 * time.Second))
	if u := r.Usage(); u.Held != 0 || u.Kinds[Offsets] != (KindUsage{"offsets", 0, 1}) {
		t.Errorf("the usage is %+v", u)
	}
	r.flood(leaking, Offsets, New, 24)
}

func TestTheWarningNamesTheHolderBeforeTheFirstRejection(t *testing.T) {
	for holder, by := range map[string]func(int) client{
		`client id "producer-*" of "User:app"`: leaking,
		`"User:app" with about`:                renaming,
	} {
		r := newRig(t)
		for i := 0; r.used < limit/2; i++ {
			r.add(by(i), Transactions, New)
		}
		if len(r.notes) != 1 || !strings.Contains(r.notes[0], "holder is "+holder) ||
			!strings.Contains(r.notes[0], "are transactions") {
			t.Errorf("the warnings are %q, want one that names %s", r.notes, holder)
		}
	}
}

func TestAScaledGaugeLeavesRoomForAFailOver(t *testing.T) {
	r := newRig(t)
	g := r.Main(Offsets)
	g.Scale(3, 1)
	r.flood(leaking, Offsets, New, 24)
	if r.state[Offsets] != limit/4 {
		t.Errorf("the offsets have %d bytes", r.state[Offsets])
	}
	g.Close()
	if r.used != 0 {
		t.Errorf("%d bytes are left", r.used)
	}
}

func TestARoomSurvivesTheWire(t *testing.T) {
	var tags kmsg.Tags
	want := Room{Used: 3, Limit: 5, OfKind: 2}
	if SetRoom(&tags, want); RoomOf(&tags) != want {
		t.Errorf("got %+v", RoomOf(&tags))
	}
}

func TestOnlyItsOwnKindOrALongReliefGivesGrowthBack(t *testing.T) {
	r := newRig(t)
	r.flood(leaking, Offsets, New, 24)
	r.flood(leaking, Groups, Growth, 25)
	r.Main(Producers).Add(limit / 8)
	r.Main(Producers).Recount()
	r.flood(leaking, Groups, Growth, 25)

	r.state[Offsets] = 0
	r.world.RunUntil(r.world.Now().Add(2 * time.Minute))
	r.flood(leaking, Groups, Growth, 25)
}

func TestALaterTurnServesTheSameHolder(t *testing.T) {
	r := newRig(t)
	c := client{"User:a", "x" + strings.Repeat("ü", longestName)} // the cut splits a character
	r.Serve(c)
	r.Serving()(func() {
		if got, want := holderOf(r.client), holderOf(c); got != want {
			t.Errorf("the holder is %v, want %v", got, want)
		}
	})
}

func TestAClientIsNotBlamedForWhatOthersHaveCreatedOnAnotherNode(t *testing.T) {
	for _, c := range []struct {
		name       string
		kind       Kind
		ofKind     int64
		isAdmitted bool
	}{
		{"a follower with many groups", Producers, 0, true},
		{"a follower with the producers of another leader", Producers, limit * 3 / 4, true},
		{"a broker with many groups", Metadata, limit / 16, true},
		{"a broker with this client's topics", Metadata, limit * 3 / 4, false},
	} {
		r, only := newRig(t), client{"User:a", "a"}
		for range 8 {
			r.add(only, c.kind, New)
		}
		theirs := Room{Used: limit * 3 / 4, Limit: limit, OfKind: c.ofKind}
		if rejection := r.AdmitOn(2, theirs, c.kind, New, item); c.isAdmitted != (rejection == nil) {
			t.Errorf("%s: the rejection is %v", c.name, rejection)
		}
	}
}
