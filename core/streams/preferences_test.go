package streams

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// tasksIn parses "active/standby/warm-up".
func tasksIn(text string) Tasks {
	tasks := NoTasks()
	for role, names := range strings.Split(text, "/") {
		tasks[role] = setOf(names)
	}
	return tasks
}

func rolesOf(t *Tasks) string {
	return strings.TrimRight(named(t[Active])+"/"+named(t[Standby])+"/"+named(t[Warmup]), "/")
}

// Each of n processes runs one task of each subtopology, and is the standby of another process.
func TestStickyKeepsABalancedAssignmentInAnyArrangement(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		order := rapid.Permutation([]int{0, 1, 2, 3, 4}[:rapid.IntRange(2, 5).Draw(t, "n")]).Draw(t,
			"order")
		shift := rapid.IntRange(1, len(order)-1).Draw(t, "shift")
		var runners []Runner
		for i, p := range order {
			has := tasksIn(fmt.Sprintf("0_%d 1_%d/1_%d", i, p, (p+shift)%len(order)))
			runners = append(runners, Runner{ID: fmt.Sprint(i), Process: fmt.Sprint(i), Has: has})
		}
		targets := Sticky(topologyOf(int32(len(order))), runners, 1)
		for _, r := range runners {
			if got := targets[r.ID]; !got.Equal(&r.Has) {
				t.Fatalf("member %s had %s, and gets %s", r.ID, rolesOf(&r.Has), rolesOf(&got))
			}
		}
	})
}

func TestStickyTakesFromAnOverloadedMemberWhatOthersLack(t *testing.T) {
	for members := 2; members <= 7; members++ {
		runners := []Runner{
			{ID: "0", Process: "0", Has: tasksIn("0_0 0_1 0_2 0_3 0_4")},
			{ID: "1", Process: "1", Has: tasksIn("1_0 1_1 1_2 1_3 1_4")},
		}
		for i := 2; i < members; i++ {
			runners = append(runners, Runner{ID: fmt.Sprint(i), Process: fmt.Sprint(i / 2 * 2)})
		}
		var counts []int
		for _, target := range Sticky(topologyOf(5), runners, 0) {
			counts = append(counts, target.Len())
		}
		if slices.Max(counts)-slices.Min(counts) > 1 {
			t.Errorf("%d members have %v tasks", members, counts)
		}
	}
}

func TestStickyPrefersAStandbyAndThenTheMostState(t *testing.T) {
	task := Task{"1", 0}
	topology := &Configured{Subtopologies: topologyOf(1).Subtopologies[1:]}
	all := []Runner{
		{ID: "none", Process: "A"},
		{ID: "little", Process: "B", Offsets: map[Task]int64{task: 10}},
		{ID: "much", Process: "C", Offsets: map[Task]int64{task: 20}},
		{ID: "standby", Process: "D", Has: tasksIn("/1_0"), Offsets: map[Task]int64{task: 5}},
		{ID: "active", Process: "E", Has: tasksIn("1_0")},
	}
	for n := 2; n <= len(all); n++ {
		reversed := slices.Clone(all[:n])
		slices.Reverse(reversed)
		for _, runners := range [][]Runner{all[:n], reversed} {
			got := Sticky(topology, runners, 1)
			if !got[all[n-1].ID][Active].Has(task) || !got[all[n-2].ID][Standby].Has(task) {
				t.Errorf("of %d members: %v", n, got)
			}
		}
	}
}

func TestMemberKeepsTheEpochsOfItsTasksAndRevokesFirst(t *testing.T) {
	r := Reconciliation{
		From:  Place{Epoch: 3, State: Stable, Assigned: Tasks{Active: {{"0", 0}: 1, {"0", 1}: 2}}},
		Epoch: 4, Target: tasksIn("0_0 0_2"),
		Holders: func(Role, string, Task) int { return 0 },
	}
	for _, step := range []struct {
		owned, want string
	}{
		{"0_0 0_1", "3 2 map[{0 0}:1] map[{0 1}:2]"},
		{"0_0 0_1", "3 2 map[{0 0}:1] map[{0 1}:2]"},
		{"0_0", "4 1 map[{0 0}:1 {0 2}:4] map[]"},
	} {
		r.Owned = new(tasksIn(step.owned))
		p, err := r.Next()
		got := fmt.Sprint(p.Epoch, p.State, p.Assigned[Active], p.Revoking[Active])
		if err != nil || got != step.want {
			t.Fatalf("with %s: %s, %v; want %s", step.owned, got, err, step.want)
		}
		r.From = p
	}
}

func TestMemberInAnUnknownStateContinuesOnlyWithoutTasks(t *testing.T) {
	for owned, want := range map[*Tasks]error{nil: ErrLost, new(tasksIn("0_0")): ErrLost, {}: nil} {
		r := Reconciliation{From: Place{State: UnknownState}, Epoch: 4, Owned: owned}
		if _, err := r.Next(); err != want {
			t.Errorf("with %v: %v", owned, err)
		}
	}
}
