package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
)

// expectPrivate checks that nothing in the directories has more permissions than 750 or 640.
func expectPrivate(t *testing.T, dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		mustSucceed(t, filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
			if err != nil {
				return err
			}
			most := fs.FileMode(0o640)
			if info.IsDir() {
				most = 0o750
			}
			if info.Mode().Perm()&^most != 0 {
				t.Errorf("%s has the mode %v", name, info.Mode())
			}
			return nil
		}))
	}
}

func TestNothingThatANodeCreatesIsOpenToOtherUsers(t *testing.T) {
	t.Parallel()
	source := newCluster(t, 1, oneNodeTxn)[0]
	m := newMoving(t, []string{source.addr()})
	createTopic(t, m.client, 1, 1, "1")
	m.produce("a")
	saved := backUp(t, m.seeds)
	follower := newStandby(t, 1, "").follow(m.seeds).nodes[0]
	follower.terminate()
	source.kill() // so that the journal stays

	mustRun(t, source.dir, "restore", saved, "--set", "log.dirs=restored")
	write(t, filepath.Join(source.dir, "other.properties"),
		"controller.quorum.voters=1@localhost:9093\nlog.dirs=formatted")
	mustRun(t, source.dir, "format", "-c", "other.properties")
	container := newProc(t, "container", "container", "KAFKA_NODE_ID=1",
		"KAFKA_LOG_DIRS=lockstep-data",
		"KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
	container.runOnce()

	expectPrivate(t, source.data(), saved, follower.data(), container.data())
	for _, name := range []string{"restored", "formatted", daemon.NotesDir} {
		expectPrivate(t, filepath.Join(source.dir, name))
	}
}

func TestStartClosesTheLogsOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	p := single(t)
	createTopic(t, newClient(t, []string{p.addr()}), 1, 1, "1")
	p.terminate()
	want := map[string]fs.FileMode{
		topic + "-0": 0o750, "__cluster_metadata-0": 0o750, "remote-storage": 0o750,
		"old-0.0123456789abcdef0123456789abcdef-stray": 0o750, ".": 0o755, "lost+found": 0o755,
	}
	for name := range want {
		dir := filepath.Join(p.data(), name)
		mustSucceed(t, os.MkdirAll(dir, 0o755), os.Chmod(dir, 0o755))
	}
	p.runOnce()
	for name, mode := range want {
		info, err := os.Stat(filepath.Join(p.data(), name))
		if mustSucceed(t, err); info.Mode().Perm() != mode {
			t.Errorf("%s has the mode %v, want %v", name, info.Mode().Perm(), mode)
		}
	}
}
