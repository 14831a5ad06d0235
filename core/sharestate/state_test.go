package sharestate

import (
	"slices"
	"testing"
)

func TestALateWriteTakesNothingBack(t *testing.T) {
	s := newShelf()
	s.must(t, s.initialize(key(0), 1, 0, told(t)))
	write := func(batches ...Batch) {
		s.must(t, s.write(key(0), &Write{StateEpoch: 1, Batches: batches}, told(t)))
	}
	write(Batch{1, 2, Acknowledged, 1}, Batch{3, 3, Available, 3}, Batch{4, 4, Available, 1})
	write(Batch{0, 5, Available, 2})
	want := []Batch{
		{0, 0, Available, 2}, {1, 2, Acknowledged, 1}, {3, 3, Available, 3}, {4, 5, Available, 2},
	}
	s.load(0)
	if got := s.states[key(0)].Batches; !slices.Equal(got, want) {
		t.Errorf("a successor has %v, want %v", got, want)
	}
}
