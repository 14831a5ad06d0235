package config

import (
	"slices"
	"testing"
)

func TestLinesThatAreMisreadAreNamed(t *testing.T) {
	for text, says := range map[string][]string{ // order: each alone
		"log.dirs=/a # the large disk": {"server.properties:1: the value of log.dirs includes the # and the text after it; a comment needs a line of its own"},
		"broker.rack=a\t# by the door": {"server.properties:1: the value of broker.rack includes the # and the text after it; a comment needs a line of its own"},
		"log.dirs=/a\n\nlog.dirs=/b":   {"server.properties:3: log.dirs is also set in line 1; line 3 takes effect"},
		"log.dirs=/a\nlog.dirs=/a":     nil,
		"log.dirs=/a#1":                nil,
		"ssl.key.password=a #1":        nil,
	} {
		if _, warnings, err := parse(t, text); err != nil || !slices.Equal(warnings, says) {
			t.Errorf("%q: %v, %q", text, err, warnings)
		}
	}
	overridden := []Property{{"log.dirs", "/a", "server.properties:1"}, {"log.dirs", "/b", "--set"}, {"log.dirs", "/c", "other.properties:4"}}
	if _, warnings, err := Parse(overridden); err != nil || len(warnings) > 0 {
		t.Errorf("an override: %v, %q", err, warnings)
	}
}
