package rebalance

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A run stops when another client cancels its work. Counter-example: the operator has lost the
// terminal of a run, and uses --cancel. The run would start its moves again, without a throttle.

// copying is a reassignment of this or an earlier run that a broker has reported in progress.
type copying struct {
	plan.ID
	topicID [16]byte
	adding  []int32
}

func (c *copying) isUndone(all partitions) bool {
	p, exists := all[c.ID]
	return exists && p.topicID == c.topicID && len(plan.Without(c.adding, p.Replicas)) == len(c.adding)
}

// watch fails if a reassignment has ended without its new replicas, and notes those in progress.
func (v *mover) watch() error {
	var begun []copying
	for _, c := range v.begun {
		switch {
		case v.moving.find(c.ID) != nil:
			begun = append(begun, c)
		case c.isUndone(v.partitions):
			all, err := v.agreedPartitions() // one broker may lag
			if err != nil {
				return err
			}
			if c.isUndone(all) {
				return seam.AsPermanent(fmt.Errorf("another client cancelled the reassignment of %s",
					c.ID))
			}
		}
	}
	for _, m := range v.todo {
		if m.isWatched || !m.sent || len(m.adding) == 0 || v.moving.find(m.ID) == nil {
			continue
		}
		if p, exists := v.partitions[m.ID]; exists && len(plan.Without(m.adding, p.Replicas)) == 0 {
			m.isWatched, begun = true, append(begun, copying{m.ID, m.topicID, m.adding})
		}
	}
	v.begun = begun
	return nil
}

// watchEarlier watches the reassignments that earlier runs have left in progress.
func (v *mover) watchEarlier(s *snapshot) error {
	if len(s.moving) == 0 {
		return nil
	}
	own, err := v.listOwn()
	for _, x := range own {
		if p, exists := s.partitions[x.ID]; exists && s.moving.find(x.ID) != nil {
			v.begun = append(v.begun, copying{x.ID, p.topicID, x.adding})
		}
	}
	return err
}

// checkRates fails if some moves would copy replicas although the throttle has been removed.
func (a *admin) checkRates(moves []*move) error {
	if !slices.ContainsFunc(moves, func(m *move) bool { return len(m.adding) > 0 }) {
		return nil
	}
	found, err := a.describeConfigs(a.via, kmsg.ConfigResourceTypeBroker, []string{""}, rateKeys)
	if err == nil && len(found) < len(rateKeys) {
		found, err = a.agreedConfigs(kmsg.ConfigResourceTypeBroker, []string{""}, rateKeys)
	}
	if err == nil && len(found) < len(rateKeys) {
		return seam.AsPermanent(errors.New("another client removed the throttle's rate"))
	}
	return err
}
