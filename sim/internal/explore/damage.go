package explore

import (
	"cmp"
	_ "embed"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/stale"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// DamageScene is the built-in scene for a search of damaged files.
//
//go:embed damage.txt
var DamageScene string

// bitsPerFile is how many bits of a file the search flips, for each node and state.
const bitsPerFile = 4

// Damages are the kinds of damage that a search runs.
var Damages = slices.Concat(schedule.Damages, schedule.StaleDamages)

// Group is the failed runs with one kind of file, one damage and one checker.
type Group struct {
	File     string `json:"file"`
	Damage   string `json:"damage"`
	Checker  string `json:"checker"` // of a run's first violation
	Runs     int    `json:"runs"`
	Reason   string `json:"reason"`   // of the first run
	Schedule string `json:"schedule"` // likewise
}

// runDamages continues a search of damaged files. It returns a control that has not passed, or a
// broken run. The state groups the violations.
func (s *Search) runDamages(state *State) (failure *run.Result, err error) {
	trials, failure := s.listDamages()
	if failure != nil || s.isInterrupted() {
		return failure, nil
	}
	if isNew, err := state.identify(s.Scene, len(trials), s.Only); err != nil {
		return nil, err
	} else if isNew {
		state.Levels = []*Level{{Faults: 1, Damages: len(trials)}}
	}
	level := state.Levels[0]
	level.Schedules = max(min(cmp.Or(s.Sample, len(trials)), len(trials)), level.Done)
	return s.complete(level, slices.Values(trials[level.Done:level.Schedules])), nil
}

// listDamages runs a control for each node and state, which lists the node's files at that moment.
// It returns the damages in a random order, so that the first ones are a sample of all.
func (s *Search) listDamages() (all []trial, failure *run.Result) {
	o, w, random := &s.Scene.Options, s.Scene.Window, virtual.Rand(s.Scene.Seed, "damages")
	targets := []string{schedule.RoleController}
	roles := []string{schedule.RoleLeader, schedule.RoleFollower, schedule.RoleLastFollower}
	for _, role := range roles {
		targets = append(targets, role+":"+o.Topics[0].Name+"/0")
	}
	var listed [][2]string // a node and its state; the state can change which node has a role
	for _, target := range targets {
		for _, state := range schedule.NodeStates {
			control := schedule.Fault{
				Label: label(0), Kind: schedule.DamagedFile, At: w.At, For: w.Outage, Target: target,
				State: state, Damage: schedule.NoDamage,
			}
			out := s.play(trial{damage: &control}, run.RunOptions{})
			if out.result.Verdict() == run.Interrupted {
				return nil, nil
			} else if out.result.Verdict() != run.Passed {
				return nil, out.result
			}
			strike := out.listing.strike(label(0))
			pair := [2]string{strike.Target(), state}
			if slices.Contains(listed, pair) {
				continue // the node has two roles
			}
			listed = append(listed, pair)
			for _, file := range strike.Files {
				all = append(all, damagesOf(&file, control, random)...)
			}
			for _, x := range strike.Past.List(state == schedule.NodeRunning, random) {
				f := control
				f.File, f.Damage, f.Size = x.File, x.Kind, x.Size
				all = append(all, trial{damage: &f})
			}
		}
	}
	all = slices.DeleteFunc(all, func(t trial) bool {
		return len(s.Only) > 0 && !slices.Contains(s.Only, t.damage.Damage)
	})
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all, nil
}

// damagesOf returns the damages that change a file. Each equal share of the file gets one bit.
func damagesOf(file *fault.File, f schedule.Fault, random *rand.Rand) (all []trial) {
	length := int64(len(file.Content))
	sizes := map[string][]int64{
		schedule.Zeros: {0, length / 2}, schedule.CutShort: {0, length / 2},
		schedule.OlderVersion: slices.Compact([]int64{0, int64(max(len(file.Older)-1, 0))}),
		schedule.ForeignFile:  {random.Int64N(1000)},
	}
	for i := range int64(bitsPerFile) {
		bit := (8*length*i + random.Int64N(8*length+1)) / bitsPerFile
		sizes[schedule.FlippedBit] = append(sizes[schedule.FlippedBit], bit)
	}
	for _, damage := range schedule.Damages {
		if sizes[damage] == nil {
			sizes[damage] = []int64{0}
		}
		for _, size := range sizes[damage] {
			if _, applies := file.Damaged(damage, size); applies {
				x := f
				x.File, x.Damage, x.Size = file.Name, damage, size
				all = append(all, trial{damage: &x})
			}
		}
	}
	return all
}

// findDamage returns an error text if a run lacks its damage: it would pass without a test.
func (o *outcome) findDamage() string {
	f, strike := o.trial.damage, o.listing.strike(label(0))
	applies := func(x fault.File) bool {
		_, applies := x.Damaged(f.Damage, f.Size)
		return f.Damage == schedule.NoDamage || x.Name == f.File && applies
	}
	isStale := slices.Contains(schedule.StaleDamages, f.Damage) &&
		strike != nil && strike.Past != nil &&
		strike.Past.Changes(stale.Damage{Kind: f.Damage, File: f.File, Size: f.Size}) != nil
	if strike == nil || !isStale && !slices.ContainsFunc(strike.Files, applies) {
		return fmt.Sprintf("the fault %s did not happen; it needs three voters, three replicas "+
			"of each partition in sync, and a scrubber (log.scrub.bytes.per.second)", schedule.FormatFault(*f))
	}
	return ""
}

// addFailure counts a violation in its group, and keeps the groups sorted.
func (l *Level) addFailure(o *outcome) {
	g := &Group{
		File: fault.KindOfFile(o.trial.damage.File), Damage: o.trial.damage.Damage,
		Checker: o.result.Violations[0].Checker, Reason: o.result.Reason(), Schedule: Text(o.result),
	}
	if g.Damage == schedule.Copied || g.Damage == schedule.CopiedBackwards {
		g.File = schedule.AllFiles // the fault's file is only where the copy stalls
	}
	at, isKnown := slices.BinarySearchFunc(l.Groups, g, func(a, b *Group) int {
		return cmp.Or(strings.Compare(a.File, b.File), strings.Compare(a.Damage, b.Damage),
			strings.Compare(a.Checker, b.Checker))
	})
	if !isKnown {
		l.Groups = slices.Insert(l.Groups, at, g)
	}
	l.Groups[at].Runs++
	l.Failed++
}
