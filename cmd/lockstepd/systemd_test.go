package main

import (
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// notified is a socket as systemd has it, with what arrived there.
type notified struct {
	mu    sync.Mutex
	lines []string
}

func listenAsSystemd(t *testing.T) (n *notified, socket string) {
	t.Helper()
	socket = filepath.Join(t.TempDir(), "notify")
	c, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	n = &notified{}
	go func() {
		for buf := make([]byte, 4096); ; {
			size, err := c.Read(buf)
			if err != nil {
				return
			}
			n.mu.Lock()
			n.lines = append(n.lines, strings.Split(string(buf[:size]), "\n")...)
			n.mu.Unlock()
		}
	}()
	return n, socket
}

func (n *notified) count(line string) (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range n.lines {
		if l == line {
			count++
		}
	}
	return count
}

// drain waits until all that was sent to the socket has been counted.
func (n *notified) drain(t *testing.T, socket string) {
	t.Helper()
	c, err := net.Dial("unixgram", socket)
	mustSucceed(t, err)
	defer c.Close()
	before := n.count("MARK")
	_, err = c.Write([]byte("MARK"))
	mustSucceed(t, err)
	eventually(t, "the socket is drained", func() bool { return n.count("MARK") > before })
}

func TestSystemdIsToldWhenTheNodeIsReadyAndThatItLives(t *testing.T) {
	t.Parallel()
	n, socket := listenAsSystemd(t)
	p := newProc(t, "single", "--set", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
	p.env = []string{"NOTIFY_SOCKET=" + socket, "WATCHDOG_USEC=300000"}
	startAll([]*proc{p})
	eventually(t, "systemd is told that the node is ready", func() bool { return n.count("READY=1") == 1 })
	eventually(t, "and that it lives", func() bool { return n.count("WATCHDOG=1") > 5 })
	p.signal(syscall.SIGSTOP)
	_, err := syscall.Wait4(p.process.PID(), nil, syscall.WUNTRACED, nil) // until it has stopped
	mustSucceed(t, err)
	n.drain(t, socket)
	before := n.count("WATCHDOG=1")
	time.Sleep(500 * time.Millisecond)
	if after := n.count("WATCHDOG=1"); after != before {
		t.Errorf("a process that stands still says %d times that it lives", after-before)
	}
	p.signal(syscall.SIGCONT)
	code := p.terminate()
	n.drain(t, socket)
	if code != exitOK || n.count("STOPPING=1") != 1 {
		t.Errorf("exit code %d; %v", code, n.lines)
	}
}

// Otherwise systemctl start would wait, on the first node, for a second one that the operator has
// not started yet.
func TestSystemdNeedNotWaitForOtherNodes(t *testing.T) {
	t.Parallel()
	n, socket := listenAsSystemd(t)
	p := newProc(t, "one of three", "--set", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0", "--set", "controller.quorum.voters=1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3")
	p.env = []string{"NOTIFY_SOCKET=" + socket}
	p.start()
	eventually(t, "the start is over", func() bool { return n.count("READY=1") == 1 })
	if n.count("STATUS=waiting for the other nodes of the cluster") != 1 {
		t.Error(n.lines)
	}
}

func TestReloadTakesWhatMayChange(t *testing.T) {
	t.Parallel()
	p := newProc(t, "single", "--config", "server.properties")
	file := filepath.Join(p.dir, "server.properties")
	const fixed = "node.id=1\nlisteners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\noffsets.topic.replication.factor=1\n"
	write(t, file, fixed+"log.retention.ms=1000000\nnum.partitions=1\n")
	p.start()
	p.awaitReady()
	admin := kadm.NewClient(newClient(t, []string{p.addr()}))
	if _, err := admin.CreateTopic(deadline(t), 1, 1, nil, topic); err != nil {
		t.Fatal(err)
	}
	retention := func() string {
		configs, err := admin.DescribeTopicConfigs(deadline(t), topic)
		if err != nil || len(configs) != 1 {
			t.Fatal(err)
		}
		at := slices.IndexFunc(configs[0].Configs, func(c kadm.Config) bool { return c.Key == "retention.ms" })
		return configs[0].Configs[at].MaybeValue()
	}
	reload := func() (int, string) {
		return runCommand(t, p.dir, "reload", "--config", file, strconv.Itoa(p.process.PID()))
	}
	write(t, file, fixed+"log.retention.ms=2000000\nnum.partitions=7\n")
	if code, out := reload(); code != exitOK {
		t.Fatal(code, out)
	}
	p.awaitLog("reloaded: log.retention.ms")
	p.awaitLog("num.partitions take effect after a restart")
	if got := retention(); got != "2000000" {
		t.Errorf("retention.ms is %s", got)
	}
	write(t, file, fixed+"log.retention.ms=soon\n")
	if code, out := reload(); code != exitUsage || !strings.Contains(out, "log.retention.ms") {
		t.Errorf("a file with a mistake is reloaded: %d, %s", code, out)
	}
	if got := retention(); got != "2000000" || !p.running() {
		t.Errorf("retention.ms is %s", got)
	}
	if code, out := runCommand(t, p.dir, "reload", "--config", file, "1"); code != exitUsage {
		t.Errorf("init is no lockstepd: %d, %s", code, out)
	}
}
