package outage

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

func at(seconds time.Duration) scheduler.Instant { return scheduler.Instant(seconds * time.Second) }

func TestMeasureFindsTheLongestOutageAndFlapping(t *testing.T) {
	window := Window{From: at(10), To: at(50), Goal: 10 * time.Second, Timeout: time.Second}
	wait := func(lane string, from, to time.Duration) Wait {
		return Wait{Operation: Write, Lane: lane, From: at(from), To: at(to)}
	}
	for _, c := range []struct {
		name    string
		waits   []Wait
		longest time.Duration
		lasts   bool
		flaps   int
	}{
		{"outside the failure", []Wait{wait("a", 1, 9), wait("a", 51, 60)}, 0, false, 0},
		{"begun before it", []Wait{wait("a", 5, 13)}, 3, false, 0},
		{"one in each lane", []Wait{wait("a", 10, 13), wait("b", 11, 15)}, 4, false, 0},
		{"two in one lane", []Wait{wait("a", 10, 13), wait("a", 14, 16)}, 3, false, 1},
		{"after the goal", []Wait{wait("a", 21, 23)}, 2, false, 1},
		{"a short wait after the goal", []Wait{wait("a", 21, 22)}, 1, false, 0},
		{"ended by the heal", []Wait{wait("a", 10, 55)}, 40, true, 0},
		{"never ended", []Wait{wait("a", 10, 0)}, 40, true, 0},
	} {
		all := Measure(c.waits, window)
		if want := (Outage{Write, c.longest * time.Second, c.lasts, c.flaps}); all[0] != want {
			t.Errorf("%s: %+v, want %+v", c.name, all[0], want)
		}
		if all[1] != (Outage{Operation: LargeWrite}) {
			t.Errorf("%s: another operation has %+v", c.name, all[1])
		}
	}
}
