package harness

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

const testCap = 32 << 20

// dd holds one block in memory.
func dd(t *testing.T, args ...string) (cmd *exec.Cmd, logFile string) {
	cmd = Command(t.Context(), "dd", append(args, "if=/dev/zero")...)
	cmd.Dir = t.TempDir()
	return cmd, filepath.Join(cmd.Dir, "log")
}

func TestMemoryAboveTheCapKillsTheProcess(t *testing.T) {
	cmd, logFile := dd(t, "bs=64M", "count=1000", "of=/dev/null")
	c, err := StartCapped(cmd, logFile, testCap)
	must(t, err)
	t.Log(c.Method)
	if c.Wait() == nil || !errors.Is(c.Exceeded(), ErrOutOfMemory) {
		t.Errorf("exit: %v; cap: %v", c.Wait(), c.Exceeded())
	}
	if c.cgroup != nil {
		if _, err := os.Stat(c.cgroup.dir); err == nil {
			t.Errorf("%s was not removed", c.cgroup.dir)
		}
	}
}

func TestWatcherKillsWithoutCgroup(t *testing.T) {
	p, err := Start(dd(t, "bs=64M", "count=1000", "of=/dev/null"))
	must(t, err)
	c := watch(p, nil, testCap)
	if c.Wait() == nil || !errors.Is(c.Exceeded(), ErrOutOfMemory) || c.Peak() <= testCap {
		t.Errorf("exit: %v; cap: %v; peak: %d", c.Wait(), c.Exceeded(), c.Peak())
	}
}

func TestPageCacheDoesNotCountAsPeak(t *testing.T) {
	cmd, logFile := dd(t, "bs=4M", "count=16", "of=file", "oflag=dsync")
	c, err := StartCapped(cmd, logFile, testCap)
	must(t, err)
	must(t, errors.Join(c.Wait(), c.Exceeded()))
	if c.Peak() > 8<<20 {
		t.Errorf("the peak is %d bytes with a block of 4 MiB", c.Peak())
	}
}
