package streams

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// heldTask is a task in a role. A map of them to their epochs is the model of Tasks.
type heldTask struct {
	role Role
	Task
}

func drawHeldTasks(t *rapid.T) (Tasks, map[heldTask]int32) {
	tasks, model := NoTasks(), map[heldTask]int32{}
	for _, n := range rapid.SliceOfN(rapid.IntRange(0, 23), 0, 4).Draw(t, "tasks") {
		h := heldTask{Role(n / 2 % 3), Task{fmt.Sprint(n / 6 % 2), int32(n / 12)}}
		tasks[h.role][h.Task], model[h] = int32(n%2), int32(n%2)
	}
	return tasks, model
}

func TestTasksAreSetsOfTasksInRoles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, ofA := drawHeldTasks(t)
		b, ofB := drawHeldTasks(t)
		common := 0
		for h := range ofA {
			if _, ok := ofB[h]; ok {
				common++
			}
		}
		got := []bool{a.IsEmpty(), a.Equal(&b), a.Contains(&b), a.SameTasks(&b), a.Intersects(&b)}
		want := []bool{
			len(ofA) == 0, maps.Equal(ofA, ofB), common == len(ofB),
			common == len(ofA) && common == len(ofB), common > 0,
		}
		if !slices.Equal(got, want) || a.Len() != len(ofA) {
			t.Fatalf("empty, equal, contains, same, intersects: %v, want %v", got, want)
		}
	})
}

func TestTasksLoseOnlyTheirEpochsInARequestAndInSinceZero(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tasks, model := drawHeldTasks(t)
		want := NoTasks()
		for h := range model {
			want[h.role][h.Task] = 0
		}
		if got := tasks.SinceZero(); !got.Equal(&want) {
			t.Fatalf("SinceZero: %v, want %v", got, want)
		}
		got := TasksOf(tasks[Active].IDs(), tasks[Standby].IDs(), tasks[Warmup].IDs())
		if !got.Equal(&want) {
			t.Fatalf("in a request: %v, want %v", got, want)
		}
	})
}

func TestTaskIDsAreSortedAndNameEachSubtopologyOnce(t *testing.T) {
	var got []string
	for _, id := range (TaskSet{{"b", 0}: 1, {"a", 10}: 1, {"a", 2}: 1}).IDs() {
		got = append(got, fmt.Sprint(id.SubtopologyID, id.Partitions))
	}
	if !slices.Equal(got, []string{"a[2 10]", "b[0]"}) || (TaskSet{}).IDs() == nil {
		t.Errorf("got %v; an empty set must not be null either", got)
	}
}

func TestMemberThatMissedAResponseMayHaveOnlyItsOwnTasks(t *testing.T) {
	active, standby, revoked, other := Task{"0", 0}, Task{"0", 1}, Task{"0", 2}, Task{"0", 3}
	p := Place{
		Assigned: Tasks{Active: {active: 1}, Standby: {standby: 0}},
		Revoking: Tasks{Active: {revoked: 1}},
	}
	for has, want := range map[heldTask]bool{
		{Active, active}: true, {Standby, standby}: true, {Active, revoked}: true,
		{Standby, active}: true, {Warmup, active}: true, // it was promoted since
		{Active, standby}: false, {Standby, revoked}: false, {Active, other}: false,
	} {
		tasks := NoTasks()
		if tasks[has.role][has.Task] = 0; p.MayFollow(&tasks) != want {
			t.Errorf("%v: want %t", has, want)
		}
	}
}
