package lab

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep/lockstep/internal/base/sandbox"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
)

// reasons maps a regular expression to the reason why its matches are exempt from a test.
type reasons map[string]string

// find returns the patterns that match a text.
func (r reasons) find(text string) (patterns []string) {
	for pattern := range r { // order: callers use a set
		if regexp.MustCompile(pattern).MatchString(text) {
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}

// coverage has the classes of a rule's arguments, and the scenes that reach them.
type coverage struct {
	*model
	lab        *Lab
	classifier *sandbox.Program
	classes    map[string]string   // by arguments; a cache
	examples   map[string][]string // arguments, by class
	reachedBy  map[string]string   // by class: the first right answer that reaches it
	scenes     map[string][]scene  // by class: where that answer reaches it
}

var coverages sync.Map // by model: several tests need them

func coverageOf(t *testing.T, m *model) *coverage {
	if c, ok := coverages.Load(m); ok {
		return c.(*coverage)
	}
	c := &coverage{
		model: m, lab: Find(m.lab), classifier: compile(t, answer(t, m.lab+"/classes")),
		classes: map[string]string{}, examples: map[string][]string{},
		reachedBy: map[string]string{}, scenes: map[string][]scene{},
	}
	for _, args := range m.arguments() {
		class := c.classOf(t, args)
		c.examples[class] = append(c.examples[class], args)
	}
	for _, name := range m.right {
		code := answer(t, m.lab+"/"+name)
		for _, sc := range c.lab.scenes {
			for class := range c.classesIn(t, sc, code) { // order: each class alone
				if by := c.reachedBy[class]; by == "" || by == code {
					c.reachedBy[class], c.scenes[class] = code, append(c.scenes[class], sc)
				}
			}
		}
	}
	coverages.Store(m, c)
	return c
}

func compile(t *testing.T, code string) *sandbox.Program {
	t.Helper()
	p, err := sandbox.Compile(code)
	if err != nil {
		t.Fatalf("%v\n%s", err, code)
	}
	return p
}

func (c *coverage) classOf(t *testing.T, args string) string {
	if c.classes[args] == "" {
		out := c.classifier.Call("class_of", []byte(args))
		if out.Error != nil {
			t.Fatalf("class of %s: %v", args, out.Error)
		}
		c.classes[args] = strings.Trim(out.Text, `"`)
	}
	return c.classes[args]
}

// world is shared by the runs of these tests, which saves its allocations.
var world = virtual.New(0)

// classesIn runs a scene with a right answer, and returns the classes of its calls.
func (c *coverage) classesIn(t *testing.T, sc scene, code string) map[string]bool {
	classes := map[string]bool{}
	called := func(call *run.RuleCall) {
		var args []string
		for _, a := range call.Args {
			args = append(args, string(a.Value))
		}
		classes[c.classOf(t, "["+strings.Join(args, ",")+"]")] = true
	}
	r := run.Run(c.lab.withRule(sc.schedule, 0, code), run.RunOptions{World: world, Called: called})
	if failureOf(r) != "" {
		t.Errorf("%s\n%s", r.Reason(), r.Schedule.Short())
	}
	return classes
}

func (c *coverage) reached() []string { return slices.Sorted(maps.Keys(c.scenes)) }

func TestEachReachableClassOfArgumentsHasAScene(t *testing.T) {
	for _, m := range models {
		t.Run(m.lab, func(t *testing.T) {
			c := coverageOf(t, m)
			for _, class := range c.reached() {
				if len(c.examples[class]) == 0 {
					t.Errorf("the enumeration lacks the class %q", class)
				}
			}
			for _, class := range slices.Sorted(maps.Keys(c.examples)) {
				switch why := m.unreachable.find(class); {
				case len(c.scenes[class]) == 0 && why == nil:
					t.Errorf("the class %q has no scene, and no reason to be unreachable", class)
				case len(c.scenes[class]) > 0 && why != nil:
					t.Errorf("%q reaches %q, although %s", c.scenes[class][0].title, class,
						m.unreachable[why[0]])
				}
			}
			t.Logf("%d classes, %d reached in %d runs",
				len(c.examples), len(c.scenes), len(c.lab.scenes))
		})
	}
}

func TestRandomFaultsReachNoClassWithoutAScene(t *testing.T) {
	for _, m := range models {
		c := coverageOf(t, m)
		for seed := range uint64(*seeds / 4) {
			sc, name := c.lab.draw(1000+seed), m.right[int(seed)%len(m.right)]
			for class := range c.classesIn(t, sc, answer(t, m.lab+"/"+name)) { // order: each alone
				if len(c.scenes[class]) == 0 {
					t.Errorf("%s/%s reaches %q: %s",
						m.lab, name, class, describe(sc.schedule.Faults))
				}
			}
		}
	}
}

// product returns a text for each way to fill the verbs of format with one of their choices.
func product(format string, choices ...[]any) []string {
	tuples := [][]any{nil}
	for _, values := range choices {
		var longer [][]any
		for _, tuple := range tuples {
			for _, v := range values {
				longer = append(longer, append(slices.Clone(tuple), v))
			}
		}
		tuples = longer
	}
	var texts []string
	for _, tuple := range tuples {
		texts = append(texts, fmt.Sprintf(format, tuple...))
	}
	return texts
}
