package sim

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// rooms are the packages of the simulator. Each may import those before it.
var rooms = []string{
	"internal/judge", "internal/oracle", "internal/coordlog", "internal/model", "internal/sweep",
	"internal/simseam", "words", "table", "schedule", "trace", "check", "cluster", "client", "fault",
	"internal/checkers/liveness", "internal/checkers/availability", "run", "measure",
	"triage", "fuzz",
}

func TestImportsRunFromLaterRoomsToEarlierOnes(t *testing.T) {
	const prefix = "github.com/lockstep/lockstep/sim"
	for at, room := range rooms {
		files, err := filepath.Glob(room + "/*.go")
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %d files, %v", room, len(files), err)
		}
		for _, name := range files {
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
			if err != nil {
				t.Fatal(err)
			}
			for _, i := range f.Imports {
				path, _ := strconv.Unquote(i.Path.Value)
				other, isSim := strings.CutPrefix(path, prefix)
				if !isSim {
					continue
				}
				if to := slices.Index(rooms, strings.TrimPrefix(other, "/")); to < 0 || to >= at {
					t.Errorf("%s imports %s", name, path)
				}
			}
		}
	}
}
