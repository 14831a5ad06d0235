package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/sys/unix"
)

// holdOpen makes other processes' calls of open on a file block until release, or for
// /proc/sys/fs/lease-break-time. A lease needs no privilege.
func holdOpen(t *testing.T, name string) (release func()) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_RDONLY|os.O_CREATE, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	release = func() { _ = f.Close() }
	t.Cleanup(release)
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK); err != nil {
		t.Skipf("this file system has no leases: %v", err)
	}
	return release
}

func awaitAnyLog(t *testing.T, nodes []*proc, line string) {
	t.Helper()
	eventually(t, "a node logs: "+line, func() bool {
		return slices.ContainsFunc(nodes, func(p *proc) bool { return strings.Contains(p.logged(), line) })
	})
}

func TestNodeWhoseDiskHangsLeavesItsISRsAndReturns(t *testing.T) {
	t.Parallel()
	const partitions = 3
	nodes := newCluster(t, 3, endlessSession+"log.dir.hang.timeout.ms=2000\nhttp.listeners=127.0.0.1:0\n")
	seeds := addrs(nodes)
	client := newClient(t, seeds)
	createTopic(t, client, partitions, 3, "2")
	victim := activeNode(t, nodes)
	var dir string
	eventually(t, "the node has a follower replica", func() bool {
		topics, _ := kadm.NewClient(client).ListTopics(t.Context(), topic)
		for _, p := range topics[topic].Partitions.Sorted() {
			dir = filepath.Join(victim.data(), fmt.Sprintf("%s-%d", topic, p.Partition))
			_, err := os.Stat(filepath.Join(dir, "00000000000000000000.log"))
			if err == nil && p.Leader > 0 && nodes[p.Leader-1] != victim {
				return true
			}
		}
		return false
	})
	// A replica writes its leader epoch file soon after its first record.
	release := holdOpen(t, filepath.Join(dir, "leader-epoch-checkpoint.tmp"))
	w := startWorkload(t, seeds, partitions)
	victim.awaitLog("leader-epoch-checkpoint.tmp has not ended")
	awaitAnyLog(t, nodes, fmt.Sprintf("demoted broker %d", slices.Index(nodes, victim)+1))
	w.awaitProgressEverywhere(50)
	if code, body := get(t, httpOf(victim)+"/readyz"); code != http.StatusServiceUnavailable ||
		!strings.Contains(body, "a disk hangs") {
		t.Errorf("/readyz: %d %s", code, body)
	}
	release()
	awaitFullISR(t, kadm.NewClient(client), 3)
	eventually(t, "the node is ready again", func() bool {
		code, _ := get(t, httpOf(victim)+"/readyz")
		return code == http.StatusOK
	})
	w.stop()
	w.verify(seeds)
}

// relay forwards the connections to a port until cut.
func relay(t *testing.T, to string) (addr string, cut func()) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	isCut := make(chan struct{})
	cut = sync.OnceFunc(func() { close(isCut); _ = listener.Close() })
	t.Cleanup(cut)
	forward := func(in net.Conn) {
		defer in.Close()
		out, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		defer out.Close()
		go func() { _, _ = io.Copy(in, out) }()
		go func() { _, _ = io.Copy(out, in) }()
		<-isCut
	}
	go func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			go forward(in)
		}
	}()
	return listener.Addr().String(), cut
}

func TestLeaderThatNoFollowerReachesHandsOver(t *testing.T) {
	t.Parallel()
	const partitions = 3
	ports := freePorts(t, 9)
	at := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", ports[i]) }
	relayed, cut := relay(t, at(3))
	var nodes []*proc
	for i, inner := range []string{relayed, at(4), at(5)} {
		p := newProc(t, fmt.Sprintf("node %d", i+1), "--config", "server.properties")
		write(t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf(`node.id=%d
listeners=PLAINTEXT://%s,INNER://%s,CONTROLLER://%s
advertised.listeners=PLAINTEXT://%[2]s,INNER://%[5]s
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INNER:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=INNER
controller.quorum.voters=1@%[6]s,2@%[7]s,3@%[8]s
broker.session.timeout.ms=600000
broker.heartbeat.interval.ms=200
replica.lag.time.max.ms=5000
`, i+1, at(i), at(3+i), at(6+i), inner, at(6), at(7), at(8)))
		nodes = append(nodes, p)
	}
	startAll(nodes)
	seeds := []string{at(0), at(1), at(2)}
	client := newClient(t, seeds)
	createTopic(t, client, partitions, 3, "2")
	w := startWorkload(t, seeds, partitions)
	w.awaitProgressEverywhere(50)
	cut()
	awaitAnyLog(t, nodes, "in place of its leader 1: cut-off")
	w.awaitProgressEverywhere(50)
	w.stop()
	w.verify(seeds)
}
