package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// node is one process of a server.
type node struct {
	server
	*harness.Node
}

// start starts the process, which runs until stop is called. A broker is not ready yet.
func (n *node) start() error {
	if n.isBroker() {
		return n.Launch()
	}
	cmd := child(context.Background(), "serve-"+n.program, n.Dir)
	cmd.Dir = n.Dir
	out, err := cmd.StdoutPipe()
	if err == nil {
		n.Process, err = harness.Start(cmd, n.LogFile())
	}
	if err != nil {
		return err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	n.Addr = strings.TrimSpace(line)
	return err
}

// await polls until try succeeds. It fails at once if the node exits.
func (n *node) await(ctx context.Context, what string, try func() error) error {
	return n.Await(ctx, fmt.Sprintf("node %d %s", n.ID, what), try)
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
