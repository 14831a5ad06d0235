package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/rebuild"
)

func TestFoldersThatCannotBeRebuiltAreNamedWithTheCause(t *testing.T) {
	folder := func(meta string) string {
		dir := t.TempDir()
		if meta != "" {
			if err := os.WriteFile(filepath.Join(dir, "meta.properties"), []byte(meta), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		return dir
	}
	const of = "version=1\nnode.id=1\ndirectory.id=AAAAAAAAQACAAAAAAAAAAQ\ncluster.id="
	for want, args := range map[string][]string{ // order: each alone
		"specify at least one":         nil,
		"no such file":                 {"/no/such/folder"},
		"is not a Kafka log directory": {folder("")},
		"a ZooKeeper-mode broker":      {folder("version=0\nbroker.id=1\ncluster.id=a\n")},
		"has a metadata log":           {folder(of + "a\n")},
		"belongs to cluster a":         {folder(of + "a\n"), folder(of + "b\n")},
		"copies of the same":           {folder(of + "a\n"), folder(of + "a\n")},
		"is not key=value":             {folder(of + "a\n"), "--set", "nothing"},
		"no fault kind":                {folder(of + "a\n"), "--fault", "kind=nothing"},
	} {
		code, out, err := call(append([]string{"rebuild"}, args...)...)
		if code != exitUsage || out != "" || !strings.Contains(err, want) {
			t.Errorf("%q: exit code %d: %s%s", want, code, out, err)
		}
	}
}

func TestRebuildNamesEachLogWhoseJournalIsSkipped(t *testing.T) {
	var out strings.Builder
	copies := []rebuild.Replica{{Path: "n1/t-0"}, {Path: "n2/t-0", JournalSkipped: true}}
	printSkippedJournals(&out, &rebuild.Report{Partitions: []rebuild.Partition{{Before: copies}}})
	if got := out.String(); !strings.HasPrefix(got, "n2/t-0: ") || strings.Count(got, "\n") != 1 {
		t.Errorf("got %q", got)
	}
}
