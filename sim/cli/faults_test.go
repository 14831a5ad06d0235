package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
)

func TestFaultsInJSONHaveTheKindsForClients(t *testing.T) {
	_, out, _ := call("faults", "--json")
	var rows []struct {
		Name, Does, Target string
		ClientsOnly        bool
	}
	if err := json.Unmarshal([]byte(out), &rows); err != nil {
		t.Fatal(err)
	}
	if want := len(sim.Kinds()) + len(serve.ClientKinds); len(rows) != want {
		t.Errorf("%d rows, want %d", len(rows), want)
	}
	for _, row := range rows {
		_, err := sim.ParseKind(row.Name)
		if row.Does == "" || row.Target == "" || row.ClientsOnly != (err != nil) {
			t.Errorf("%+v; as a schedule's kind: %v", row, err)
		}
	}
}

func TestRegressionFileInPlaceOfARecordingNamesItsCommand(t *testing.T) {
	name := filepath.Join(t.TempDir(), "kill.faults")
	text := "seed 1\nruns 2\nat Produce 1 fault kind=kill for=1s target=receiver\n"
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"explain", "replay"} {
		code, _, message := call(command, name)
		if code != 2 || !strings.Contains(message, "lockstep test --replay") {
			t.Errorf("%s: exit code %d: %s", command, code, message)
		}
	}
}
