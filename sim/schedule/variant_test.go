package schedule

import "testing"

func TestFlagsOfAScheduleDrawItAgain(t *testing.T) {
	for seed := range uint64(60) {
		if v := Draw(seed).Variant(); v != (Variant{}) {
			t.Errorf("seed %d needs the flags%s", seed, v.Flags())
		}
		for _, v := range []Variant{{Shares: true}, {Streams: true}, {Tokens: true}, {Guests: true},
			{Groups: true}, {Tiered: true}, {Tiered: true, Shares: true}, {Tiered: true, Availability: true},
			{Shares: true, Streams: true, Tokens: true}} {
			s := v.Draw(seed)
			if got := s.Variant(); got.Draw(seed).String() != s.String() {
				t.Errorf("seed %d%s: the flags%s draw another schedule", seed, v.Flags(), got.Flags())
			}
		}
	}
}
