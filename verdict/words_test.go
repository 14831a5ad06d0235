package verdict

import "testing"

func TestAnOutageFollowsItsVerb(t *testing.T) {
	for phrase, want := range map[string]string{
		"3 s": "for 3 s", "until it is back": "until it is back",
	} {
		if got := howLong(phrase); got != want {
			t.Errorf("writes stop %s, want %s", got, want)
		}
	}
}
