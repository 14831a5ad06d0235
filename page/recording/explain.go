package recording

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/triage"
)

// Cause is a step on the way to a violation.
type Cause struct {
	At   int64  `json:"at"` // µs
	Host string `json:"host"`
	What string `json:"what"`
	Why  string `json:"why"`
}

// explain runs the schedule again to look back from its violation. A run with a student's rule
// needs no second one: its cause is the call that went wrong.
func (r *recorder) explain() {
	if r.out.Rule == nil {
		for _, c := range triage.Explain(r.schedule, nil).Causes {
			r.out.Causes = append(r.out.Causes,
				Cause{micros(c.T) - micros(r.began), c.Node, r.onClientsClock(c.What), c.Why})
		}
	}
	r.out.Reason = r.onClientsClock(r.out.Reason)
	for i, word := range r.out.Words {
		if strings.Contains(word, " broken: ") {
			r.out.Words[i] = r.onClientsClock(word)
		}
	}
}

// instants are the times in a violation's sentences, as check.Seconds writes them.
var instants = regexp.MustCompile(`\b\d+\.\d{3} s\b`)

// onClientsClock puts the times in a sentence on the clock of all other times of a recording.
func (r *recorder) onClientsClock(text string) string {
	return instants.ReplaceAllStringFunc(text, func(at string) string {
		d, err := time.ParseDuration(strings.Replace(at, " ", "", 1))
		if err != nil {
			return at
		}
		return fmt.Sprintf("%.3f s", (d - time.Duration(r.began)).Seconds())
	})
}
