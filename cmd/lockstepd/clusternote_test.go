package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/internal/testkit/harness"
)

const volumeIsMissing = "says that it held cluster"

// forgetCluster makes a node like one whose earlier release wrote no note.
func (p *proc) forgetCluster() {
	p.t.Helper()
	mustSucceed(p.t, os.RemoveAll(filepath.Join(p.dir, daemon.NotesDir)))
}

func TestVotersWithoutTheirVolumesBeginNoNewCluster(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]int{"one node": 1, "three nodes": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := newCluster(t, size, quickElections)
			createTopic(t, newClient(t, addrs(nodes)), 1, int16(size), "1")
			w := startWorkload(t, addrs(nodes), 1)
			w.awaitProgressEverywhere(10)
			w.stop()
			for _, p := range nodes {
				p.kill()
			}
			for _, p := range nodes {
				mount := hide(t, p.data())
				failsWith(t, p, volumeIsMissing)
				code, out := runCommand(t, p.dir, "check", "server.properties")
				if code != exitFailed || !strings.Contains(out, "lockstepd format") {
					t.Errorf("check exits with %d: %s", code, out)
				}
				if names := namesIn(p.data()); names != nil {
					t.Errorf("the mount point has %q", names)
				}
				mount()
			}
			startAll(nodes)
			w.verify(addrs(nodes))
		})
	}
}

// newSingleWithFile runs a node once. Its file names no voters.
func newSingleWithFile(t *testing.T, prepare func(*proc)) *proc {
	p := newProc(t, "single", "--config", "server.properties")
	ports := freePorts(t, 2)
	write(t, filepath.Join(p.dir, "server.properties"), "listeners=PLAINTEXT://"+
		harness.Addr(ports[0])+",CONTROLLER://"+harness.Addr(ports[1]))
	prepare(p)
	p.runOnce()
	return p
}

func (p *proc) runOnce() {
	p.t.Helper()
	p.start()
	p.awaitReady()
	p.terminate()
}

func TestOperatorCanBeginANewClusterDespiteTheNote(t *testing.T) {
	t.Parallel()
	const id = "3WJxn9OSRL-Qr8Zu7PFllQ"
	p := newSingleWithFile(t, func(*proc) {})
	wipe := func(says string) {
		mustSucceed(t, os.RemoveAll(p.data()))
		failsWith(t, p, says)
	}
	wipe("run lockstepd format -c FILE --standalone --cluster-id ID, or delete that note")
	mustRun(t, p.dir, "format", "-c", "server.properties", "--standalone", "--cluster-id", id)
	p.runOnce()
	wipe(volumeIsMissing + " " + id)

	args := p.args
	p.args = append(args, "--set", "log.dirs=other")
	p.runOnce()
	p.args = args
	failsWith(t, p, volumeIsMissing+" "+id)
	p.forgetCluster()
	p.runOnce()
}

func TestNoteGoesToTheStateDirectoryIfItCannotBeNextToTheFile(t *testing.T) {
	t.Parallel()
	p := newSingleWithFile(t, func(p *proc) {
		write(t, filepath.Join(p.dir, daemon.NotesDir), "") // no mode would stop root
		p.env = []string{"XDG_STATE_HOME=" + t.TempDir()}
	})
	hide(t, p.data())
	failsWith(t, p, volumeIsMissing)

	p.env = []string{"XDG_STATE_HOME=", "HOME="}
	p.runOnce()
	if !strings.Contains(p.logged(), "cannot note that") {
		t.Error("a node without a place for its note does not warn")
	}
}
