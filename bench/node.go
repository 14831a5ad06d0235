package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// node is one process of a server, with its directory.
type node struct {
	server
	id  int32
	dir string

	addr, secureAddr, controllerAddr, httpAddr string

	cmd     *exec.Cmd
	exited  chan struct{} // closed when cmd has exited
	started time.Time
}

func (n *node) propertiesFile() string { return filepath.Join(n.dir, "server.properties") }
func (n *node) logFile() string        { return filepath.Join(n.dir, "server.log") }
func (n *node) dataDir() string        { return filepath.Join(n.dir, "data") }
func (n *node) pid() int               { return n.cmd.Process.Pid }

// format prepares the log directory of a broker.
func (n *node) format(ctx context.Context) error {
	args := []string{"format", "-t", "bG9ja3N0ZXAtYmVuY2gtMQ", "-c", n.propertiesFile()}
	cmd := command(ctx, n.binary, args...)
	if n.program == kafka {
		cmd = java(ctx, n.binary, shortLivedJVM, "kafka.tools.StorageTool", args...)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("formatting node %d: %w: %s", n.id, err, bytes.TrimSpace(out))
	}
	return nil
}

// start starts the process, which runs until stop is called. A broker is not ready yet.
func (n *node) start() error {
	log, err := os.Create(n.logFile())
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := n.command(context.Background())
	cmd.Dir, cmd.Stderr = n.dir, log
	if n.isBroker() {
		cmd.Stdout = log
		return n.launch(cmd)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = n.launch(cmd)
	}
	if err != nil {
		return err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	n.addr = strings.TrimSpace(line)
	return err
}

func (n *node) command(ctx context.Context) *exec.Cmd {
	switch n.program {
	case lockstepd:
		return command(ctx, n.binary, "--config", n.propertiesFile())
	case kafka:
		return java(ctx, n.binary, brokerJVM(), "kafka.Kafka", n.propertiesFile())
	}
	return child(ctx, "serve-"+n.program, n.dir)
}

func (n *node) launch(cmd *exec.Cmd) error {
	n.started = time.Now()
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	n.cmd, n.exited = cmd, exited
	go func() {
		defer close(exited)
		cmd.Wait()
	}()
	return nil
}

func (n *node) running() bool {
	select {
	case <-n.exited:
		return false
	default:
		return n.cmd != nil
	}
}

// await polls until try succeeds. It fails at once if the node exits.
func (n *node) await(ctx context.Context, what string, try func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return poll(ctx, fmt.Sprintf("node %d %s", n.id, what), func() error {
		if !n.running() {
			cancel()
			return fmt.Errorf("it has exited: %v", n.cmd.ProcessState)
		}
		return try()
	})
}

// awaitListener waits until the node accepts connections. A client would back off meanwhile.
func (n *node) awaitListener(ctx context.Context) error {
	return n.await(ctx, "to listen", func() error {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", n.addr)
		if err == nil {
			c.Close()
		}
		return err
	})
}

// awaitBrokers waits until the node's metadata lists so many brokers.
func (n *node) awaitBrokers(ctx context.Context, brokers int) error {
	if err := n.awaitListener(ctx); err != nil {
		return err
	}
	client, err := pollingClient(n.addr)
	if err != nil {
		return err
	}
	defer client.Close()
	return n.await(ctx, "to be ready", func() error {
		req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
		resp, err := req.RequestWith(ctx, client.SeedBrokers()[0])
		if err == nil && len(resp.Brokers) < brokers {
			err = fmt.Errorf("it lists %d of %d brokers", len(resp.Brokers), brokers)
		}
		return err
	})
}

// kill is kill -9. It returns when the process has exited.
func (n *node) kill() {
	if n.cmd != nil {
		n.cmd.Process.Kill()
		<-n.exited
	}
}

// pause is SIGSTOP: the node responds to nothing, and its connections stay open.
func (n *node) pause(ctx context.Context) error {
	if err := n.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	return n.await(ctx, "to pause", func() error {
		if state := procField(fmt.Sprint(n.pid(), "/status"), "State"); state != "T (stopped)" {
			return fmt.Errorf("its state is %s", state)
		}
		return nil
	})
}

// shutDown stops the node cleanly.
func (n *node) shutDown(ctx context.Context) error {
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-n.exited:
	case <-ctx.Done():
		return fmt.Errorf("waiting for node %d to shut down: %w", n.id, ctx.Err())
	}
	const exitOfJVM = 128 + int(syscall.SIGTERM)
	if code := n.cmd.ProcessState.ExitCode(); code != 0 && code != exitOfJVM {
		return fmt.Errorf("node %d did not shut down cleanly: %v", n.id, n.cmd.ProcessState)
	}
	return nil
}

// logEnd is the end of the node's log, for the message of a failure.
func (n *node) logEnd() string {
	log, _ := os.ReadFile(n.logFile())
	return lastOf(log)
}

func lastOf(output []byte) string {
	return string(bytes.TrimSpace(output[max(0, len(output)-1000):]))
}

func (n *node) residentMB() (float64, error) {
	bytes, err := procBytes(fmt.Sprint(n.pid(), "/status"), "VmRSS")
	return float64(bytes) / 1e6, err
}

var busyLine = regexp.MustCompile(`loop busy ([0-9.]+) s`)

// loopBusy is the number of seconds for which the loop of lockstepd has run.
func (n *node) loopBusy(ctx context.Context) (seconds float64, err error) {
	before, err := os.Stat(n.logFile())
	if err == nil {
		err = n.cmd.Process.Signal(syscall.SIGUSR1)
	}
	if err != nil {
		return 0, err
	}
	err = n.await(ctx, "to log the time of its loop", func() error {
		log, err := os.ReadFile(n.logFile())
		if err != nil {
			return err
		}
		m := busyLine.FindSubmatch(log[before.Size():])
		if m == nil {
			return errors.New("no such line")
		}
		seconds, err = strconv.ParseFloat(string(m[1]), 64)
		return err
	})
	return seconds, err
}

// Ports come from below the ephemeral range, so no outgoing connection takes the port of a killed
// node. The first one is random, for benchmarks that run at the same time.
const firstPort, portCount = 10_000, 20_000

var (
	portOffset = rand.Int64N(portCount)
	portsTried atomic.Int64
)

// freeAddrs sets each address to a free port on loopback.
func freeAddrs(addrs ...*string) error {
	for range portCount {
		if len(addrs) == 0 {
			return nil
		}
		addr := fmt.Sprint("127.0.0.1:", firstPort+(portOffset+portsTried.Add(1))%portCount)
		if l, err := net.Listen("tcp", addr); err == nil {
			l.Close()
			*addrs[0], addrs = addr, addrs[1:]
		}
	}
	return errors.New("no free port")
}

// poll calls try until it succeeds or ctx ends. A slow try is repeated less often.
func poll(ctx context.Context, what string, try func() error) error {
	for {
		began := time.Now()
		err := try()
		if err == nil {
			return nil
		}
		sleep(ctx, min(5*time.Millisecond+time.Since(began), 100*time.Millisecond))
		if ctx.Err() != nil {
			return fmt.Errorf("waiting for %s: %w", what, err)
		}
	}
}
