package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

// Beside is how a share of the seeds have a kind of fault beside the faults of their plan. Each kind draws
// from streams of its own, so a seed's other faults are the same with and without it.
type Beside struct {
	oneIn int // seeds that have such faults: one in so many; 0: none, only schedules that name the kind
	most  int // faults of the kind in a seed; 0: three
	// tail is how much longer than their plan seeds with the kind go on. Then its only fault begins when
	// those of the plan are over, so that what must work in spite of it can be judged. 0: it strikes
	// among them.
	tail time.Duration

	shape func(r *rand.Rand, o *Options)           // what the kind needs of a cluster and its clients; may be nil
	draw  func(r *rand.Rand, o *Options, f *Fault) // a fault, of which label, kind, time and length are drawn
	// story draws faults that make the most of it, and may change it: of two faults drawn alone hardly
	// ever one does; may be nil.
	story func(r *rand.Rand, o *Options, f *Fault) []Fault
}

// besides are the kinds that seeds can have beside their plan.
func besides() (kinds []Kind) {
	for _, k := range Kinds() {
		if rows[k].beside != nil {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// extrasOf are the kinds that a seed has beside its plan: by its own luck, or because they are asked for, as "missing-volume,…".
func extrasOf(seed uint64, with string) (kinds []Kind) {
	asked := strings.Split(with, ",")
	for _, k := range besides() {
		oneIn := rows[k].beside.oneIn
		drawn := oneIn > 0 && virtual.Rand(seed, "options/extra/"+k.String()).IntN(oneIn) == 0
		if drawn || slices.Contains(asked, k.String()) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// ExtraKinds are the names of the kinds of fault that a campaign can ask for, with commas between them.
func ExtraKinds() string {
	return strings.ReplaceAll(namesOf(besides()), " ", "")
}

// CheckExtras finds a name that is none of them in such a list.
func CheckExtras(list string) error {
	for _, name := range strings.Split(list, ",") {
		if !slices.ContainsFunc(besides(), func(k Kind) bool { return k.String() == name }) {
			return fmt.Errorf("%q is not one of %s; for other faults, choose a kind of seed with "+
				"--kind, or write a schedule", name, ExtraKinds())
		}
	}
	return nil
}

// drawExtras draws the faults of some kinds, and gives the options what they need.
func drawExtras(seed uint64, kinds []Kind, o *Options) (faults []Fault) {
	for _, k := range kinds {
		if shape := rows[k].beside.shape; shape != nil {
			shape(virtual.Rand(seed, "options/shape/"+k.String()), o)
		}
	}
	for _, k := range kinds {
		x, stream := rows[k].beside, "fault/extra/"+k.String()+"/"
		if x.tail > 0 {
			faults = append(faults, x.drawLast(virtual.Rand(seed, stream+"0"), k, o))
			continue
		}
		most := x.most
		if most == 0 {
			most = 3
		}
		for i := range 1 + virtual.Rand(seed, stream+"count").IntN(most) {
			r := virtual.Rand(seed, stream+strconv.Itoa(i))
			f := Fault{Label: fmt.Sprintf("%s/x%d", k, i), Kind: k}
			f.At = drawUpTo(r, o.For*8/10).Truncate(10 * time.Microsecond)
			f.For = min(pick(r, 500*time.Millisecond, 2*time.Second, 2*time.Second, 6*time.Second), o.For/2)
			x.draw(r, o, &f)
			if x.story != nil && virtual.Rand(seed, stream+"story/"+strconv.Itoa(i)).IntN(2) == 0 {
				faults = append(faults, x.tell(r, o, &f)...)
			}
			faults = append(faults, f)
		}
	}
	return faults
}

// drawLast draws a fault for the time after the plan, and makes that time.
func (x *Beside) drawLast(r *rand.Rand, k Kind, o *Options) Fault {
	f := Fault{Label: k.String() + "/x", Kind: k, At: o.For + drawUpTo(r, time.Second), For: x.tail - time.Second}
	o.For += x.tail
	x.draw(r, o, &f)
	return f
}

// tell draws the faults of a fault's story and labels them after it.
func (x *Beside) tell(r *rand.Rand, o *Options, f *Fault) []Fault {
	others := x.story(r, o, f)
	for i := range others {
		others[i].Label = fmt.Sprintf("%s/%s.%d", others[i].Kind, f.Label, i)
	}
	return others
}
