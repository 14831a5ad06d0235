package streams

import (
	"testing"

	"pgregory.net/rapid"
)

// Records of Kafka have these numbers, which are not those of a consumer group's members.
func TestStatesHaveKafkasNumbers(t *testing.T) {
	for n, want := range []State{UnknownState, Stable, Unrevoked, Unreleased, UnknownState} {
		if got := StateOf(int8(n)); got != want || want != UnknownState && int(want) != n {
			t.Errorf("state %d is %d, want %d", n, got, want)
		}
	}
}

// walkers is members on their way to targets.
type walkers struct {
	places    []Place
	processes []string
	owned     []Tasks // what each client really has
	targets   []Tasks
	epoch     int32
}

func (w *walkers) holders(role Role, process string, t Task) (n int) {
	for i := range w.places {
		has := w.places[i].Assigned[role].Has(t) || w.places[i].Revoking[role].Has(t)
		if has && (process == "" || process == w.processes[i]) {
			n++
		}
	}
	return n
}

func (w *walkers) step(t *rapid.T, i int, says bool) {
	r := &Reconciliation{
		From: w.places[i], Process: w.processes[i], Epoch: w.epoch, Target: w.targets[i],
		Holders: w.holders,
	}
	if says {
		r.Owned = &w.owned[i]
	}
	next, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	w.places[i] = next
}

// target draws an assignment as an assignor makes it.
func (w *walkers) target(t *rapid.T) {
	w.epoch++
	runners := make([]Runner, len(w.places))
	for i := range runners {
		runners[i] = Runner{ID: string(rune('a' + i)), Process: w.processes[i], Has: NoTasks()}
		for _, task := range allTasks(2) {
			if rapid.IntRange(0, 3).Draw(t, "had") == 0 {
				runners[i].Has[Active][task] = 0
			}
		}
	}
	got := Sticky(topologyOf(2), runners, rapid.IntRange(0, 2).Draw(t, "standbys"))
	for i := range runners {
		w.targets[i] = got[runners[i].ID]
	}
}

// Whatever order members report in, a task has one active member at a time, no process has it twice
// but for a member that changes its role, and all arrive.
func TestMembersArriveWithoutSharingATask(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &walkers{processes: []string{
			"A", "A", "B", "C",
		}, places: make([]Place, 4), owned: make([]Tasks, 4), targets: make([]Tasks, 4)}
		for i := range w.places {
			w.places[i], w.owned[i] = Place{0, Stable, NoTasks(), NoTasks()}, NoTasks()
		}
		for range 3 {
			w.target(t)
			for range rapid.IntRange(0, 12).Draw(t, "steps") {
				i := rapid.IntRange(0, 3).Draw(t, "member")
				if rapid.Bool().Draw(t, "obeys") {
					w.owned[i] = w.places[i].Assigned
				}
				w.step(t, i, rapid.Bool().Draw(t, "says"))
				w.check(t)
			}
		}
		for range 8 {
			for i := range w.places {
				w.owned[i] = w.places[i].Assigned
				w.step(t, i, true)
				w.check(t)
			}
		}
		for i := range w.places {
			if p := &w.places[i]; p.State != Stable || p.Epoch != w.epoch ||
				!p.Assigned.SameTasks(&w.targets[i]) {
				t.Fatalf("member %d is at %+v in epoch %d, and wants %v", i, p, w.epoch, w.targets[i])
			}
		}
	})
}

func (w *walkers) check(t *rapid.T) {
	for _, task := range allTasks(2) {
		if n := w.holders(Active, "", task); n > 1 {
			t.Fatalf("%v is active in %d members", task, n)
		}
		for _, process := range []string{"A", "B", "C"} {
			members := 0
			for i := range w.places {
				p := &w.places[i]
				if w.processes[i] == process && (has(&p.Assigned, task) || has(&p.Revoking, task)) {
					members++
				}
			}
			if members > 1 {
				t.Fatalf("process %s has %v in %d members", process, task, members)
			}
		}
	}
}

// A copy becomes the active task, and an active task a copy, without being given up in between.
func TestAMemberKeepsTheStateWhenItsRoleChanges(t *testing.T) {
	from := Place{1, Stable, Tasks{setOf("1_0"), setOf("1_1"), TaskSet{}}, NoTasks()}
	target := Tasks{setOf("1_1"), setOf("1_0"), TaskSet{}}
	owned, alone := from.Assigned, &walkers{places: []Place{from}, processes: []string{"A"}}
	r := &Reconciliation{
		From: from, Process: "A", Epoch: 2, Target: target, Owned: &owned, Holders: alone.holders,
	}
	next, _ := r.Next()
	if got := named(next.Assigned[Active]) + "/" + named(next.Assigned[Standby]) + "/" +
		named(next.Revoking[Active]); got != "/1_0 1_1/1_0" || next.State != Unrevoked {
		t.Fatalf("at first: %s, %+v", got, next)
	}
	owned = next.Assigned
	r.From, alone.places[0] = next, next
	if next, _ = r.Next(); !next.Assigned.SameTasks(&target) || next.State != Stable ||
		next.Assigned[Active][Task{"1", 1}] != 2 {
		t.Errorf("in the end: %+v", next)
	}
}

// A heartbeat leaves out the task lists that have not changed.
func TestAMemberHoldsATaskUntilItReportsThatItHasRevokedIt(t *testing.T) {
	for role := range numRoles {
		task, none := NoTasks(), NoTasks()
		task[role] = setOf("1_0")
		for _, from := range []Place{
			{1, Stable, task, none}, {1, Unreleased, task, none}, {1, Unrevoked, none, task},
		} {
			for _, c := range []struct {
				report string
				owned  *Tasks
				want   Place
			}{
				{"nothing", nil, Place{1, Unrevoked, none, task}},
				{"the task", &task, Place{1, Unrevoked, none, task}},
				{"no tasks", &none, Place{2, Stable, none, none}},
			} {
				alone := &walkers{places: []Place{from}, processes: []string{"A"}}
				r := &Reconciliation{
					From: from, Process: "A", Epoch: 2, Target: none, Owned: c.owned,
					Holders: alone.holders,
				}
				got, err := r.Next()
				if err != nil || got.Epoch != c.want.Epoch || got.State != c.want.State ||
					!got.Assigned.IsEmpty() || !got.Revoking.SameTasks(&c.want.Revoking) {
					t.Errorf("%+v reports %s: %+v, %v; want %+v", from, c.report, got, err, c.want)
				}
			}
		}
	}
}
