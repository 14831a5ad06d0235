package sharestate

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/twmb/franz-go/pkg/kerr"
)

// shelf is a machine over a log that is a slice.
type shelf struct {
	*machine
	world   *virtual.World
	records []coordinator.Record
	start   int64
	stuck   bool // nothing is committed
	isAlone bool // no witness confirms
	limit   int  // for the keys and values of a batch; 0: none
}

func (s *shelf) Loop() scheduler.Loop { return s.world.Node(1) }

func (s *shelf) Append(records []coordinator.Record, answer func(error)) error {
	size := 0
	for _, r := range records {
		size += len(r.Key) + len(r.Value)
	}
	if s.limit > 0 && size > s.limit {
		return kerr.MessageTooLarge
	}
	for _, r := range records {
		s.machine.Replay(coordinator.Replayed{Record: r, Offset: int64(len(s.records))})
		s.records = append(s.records, r)
	}
	s.WhenCommitted(answer)
	return nil
}

func (s *shelf) WhenCommitted(answer func(error)) {
	if answer != nil && !s.stuck {
		answer(nil)
	}
}

func (s *shelf) Await(_ int64, w coordinator.Witness, answer func(error)) {
	if w == coordinator.NoWitness || !s.isAlone {
		s.WhenCommitted(answer)
	}
}

func newShelf() *shelf {
	s := &shelf{world: virtual.New(1)}
	s.load(0)
	return s
}

// load is a successor, which has the records from an offset on.
func (s *shelf) load(from int64) {
	cfg := &Config{UpdatesPerSnapshot: 3, PruneInterval: 5 * time.Second, ColdInterval: 20 * time.Second}
	if s.machine != nil {
		s.Unloaded()
	}
	s.machine = newMachine(s, cfg, func(upTo int64) { s.start = upTo })
	for i, r := range s.records[from:] {
		s.Replay(coordinator.Replayed{Record: r, Offset: from + int64(i)})
	}
	s.Loaded()
}

func (s *shelf) wait(d time.Duration) { s.world.RunUntil(s.world.Now().Add(d)) }

func (s *shelf) must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func key(partition int32) Key { return Key{Group: "g", Topic: [16]byte{1}, Partition: partition} }

func told(t *testing.T) func(error) {
	return func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
}

// What is left after records were deleted says all that the deleted ones said.
func TestASuccessorNeedsOnlyWhatWasNotPruned(t *testing.T) {
	s := newShelf()
	s.must(t, s.initialize(key(0), 1, 0, told(t)))
	s.must(t, s.initialize(key(1), 1, 7, told(t))) // nothing happens to it any more
	for i := range int64(20) {
		w := &Write{StateEpoch: 1, LeaderEpoch: 2, Start: i, Batches: []Batch{{i + 3, i + 3, Acknowledged, 1}}}
		s.must(t, s.write(key(0), w, told(t)))
	}
	s.wait(6 * time.Second)
	if s.start != 1 {
		t.Errorf("records below %d were deleted, and key 1 needs its first", s.start)
	}
	s.wait(30 * time.Second)
	if s.start < 15 {
		t.Errorf("the log begins at %d", s.start)
	}
	before := []State{*s.states[key(0)], *s.states[key(1)]}
	s.load(s.start)
	for i, want := range before {
		got := s.states[key(int32(i))]
		if got == nil || got.Start != want.Start || got.LeaderEpoch != want.LeaderEpoch || !slices.Equal(got.Batches, want.Batches) {
			t.Errorf("key %d is %+v, and was %+v", i, got, want)
		}
	}
}

// A successor may not have the last snapshots, and needs what was before them.
func TestNothingIsPrunedForSnapshotsThatAreNotCommitted(t *testing.T) {
	s := newShelf()
	s.must(t, s.initialize(key(0), 1, 0, told(t)))
	s.must(t, s.initialize(key(0), 2, 0, told(t)))
	s.stuck = true
	s.wait(6 * time.Second)
	if s.start != 0 {
		t.Errorf("records below %d were deleted", s.start)
	}
}

func TestWhoIsOlderIsFenced(t *testing.T) {
	s := newShelf()
	s.must(t, s.initialize(key(0), 3, 0, told(t)))
	s.must(t, s.read(key(0), 5, func(_ *State, err error) { s.must(t, err) }))
	for _, test := range []struct {
		state, leader int32
		want          error
	}{{3, 4, kerr.FencedLeaderEpoch}, {2, 5, kerr.FencedStateEpoch}, {3, 5, nil}} {
		if err := s.write(key(0), &Write{StateEpoch: test.state, LeaderEpoch: test.leader}, told(t)); err != test.want {
			t.Errorf("write of state epoch %d and leader epoch %d: %v, want %v", test.state, test.leader, err, test.want)
		}
	}
	if err := s.initialize(key(0), 2, 0, told(t)); err != kerr.FencedStateEpoch {
		t.Errorf("initialize: %v", err)
	}
	s.must(t, s.write(key(0), &Write{StateEpoch: 3, LeaderEpoch: 5, Start: 9}, told(t)))
	s.must(t, s.initialize(key(0), 3, 0, told(t))) // the request came twice
	if start := s.states[key(0)].Start; start != 9 {
		t.Errorf("the group begins anew at %d", start)
	}
}

func TestRepeatedInitializationWaitsForAWitness(t *testing.T) {
	s := newShelf()
	s.must(t, s.initialize(key(0), 1, 0, told(t)))
	for _, s.isAlone = range []bool{false, true} {
		responded := false
		s.must(t, s.initialize(key(0), 1, 7, func(error) { responded = true }))
		if responded == s.isAlone {
			t.Errorf("alone: %t, responded: %t", s.isAlone, responded)
		}
	}
}

// shelfWithOversizedState has one state of 20 batches, whose snapshot does not fit the log.
func shelfWithOversizedState(t *testing.T, k Key) *shelf {
	t.Helper()
	s := newShelf()
	s.limit = 200
	s.must(t, s.initialize(k, 1, 0, told(t)))
	for i := range int64(20) {
		odd := 2*i + 1
		w := &Write{StateEpoch: 1, Batches: []Batch{{odd, odd, Acknowledged, 1}}}
		s.must(t, s.write(k, w, told(t)))
	}
	return s
}

func TestWritesContinueWhileTheSnapshotIsTooLarge(t *testing.T) {
	s := shelfWithOversizedState(t, key(0))
	s.load(0)
	if n := len(s.states[key(0)].Batches); n != 20 {
		t.Errorf("a successor has %d of 20 batches", n)
	}
	s.must(t, s.write(key(0), &Write{StateEpoch: 1, Start: 40}, told(t)))
	if at := s.states[key(0)].at; at != s.end-1 {
		t.Errorf("the state is small again, and its last snapshot is at %d of %d", at, s.end)
	}
}

func TestSnapshotsAndTombstonesOfManyStatesNeedNotFitOneBatch(t *testing.T) {
	s := newShelf()
	s.limit = 200
	for i := range int32(20) {
		s.must(t, s.initialize(key(i), 1, 0, told(t)))
	}
	s.wait(30 * time.Second)
	if s.start != 20 {
		t.Errorf("the log begins at %d, want 20", s.start)
	}
	s.forgetTopics([]metadata.TopicRef{{ID: key(0).Topic}})
	if len(s.states) > 0 {
		t.Errorf("%d states of a deleted topic remain", len(s.states))
	}
}

func TestIdleLogDoesNotGrowBehindASnapshotThatIsTooLarge(t *testing.T) {
	s := shelfWithOversizedState(t, key(9))
	for i := range int32(3) {
		s.must(t, s.initialize(key(i), 1, 0, told(t)))
	}
	end := s.end
	if s.wait(5 * time.Minute); s.end != end {
		t.Errorf("the log has grown from %d to %d records", end, s.end)
	}
}
