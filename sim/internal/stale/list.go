package stale

import (
	"math/rand/v2"
	"path"
	"regexp"
	"slices"

	"github.com/lockstep/lockstep/sim/schedule"
)

// Damage has the fields of a fault that select one stale damage.
type Damage struct {
	Kind, File string
	Size       int64
}

// evenMoments is at how many evenly spaced moments a copy of all files begins.
const evenMoments = 8

// List returns the damages that a search runs. Each missing name returns. Unless the node runs, a
// copy stalls before each file that has changed since a random moment. Copies without a stall begin
// at evenly spaced moments, and the first of two passes also meets each kind of missing file.
func (p *Past) List(isRunning bool, random *rand.Rand) (all []Damage) {
	for _, f := range p.files {
		if f.Content == nil {
			all = append(all, Damage{schedule.Returned, f.Name, 0})
		}
	}
	if !isRunning {
		all = append(all, p.listCopies(random)...)
	}
	return slices.DeleteFunc(all, func(x Damage) bool { return p.Changes(x) == nil })
}

func (p *Past) listCopies(random *rand.Rand) (all []Damage) {
	length := p.now.Sub(p.began).Microseconds()
	for _, kind := range []string{schedule.Copied, schedule.CopiedBackwards} {
		for _, f := range p.files {
			size := random.Int64N(length + 1)
			if f.Content != nil && !isSame(f.at(p.moment(size)), f.Content) {
				all = append(all, Damage{kind, f.Name, size})
			}
		}
	}
	for _, kind := range []string{schedule.Copied, schedule.CopiedBackwards, schedule.CopiedTwice} {
		for i := range int64(evenMoments) {
			all = append(all, Damage{kind, schedule.AllFiles, length * (i + 1) / evenMoments})
		}
	}
	for _, gone := range p.missingByKind() {
		age := p.ageOf(gone[len(gone)-1])
		all = append(all, Damage{schedule.CopiedTwice, schedule.AllFiles, age})
	}
	return slices.Compact(all)
}

// ageOf returns how many microseconds ago a missing file got its last content.
func (p *Past) ageOf(gone *file) int64 {
	return p.now.Sub(gone.lastVersions()[0].Since).Microseconds()
}

var numbers = regexp.MustCompile(`[0-9a-f]{32}|[0-9]+`)

// missingByKind groups the missing files whose base names differ only in numbers and ids.
func (p *Past) missingByKind() (groups [][]*file) {
	index := map[string]int{}
	for i := range p.files {
		if f := &p.files[i]; f.Content == nil {
			kind := numbers.ReplaceAllString(path.Base(f.Path), "N")
			if _, isKnown := index[kind]; !isKnown {
				index[kind], groups = len(groups), append(groups, nil)
			}
			groups[index[kind]] = append(groups[index[kind]], f)
		}
	}
	return groups
}

// Draw completes a damage that names no file. Each kind of missing file is equally likely to
// return, and half of the copies stall.
func (p *Past) Draw(x Damage, random *rand.Rand) Damage {
	x.File = schedule.AllFiles
	switch groups := p.missingByKind(); {
	case x.Kind == schedule.Returned && len(groups) > 0:
		gone := groups[random.IntN(len(groups))]
		x.File = gone[random.IntN(len(gone))].Name
	case x.Kind != schedule.CopiedTwice && len(p.files) > 0 && random.IntN(2) == 0:
		x.File = p.files[random.IntN(len(p.files))].Name
	}
	return x
}
