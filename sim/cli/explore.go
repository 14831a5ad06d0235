package cli

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/explore"
)

// exploreFlags are the flags of explore that are not an explore.Search's own.
type exploreFlags struct {
	choices              []string
	seed                 uint64
	limit                time.Duration
	state, out, checkers string
	asJSON               bool
}

// damageScene is the name of explore.DamageScene.
const damageScene = "damage"

// saveEvery is how much of a search is lost if its process is killed.
const saveEvery = 5 * time.Second

func (p *program) explore(args []string) int {
	var s explore.Search
	var flags exploreFlags
	f := p.flags("explore", "explore FILE | SCENE | --damage [FILE] | --outages [CASE...] "+
		"[--faults N] [--state FILE]")
	f.IntVar(&s.Faults, "faults", 1, "run every combination of up to this many faults")
	f.StringSliceVar(&flags.choices, "choices", explore.Names(explore.Kinds), "kinds of fault")
	f.IntVar(&s.Images, "images", explore.DefaultImages, "most disk images per crash point; 0: "+
		"no crash points")
	f.BoolVar(&s.Damage, "damage", false, "in place of these faults, run every damage of every file")
	f.StringSliceVar(&s.Only, "only", nil, "with --damage: run only these kinds of damage")
	f.IntVar(&s.Sample, "sample", 0, "with --damage or --outages: run only this many, chosen by the seed")
	var failures outageFlags
	failures.add(f)
	f.Uint64Var(&flags.seed, "seed", 0, "seed of the delays. Default: that of the scene")
	f.Var((*duration)(&flags.limit), "for", "stop after this time")
	f.IntVar(&s.Workers, "workers", runtime.NumCPU(), "number of schedules to run in parallel")
	f.StringVar(&flags.state, "state", "", "keep the progress in this file, and resume from it")
	f.StringVar(&flags.out, "out", "", "write a schedule that does not pass to this file. "+
		"Default: SCENE-found.txt")
	p.checkersFlag(f, &flags.checkers)
	lists := f.Bool("list", false, "list the built-in scenes")
	prints := f.Bool("schedule", false, "print the scene and do not run it")
	f.BoolVar(&flags.asJSON, "json", false, "print the outcome as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	if err := failures.check(f); err != nil {
		return p.failed(err)
	}
	if failures.isOn {
		failures.Sample, failures.Workers, failures.lists, failures.prints = s.Sample, s.Workers, *lists, *prints
		return p.exploreOutages(&failures, &flags)
	}
	if *lists {
		return p.listScenes(flags.asJSON)
	}
	name := f.Arg(0)
	if s.Damage && f.NArg() == 0 {
		name = damageScene
	} else if f.NArg() != 1 {
		return p.failed(errors.New("specify one schedule file or scene; see lockstep explore --list"))
	}
	if err := p.prepareSearch(&s, name, &flags); err != nil {
		return p.failed(err)
	}
	if f.Changed("seed") {
		s.Scene.Seed = flags.seed
	}
	if *prints {
		fmt.Fprint(p.out, s.Scene)
		return exitOK
	}
	return p.runSearch(&s, name, &flags)
}

func (p *program) prepareSearch(s *explore.Search, name string, flags *exploreFlags) (err error) {
	const maxImages = 4096
	switch {
	case s.Faults < 0:
		return fmt.Errorf("--faults %d must not be negative", s.Faults)
	case s.Images < 0 || s.Images > maxImages:
		return fmt.Errorf("--images %d must be 0 to %d", s.Images, maxImages)
	case s.Faults == 0 && s.Images == 0:
		return errors.New("--faults 0 with --images 0 leaves nothing to run")
	case s.Sample < 0:
		return fmt.Errorf("--sample %d must not be negative; 0 runs all", s.Sample)
	case s.Sample > 0 && !s.Damage:
		return fmt.Errorf("--sample %d needs --damage or --outages", s.Sample)
	case len(s.Only) > 0 && !s.Damage:
		return errors.New("--only needs --damage")
	case s.Workers < 1:
		return errors.New("--workers must be above 0")
	}
	for _, damage := range s.Only {
		if !slices.Contains(explore.Damages, damage) {
			all := strings.Join(explore.Damages, ", ")
			return fmt.Errorf("--only %s is not one of %s", damage, all)
		}
	}
	if s.Kinds, err = explore.ParseKinds(flags.choices); err != nil {
		return fmt.Errorf("--choices: %w", err)
	}
	if s.Scene, err = readScene(name); err != nil {
		return err
	}
	if s.Scene, err = p.bind(s.Scene, flags.checkers); err != nil {
		return err
	}
	if s.Damage && len(s.Scene.Options.Topics) == 0 {
		return errors.New("--damage needs a scene with a topic")
	}
	s.Scene, err = explore.Stage(s.Scene)
	return err
}

// readScene reads a file, or else the built-in scene of that name.
func readScene(name string) (*sim.Schedule, error) {
	info, err := os.Stat(name)
	if err == nil && !info.IsDir() {
		return readSchedule(name)
	}
	if name == damageScene {
		return sim.ParseSchedule(explore.DamageScene)
	}
	var names []string
	for _, scene := range explore.Scenes() {
		if scene.Name == name {
			return sim.ParseSchedule(scene.Text)
		}
		names = append(names, scene.Name)
	}
	return nil, fmt.Errorf("no file or scene %q; the scenes are: %s", name, strings.Join(names, ", "))
}

func (p *program) runSearch(s *explore.Search, name string, flags *exploreFlags) int {
	state, err := flags.loadState()
	if err != nil {
		return p.failed(err)
	}
	began, cpuBefore := time.Now(), cpuTime()
	s.Interrupted = func() bool {
		return p.interrupted() || flags.limit > 0 && time.Since(began) > flags.limit
	}
	var shown *explore.Level
	progress, saved := sim.NewProgress(p.err, 0), began
	s.Progress = func(l *explore.Level) {
		if l != shown {
			shown, progress = l, sim.NewProgress(p.err, uint64(l.Schedules))
		}
		progress.Show(uint64(l.Done), "schedules ("+l.String()+")")
		if l.IsComplete() {
			progress.Clear()
		}
		if flags.state != "" && time.Since(saved) > saveEvery {
			saved, _ = time.Now(), state.Save(flags.state) // the last Save reports an error
		}
	}
	failure, err := s.Run(state)
	progress.Clear()
	if errors.Is(err, explore.ErrNondeterministic) {
		p.failed(err)
		return sim.Broken.ExitCode()
	}
	if err != nil {
		return p.failed(err)
	}
	e := newExplored(s, name, state, failure)
	e.Seconds = (cpuTime() - cpuBefore).Seconds()
	if flags.state != "" {
		err = state.Save(flags.state)
	}
	err = errors.Join(err, flags.keep(e))
	p.printExplored(e, flags)
	if err != nil {
		return p.failed(err)
	}
	return p.exitCode(e.Verdict.ExitCode())
}

// loadState also finds files that cannot be written, before the search takes its time.
func (f *exploreFlags) loadState() (*explore.State, error) {
	if err := checkWritable(f.state, f.out); err != nil || f.state == "" {
		return &explore.State{}, err
	}
	return explore.Load(f.state, programID())
}

// programID tells builds apart, also those of one commit with different uncommitted changes.
func programID() string {
	name, _ := os.Executable()
	file, err := os.Open(name)
	if err != nil {
		return sim.Build()
	}
	defer file.Close()
	h := sha256.New()
	_, _ = io.Copy(h, file) // a partial hash only prevents a resume
	return fmt.Sprintf("%s %x", sim.Build(), h.Sum(nil))
}

// keep writes the schedule that did not pass, if there is one.
func (f *exploreFlags) keep(e *explored) error {
	if e.Schedule == "" {
		return nil
	}
	base := filepath.Base(e.Scene)
	name := cmp.Or(f.out, strings.TrimSuffix(base, filepath.Ext(base))+"-found.txt")
	if err := os.WriteFile(name, []byte(e.Schedule), 0o644); err != nil {
		return err
	}
	e.File, e.Repro = name, "lockstep replay "+name
	return nil
}
