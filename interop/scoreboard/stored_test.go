package scoreboard

import (
	"flag"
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
