package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// hide takes a directory's files away, as if its volume was not mounted, and returns what brings them back.
func hide(t *testing.T, dir string) (mount func()) {
	t.Helper()
	away := dir + ".not-mounted"
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.Rename(dir, away))
	must(os.Mkdir(dir, 0o755))
	return func() {
		must(os.RemoveAll(dir))
		must(os.Rename(away, dir))
	}
}

// Two of three nodes acknowledge records while the third is down. The power fails, and one of the two starts before its volume is
// mounted: it must not help the third to lead a cluster that has never heard of the records.
func TestANodeWithoutItsVolumeCostsNoRecord(t *testing.T) {
	t.Parallel()
	const partitions = 2
	nodes := newCluster(t, 3, quickElections)
	nodes[2].terminate()
	seeds := addrs(nodes[:2])
	client := newClient(t, seeds)
	createTopic(t, client, partitions, 2, "2")
	w := startWorkload(t, seeds, partitions)
	w.awaitProgressEverywhere(50)
	nodes[0].kill()
	nodes[1].kill()

	mount := hide(t, nodes[1].data())
	nodes[1].forgetCluster()
	nodes[1].start()
	nodes[2].start()
	nodes[1].awaitLog("has no quorum-state")
	nodes[0].start()
	nodes[1].awaitLog("a log directory of this node is missing")
	if code := nodes[1].awaitExit(); code != exitFailed {
		t.Errorf("exit code %d", code)
	}
	nodes[0].awaitReady()
	nodes[2].awaitReady()

	mount()
	nodes[1].start()
	nodes[1].awaitReady()
	awaitFullISR(t, kadm.NewClient(client), 2)
	w.awaitProgressEverywhere(50)
	w.stop()
	w.verify(seeds)
}

// An operator who replaces the disk of a node says so, and the node gets everything back from the others.
func TestANodeWithAReplacedDiskIsFilledAgain(t *testing.T) {
	t.Parallel()
	const partitions = 2
	nodes := newCluster(t, 3, quickElections)
	seeds := addrs(nodes)
	client := newClient(t, seeds)
	createTopic(t, client, partitions, 3, "2")
	w := startWorkload(t, seeds, partitions)
	w.awaitProgressEverywhere(50)
	nodes[0].kill()
	hide(t, nodes[0].data())
	nodes[0].format()
	nodes[0].start()
	nodes[0].awaitReady()
	nodes[0].awaitLog("this controller votes from now on")
	awaitFullISR(t, kadm.NewClient(client), 3)
	w.awaitProgressEverywhere(50)
	w.stop()
	w.verify(seeds)
}

// One of two log directories of a single node is not mounted. Its partitions are offline until it is, and take no records meanwhile.
func TestAMissingLogDirectoryIsNotServedAsEmpty(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "log.dirs=lockstep-data,more-data")
	client := newClient(t, []string{p.addr()})
	createTopic(t, client, 4, 1, "1")
	w := startWorkload(t, []string{p.addr()}, 4)
	w.awaitProgressEverywhere(50)
	w.stop()
	p.terminate()

	mount := hide(t, filepath.Join(p.dir, "more-data"))
	for range 2 {
		p.start()
		p.awaitReady()
		p.awaitLog("a log directory of this node is missing")
		if parts, _ := filepath.Glob(filepath.Join(p.dir, "*-data", topic+"-*")); len(parts) != 2 {
			t.Fatalf("partitions were made anew: %v", parts)
		}
		p.terminate()
	}
	mount()
	p.start()
	p.awaitReady()
	w.verify([]string{p.addr()})
}

// Something has removed meta.properties alone, and the broker writes it again. Without its saved
// identity it stops before it changes anything, and has the records again after a format.
func TestADirectoryWithoutItsMetaPropertiesKeepsItsRecords(t *testing.T) {
	t.Parallel()
	p := single(t)
	createTopic(t, newClient(t, []string{p.addr()}), 1, 1, "1")
	w := startWorkload(t, []string{p.addr()}, 1)
	w.awaitProgressEverywhere(50)
	w.stop()
	p.terminate()
	file := filepath.Join(p.data(), "meta.properties")
	before, err := os.ReadFile(file)
	mustSucceed(t, err, os.Remove(file))
	write(t, filepath.Join(p.dir, "check.properties"), "log.dirs="+p.data()+"\n")
	mustRun(t, p.dir, "check", "check.properties")
	p.start()
	p.awaitReady()
	w.verify([]string{p.addr()})
	p.terminate()
	if after, _ := os.ReadFile(file); string(after) != string(before) {
		t.Fatalf("the file has %q, and had %q", after, before)
	}
	mustSucceed(t, os.Remove(file))
	write(t, filepath.Join(p.dir, "server.properties"),
		"controller.quorum.voters=1@localhost:9093\nlog.dirs="+p.data()+"\n")
	mustRun(t, p.dir, "format", "-c", "server.properties", "--ignore-formatted")
	if after, _ := os.ReadFile(file); string(after) != string(before) {
		t.Fatalf("after a format the file has %q, and had %q", after, before)
	}
	mustSucceed(t, os.Remove(filepath.Join(p.data(), "metadata-committed-offset")))
	for range 2 {
		if err := os.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
		failsWith(t, p, "log directory "+p.data()+": it has a metadata log, but no meta.properties")
		if _, err := os.Stat(file); err == nil {
			t.Fatal("a start has formatted the directory")
		}
	}
	write(t, filepath.Join(p.dir, "server.properties"), "controller.quorum.voters=1@localhost:9093\nlog.dirs="+p.data()+"\n")
	p.format()
	p.start()
	p.awaitReady()
	w.verify([]string{p.addr()})
}
