package explore

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"slices"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/words"
)

// State is how far a search has come. A new search has only Program set.
type State struct {
	Program string   `json:"program"` // identifies the build that runs the search
	Search  string   `json:"search"`  // hash of the scene, its digest, the kinds and the images
	Points  Points   `json:"points"`  // of the scene's own run
	Levels  []*Level `json:"levels"`  // that the search has listed, in the order in which they run
}

// Level is the schedules with one number of faults, or those of the crash points.
type Level struct {
	Faults        int  `json:"faults"`
	AtCrashPoints bool `json:"atCrashPoints"`
	Schedules     int  `json:"schedules"`

	Done         int `json:"done"` // the sum of the next three and Failed
	Passed       int `json:"passed"`
	Refused      int `json:"refused"` // their last fault exceeds what the promises tolerate
	Inconclusive int `json:"inconclusive"`

	// Unchecked counts the runs by waiver, or by another gap.
	Unchecked map[string]int `json:"unchecked,omitempty"`
	// FirstInconclusive is the schedule of the first such run.
	FirstInconclusive string `json:"firstInconclusive,omitempty"`

	Turns      uint64 `json:"turns"`          // of the runs, a measure of their cost
	Extensions int    `json:"extensions"`     // of those that are done, by one fault
	Last       []int  `json:"last,omitempty"` // the path of the last one that is done

	// A search of damaged files has one level, and continues after a violation.
	Damages int      `json:"damages,omitempty"` // in the whole list; Schedules may be a sample
	Failed  int      `json:"failed,omitempty"`
	Groups  []*Group `json:"groups,omitempty"`
}

func (l *Level) String() string {
	if l.Damages > 0 {
		return "corrupt files"
	}
	if l.AtCrashPoints {
		return "crash points"
	}
	return words.Count(l.Faults, "fault")
}

// IsComplete reports whether all schedules of the level have run without a failure.
func (l *Level) IsComplete() bool { return l.Done == l.Schedules }

func (l *Level) count(o *outcome) {
	l.Done++
	l.Last, l.Extensions = o.trial.path, l.Extensions+len(o.next)
	l.Turns += o.result.Stats.Events
	switch {
	case o.result.Verdict() == run.Violated:
		l.addFailure(o)
		return
	case o.isRefused:
		l.Refused++
	case o.result.Verdict() == run.Inconclusive:
		if l.Inconclusive++; l.FirstInconclusive == "" {
			l.FirstInconclusive = Text(o.result)
		}
	default:
		l.Passed++
	}
	for _, gap := range o.result.Unchecked {
		if l.Unchecked == nil {
			l.Unchecked = map[string]int{}
		}
		l.Unchecked[cmp.Or(gap.Waiver, gap.What)]++
	}
}

// begin starts a new search with the scene's own run, or checks that the state is of this search.
func (st *State) begin(s *Search, scene *outcome) error {
	isNew, err := st.identify(s.Scene, scene.result.Digest, s.Kinds, s.Images)
	if isNew {
		st.Points = scene.listing.Points
		st.Levels = []*Level{{Faults: 1, Schedules: len(scene.next)}}
		if s.Images > 0 {
			crashes := len(scene.listing.crashes)
			st.Levels = append(st.Levels, &Level{Faults: 1, AtCrashPoints: true, Schedules: crashes})
		}
	}
	return err
}

// identify gives a new state the hash of what defines its search, or compares the two.
func (st *State) identify(parts ...any) (isNew bool, err error) {
	id := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, parts...)))
	if st.Search != "" && st.Search != id {
		return false, errors.New("the state file is of another scene, seed, --choices or " +
			"--images; delete it or name another file")
	}
	isNew, st.Search = st.Search == "", id
	return isNew, nil
}

// levels yields the levels within a bound. The caller completes each before it gets the next.
func (st *State) levels(bound int) iter.Seq[*Level] {
	return func(yield func(*Level) bool) {
		for i := 0; i < len(st.Levels); i++ {
			l := st.Levels[i]
			if !l.AtCrashPoints && l.Faults > bound {
				continue
			}
			if !yield(l) {
				return
			}
			if !l.AtCrashPoints && l.Schedules > 0 && st.Level(l.Faults+1) == nil {
				st.Levels = append(st.Levels, &Level{Faults: l.Faults + 1, Schedules: l.Extensions})
			}
		}
	}
}

// Level returns the level with so many faults at events and messages, or nil if it is not listed.
func (st *State) Level(faults int) *Level {
	return st.find(func(l *Level) bool { return l.Faults == faults && !l.AtCrashPoints })
}

// CrashPoints returns the level of the crash points, or nil if the search has none.
func (st *State) CrashPoints() *Level {
	return st.find(func(l *Level) bool { return l.AtCrashPoints })
}

func (st *State) find(is func(*Level) bool) *Level {
	if i := slices.IndexFunc(st.Levels, is); i >= 0 {
		return st.Levels[i]
	}
	return nil
}

// Completed returns the number of faults up to which every combination has run without a failure.
func (st *State) Completed() (faults int) {
	for l := st.Level(1); l != nil && l.IsComplete() && l.Done > 0; l = st.Level(faults + 1) {
		faults++
	}
	return faults
}

// Load reads the state that Save wrote. A missing or empty file is a new search.
func Load(name, program string) (*State, error) {
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
		return &State{Program: program}, nil
	}
	if err != nil {
		return nil, err
	}
	var st State
	switch {
	case json.Unmarshal(text, &st) != nil || st.Search == "" || slices.Contains(st.Levels, nil) ||
		st.Level(1) == nil:
		return nil, fmt.Errorf("%s is not a state file of lockstep explore", name)
	case st.Program != program:
		return nil, fmt.Errorf("another build wrote %s; delete it or name another file", name)
	}
	return &st, nil
}

// Save replaces a file with the state, in one step. It writes nothing before the search has begun.
func (st *State) Save(name string) error {
	if st.Search == "" {
		return nil
	}
	text, err := json.Marshal(st)
	if err != nil {
		return err
	}
	if err := os.WriteFile(name+".tmp", append(text, '\n'), 0o644); err != nil {
		return err
	}
	return os.Rename(name+".tmp", name)
}
