package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// everyCommand lists the commands and the experiments. The subcommands of ctl, class and campaign
// have the flags and the help of their command.
func everyCommand() [][]string {
	all := [][]string{{"experiment", "mutants"}}
	for _, v := range verbs() {
		all = append(all, []string{v.name})
	}
	for _, e := range allExperiments() {
		all = append(all, []string{"experiment", e.name})
	}
	return all
}

var (
	helpBeginning = regexp.MustCompile(`^[A-Z](?:.+\n)*.*[.?]\n\n((?:  lockstep .+\n)+)\nusage: `)
	shellWord     = regexp.MustCompile(`'[^']*'|\S+`)
)

func TestEveryHelpBeginsWithASentenceAndAnExampleThatParses(t *testing.T) {
	t.Setenv("COLUMNS", "80") // a wrapped example cannot be copied
	subcommands := [][]string{{"ctl", "kill"}, {"class", "grade"}, {"campaign", "work"}}
	for _, command := range append(everyCommand(), subcommands...) {
		code, help, stderr := call(append(command, "--help")...)
		found := helpBeginning.FindStringSubmatch(help)
		if code != exitOK || found == nil {
			t.Errorf("%v: exit code %d: %s%s", command, code, stderr, help)
			continue
		}
		for example := range strings.Lines(found[1]) {
			args := shellWord.FindAllString(example, -1)[1:]
			if end := slices.Index(args, "--"); end >= 0 {
				args = args[:end]
			}
			// A command reaches --help only if it accepts all flags before it.
			if code, _, stderr := call(append(args, "--help")...); code != exitOK ||
				args[0] != command[0] {
				t.Errorf("%v: exit code %d of%s%s", command, code, example, stderr)
			}
		}
	}
}

func TestHelpIsOneScreenAndHelpAllHasEveryCommand(t *testing.T) {
	t.Setenv("COLUMNS", "")
	_, first, _ := call("--help")
	if strings.Count(first, "\n") > 23 || !strings.Contains(first, "test --app") ||
		!strings.Contains(first, "lockstep help all") {
		t.Errorf("the first screen is\n%s", first)
	}
	_, all, _ := call("help", "all")
	for _, v := range verbs() {
		if !strings.Contains(all, "\n  "+v.name+" ") {
			t.Errorf("help all lacks %s", v.name)
		}
		_, want, _ := call(v.name, "--help")
		if _, got, _ := call("help", v.name); got != want {
			t.Errorf("help %s prints\n%s", v.name, got)
		}
	}
}
