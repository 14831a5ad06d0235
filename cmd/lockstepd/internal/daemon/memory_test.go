package daemon

import "testing"

func TestGarbageIsBoundedByWhatIsInUse(t *testing.T) {
	const mb = 1 << 20
	for live, want := range map[uint64]int{0: 400, 4 * mb: 400, 16 * mb: 200, 32 * mb: 100, 1 << 40: 100} {
		if got := percentFor(live); got != want {
			t.Errorf("%d MiB in use: %d %%, want %d", live/mb, got, want)
		}
	}
}
