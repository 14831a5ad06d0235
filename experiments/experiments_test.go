package experiments

import (
	"bytes"
	"encoding/xml"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/mutant"
)

// The collector takes a third of the time if it is let.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	os.Exit(m.Run())
}

var played = map[string]*Table{}

// quick is an experiment with few seeds, which tests share.
func quick(e *Experiment) *Table {
	seeds := e.Quick
	if seeds == 0 {
		seeds = 4
	}
	if played[e.Name] == nil {
		played[e.Name] = e.Play(Options{From: 1, Seeds: seeds, Workers: runtime.NumCPU()})
	}
	return played[e.Name]
}

func TestEachExperimentHasItsShape(t *testing.T) {
	if testing.Short() {
		t.Skip("hundreds of runs")
	}
	for _, e := range All() {
		t.Run(e.Name, func(t *testing.T) {
			if table := quick(e); !table.Holds() {
				var b bytes.Buffer
				table.Print(&b)
				t.Errorf("\n%s", b.String())
			}
		})
	}
}

// A table in which all cases are the same refutes something of each experiment: no shape is empty
// words.
func TestEachShapeCanBeRefuted(t *testing.T) {
	for _, e := range All() {
		refuted := false
		for _, value := range []float64{0, 1e6} {
			table := newTable(e, &Options{Seeds: 1})
			for _, row := range table.Rows {
				for i := range row.Cells {
					row.Cells[i].Value = value
				}
			}
			table.judge()
			refuted = refuted || !table.Holds()
		}
		if !refuted || len(e.Shape) == 0 {
			t.Errorf("%s: nothing refutes its shape", e.Name)
		}
	}
}

func TestEachExperimentNamesABugOfTheBank(t *testing.T) {
	bank, err := mutant.Load("../sim/mutant")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range All() {
		if chosen, err := mutant.Select(bank, []string{e.Mutant}, ""); err != nil || len(chosen) != 1 {
			t.Errorf("%s names %q: %v", e.Name, e.Mutant, err)
		}
	}
}

func TestSchedulesOfExperimentsReplay(t *testing.T) {
	names := map[string]bool{}
	for _, e := range All() {
		if names[e.Name] {
			t.Errorf("two experiments have the name %s", e.Name)
		}
		names[e.Name] = true
		for i := range e.Cases {
			s := newPlan(e, &e.Cases[i], 7, "").Schedule
			if again, err := sim.ParseSchedule(s.String()); err != nil ||
				again.String() != s.String() {
				t.Errorf("%s, %s: %v", e.Name, e.Cases[i].Name, err)
			}
		}
	}
}

func TestPicturesAreXMLAndNameEachCase(t *testing.T) {
	for _, e := range All() {
		table := newTable(e, &Options{Seeds: 1})
		var b strings.Builder
		if err := table.WriteSVG(&b); err != nil {
			t.Fatal(err)
		}
		text := ""
		for d := xml.NewDecoder(strings.NewReader(b.String())); ; {
			token, err := d.Token()
			if err == io.EOF {
				break
			}
			if err != nil {
				t.Fatalf("%s: %v", e.Name, err)
			}
			if chars, ok := token.(xml.CharData); ok {
				text += string(chars)
			}
		}
		for _, row := range table.Rows {
			if !strings.Contains(text, row.Label) || !strings.Contains(text, row.Scenario) {
				t.Errorf("%s: no %q", e.Name, row.Case)
			}
		}
	}
}

func TestWorkersChangeNothing(t *testing.T) {
	table := func(workers int) string {
		var b strings.Builder
		table := acksLevels().Play(Options{From: 1, Seeds: 3, Workers: workers})
		table.WallSeconds = 0
		table.Print(&b)
		return b.String()
	}
	if one, three := table(1), table(3); one != three {
		t.Errorf("with one worker\n%s\nwith three\n%s", one, three)
	}
}

func TestInterruptedExperimentDecidesNothing(t *testing.T) {
	var b strings.Builder
	o := Options{From: 1, Seeds: 30, Workers: 1, Interrupted: func() bool { return true }}
	Find("cap").Play(o).Print(&b)
	if text := b.String(); !strings.Contains(text, "Interrupted after 0 of 30 seeds") ||
		strings.Contains(text, "REFUTED") || strings.Contains(text, "holds:") {
		t.Error(text)
	}
}
