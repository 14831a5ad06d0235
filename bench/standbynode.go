package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// standby is a single node that follows a trial's cluster.
type standby struct {
	*trial
	node *harness.Node
}

func (s *standby) command(ctx context.Context, args ...string) *exec.Cmd {
	args = append(args, "--config", filepath.Join(s.node.Dir, "server.properties"))
	return harness.Command(ctx, s.runner.binary, append([]string{"standby"}, args...)...)
}

// follow starts the follower in place of the broker, and waits until it has caught up.
func (s *standby) follow(ctx context.Context) error {
	n := s.node
	n.Settings = []string{"http.listeners=" + n.HTTPAddr}
	n.Spawn = func(_ *exec.Cmd, logFile string) (*harness.Process, error) {
		follow := s.command(ctx, "follow", "--bootstrap-server", s.cluster.addrs()[0])
		return harness.Start(follow, logFile)
	}
	if err := n.Launch(); err != nil {
		return err
	}
	first, taken := time.Time{}, time.Time{}
	return n.Await(ctx, "a cut after the first copy", func() (err error) {
		if taken, err = s.lastCut(ctx); first.IsZero() && err == nil {
			first = time.Now()
		}
		if err == nil && taken.Before(first) {
			return errors.New("it is catching up")
		}
		return err
	})
}

func (s *standby) lastCut(ctx context.Context) (taken time.Time, err error) {
	var body strings.Builder
	var status struct{ Cuts []struct{ Taken time.Time } }
	err = get(ctx, "http://"+s.node.HTTPAddr+"/standby", &body)
	if err == nil {
		err = json.Unmarshal([]byte(body.String()), &status)
	}
	if err != nil || len(status.Cuts) == 0 {
		return taken, errors.Join(err, errors.New("the standby has no cut"))
	}
	return status.Cuts[0].Taken, nil
}

// watch samples the age of the last cut for the row's time, and measures both sides' processes.
// It continues until the load has an acknowledgement, because that time may be less than a linger.
func (s *standby) watch(ctx context.Context, load *steadyTransactions, r *result) error {
	const every = 50 * time.Millisecond
	var ages []time.Duration
	var errs [4]error
	isDone := func() bool { return r.Seconds >= s.row.For.Seconds() && r.MBPerSecond > 0 }
	sample := func() {
		began, before := time.Now(), load.bytes.Load()
		for ; errs[0] == nil && !isDone(); sleep(ctx, every) {
			var taken time.Time
			taken, errs[0] = s.lastCut(ctx)
			ages, r.Seconds = append(ages, time.Since(taken)), time.Since(began).Seconds()
			r.MBPerSecond = float64(load.bytes.Load()-before) / 1e6 / r.Seconds
		}
	}
	r.Cores, errs[1] = coresFor(func() {
		r.Standby.FollowerCores, errs[2] = coresFor(sample, s.node.PID())
	}, s.cluster.pids()...)
	r.summarize(ages)
	var peak int64
	peak, errs[3] = procBytes(fmt.Sprint(s.node.PID(), "/status"), "VmHWM")
	r.ResidentMB = float64(peak) / 1e6
	return errors.Join(errs[:]...)
}

// promote promotes and starts the node. It returns the seconds from a time until each partition
// has acknowledged a write.
func (s *standby) promote(ctx context.Context, from time.Time, flags ...string) (float64, error) {
	n := s.node
	err := harness.Run(s.command(ctx, append([]string{"promote", "--yes"}, flags...)...))
	if err == nil {
		err = n.Wait() // for the follower
	}
	if n.Spawn = harness.Start; err == nil {
		err = n.Start(ctx)
	}
	if err == nil {
		err = (&cluster{nodes: []*node{{Node: n}}}).writeToAll(ctx, s.row)
	}
	return time.Since(from).Seconds(), err
}
