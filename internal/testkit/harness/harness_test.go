//go:build unix

package harness

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startShell(t *testing.T, dir, script string) *Process {
	t.Helper()
	p, err := Start(Command(t.Context(), "sh", "-c", script), filepath.Join(dir, "log"))
	must(t, err)
	t.Cleanup(p.Kill)
	return p
}

func TestPortIsTakenWhileItIsReservedOrHasAListener(t *testing.T) {
	first, err := Ports(2)
	must(t, err)
	for range 2 { // a failed attempt does not end the reservation
		if reserve(first+1, 1) == nil {
			t.Error("a port was reserved twice")
		}
	}
	l, err := net.Listen("tcp", Addr(first))
	must(t, err)
	defer l.Close()
	ReleasePorts(first, 2)
	if reserve(first, 1) == nil {
		t.Error("the port of a listener was reserved")
	}
}

func TestLineOfAnEarlierStartDoesNotMakeAProcessReady(t *testing.T) {
	dir := t.TempDir()
	first := startShell(t, dir, "echo ready on port")
	must(t, first.Wait())
	must(t, first.AwaitReady(t.Context(), 1))
	second := startShell(t, dir, "echo no space >&2; exit 3")
	err := second.AwaitReady(t.Context(), 1)
	if err == nil || !strings.HasSuffix(err.Error(), "\nno space") || second.ExitCode() != 3 {
		t.Errorf("exit code %d: %v", second.ExitCode(), err)
	}
	if second.Stop(t.Context()) == nil {
		t.Error("a crash counts as a clean shutdown")
	}
}

func TestStopKillsAProcessThatIgnoresIt(t *testing.T) {
	p := startShell(t, t.TempDir(), "trap '' TERM; echo deaf; exec sleep 600")
	must(t, p.AwaitLog(t.Context(), "deaf", 1))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.Stop(ctx); !errors.Is(err, context.Canceled) || p.Running() {
		t.Errorf("running: %v, error: %v", p.Running(), err)
	}
}

func TestServerDoesNotInheritGOGC(t *testing.T) {
	t.Setenv("GOGC", "400")
	p := startShell(t, t.TempDir(), "echo ${GOGC-unset}")
	must(t, p.AwaitLog(t.Context(), "unset", 1))
}

func TestMissingCommitHasItsOwnError(t *testing.T) {
	err := extract(t.Context(), strings.Repeat("1", 40), t.TempDir())
	if !errors.Is(err, ErrNoCommit) {
		t.Error(err)
	}
}
