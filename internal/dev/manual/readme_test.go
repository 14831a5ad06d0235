package manual

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// step is a command of the README, and the lines that it shows below the command.
type step struct {
	command string
	output  []string
}

// parseSteps returns the indented lines that start with "$ ", without their comments.
func parseSteps(page string) (steps []step) {
	for line := range strings.Lines(page) {
		text, isCode := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "    ")
		if command, isCommand := strings.CutPrefix(text, "$ "); isCode && isCommand {
			command, _, _ = strings.Cut(command, " #")
			steps = append(steps, step{command: strings.TrimSpace(command)})
		} else if isCode && len(steps) > 0 {
			steps[len(steps)-1].output = append(steps[len(steps)-1].output, text)
		}
	}
	return steps
}

// missingLine returns the first expected line that the output lacks, or "". The lines must come in
// order. "…" stands for any text, and runs of spaces are equal.
func missingLine(output string, expected []string) string {
	lines := strings.Split(output, "\n")
	for _, want := range expected {
		pattern := regexp.QuoteMeta(strings.Join(strings.Fields(want), " "))
		pattern = strings.NewReplacer(" …", ".*", "… ", ".*", "…", ".*").Replace(pattern)
		matcher := regexp.MustCompile("^" + pattern + "$")
		at := slices.IndexFunc(lines, func(line string) bool {
			return matcher.MatchString(strings.Join(strings.Fields(line), " "))
		})
		if at < 0 {
			return want
		}
		lines = lines[at:]
	}
	return ""
}

func TestMissingLinesAreFound(t *testing.T) {
	const output = "a  b c\nd\n"
	for want, expected := range map[string][]string{
		"": {"a … c", "…", "d"}, "a b": {"a b"}, "a …": {"d", "a …"},
	} {
		if got := missingLine(output, expected); got != want {
			t.Errorf("%q: missing %q, want %q", expected, got, want)
		}
	}
}

// The commands run in order in one shell session, on free ports and with fewer seeds.
func TestReadmeCommandsWork(t *testing.T) {
	steps := parseSteps(read(t, "README.md"))
	if len(steps) == 0 {
		t.Fatal("README.md has no commands")
	}
	s := newSession(t)
	for _, step := range steps {
		t.Run(step.command, func(t *testing.T) {
			expected := make([]string, len(step.output))
			for i, line := range step.output {
				expected[i] = s.ports.Replace(line)
			}
			output := s.run(t, step.command)
			if line := missingLine(output, expected); line != "" {
				t.Errorf("the output lacks the README's line %q:\n%s", line, output)
			}
		})
	}
	t.Run("versions", func(t *testing.T) { checkVersions(t, s) })
}

func TestMakeTargetsOfTheManualExist(t *testing.T) {
	mention := regexp.MustCompile("(?:`|\\$ )make ([a-z-]+)")
	makefile := read(t, "Makefile")
	for _, name := range append(docsPages(t), "README.md", "CONTRIBUTING.md") {
		for _, m := range mention.FindAllStringSubmatch(read(t, name), -1) {
			if !strings.Contains(makefile, "\n"+m[1]+":") {
				t.Errorf("%s: the Makefile has no target %s", name, m[1])
			}
		}
	}
}
