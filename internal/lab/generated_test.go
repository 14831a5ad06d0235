package lab

import (
	"flag"
	"fmt"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/run"
)

var runsSafe = flag.Bool("safe", false, "also run the generated answers that a reason calls safe")

// tally counts the generated answers of one test, and checks that each reason is needed.
type tally struct {
	t                       *testing.T
	lab                     *Lab
	safe                    reasons
	used                    map[string]bool
	refused, equal, excused int
	// lastRefusal has, by title, when each scene last refused an answer. Similar answers follow
	// each other, so trying the latest scene first saves runs.
	lastRefusal map[string]int
}

func newTally(t *testing.T, l *Lab, safe reasons) *tally {
	y := &tally{t: t, lab: l, safe: safe, used: map[string]bool{}, lastRefusal: map[string]int{}}
	t.Cleanup(func() {
		for pattern := range safe { // order: each alone
			if !y.used[pattern] {
				t.Errorf("no answer needs the reason for %q", pattern)
			}
		}
		t.Logf("%d refused, %d equal to the right answer, %d safe", y.refused, y.equal, y.excused)
	})
	return y
}

// check requires that one of the scenes refuses an answer, or else that it has a reason to be safe.
func (y *tally) check(name, code string, scenes []scene) {
	compile(y.t, code)
	patterns := y.safe.find(name)
	for _, pattern := range patterns {
		y.used[pattern] = true
	}
	scenes = slices.SortedStableFunc(slices.Values(scenes), func(a, b scene) int {
		return y.lastRefusal[b.title] - y.lastRefusal[a.title]
	})
	refuses := func(sc scene) bool { return y.refuses(sc, code) }
	switch {
	case patterns != nil:
		if y.excused++; *runsSafe && slices.ContainsFunc(scenes, refuses) {
			y.t.Errorf("%s is refused, although %s", name, y.safe[patterns[0]])
		}
	case slices.ContainsFunc(scenes, refuses):
		y.refused++
	default:
		y.t.Errorf("%s passes, and no reason says that it is safe", name)
	}
}

// refuses reports whether a rule fails a scene. In the open lab, a lost record counts too.
func (y *tally) refuses(sc scene, code string) bool {
	r := run.Run(y.lab.withRule(sc.schedule, 0, code), run.RunOptions{World: world})
	if r.Verdict() == run.Broken {
		y.t.Errorf("%s: %s\n%s", sc.title, r.Bug, code)
	}
	if failureOf(r) == "" && r.Rule.Lost == nil {
		return false
	}
	y.lastRefusal[sc.title] = y.refused + 1
	return true
}

// differences returns those of the classes in which two answers have different results.
func (c *coverage) differences(t *testing.T, a, b string, classes ...string) []string {
	first, second := compile(t, a), compile(t, b)
	differs := func(args string) bool {
		function := c.lab.Functions[0]
		return first.Call(function, []byte(args)).Text != second.Call(function, []byte(args)).Text
	}
	return slices.DeleteFunc(classes, func(class string) bool {
		return !slices.ContainsFunc(c.examples[class], differs)
	})
}

// deviate returns the right answer with another result for exactly one class.
func (c *coverage) deviate(t *testing.T, class, result string) string {
	function := c.lab.Functions[0]
	right := strings.Replace(c.reachedBy[class], "def "+function, "def right_rule", 1)
	return answer(t, c.lab.ID+"/classes") + right + fmt.Sprintf(`
def %[1]s(%[2]s):
    right = right_rule(%[2]s)
    return (%[3]s) if class_of(%[2]s) == %[4]q else right
`, function, c.parameters, c.results[result], class)
}

func TestOtherResultForOneClassIsRefusedOrSafe(t *testing.T) {
	for _, m := range models {
		t.Run(m.lab, func(t *testing.T) {
			c := coverageOf(t, m)
			y := newTally(t, c.lab, m.safeResults)
			for _, class := range c.reached() {
				for _, result := range slices.Sorted(maps.Keys(m.results)) {
					code := c.deviate(t, class, result)
					if len(c.differences(t, code, c.reachedBy[class], class)) == 0 {
						y.equal++
						continue
					}
					y.check(class+": "+result, code, c.scenes[class])
				}
			}
		})
	}
}

// edits are the slips that mutations make: each has a pattern, and then its replacements.
var edits = [][]string{
	{`\bmin\(`, "max("},
	{` < `, " <= ", " > "},
	{` <= `, " < ", " == ", " >= "},
	{` >= `, " > ", " == ", " <= "},
	{` and `, " or "},
	{` or `, " and "},
	{`\[-1\]`, "[0]"},
	{`else 0`, "else log.end_offset"},
	{`\b[fr]\.(alive|in_isr|in_elr)`, "True", "False", "(not $0)"},
	{`\w+\.(end_offset|high_watermark|last_epoch|epoch)\b`, "($0 + 1)", "($0 - 1)", "0"},
	{`(leader|log)\.high_watermark`, "$1.end_offset"},
	{`\be\.end_offset`, "e.start_offset"},
	{`\b(candidate|own)\.(\w+)`, "candidate.$2", "own.$2"},
}

// mutations returns each text that differs from code by one edit, after its changed line.
func mutations(code string) iter.Seq2[string, string] {
	all := map[string]string{}
	for _, edit := range edits {
		pattern := regexp.MustCompile(edit[0])
		for _, at := range pattern.FindAllStringSubmatchIndex(code, -1) {
			for _, template := range edit[1:] {
				changed := string(pattern.ExpandString([]byte(code[:at[0]]), template, code, at))
				start := strings.LastIndex(changed, "\n") + 1
				changed += code[at[1]:]
				if line, _, _ := strings.Cut(changed[start:], "\n"); changed != code {
					all[strings.TrimSpace(line)] = changed
				}
			}
		}
	}
	return func(yield func(line, code string) bool) {
		for _, line := range slices.Sorted(maps.Keys(all)) {
			if !yield(line, all[line]) {
				return
			}
		}
	}
}

func TestMutationOfARightAnswerIsRefusedOrSafe(t *testing.T) {
	for _, m := range models {
		t.Run(m.lab, func(t *testing.T) {
			c, right := coverageOf(t, m), answer(t, m.lab+"/"+m.right[0])
			y := newTally(t, c.lab, m.safeMutations)
			for line, code := range mutations(right) {
				if len(c.differences(t, code, right, c.reached()...)) == 0 {
					y.equal++
					continue
				}
				y.check(line, code, c.lab.scenes)
			}
		})
	}
}

// The open lab refuses no loss, but it must not report a rule that can lose records as lossless.
func TestMutationOfTheConsistentAnswerShowsItsCostOrIsSafe(t *testing.T) {
	l := Find("cap")
	y := newTally(t, l, safeInTheOpenLab)
	for line, code := range mutations(answer(t, "5-cap/right-consistent")) {
		y.check(line, code, l.scenes)
	}
}
