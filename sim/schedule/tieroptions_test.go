package schedule

import (
	"reflect"
	"strings"
	"testing"
)

func TestTieredSchedulesSurviveTextAndLinks(t *testing.T) {
	for seed := range uint64(100) {
		s := Variant{Tiered: true, Availability: seed%5 == 0}.Draw(seed)
		if err := s.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		linked, err := ParseLink(s.Link())
		if err != nil || linked.String() != s.String() || linked.Options.Tier != s.Options.Tier ||
			!reflect.DeepEqual(linked.Options.Topics, s.Options.Topics) {
			t.Fatalf("seed %d: %v: wrote\n%s\nread\n%s", seed, err, s, linked)
		}
		if s.DropTier(); s.Check() != nil || strings.Contains(s.String(), "\ntiered ") {
			t.Fatalf("seed %d without tiered storage: %v\n%s", seed, s.Check(), s)
		}
	}
}

func TestWrongTieredSettingsAreRejected(t *testing.T) {
	const topic = "topic name=t partitions=1 rf=1 min.isr=1 "
	for text, want := range map[string]string{ // order: each alone
		"tiered layout=s3":     "layout=s3 is neither local nor aiven",
		"tiered layout=":       "layout= is neither",
		"tiered rf=4":          "rf=4 is not from 1 to the number of brokers, 3",
		"tiered rf=1":          "min.isr=2 is not from 1 to rf=1",
		"tiered timeout=30ms":  "at most half of timeout=30ms",
		"tiered copy.quota=-1": "copy.quota=-1 is negative",
		topic + "tiered=true":  "need a tiered line",
		"tiered\n" + topic + "tiered=true compact=true":        "needs compact=false",
		"tiered\n" + topic + "retention=1s local.retention=2s": "local.retention=2s is above retention=1s",
		"tiered\n" + topic + "retention.bytes=1 local.bytes=2": "local.bytes=2 is above retention.bytes=1",
		"offsets tiered=true":                                  `unknown key "tiered"`,
		"fault label=a kind=kill target=all":                   `no host "all"`,
	} {
		if _, err := ParseSchedule("for 1s\n" + text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
