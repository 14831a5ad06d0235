package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/internal/testkit/skips"
)

// runner runs rows and keeps the clusters between them.
type runner struct {
	*options
	dir      string
	servers  []server
	clusters map[string]*cluster // by server
	report   *report
	began    time.Time
	progress string // which of how many rows
}

// run runs the rows. A row that fails on a server does not keep any other from running.
func (r *runner) run(ctx context.Context, rows []row) error {
	defer r.stopClusters()
	r.began, r.clusters = time.Now(), map[string]*cluster{}
	for i := range rows {
		row := &rows[i]
		r.progress = fmt.Sprintf("%d/%d", i+1, len(rows))
		if i > 0 && !row.sharesCluster(&rows[i-1]) {
			r.stopClusters()
		}
		// A cluster that no row will use needs no clean-up.
		row.last = row.last || i+1 == len(rows) || rows[i+1].fresh || !row.sharesCluster(&rows[i+1])
		if err := r.runRow(ctx, row); err != nil {
			return err
		}
	}
	return nil
}

// runRow returns an error only if the whole run must end.
func (r *runner) runRow(ctx context.Context, row *row) error {
	var trials []*trial
	for _, s := range r.servers {
		if !row.runsOn(s) {
			continue
		}
		s.store, s.isDistant = row.store, row.roundTrip > 0
		s.tls = s.tls && !s.isDistant
		t := &trial{row: row, server: s, runner: r}
		if reason := t.lacks(); reason != "" {
			t.say("skipped: " + reason)
			skips.Record(row.Name+", "+s.name, reason)
			continue
		}
		r.report.forget(row.Name, s.name)
		trials = append(trials, t)
	}
	together := len(trials)
	if row.alone {
		together = 1
	}
	for group := range slices.Chunk(trials, max(together, 1)) {
		if err := r.takeTurns(ctx, group); err != nil {
			return err
		}
	}
	failed := slices.ContainsFunc(r.report.Failures, func(f failure) bool { return f.Row == row.Name })
	if len(trials) > 0 && !failed {
		r.report.Complete = append(r.report.Complete, row.Name)
	}
	err := recorded.Write(r.out, r.report)
	if err == nil && r.page {
		err = r.report.writePages("..")
	}
	return err
}

// lacks says why the trial cannot run, or is empty.
func (t *trial) lacks() string {
	if t.row.needsJava && t.runner.kafkaLib == "" {
		return "KAFKA_LIB does not name the directory of Kafka's jars"
	}
	if t.row.seeds > 0 && t.server.name == otherBuild {
		if _, err := os.Stat(t.simulator()); err != nil {
			return err.Error()
		}
	}
	return t.row.store.lacks(t.server)
}

func (r *row) sharesCluster(other *row) bool {
	return r.nodeCount() == other.nodeCount() && r.store == other.store &&
		(r.roundTrip > 0) == (other.roundTrip > 0) && slices.Equal(r.settings, other.settings)
}

func (r *row) runsOn(s server) bool {
	if r.seeds > 0 {
		return s.name == lockstepd || s.name == otherBuild
	}
	if s.name == singleFetchRelease {
		return slices.Contains(r.peers, s.name)
	}
	return s.program == lockstepd || slices.Contains(r.peers, s.program)
}

// takeTurns runs the rounds of the trials. The order of the servers is reversed after each round,
// so that a machine whose speed drifts favours none.
func (r *runner) takeTurns(ctx context.Context, trials []*trial) error {
	type step struct {
		*trial
		do func(context.Context) error
	}
	timed := func(t *trial, do func(context.Context) error) step {
		limit := t.row.limit(r.timeout)
		if t.row.WarmUp > 0 { // within the round
			limit += t.warmUpLimit()
		}
		return step{t, func(ctx context.Context) error { return within(ctx, limit, do) }}
	}
	var steps []step
	rounds := 0
	for _, t := range trials {
		steps = append(steps, timed(t, t.prepare), step{t, t.warmUp})
		rounds = max(rounds, t.row.roundsOn(t.server, r.repeat))
	}
	for round := range rounds {
		for _, t := range trials {
			if round < t.row.roundsOn(t.server, r.repeat) {
				steps = append(steps, timed(t, t.round))
			}
		}
		slices.Reverse(trials)
	}
	for _, t := range trials {
		steps = append(steps, timed(t, t.cleanUp))
	}
	for _, s := range steps {
		if s.failed {
			continue
		}
		err := s.do(ctx)
		if ctx.Err() != nil {
			return errInterrupted
		}
		if err != nil {
			s.fail(err)
		}
		if err := recorded.Write(r.out, r.report); err != nil {
			return err
		}
	}
	return nil
}

// fail records a failure. The next row gets a new cluster.
func (t *trial) fail(err error) {
	r := t.runner
	t.failed = true
	r.report.forget(t.row.Name, t.server.name) // a median of fewer rounds would hide the failure
	r.report.Failures = append(r.report.Failures, failure{t.row.Name, t.server.name, err.Error()})
	if c := r.clusters[t.server.name]; c != nil {
		err = c.withLogs(err)
	}
	r.stopCluster(t.server.name)
	t.say("FAILED: " + err.Error())
}

// open gives the trial its server's cluster, which it starts if there is none or if it must be fresh.
func (t *trial) open(ctx context.Context, fresh bool) (err error) {
	r := t.runner
	if t.row.seeds > 0 {
		return nil
	}
	if fresh {
		r.stopCluster(t.server.name)
	}
	if t.cluster = r.clusters[t.server.name]; t.cluster != nil {
		return nil
	}
	if err := t.settle(ctx); err != nil {
		return err
	}
	settings := slices.Concat(t.row.settings, r.settings)
	t.cluster, err = t.server.startCluster(ctx, r.dir, t.row.nodeCount(), settings...)
	if err == nil {
		r.clusters[t.server.name] = t.cluster
		t.say("started")
	}
	return err
}

func (t *trial) prepare(ctx context.Context) error {
	if t.row.prepare == nil {
		return nil
	}
	if err := t.open(ctx, false); err != nil {
		return err
	}
	return t.row.prepare(ctx, t)
}

func (t *trial) round(ctx context.Context) error {
	if err := t.open(ctx, t.row.fresh); err != nil {
		return err
	}
	results, err := t.row.measure(ctx, t)
	if err != nil {
		return err
	}
	for _, m := range results {
		m.Row, m.Server, m.Command = t.row.Name, t.server.name, len(t.runner.report.Commands)-1
		if m.Server == lockstepd {
			m.Build = t.runner.buildName
		}
		t.runner.report.Results = append(t.runner.report.Results, m)
		t.say(t.row.describe(&m))
	}
	return nil
}

// cleanUp leaves a whole cluster without a topic, or none. The row's results are valid either way.
func (t *trial) cleanUp(ctx context.Context) error {
	if t.cluster == nil {
		return nil
	}
	if !t.row.last {
		err := t.cluster.revive(ctx)
		if err == nil {
			err = t.cluster.deleteTopic(ctx)
		}
		if err == nil {
			return nil
		}
		t.say("the next row gets a new cluster: " + err.Error())
	}
	t.runner.stopCluster(t.server.name)
	return nil
}

func (r *row) describe(m *result) string {
	var parts []string
	for _, f := range r.figures {
		if value := f.of(m); value != 0 && f.name != compilers.name {
			parts = append(parts, f.name+" "+f.format(value))
		}
	}
	if m.CompilerShare > 0 {
		parts = append(parts, "JIT "+number(m.CompilerShare)+" cores")
	}
	return strings.Join(parts, ", ")
}

func (t *trial) say(text string) {
	r := t.runner
	elapsed := int(time.Since(r.began).Seconds())
	fmt.Fprintf(r.stdout, "[%s %d:%02d] %s: %s: %s\n",
		r.progress, elapsed/60, elapsed%60, t.row.Name, t.server.name, text)
}

func (r *runner) stopCluster(server string) {
	if c := r.clusters[server]; c != nil {
		c.stop()
		delete(r.clusters, server)
	}
}

func (r *runner) stopClusters() {
	for server := range r.clusters {
		r.stopCluster(server)
	}
}

// pids are those of all servers.
func (r *runner) pids() (pids []int) {
	for _, c := range r.clusters {
		pids = append(pids, c.pids()...)
		if c.remote != nil {
			pids = append(pids, c.remote.pids()...)
		}
	}
	return pids
}

var errInterrupted = errors.New("interrupted")

// within runs f with a deadline, and says so if f fails because the time was up.
func within(ctx context.Context, d time.Duration, f func(context.Context) error) error {
	timed, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	err := f(timed)
	switch {
	case ctx.Err() != nil:
		return errInterrupted
	case err != nil && timed.Err() != nil:
		return fmt.Errorf("no result after %v (%w)", d, err)
	}
	return err
}
