package scoreboard

import (
	"flag"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

var update = flag.Bool("update", false, "render docs/clients.md from its record")

func TestPageMatchesItsRecord(t *testing.T) {
	var r Summary
	if err := recorded.Read("../../docs/records/clients.json", &r); err != nil {
		t.Fatal(err)
	}
	if err := recorded.Read("../../docs/records/client-sweep.json", &r.Sweeps); err != nil {
		t.Fatal(err)
	}
	if err := recorded.CheckPage("../../docs/clients.md", r.Page(), *update); err != nil {
		t.Error(err)
	}
}

func TestPageExplainsEachFailureOfTheSweep(t *testing.T) {
	var sweeps []Sweep
	if err := recorded.Read("../../docs/records/client-sweep.json", &sweeps); err != nil {
		t.Fatal(err)
	}
	for _, s := range sweeps {
		for _, f := range s.Failures {
			mention := f.Point
			if f.KnownBug.Name != "" { // the table links to this heading
				mention = "\n### " + f.KnownBug.Name + "\n"
			}
			if !strings.Contains(pageSweep, mention) {
				t.Errorf("%s %s: sweep.txt lacks %q", s.Client, s.Role, mention)
			}
		}
	}
}
