package rebalance

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// target is the replicas that a partition is to have; nil cancels its reassignment.
type target struct {
	plan.ID
	replicas []int32
}

// reassign sends sorted targets, and returns the error of each. Unless changesFactor is set, the
// controller rejects a target that was planned for another number of replicas (KIP-860).
func (a *admin) reassign(targets []target, changesFactor bool) (map[plan.ID]error, error) {
	results := map[plan.ID]error{}
	for ; len(targets) > 0; targets = targets[min(len(targets), perRequest):] {
		req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
		req.AllowReplicationFactorChange = changesFactor
		for i, x := range targets[:min(len(targets), perRequest)] {
			if i == 0 || targets[i-1].Topic != x.Topic {
				req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: x.Topic})
			}
			t := &req.Topics[len(req.Topics)-1]
			t.Partitions = append(t.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{
				Partition: x.Index, Replicas: x.replicas,
			})
		}
		got, err := a.client.Request(a.via, req)
		if err != nil {
			return nil, err
		}
		resp := got.(*kmsg.AlterPartitionAssignmentsResponse)
		if err := errorOf(resp.ErrorCode, resp.ErrorMessage); err != nil {
			return nil, err
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				results[plan.ID{Topic: t.Topic, Index: p.Partition}] = errorOf(p.ErrorCode, p.ErrorMessage)
			}
		}
	}
	return results, nil
}

// cancel takes reassignments back. It spares one that has no original replica in the ISR: if the
// topic allows unclean elections, the controller would drop the only replicas that are complete.
func (r *run) cancel(moving reassignments) error {
	if len(moving) == 0 {
		return nil
	}
	return r.persist("cancelling reassignments", func() error {
		all, err := r.agreedPartitions()
		if err != nil {
			return err
		}
		var targets []target
		for _, x := range moving {
			if p, exists := all[x.ID]; exists && len(plan.Without(p.ISR, x.adding)) == 0 {
				r.notef("the reassignment of %s stays: none of its original replicas is in sync", x.ID)
			} else {
				targets = append(targets, target{ID: x.ID})
			}
		}
		results, err := r.reassign(targets, true)
		for _, x := range targets {
			switch failed, isAnswered := results[x.ID]; {
			case !isAnswered, isDeleted(failed), errors.Is(failed, kerr.NoReassignmentInProgress):
			case failed == nil:
				r.report.Cancelled++
			default:
				err = fmt.Errorf("%s: %w", x.ID, failed)
			}
		}
		return err
	})
}

// electPreferred makes the preferred replica the leader of each partition in whose ISR it is.
func (r *run) electPreferred() error {
	return r.persist("electing the preferred leaders", func() error {
		all, err := r.agreedPartitions()
		if err != nil {
			return err
		}
		var ids, behind []plan.ID
		for _, id := range all.ids() {
			switch p := all[id]; {
			case p.Leader == p.Replicas[0] || !r.isLive(p.Replicas[0]):
			case len(r.Goal.Topics) > 0 && !slices.Contains(r.Goal.Topics, id.Topic):
			default:
				ids = append(ids, id)
			}
		}
		for ; len(ids) > 0; ids = ids[min(len(ids), perRequest):] {
			unavailable, err := r.elect(ids[:min(len(ids), perRequest)])
			if err != nil {
				return err
			}
			behind = append(behind, unavailable...)
		}
		if len(behind) > 0 {
			r.notef("the preferred leader is not in sync, and was not elected: %s", some(sortIDs(behind)))
		}
		return nil
	})
}

func (r *run) elect(ids []plan.ID) (unavailable []plan.ID, err error) {
	req := kmsg.NewPtrElectLeadersRequest()
	eachTopic(ids, func(topic string, indexes []int32) {
		req.Topics = append(req.Topics, kmsg.ElectLeadersRequestTopic{Topic: topic, Partitions: indexes})
	})
	got, err := r.client.Request(r.via, req)
	if err != nil {
		return nil, err
	}
	resp := got.(*kmsg.ElectLeadersResponse)
	err = kerr.ErrorForCode(resp.ErrorCode)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			switch failed := errorOf(p.ErrorCode, p.ErrorMessage); {
			case failed == nil:
				r.report.Elected++
			case errors.Is(failed, kerr.PreferredLeaderNotAvailable):
				unavailable = append(unavailable, plan.ID{Topic: t.Topic, Index: p.Partition})
			case !isDeleted(failed) && !errors.Is(failed, kerr.ElectionNotNeeded):
				err = failed
			}
		}
	}
	return unavailable, err
}
