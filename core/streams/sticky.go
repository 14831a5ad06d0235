package streams

import (
	"cmp"
	"slices"
	"strings"
)

// Runner is a member as the assignor sees it: a thread of a process.
type Runner struct {
	ID, Process string
	Has         Tasks          // now
	Offsets     map[Task]int64 // how much of a task's state it says that its disk holds
}

// Sticky shares the tasks of a topology among members by the rules of Kafka's sticky assignor, and
// returns their targets by member id. Each task has one active member, and as many standbys as are
// wanted and as there are other processes. A task stays where it runs, or goes where a copy of its
// state is, while that leaves members with as much to do as others. Runners are in order of their
// ids.
func Sticky(c *Configured, runners []Runner, standbys int) map[string]Tasks {
	s := &sticky{hadActive: map[Task]*member{}, hasState: map[Task][]candidate{}}
	s.addMembers(runners)
	if len(s.members) == 0 {
		return map[string]Tasks{}
	}
	active, stateful := tasksOf(c)
	s.active = quotaOf(len(active), len(s.members))
	s.all = quotaOf(len(active)+len(stateful)*standbys, len(s.members))
	s.assignActive(active)
	s.assignStandbys(stateful, standbys)
	targets := make(map[string]Tasks, len(s.members))
	for _, m := range s.members {
		targets[m.id] = m.target
	}
	return targets
}

// sticky is an assignment being made.
type sticky struct {
	members     []*member
	processes   []*process // in order of their first members
	hadActive   map[Task]*member
	hasState    map[Task][]candidate // members that may have it, the best first
	active, all quota
}

// process runs no task twice.
type process struct {
	members []*member
	tasks   int
	has     TaskSet
}

type member struct {
	*process
	id     string
	tasks  int
	target Tasks
}

// candidate is a member that may have a task's state.
type candidate struct {
	*member
	isStandby bool
	offset    int64
}

// quota is how many tasks a member gets at most: an equal share, rounded up, of what those leave
// that have their whole share.
type quota struct{ tasks, members, each int }

func quotaOf(tasks, members int) quota {
	q := quota{tasks: tasks, members: members}
	if members > 0 {
		q.each = (tasks + members - 1) / members
	}
	return q
}

// took notes that a member has n tasks now.
func (q *quota) took(n int) {
	if n == q.each {
		*q = quotaOf(q.tasks-n, q.members-1)
	}
}

func (s *sticky) addMembers(runners []Runner) {
	byName := map[string]*process{}
	for i := range runners {
		r := &runners[i]
		p := byName[r.Process]
		if p == nil {
			p = &process{has: TaskSet{}}
			byName[r.Process], s.processes = p, append(s.processes, p)
		}
		m := &member{process: p, id: r.ID, target: NoTasks()}
		p.members, s.members = append(p.members, m), append(s.members, m)
		for t := range r.Has[Active] { // order: a map
			s.hadActive[t] = m
		}
		for t := range r.Has[Standby] { // order: one candidate a task
			s.hasState[t] = append(s.hasState[t], candidate{m, true, r.Offsets[t]})
		}
		for t, offset := range r.Offsets { // order: one candidate a task
			if !r.Has[Standby].Has(t) {
				s.hasState[t] = append(s.hasState[t], candidate{m, false, offset})
			}
		}
	}
	for _, candidates := range s.hasState { // order: each on its own
		slices.SortStableFunc(candidates, compareCandidates)
	}
}

// compareCandidates puts standbys first, then the members that have more of the state.
func compareCandidates(a, b candidate) int {
	if a.isStandby != b.isStandby {
		if a.isStandby {
			return -1
		}
		return 1
	}
	return cmp.Compare(b.offset, a.offset)
}

// tasksOf are all tasks of a topology, and those that have a state.
func tasksOf(c *Configured) (all, stateful []Task) {
	for i := range c.Subtopologies {
		sub := &c.Subtopologies[i]
		for p := range sub.Tasks {
			t := Task{sub.ID, p}
			all = append(all, t)
			if sub.IsStateful() {
				stateful = append(stateful, t)
			}
		}
	}
	return all, stateful
}

// byPartition puts the tasks of one partition beside each other: members tend to have the same
// partitions of all subtopologies.
func byPartition(a, b Task) int {
	return cmp.Or(cmp.Compare(a.Partition, b.Partition), strings.Compare(a.Subtopology, b.Subtopology))
}

func (s *sticky) give(m *member, t Task, role Role) {
	m.target[role][t] = 0
	m.process.has[t] = 0
	m.tasks++
	m.process.tasks++
	if role == Active {
		s.active.took(m.tasks)
	}
	s.all.took(m.tasks)
}

func (s *sticky) assignActive(tasks []Task) {
	slices.SortFunc(tasks, byPartition)
	tasks = slices.DeleteFunc(tasks, func(t Task) bool {
		m := s.hadActive[t]
		return s.giveWithin(m, t, Active, s.active.each)
	})
	tasks = slices.DeleteFunc(tasks, func(t Task) bool {
		return s.giveWithin(leastLoadedOf(s.hasState[t], nil), t, Active, s.active.each)
	})
	slices.SortFunc(tasks, compareTasks)
	for _, t := range tasks {
		s.give(s.leastLoaded(nil).leastLoaded(), t, Active)
	}
}

// giveWithin gives a task to a member that has fewer than so many.
func (s *sticky) giveWithin(m *member, t Task, role Role, most int) bool {
	if m == nil || m.tasks >= most {
		return false
	}
	s.give(m, t, role)
	return true
}

func (s *sticky) assignStandbys(tasks []Task, standbys int) {
	type rest struct {
		Task
		copies int
	}
	var later []rest
	slices.SortFunc(tasks, func(a, b Task) int { return byPartition(b, a) })
	for _, t := range tasks {
		left := standbys
		for left > 0 && s.giveStandby(t) {
			left--
		}
		if left > 0 {
			later = append(later, rest{t, left})
		}
	}
	slices.SortFunc(later, func(a, b rest) int { return compareTasks(b.Task, a.Task) })
	for _, r := range later {
		for range r.copies {
			p := s.leastLoaded(&r.Task)
			if p == nil {
				break // every process runs it
			}
			s.give(p.leastLoaded(), r.Task, Standby)
		}
	}
}

// giveStandby gives a copy of a task to a member that has the state already.
func (s *sticky) giveStandby(t Task) bool {
	if m := s.hadActive[t]; m != nil && !m.has.Has(t) && s.giveWithin(m, t, Standby, s.all.each) {
		return true
	}
	return s.giveWithin(leastLoadedOf(s.hasState[t], &t), t, Standby, s.all.each)
}

// leastLoadedOf returns the least loaded of the candidates, and of equals the first. A candidate
// whose process runs the task unless does not count.
func leastLoadedOf(candidates []candidate, unless *Task) (best *member) {
	for _, c := range candidates {
		if unless != nil && c.has.Has(*unless) {
			continue
		}
		if best == nil || compareLoad(c.process, best.process) < 0 && c.member.tasks < best.tasks {
			best = c.member
		}
	}
	return best
}

// compareLoad compares tasks by member, without fractions.
func compareLoad(a, b *process) int {
	return cmp.Compare(a.tasks*len(b.members), b.tasks*len(a.members))
}

// leastLoaded returns the first process with the fewest tasks by member, of those that do not run
// the task unless.
func (s *sticky) leastLoaded(unless *Task) (best *process) {
	for _, p := range s.processes {
		if unless != nil && p.has.Has(*unless) {
			continue
		}
		if best == nil || compareLoad(p, best) < 0 {
			best = p
		}
	}
	return best
}

func (p *process) leastLoaded() *member {
	return slices.MinFunc(p.members, func(a, b *member) int { return cmp.Compare(a.tasks, b.tasks) })
}
