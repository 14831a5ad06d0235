package cli

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

var update = flag.Bool("update", false, "rewrite the generated parts of docs/")

// requireGenerated compares the part of a page between two markers with what the program prints.
// The first marker is part of it; the second one may be the end of the page.
func requireGenerated(t *testing.T, page, from, to, want string) {
	t.Helper()
	name := "../../docs/" + page
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, isFound := strings.Cut(string(text), from)
	if !isFound {
		t.Fatalf("%s has no %q", page, from)
	}
	got, after := rest, ""
	if end := strings.Index(rest, to); end >= 0 {
		got, after = rest[:end], rest[end:]
	}
	switch {
	case strings.TrimSuffix(got, "\n") == want:
	case *update:
		updated := strings.TrimSuffix(before+from+want+after, "\n") + "\n"
		if err := os.WriteFile(name, []byte(updated), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is outdated after %q: go test ./sim/cli -run Docs -update", page, from)
	}
}

func TestDocsListEveryChecker(t *testing.T) {
	var tables strings.Builder
	rows := judge.Rows()
	for _, family := range judge.Families() {
		fmt.Fprintf(&tables, "\n\n### %s\n\n| Id | Guarantee | Promises |\n|---|---|---|",
			family.Name)
		for _, id := range family.Checkers {
			c := rows[id]
			if c.Name == "" || c.Title == "" || c.Promises == "" || c.Compares == "" {
				t.Errorf("incomplete row in the table of checkers: %+v", c)
			}
			fmt.Fprintf(&tables, "\n| %s | %s | %s |", c.Name, c.Title, c.Promises)
		}
	}
	requireGenerated(t, "checkers.md", "what each checker compares.", "\n\n## ", tables.String())
}

func TestDocsListEveryPromise(t *testing.T) {
	var rows, limits strings.Builder
	for _, p := range sim.Promises() {
		fmt.Fprintf(&rows, "\n| %s | %s | %s |", p.ID, p.With, p.Holds)
		limits.WriteString(sentenceRows(p.ID, p.Limits))
	}
	requireGenerated(t, "simulator.md", "| Guarantee |\n|---|---|---|", "\n\n", rows.String())
	requireGenerated(t, "simulator.md", "Its limits |\n|---|---|", "\n\n", limits.String())
}

// sentenceRows returns a table row for each sentence of a promise's text.
func sentenceRows(id, text string) string {
	if text == "" {
		return ""
	}
	return "\n| " + id + " | " + strings.ReplaceAll(text, ". ", ". |\n| | ") + " |"
}

func TestDocsListEveryCommand(t *testing.T) {
	var rows strings.Builder
	for _, v := range verbs() {
		usage := strings.TrimSpace("lockstep " + v.name + " " + v.args)
		fmt.Fprintf(&rows, "\n| `%s` | %s |", strings.ReplaceAll(usage, "|", `\|`), v.doc)
	}
	requireGenerated(t, "simulator.md", "Purpose |\n|---|---|", "\n\n", rows.String())
}

func TestDocsListEveryKindOfFault(t *testing.T) {
	var rows strings.Builder
	for _, k := range sim.Kinds() {
		row := k.Row()
		fmt.Fprintf(&rows, "\n| `%s` | %s | %s | %s |", k, row.On, row.Does, row.Size)
	}
	requireGenerated(t, "schedules.md", "Size |\n|---|---|---|---|", "\n\n", rows.String())
}

func TestDocsShowTheExampleChecker(t *testing.T) {
	source, err := os.ReadFile("../../examples/checker/main.go")
	if err != nil {
		t.Fatal(err)
	}
	_, code, _ := strings.Cut(string(source), "\n)\n\n") // after the imports
	requireGenerated(t, "checkers.md", "```go", "\n```", "\n"+strings.TrimSpace(code))
}

func TestDocsListEveryKindOfSeed(t *testing.T) {
	var rows strings.Builder
	for _, k := range (sim.Variant{}).SeedKinds() {
		fmt.Fprintf(&rows, "\n| `%s` | %d %% | %s |", k.Name, k.Share, k.Has)
	}
	requireGenerated(t, "campaigns.md", "Its seeds have |\n|---|---|---|", "\n\n", rows.String())
}

func TestDocsDefineTheDefaultsAndWhatOthersGiveUp(t *testing.T) {
	text := " " + judge.Defaults + ".\n\n" + judge.DefaultGuarantee +
		"\n\n| | What can happen with other settings |\n|---|---|"
	for _, p := range sim.Promises() {
		text += sentenceRows(p.ID, p.Unsafe)
	}
	requireGenerated(t, "simulator.md", "*The defaults* are:", "\n\nMost seeds have them", text)
}
