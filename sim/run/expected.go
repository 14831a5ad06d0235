package run

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/sim/schedule"
)

// Expected is how the run ended, in the words of a schedule's last lines.
func (r *Result) Expected() schedule.Expected {
	e := schedule.Expected{Digest: fmt.Sprintf("%016x", r.Digest), Outcome: r.Verdict().String()}
	if len(r.Violations) > 0 {
		e.Outcome = r.Violations[0].Promise
	}
	return e
}

// longestLink is what a terminal and a mail can bear, in bytes. A recording of live clients may need
// far more: the page opens its file.
const longestLink = 16 << 10

// Link shows the run in a page, with the build and the digest that it ended with. It is empty if the
// schedule is too long for a link, or has custom checkers, which the page cannot run.
func (r *Result) Link(page string) string {
	if len(r.Schedule.Checkers) > 0 {
		return ""
	}
	told := *r.Schedule
	told.Build, told.Expected = schedule.Build(), r.Expected()
	link := told.Link()
	if len(link) > longestLink {
		return ""
	}
	return page + link
}

// Surprise says how the run ended otherwise than its schedule expects; empty if it did not, or nothing is expected.
func (r *Result) Surprise() string {
	said, is := r.Schedule.Expected, r.Expected()
	var differs []string
	if said.Outcome != "" && said.Outcome != is.Outcome {
		differs = append(differs, fmt.Sprintf("the schedule expects %s, not %s", said.Outcome, is.Outcome))
	}
	if said.Digest != "" && said.Digest != is.Digest {
		differs = append(differs, otherDigest(said.Digest, r.Schedule.Build))
	}
	return strings.Join(differs, "; ")
}

// otherDigest describes a digest that a run has not repeated. Builds that do not know their commit
// have one name, so an equal name does not prove equal code.
func otherDigest(digest, build string) string {
	if build == "" || build == schedule.Build() {
		return fmt.Sprintf("it had digest %s; the schedule or the program has changed since", digest)
	}
	return fmt.Sprintf("it had digest %s with build %s; this is build %s",
		digest, build, schedule.Build())
}
