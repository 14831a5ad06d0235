package apprun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/internal/apptest/clustersecurity"
	"github.com/lockstep/lockstep/internal/apptest/procgroup"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/serve"
	simrun "github.com/lockstep/lockstep/sim/run"
)

// Cluster is the cluster of a run.
type Cluster struct {
	Server   *serve.Server
	Security *clustersecurity.Security
	Env      []string // the variables with which the application connects
}

// Run is one run of an application. It implements appfuzz.Reporter.
type Run struct {
	options    *Options
	trial      appfuzz.Trial
	journal    journal
	supervisor supervisor
	observer   observer
	ledger     ledger

	server        *serve.Server
	feeder        feeder
	input, output *topicReader      // nil without that topic
	inputsRead    int               // sightings of input that the ledger has
	began, ended  scheduler.Instant // of the recording
	finding       *finding
}

// Unfit are the kinds of fault that this system lacks, or that break the guarantee by themselves.
func (o *Options) Unfit() (kinds []string) {
	if !procgroup.HasSignals {
		kinds = []string{appfuzz.PauseInstance, appfuzz.StopInstance, appfuzz.RestartInstance}
	}
	if o.Ordered { // keys move to other partitions
		kinds = append(kinds, appfuzz.MorePartitions)
	}
	return kinds
}

// New prepares a run. Its cluster must have the run's Observer in place of the trial's.
func New(o *Options, t appfuzz.Trial) *Run {
	r := &Run{options: o, trial: t, ledger: ledger{options: o}}
	r.supervisor.options, r.supervisor.journal = o, &r.journal
	r.observer.Observer, r.observer.supervisor = t.Observer, &r.supervisor
	if o.readsTopic() {
		r.input = newTopicReader(o.Input, &o.Samples)
	}
	if o.writesTopic() {
		r.output = newTopicReader(o.Output, &o.Samples)
	}
	t.Attach(&r.observer)
	return r
}

// Observer begins the run's faults.
func (r *Run) Observer() serve.Observer { return &r.observer }

// Do runs the application until it has caught up or has failed. No process is left when it returns.
// The caller adds the recording to the outcome.
func (r *Run) Do(ctx context.Context, c *Cluster) (out appfuzz.Outcome, err error) {
	dir, err := os.MkdirTemp("", "lockstep_run_")
	if err != nil {
		return out, err
	}
	defer os.RemoveAll(dir)
	if r.server, r.feeder = c.Server, (lineFeeder{&r.supervisor}); r.options.readsTopic() {
		if r.feeder, err = newTopicFeeder(c, r.options); err != nil {
			return out, err
		}
	}
	defer r.feeder.close()
	if r.options.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.options.Timeout)
		defer cancel()
	}
	start := time.Now()
	r.finding, err = r.runAndJudge(ctx, dir, c.Env)
	r.supervisor.killAll()
	if errors.Is(err, context.DeadlineExceeded) {
		r.finding, err = &finding{reason: "timed out after " + r.options.Timeout.String()}, nil
	}
	out.Took, out.Restarts, r.ended = time.Since(start), len(r.supervisor.exits), r.journal.now()
	if f := r.finding; f != nil {
		out.Failure, out.Symptom, out.Output, out.Reporter = f.reason, f.symptom,
			r.journal.messages(), r
	}
	return out, err
}

func (r *Run) runAndJudge(ctx context.Context, dir string, env []string) (*finding, error) {
	env = append(env[:len(env):len(env)], "LOCKSTEP_RUN_DIR="+dir, "PYTHONUNBUFFERED=1")
	r.supervisor.begin(env)
	p := &pacer{Run: r}
	found, err := p.untilCaughtUp(ctx)
	if found == nil && err == nil {
		if err = r.settle(ctx); err == nil {
			found = r.ledger.judge()
		}
	}
	if found == nil && err == nil && r.options.Check != "" {
		return r.check(ctx, dir, env)
	}
	if found != nil && p.begun == 0 {
		if hint := r.ledger.hint(found, &r.observer); hint != "" {
			found.reason += " (" + hint + ")"
		}
	}
	return found, err
}

// view is the state of the faults at one moment.
type view struct {
	begun       int
	isDisturbed bool // a fault is active that will end
	lanes       int
}

// look updates the ledger.
func (r *Run) look() (v view, err error) {
	state, err := r.server.State()
	if err != nil {
		return v, err
	}
	for _, f := range state.Faults {
		v.isDisturbed = v.isDisturbed || f.For > 0
	}
	err = r.server.Do(func(l *simrun.Live) error {
		now := l.Cluster().World.Now()
		r.journal.setClock(now)
		r.began, v.begun = now.Add(-l.Now()), r.trial.Begun()
		v.isDisturbed = r.supervisor.record(l) || v.isDisturbed
		for _, t := range []*topicReader{r.input, r.output} {
			if t != nil {
				t.read(l.Cluster())
			}
		}
		return nil
	})
	if v.lanes = r.options.Instances; r.input != nil {
		v.lanes = len(r.input.next)
		r.noteInputs(state.Groups)
	}
	r.noteOutputs()
	return v, err
}

// noteInputs enters the records that have reached the input topic, and the commits that pass them.
func (r *Run) noteInputs(groups []serve.Group) {
	for _, s := range r.input.sightings[r.inputsRead:] {
		for _, n := range s.ids {
			if it := r.ledger.item(n); it != nil && it.offset < 0 && it.lane == int(s.partition) {
				it.offset = s.offset
			}
		}
	}
	r.inputsRead = len(r.input.sightings)
	committed := map[int]int64{} // by lane, of the slowest group
	for _, g := range groups {
		for _, c := range g.Committed {
			lane := int(c.Partition)
			if least, ok := committed[lane]; c.Topic == r.input.name && (!ok || c.Offset < least) {
				committed[lane] = c.Offset
			}
		}
	}
	now := r.journal.now()
	for _, it := range r.ledger.inputs() {
		if it.consumedAt == 0 && it.offset < committed[it.lane] {
			it.consumedAt = now
		}
	}
}

func (r *Run) noteOutputs() {
	printed := r.journal.takePrinted()
	if r.output == nil {
		r.ledger.setOutputs(append(r.ledger.outputs, printed...))
		return
	}
	r.ledger.setOutputs(r.output.sightings)
	for _, s := range printed { // a producer's acknowledgements
		for _, n := range s.ids {
			if it := r.ledger.item(n); it != nil {
				it.consumedAt = cmp.Or(it.consumedAt, s.at)
			}
		}
	}
}

// settle ends the faults, stops the instances gracefully, and reads the final output.
func (r *Run) settle(ctx context.Context) error {
	if _, err := r.server.Heal(""); err != nil {
		return err
	}
	r.supervisor.each(r.supervisor.retire)
	for len(r.supervisor.processes()) > 0 {
		if err := cmp.Or(sleep(ctx, tick), r.supervisor.tend()); err != nil {
			return err
		}
	}
	if err := r.server.Wait(ctx, serve.Condition{For: "well"}); err != nil {
		return fmt.Errorf("the cluster does not recover: %w", cmp.Or(ctx.Err(), err))
	}
	// Followers fetch the last records, and coordinators write the last markers.
	if err := r.server.Advance(ctx, 2*time.Second); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	err := r.server.Do(func(l *simrun.Live) error {
		if r.output != nil {
			r.output.reread(l.Cluster())
		}
		return nil
	})
	if err == nil {
		_, err = r.look()
	}
	return err
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
