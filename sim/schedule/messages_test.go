package schedule

import (
	"strings"
	"testing"
)

func TestAnErrorNamesTheLineOrFieldAndItsValue(t *testing.T) {
	const head = "for 5s\ntopic name=t partitions=1 rf=3 min.isr=2\n"
	for lines, want := range map[string]string{
		"group members=2":                         "need an offsets line",
		"shares members=2":                        "need an offsets line",
		"cluster threads=1":                       "need an offsets line",
		"offsets\nshares members=2 poison=-1":     "poison=-1 is negative",
		"offsets\nshares poison=abc":              `line 4: poison: "abc" is not an integer`,
		"unbounded yes":                           `unbounded: "yes" is not true or false`,
		"sentry":                                  "more partitions than brokers, as in partitions=6",
		"fault kind=lossy-link target=n1 peer=n2": "lossy-link needs a size: the percentage",
		"idle 5":                    "idle: time: missing unit",
		`variant {"shares": "yes"}`: `variant: {"shares": "yes"} is not JSON with flags`,
	} {
		if _, err := ParseSchedule(head + lines); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", lines, err, want)
		}
	}
}
