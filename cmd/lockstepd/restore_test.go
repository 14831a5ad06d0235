package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A backup of three brokers comes back on other ones: alone with two disks, as a pair, and where the voters stand in the metadata log.
func TestRestoreFitsOtherNodes(t *testing.T) {
	t.Parallel()
	const partitions, records = 12, 600
	nodes := newCluster(t, 3, quickElections+"offsets.topic.num.partitions=5\n")
	client := newClient(t, addrs(nodes))
	createTopic(t, client, partitions, 3, "2")
	for i := range records {
		client.Produce(deadline(t), &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: fmt.Append(nil, i)}, nil)
	}
	if err := client.Flush(deadline(t)); err != nil {
		t.Fatal(err)
	}
	dir := backUp(t, addrs(nodes))
	for _, p := range nodes {
		p.kill()
	}
	verify := func(t *testing.T, seeds []string, replicas int) {
		t.Helper()
		if n := len(readUpTo(t, seeds, topic)); n != records {
			t.Errorf("%d of %d records are there", n, records)
		}
		client := newClient(t, seeds)
		awaitFullISR(t, kadm.NewClient(client), replicas)
		if err := client.ProduceSync(deadline(t), &kgo.Record{Topic: topic, Value: []byte("more")}).FirstErr(); err != nil {
			t.Error(err)
		}
	}

	t.Run("alone with two disks", func(t *testing.T) {
		p := newProc(t, "restored", "--config", "server.properties")
		write(t, filepath.Join(p.dir, "server.properties"), "node.id=5\nlisteners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs=a,b\n")
		mustRun(t, p.dir, "restore", dir, "-c", "server.properties")
		for _, disk := range []string{"a", "b"} {
			if logs, err := filepath.Glob(filepath.Join(p.dir, disk, topic+"-*")); err != nil || len(logs) < partitions/4 {
				t.Errorf("%s has %d logs of %d, %v", disk, len(logs), partitions, err)
			}
		}
		for range 2 { // the second start finds what the first one has told the controller
			p.start()
			p.awaitReady()
			if n := len(readUpTo(t, []string{p.addr()}, topic)); n != records {
				t.Errorf("%d of %d records are there", n, records)
			}
			if strings.Contains(p.logged(), "stray") || strings.Contains(p.logged(), "set aside") {
				t.Errorf("logs are set aside:\n%s", p.logged())
			}
			if code := p.terminate(); code != exitOK {
				t.Errorf("exit code %d", code)
			}
		}
		// Both the bootstrap snapshot and the log now have the restored topics.
		wantRebuilt(t, records, filepath.Join(p.dir, "a"), filepath.Join(p.dir, "b"))
	})
	t.Run("as a pair", func(t *testing.T) {
		ports := freePorts(t, 4)
		var pair []*proc
		for i := range 2 {
			p := newProc(t, fmt.Sprintf("node %d", 7+i), "--config", "server.properties")
			write(t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf("node.id=%d\nlisteners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d\ncontroller.quorum.voters=7@127.0.0.1:%d,8@127.0.0.1:%d\n%s",
				7+i, ports[i], ports[2+i], ports[2], ports[3], quickElections))
			if code, out := runCommand(t, p.dir, "restore", dir, "-c", "server.properties"); code != exitFailed || !strings.Contains(out, "--brokers") {
				t.Errorf("a node that the cluster did not have: %d, %s", code, out)
			}
			mustRun(t, p.dir, "restore", dir, "-c", "server.properties", "--brokers", "7,8")
			pair = append(pair, p)
		}
		startAll(pair)
		verify(t, addrs(pair), 2)
	})
	t.Run("with voters in the log", func(t *testing.T) {
		port := freePorts(t, 1)[0]
		p := newProc(t, "restored", "--config", "server.properties")
		write(t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf("node.id=1\nlisteners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:%d\ncontroller.quorum.bootstrap.servers=127.0.0.1:%d\n", port, port))
		mustRun(t, p.dir, "restore", dir, "-c", "server.properties", "--standalone", "--brokers", "1")
		p.start()
		p.awaitReady()
		verify(t, []string{p.addr()}, 1)
	})
	t.Run("where one of three was forgotten", func(t *testing.T) {
		again := restoredBut(t, nodes, dir, 2)
		startAll(again[:2])
		forgotten := again[2]
		forgotten.start()
		verify := func() {
			t.Helper()
			if n := len(readUpTo(t, addrs(again[:2]), topic)); n != records {
				t.Errorf("%d of %d records are there", n, records)
			}
		}
		verify()
		if strings.Contains(forgotten.logged(), "ready on") {
			t.Error("a node without its records is in the cluster")
		}
		forgotten.kill()
		if err := os.RemoveAll(forgotten.data()); err != nil {
			t.Fatal(err)
		}
		mustRun(t, forgotten.dir, "restore", dir, "-c", "server.properties")
		forgotten.start()
		forgotten.awaitReady()
		awaitFullISR(t, kadm.NewClient(newClient(t, addrs(again))), 3)
		verify()
	})
}

// The package's node runs as a user of its own, and its operator is root.
func TestWhatRootRestoresIsTheNodes(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files away")
	}
	t.Parallel()
	p := single(t)
	createTopic(t, newClient(t, []string{p.addr()}), 1, 1, "1")
	dir, home := backUp(t, []string{p.addr()}), t.TempDir()
	const somebody = 54321
	if err := os.Chown(home, somebody, somebody); err != nil {
		t.Fatal(err)
	}
	mustRun(t, t.TempDir(), "restore", dir, "--set", "log.dirs="+home+"/data")
	files := 0
	err := filepath.WalkDir(home, func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if s := info.Sys().(*syscall.Stat_t); s.Uid != somebody || s.Gid != somebody {
			t.Errorf("%s belongs to %d", name, s.Uid)
		}
		files++
		return err
	})
	if err != nil || files < 5 {
		t.Error(files, err)
	}
}

func TestRestoreTakesTheSettingsOfAContainer(t *testing.T) {
	t.Parallel()
	source := single(t)
	createTopic(t, newClient(t, []string{source.addr()}), 2, 1, "1")
	w := startWorkload(t, []string{source.addr()}, 2)
	w.awaitProgressEverywhere(100)
	w.stop()
	dir := backUp(t, []string{source.addr()})
	source.kill()

	p := standbyContainer(t, "", "KAFKA_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:{port}")
	p.env = slices.DeleteFunc(p.env, isStandbyVariable)
	code, out := execIn(p, "restore", dir, "--container", "--set", "node.id=2")
	if code != exitUsage || !strings.Contains(out, "--container excludes") {
		t.Errorf("with --set: exit code %d: %s", code, out)
	}
	if code, out := execIn(p, "restore", dir, "--container"); code != exitOK {
		t.Fatalf("exit code %d: %s", code, out)
	}
	p.start()
	p.awaitReady()
	w.verify([]string{p.addr()})
}
