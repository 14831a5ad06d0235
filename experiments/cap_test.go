package experiments

import (
	"encoding/json"
	"image"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/experiments/present"
	"github.com/lockstep/lockstep/sim"
)

func TestCapHasOnlyPartitionsWithClientsOnBothSides(t *testing.T) {
	e := capPoints()
	for _, c := range e.Cases {
		p := newPlan(e, &c, 1, "")
		for _, f := range p.Faults {
			a, b := f.Sides(&p.Options)
			if f.Kind != sim.Split || !strings.HasSuffix(strings.Join(a, ","), "p0,c0") ||
				!strings.HasSuffix(strings.Join(b, ","), "p1,c1") {
				t.Errorf("%s: %s between %v and %v", c.Name, f.Kind, a, b)
			}
		}
	}
}

// Programs select cases and columns by these names, and perhaps by their order.
func TestCapKeepsItsReleasedNames(t *testing.T) {
	text, err := json.Marshal(newTable(capPoints(), &Options{Seeds: 1}))
	var table Table
	if err != nil || json.Unmarshal(text, &table) != nil {
		t.Fatal(err)
	}
	for i, name := range []string{
		"AP: acks=1, min ISR 1, unclean", "CP: acks=all, min ISR 2, clean",
		"CP+D: the same, synced", "acks=0", "acks=1, min ISR 2, clean",
		"acks=all, min ISR 1, clean", "acks=all, min ISR 1, unclean",
		"acks=all, min ISR 3, clean", "one replica, acks=all",
	} {
		if row := table.Rows[i]; row.Case != name ||
			row.Cells[0].Column != "seconds without writes" ||
			row.Cells[1].Column != "acknowledged records lost" {
			t.Errorf("row %d is %+v", i, row)
		}
		code, out, errOut := command(capPoints(), "--schedule", "--case", name)
		if _, err := sim.ParseSchedule(out); code != present.ExitOK || err != nil {
			t.Errorf("--case %q: exit code %d, %v %s", name, code, err, errOut)
		}
	}
}

func TestEachLabelBelongsToACaseOrAColumn(t *testing.T) {
	used := map[string]bool{}
	for _, e := range All() {
		for _, c := range e.Cases {
			used[c.Name] = true
		}
		for _, c := range e.Columns {
			used[c.Name] = true
		}
	}
	for name := range labels { // order: each alone
		if !used[name] {
			t.Errorf("no experiment has %q", name)
		}
	}
}

func TestTablesFitInOnePiece(t *testing.T) {
	if testing.Short() {
		t.Skip("hundreds of runs")
	}
	for _, e := range All() {
		var b strings.Builder
		table := quick(e)
		table.Print(&b)
		for line := range strings.Lines(b.String()) {
			if len(line) > 101 {
				t.Errorf("%s: %d columns: %s", e.Name, len(line)-1, line)
			}
		}
		for _, row := range table.Rows {
			if !strings.Contains(b.String(), "\n "+row.Label+"  ") {
				t.Errorf("%s: the label %q is broken:\n%s", e.Name, row.Label, &b)
			}
		}
	}
}

var svgLabel = regexp.MustCompile(`<text x="(\d+)" y="(\d+)" font-size="12" ` +
	`text-anchor="(start|end)" fill="` + black + `">([^<]*)`)

func TestLabelsOfPointsDoNotOverlap(t *testing.T) {
	if testing.Short() {
		t.Skip("dozens of runs")
	}
	for _, e := range []*Experiment{capPoints(), durability()} {
		var b strings.Builder
		if err := quick(e).WriteSVG(&b); err != nil {
			t.Fatal(err)
		}
		var boxes []image.Rectangle
		for _, m := range svgLabel.FindAllStringSubmatch(b.String(), -1) {
			x, _ := strconv.Atoi(m[1])
			y, _ := strconv.Atoi(m[2])
			if x > plotLeft+plotWidth+2*margin {
				continue // the label of a bar
			}
			width := letter * len(m[4])
			if m[3] == "end" {
				width = -width
			}
			box := image.Rect(x, y-11, x+width, y)
			for _, other := range boxes {
				if box.Overlaps(other) {
					t.Errorf("%s: %q overlaps another label", e.Name, m[4])
				}
			}
			boxes = append(boxes, box)
		}
		if len(boxes) != len(e.Cases) {
			t.Errorf("%s: %d labels for %d cases", e.Name, len(boxes), len(e.Cases))
		}
	}
}
