package config

import (
	"strings"
	"testing"
	"time"
)

func TestATimeoutThatIsSetWinsOverTheDefaultSilence(t *testing.T) {
	const session = "broker.session.timeout.ms=20000"
	for settings, want := range map[string]time.Duration{ // order: each alone
		"":                                   2 * time.Second,
		session:                              0,
		session + " " + KeySilence + "=3000": 3 * time.Second,
		KeySilence + "=0":                    0,
		KeySilence + "=10":                   time.Second,
		KeyFastFailover + "=false":           0,
	} {
		var props []Property
		for _, setting := range strings.Fields(settings) {
			key, value, _ := strings.Cut(setting, "=")
			props = append(props, Property{Key: key, Value: value})
		}
		c, warnings, err := Parse(props)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.SilentFence(); got != want {
			t.Errorf("%q: %s, want %s", settings, got, want)
		}
		isRaised := strings.Contains(strings.Join(warnings, " "), "is raised to the minimum, 1000")
		if isRaised != (want == leastSilence) {
			t.Errorf("%q: warnings %q", settings, warnings)
		}
	}
}
