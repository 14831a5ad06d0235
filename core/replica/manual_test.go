package replica

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// shownTable returns the first columns of the rows of a table in the manual, without empty cells.
func shownTable(t *testing.T, header string, columns int) (rows []string) {
	page, err := os.ReadFile("../../docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n"+header)
	table, _, _ = strings.Cut(table, "\n\n")
	for line := range strings.Lines(table) {
		if strings.HasPrefix(line, "| `") {
			cells := strings.Split(strings.ReplaceAll(line, "`", ""), "|")[1 : 1+columns]
			rows = append(rows, strings.Join(strings.Fields(strings.Join(cells, " ")), " "))
		}
	}
	return rows
}

func TestManualShowsTheTransitions(t *testing.T) {
	var want []string
	for _, r := range roles {
		var next []string
		for _, role := range r.next {
			next = append(next, role.String())
		}
		want = append(want, strings.TrimSpace(r.name+" "+strings.Join(next, ", ")))
	}
	if got := shownTable(t, "| Role | May become |", 2); !slices.Equal(got, want) {
		t.Errorf("docs/architecture.md shows\n%q\nwant\n%q", got, want)
	}
}

func TestManualShowsTheReactions(t *testing.T) {
	word := map[bool]string{true: "yes", false: "no"}
	when := [...]string{
		always: "yes", ifKept: "if the controller says so", ifAlone: "if alone in the ISR",
	}
	var want []string
	for _, r := range reactions {
		row := fmt.Sprintln(r.name, when[r.serves], word[r.fetches], r.resignsBy)
		want = append(want, strings.TrimSpace(row))
	}
	got := shownTable(t, "| Impairment | Leader serves | Broker fetches | Resigns by |", 4)
	if !slices.Equal(got, want) {
		t.Errorf("docs/architecture.md shows\n%q\nwant\n%q", got, want)
	}
}
