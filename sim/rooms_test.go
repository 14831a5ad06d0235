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
	"internal/harm",
	"internal/judge", "internal/oracle", "internal/coordlog", "internal/model", "internal/sweep",
	"internal/simseam", "internal/inspect", "internal/logmodel",
	"internal/checkers/replication", "internal/checkers/elections", "internal/checkers/quorum",
	"internal/checkers/localstorage", "internal/checkers/compaction", "internal/checkers/tiered",
	"internal/checkers/idempotence", "internal/checkers/transactions",
	"internal/checkers/coordinators", "internal/checkers/groups", "internal/checkers/shares",
	"internal/checkers/history", "internal/checkers/responses", "internal/checkers/derived",
	"internal/checkers/backup", "internal/checkers/admin", "internal/checkers/health",
	"internal/checkers/controller", "internal/checkers/txncoordinator", "internal/checkers/rest",
	"internal/outage", "words", "table", "internal/settings",
	"schedule", "trace", "check", "cluster", "internal/crashpoint", "client",
	"internal/checkers/repair", "internal/stale", "fault",
	"internal/checkers/liveness", "internal/checkers/availability", "internal/checkers/causes",
	"internal/labrule",
	"run", "measure",
	"internal/halt", "internal/exchange", "internal/explore", "internal/otherseeds", "triage", "fuzz",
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
