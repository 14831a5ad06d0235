package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

const nodePorts = 4 // one for each address of a node

// node is one process of a server, with its directory.
type node struct {
	server
	id  int32
	dir string

	addr, secureAddr, controllerAddr, httpAddr string

	firstPort        int // of the nodePorts that it has reserved
	*harness.Process     // the latest; nil before the first start
}

func (n *node) propertiesFile() string { return filepath.Join(n.dir, "server.properties") }
func (n *node) logFile() string        { return filepath.Join(n.dir, "server.log") }
func (n *node) dataDir() string        { return filepath.Join(n.dir, "data") }

// format prepares the log directory of a broker.
func (n *node) format(ctx context.Context) error {
	const id = "bG9ja3N0ZXAtYmVuY2gtMQ"
	if n.program == kafka {
		return harness.Kafka{Lib: n.binary, JVM: shortLivedJVM}.Format(ctx, n.propertiesFile(), id)
	}
	return harness.Run(harness.Command(ctx, n.binary, "format", "-t", id, "-c", n.propertiesFile()))
}

// start starts the process, which runs until stop is called. A broker is not ready yet.
func (n *node) start() (err error) {
	ctx := context.Background()
	switch n.program {
	case lockstepd:
		return n.launch(harness.Command(ctx, n.binary, "--config", n.propertiesFile()))
	case kafka:
		broker := harness.Kafka{Lib: n.binary, JVM: brokerJVM()}
		n.Process, err = broker.Start(ctx, n.propertiesFile(), n.logFile())
		return err
	}
	cmd := child(ctx, "serve-"+n.program, n.dir)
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

func (n *node) launch(cmd *exec.Cmd) (err error) {
	cmd.Dir = n.dir
	n.Process, err = harness.Start(cmd, n.logFile())
	return err
}

// await polls until try succeeds. It fails at once if the node exits.
func (n *node) await(ctx context.Context, what string, try func() error) error {
	return n.Await(ctx, fmt.Sprintf("node %d %s", n.id, what), try)
}

// awaitBrokers waits until the node's metadata lists so many brokers.
func (n *node) awaitBrokers(ctx context.Context, brokers int) error {
	if err := n.AwaitListener(ctx, n.addr); err != nil { // a client would back off meanwhile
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

// pause is SIGSTOP: the node responds to nothing, and its connections stay open.
func (n *node) pause(ctx context.Context) error {
	if err := n.Pause(); err != nil {
		return err
	}
	return n.await(ctx, "to pause", func() error {
		if state := procField(fmt.Sprint(n.PID(), "/status"), "State"); state != "T (stopped)" {
			return fmt.Errorf("its state is %s", state)
		}
		return nil
	})
}

func (n *node) residentMB() (float64, error) {
	bytes, err := procBytes(fmt.Sprint(n.PID(), "/status"), "VmRSS")
	return float64(bytes) / 1e6, err
}

var busyLine = regexp.MustCompile(`loop busy ([0-9.]+) s`)

// loopBusy is the number of seconds for which the loop of lockstepd has run.
func (n *node) loopBusy(ctx context.Context) (seconds float64, err error) {
	before := len(n.Log())
	if err := n.Signal(syscall.SIGUSR1); err != nil {
		return 0, err
	}
	err = n.await(ctx, "to log the time of its loop", func() error {
		m := busyLine.FindStringSubmatch(n.Log()[before:])
		if m == nil {
			return errors.New("no such line")
		}
		seconds, err = strconv.ParseFloat(m[1], 64)
		return err
	})
	return seconds, err
}
