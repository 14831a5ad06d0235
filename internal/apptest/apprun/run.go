package apprun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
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

	server          *serve.Server
	feeder          feeder
	inputs, outputs []*topicReader
	began, ended    scheduler.Instant // of the recording
	finding         *finding
	warnings        warnings
	habits          appfuzz.Habits // of this run
}

// Unfit are the kinds of fault that this system lacks, or that break the guarantee by themselves.
func (o *Options) Unfit() (kinds []string) {
	if !procgroup.HasSignals {
		kinds = []string{appfuzz.PauseInstance, appfuzz.StopInstance, appfuzz.RestartInstance}
	}
	if o.Ordered || o.Join { // keys move to other partitions
		kinds = append(kinds, appfuzz.MorePartitions)
	}
	return kinds
}

// New prepares a run. Its cluster must have the run's Observer in place of the trial's.
func New(o *Options, t appfuzz.Trial) *Run {
	r := &Run{options: o, trial: t, ledger: ledger{options: o, groups: newGroups(o.Groups)}}
	r.supervisor.options, r.supervisor.journal = o, &r.journal
	r.observer.HitObserver, r.observer.supervisor = t.Observer, &r.supervisor
	r.observer.rewinds.groups, r.observer.rewinds.isShared = map[string][]string{}, o.Instances > 1
	if t.IsFirst {
		r.journal.console = &console{report: t.Report, seen: map[string]bool{}}
	}
	for _, topic := range o.Topics() {
		isOwn := func(out Output) bool { return slices.Contains(out, topic) }
		if i := slices.IndexFunc(o.Outputs, isOwn); i >= 0 {
			r.outputs = append(r.outputs, newTopicReader(topic, i, &o.Samples))
		} else {
			r.inputs = append(r.inputs, newTopicReader(topic, 0, &o.Samples))
		}
	}
	t.Attach(&r.observer)
	return r
}

// Observer begins the run's faults.
func (r *Run) Observer() serve.HitObserver { return &r.observer }

// Do runs the application until it has caught up or has failed. No process is left when it returns.
// The caller adds the recording to the outcome, and removes its directory.
func (r *Run) Do(ctx context.Context, c *Cluster) (out appfuzz.Outcome, err error) {
	if out.Dir, err = os.MkdirTemp("", "lockstep_run_"); err != nil {
		return out, err
	}
	if r.server, r.feeder = c.Server, (instanceFeeder{&r.supervisor}); r.options.readsTopic() {
		if r.feeder, err = newTopicFeeder(c, r.options, r.inputs); err != nil {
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
	r.finding, err = r.runAndJudge(ctx, out.Dir, c.Env)
	r.supervisor.killAll()
	if errors.Is(err, context.DeadlineExceeded) {
		r.finding, err = &finding{reason: "timed out after " + r.options.Timeout.String()}, nil
	}
	out.Took, out.Missed, r.ended = time.Since(start), r.supervisor.missedSoFar(), r.journal.now()
	for _, e := range r.supervisor.exits {
		out.Exits = append(out.Exits, appfuzz.Exit{Instance: e.instance, Reason: e.details})
	}
	out.Records, out.Refused = len(r.ledger.inputs()), r.ledger.refused()
	out.Habits, out.Warnings = r.habits, r.warnings.all
	if r.options.WarningsFail { // the others are the failure
		out.Warnings = slices.DeleteFunc(out.Warnings, func(w appfuzz.Warning) bool {
			return !r.trial.IsKnown(w.Text)
		})
	}
	if f := r.finding; f != nil && err == nil {
		out.Failure, out.Symptom, out.Output, out.Reporter = f.reason, f.symptom,
			r.journal.messages(), r
		_, err = r.writeInput(out.Dir)
	}
	return out, err
}

func (r *Run) runAndJudge(ctx context.Context, dir string, env []string) (*finding, error) {
	env = append(env[:len(env):len(env)], "LOCKSTEP_RUN_DIR="+dir, "PYTHONUNBUFFERED=1")
	r.supervisor.begin(env)
	p := &pacer{Run: r}
	found, err := p.untilCaughtUp(ctx)
	if found == nil && err == nil {
		found, err = p.judgeShutdown(ctx)
	}
	for _, t := range r.outputs {
		if r.trial.IsFirst && found == nil && err == nil && t.sightings == nil {
			r.trial.Report("warning: " + t.name + " has got no record, so its path is not tested; " +
				"--sample supplies other records")
		}
	}
	if found == nil && err == nil && r.options.Check != "" {
		file, err := r.writeInput(dir)
		if err != nil {
			return nil, err
		}
		r.trial.SetStatus(appfuzz.Status{WaitsFor: "the command of --check"})
		return r.check(ctx, append(env, "LOCKSTEP_INPUT="+file))
	}
	if found != nil && (found.symptom == "lost" || found.symptom == "stuck") {
		found.reason += r.hint()
	}
	return found, err
}

// hint is empty once the application has passed a run: its setup is right then.
func (r *Run) hint() string {
	if !r.trial.IsBaseline {
		return ""
	}
	if text := r.ledger.hint(&r.observer, r.supervisor.hasResponses.Load()); text != "" {
		return " (" + text + ")"
	}
	return ""
}

// view is the state of the faults at one moment.
type view struct {
	appfuzz.Faults
	isDisturbed bool // a fault is active that will end
	lanes       []string
}

// look updates the ledger.
func (r *Run) look() (v view, err error) {
	state, err := r.server.State()
	if err != nil {
		return v, err
	}
	if state.Wrong != "" {
		r.warnings.unwellAt = time.Now()
	}
	for _, f := range state.Faults {
		v.isDisturbed = v.isDisturbed || f.For > 0
	}
	err = r.server.Do(func(l *simrun.Live) error {
		now := l.Cluster().World.Now()
		r.journal.setClock(now)
		r.began, v.Faults = now.Add(-l.Now()), r.trial.Faults()
		r.takeRewind(v.Faults)
		if r.warnings.point = v.Point; v.Begun == 0 {
			r.observer.rewinds.floors = r.ledger.groups.latestCommits(r.options.Inputs)
		}
		v.isDisturbed = r.supervisor.record(l) || v.isDisturbed
		for _, t := range slices.Concat(r.inputs, r.outputs) {
			t.read(l.Cluster())
		}
		return nil
	})
	v.lanes = r.feeder.lanes()
	r.noteInputs(state.Groups)
	r.noteOtherTopics(state.Topics)
	r.noteOutputs()
	return v, err
}

// noteInputs enters the records that have reached the input topics, and the commits that pass them.
func (r *Run) noteInputs(groups []serve.Group) {
	l, readers := &r.ledger, map[string][]string{}
	l.groups.note(groups, r.journal.now())
	for _, t := range r.inputs {
		for _, s := range t.sightings[t.taken:] {
			for _, n := range s.ids {
				if it := l.item(n); it != nil {
					if i := slices.Index(it.places, place{s.partition, -1}); i >= 0 {
						it.places[i].offset = s.offset
					}
				}
			}
		}
		t.taken, readers[t.name] = len(t.sightings), l.groups.of(t.name)
	}
	for _, it := range l.items {
		if it != nil && it.places != nil {
			it.consumedAt, it.lateGroup = l.groups.consumed(it, readers)
		}
	}
}

func (r *Run) noteOtherTopics(all []serve.Topic) {
	r.ledger.otherTopics = nil
	for _, t := range all {
		hasRecords := slices.ContainsFunc(t.Partitions, func(p serve.Partition) bool {
			return p.HighWatermark > 0
		})
		if hasRecords && !config.IsInternal(t.Name) && !slices.Contains(r.options.Topics(), t.Name) {
			r.ledger.otherTopics = append(r.ledger.otherTopics, t.Name)
		}
	}
}

func (r *Run) noteOutputs() {
	printed := r.journal.takePrinted()
	if r.outputs == nil {
		r.ledger.setOutputs(append(r.ledger.outputs, printed...))
		return
	}
	all := r.ledger.outputs[:0]
	for _, t := range r.outputs {
		all = append(all, t.sightings...)
	}
	r.ledger.setOutputs(all)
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
	r.trial.SetStatus(appfuzz.Status{WaitsFor: "the instances to stop", IsIdle: true})
	r.supervisor.each(r.supervisor.retire)
	for len(r.supervisor.processes()) > 0 {
		_, err := r.look() // for the times of the journal
		if err = cmp.Or(err, sleep(ctx, tick), r.supervisor.tend()); err != nil {
			return err
		}
	}
	r.trial.SetStatus(appfuzz.Status{WaitsFor: "the cluster to recover", IsIdle: true})
	if err := r.server.Wait(ctx, serve.Condition{For: "well"}); err != nil {
		return fmt.Errorf("the cluster does not recover: %w", cmp.Or(ctx.Err(), err))
	}
	// Followers fetch the last records, and coordinators write the last markers.
	if err := r.server.Advance(ctx, 2*time.Second); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	err := r.server.Do(func(l *simrun.Live) error {
		for _, t := range r.outputs {
			t.reread(l.Cluster())
		}
		return nil
	})
	if err != nil {
		return err
	}
	_, err = r.look()
	r.noteWarnings(false)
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
