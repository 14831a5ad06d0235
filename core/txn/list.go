package txn

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Description is what an operator may know of a transactional id.
type Description struct {
	ID         string
	Producer   Producer
	State      State
	TimeoutMs  int32
	StartedMs  int64             // -1: no transaction yet
	Partitions []event.Partition // without a marker if the transaction is being ended; sorted
}

func (m *machine) describe(t *transaction) Description {
	d := Description{ID: t.id, Producer: t.producer, State: t.state, TimeoutMs: t.timeoutMs, StartedMs: t.startedMs, Partitions: t.partitions}
	if e := m.endings[t.id]; e != nil {
		d.Partitions = slices.Clone(e.waiting)
	}
	return d
}

// Describe is what is known of a transactional id. done may run at once.
func (c *Coordinator) Describe(id string, done func(Description, error)) {
	m, t, err := c.find(id)
	if err != nil {
		done(Description{}, err)
		return
	}
	d, verdict := Description{}, error(kerr.TransactionalIDNotFound)
	if t != nil {
		d, verdict = m.describe(t), nil
	}
	m.log.Await(m.endOf(t), coordinator.NoWitness, func(err error) { done(d, cmp.Or(err, verdict)) })
}

// Filter says which transactional ids to list; what is nil or negative does not matter.
type Filter struct {
	Producers  []int64
	States     []string
	DurationMs int64          // open for longer
	Pattern    *regexp.Regexp // of the whole id
}

// UnknownStates are the states that the filter names and that there are not.
func (f *Filter) UnknownStates() (unknown []string) {
	for _, name := range f.States {
		if !slices.Contains(stateNames, name) {
			unknown = append(unknown, name)
		}
	}
	return unknown
}

// selector is a Filter with sets for its lists.
type selector struct {
	*Filter
	producers map[int64]bool
	states    map[string]bool
}

func setOf[E comparable](list []E) map[E]bool {
	set := map[E]bool{}
	for _, e := range list {
		set[e] = true
	}
	return set
}

func (f *selector) matches(t *transaction, nowMs int64) bool {
	switch {
	case len(f.Producers) > 0 && !f.producers[t.producer.ID],
		len(f.States) > 0 && !f.states[t.state.String()],
		f.DurationMs >= 0 && nowMs-t.startedMs <= f.DurationMs,
		f.Pattern != nil && !f.Pattern.MatchString(t.id):
		return false
	}
	return true
}

// List is the transactional ids that this broker coordinates; COORDINATOR_LOAD_IN_PROGRESS while there are some that it cannot name.
func (c *Coordinator) List(f *Filter) (all []Description, err error) {
	s := selector{f, setOf(f.Producers), setOf(f.States)}
	loaded := c.shards.each(func(m *machine) {
		for _, t := range m.list(func(t *transaction) bool { return s.matches(t, m.nowMs()) }) {
			all = append(all, m.describe(t))
		}
	})
	if !loaded {
		return nil, kerr.CoordinatorLoadInProgress
	}
	return all, nil
}

// Partition is the partition of __transaction_state that a transactional id belongs to; -1 if there is no topic yet.
func (c *Coordinator) Partition(id string) int32 { return c.runtime.PartitionFor(id) }
