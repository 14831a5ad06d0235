package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
)

func TestHelpAndReportsFitTheTerminal(t *testing.T) {
	t.Setenv("COLUMNS", "80")
	file := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(file, []byte("zookeeper.connect=zk:2181\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	calls := [][]string{{"--help"}, {"check", file}}
	names := slices.Collect(maps.Keys(commands))
	for _, name := range slices.AppendSeq(names, maps.Keys(kafkatools.Commands())) {
		calls = append(calls, []string{name, "--help"})
	}
	for name := range standbyCommands() { // order: each alone
		calls = append(calls, []string{"standby", name, "--help"})
	}
	for _, args := range calls {
		var out strings.Builder
		if run(args, &out, &out); out.Len() == 0 {
			t.Errorf("%v printed nothing", args)
		}
		for line := range strings.SplitSeq(out.String(), "\n") {
			if len([]rune(line)) > 80 {
				t.Errorf("%v: a line has more than 80 columns:\n%s", args, line)
			}
		}
	}
}
