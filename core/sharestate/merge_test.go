package sharestate

import (
	"slices"
	"testing"
)

func TestMergeIgnoresABatchThatEndsBeforeItBegins(t *testing.T) {
	older := []Batch{{First: 0, Last: 20, Delivery: Acknowledged, Count: 1}}
	if got := Merge(older, []Batch{{First: 10, Last: 5}}, 0); !slices.Equal(got, older) {
		t.Errorf("got %v, want %v", got, older)
	}
}
