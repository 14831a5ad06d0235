package table

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/olekukonko/tablewriter/pkg/twwidth"
)

type terminal struct {
	strings.Builder
	columns int
}

func (t *terminal) Columns() int { return t.columns }

func render(columns int, rows [][]string) string {
	out := &terminal{columns: columns}
	table := NewText(out)
	table.Header(rows[0])
	_ = table.Bulk(rows[1:])
	_ = table.Render()
	return out.String()
}

func TestWidestColumnWrapsFirst(t *testing.T) {
	rows := [][]string{{"id", "promise"}, {"P1", "An acknowledged record is never lost"}}
	const want = " ID  PROMISE\n P1  An acknowledged record\n     is never lost\n"
	if got := render(30, rows); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestTablesFitAndLoseNoWord(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		var all []string
		rows, columns := make([][]string, 2+random.IntN(3)), 1+random.IntN(12)
		for r := range rows {
			for range columns {
				var words []string
				for range 1 + random.IntN(6) {
					words = append(words, fmt.Sprint(strings.Repeat("李", random.IntN(4)), len(all)))
					if r > 0 { // the library respells a header
						all = append(all, words[len(words)-1])
					}
				}
				rows[r] = append(rows[r], strings.Join(words, " "))
			}
		}
		width := 50 + random.IntN(100)
		got := render(width, rows)
		for line := range strings.Lines(got) {
			if twwidth.Width(strings.TrimSuffix(line, "\n")) > width {
				t.Fatalf("wider than %d:\n%s", width, got)
			}
		}
		flat := strings.Join(strings.Fields(got), "")
		for _, word := range all {
			if !strings.Contains(flat, word) {
				t.Fatalf("%s is missing in\n%s", word, got)
			}
		}
	}
}

func TestLinksStayWholeAndEscapeSequencesStayText(t *testing.T) {
	link := "x.html#s=" + strings.Repeat("a", 200)
	got := render(80, [][]string{{"student", "link"}, {"Bo\x1b[2K", link}})
	if !strings.Contains(got, `Bo\u001b[2K  `+link) {
		t.Errorf("got %q", got)
	}
}
