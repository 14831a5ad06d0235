package group

import "testing"

func TestMapsAreCopiedBeforeTheyAreMostlyEmptyAtAConstantCost(t *testing.T) {
	const entries = 10_000
	var r removals
	copied, room := 0, entries
	for left := entries - 1; left >= 0; left-- {
		if r.note(left) {
			copied, room = copied+left, left
		}
		if room > 2*left+10 {
			t.Fatalf("a map of %d entries has the room of %d", left, room)
		}
	}
	if copied > entries {
		t.Errorf("%d removals copied %d entries", entries, copied)
	}
}
