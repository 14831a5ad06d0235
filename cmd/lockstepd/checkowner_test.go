package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// packaging/debian/test-inside covers the check that the node's own user runs.
func TestRootIsWarnedOfFilesThatTheNodeCannotOpen(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files away")
	}
	t.Parallel()
	home := t.TempDir()
	giveAway := func() {
		if out, err := exec.Command("chown", "-R", "54321", home).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	giveAway()
	write(t, filepath.Join(home, "node"), checkedListeners+"log.dirs=data\n")
	const advice = "chown -R 54321 data"
	wantText(t, mustRun(t, home, "format", "-c", "node", "-t", "AAAAAAAAAAAAAAAAAAAAAg", "-s"), advice)
	_, out := runCommand(t, home, "recover", "-c", "node")
	wantText(t, out, advice)
	wantText(t, mustRun(t, home, "check", "node"), advice)
	giveAway()
	if out := mustRun(t, home, "check", "node"); strings.Contains(out, "chown") {
		t.Error(out)
	}
}
