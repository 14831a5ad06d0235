package rebalance

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A throttle (KIP-73) is a rate, and for each topic the replicas to which it applies.
//
// A run writes its numbers with a leading zero: the rate 052428800, the replica 07:02. Brokers
// read them as usual, and any later run can tell them from an operator's, which it never changes.
// The rate is the default of the cluster, because only a broker itself accepts a change of its own
// configs: a rate on a dead broker could not be removed.

// The keys, of the leader's side and of the follower's.
var (
	rateKeys = []string{"leader.replication.throttled.rate", "follower.replication.throttled.rate"}
	listKeys = []string{
		"leader.replication.throttled.replicas", "follower.replication.throttled.replicas",
	}
)

func marked(n int64) string { return "0" + strconv.FormatInt(n, 10) }

func isMarked(number string) bool { return len(number) > 1 && number[0] == '0' }

func isOwnEntry(entry string) bool {
	partition, broker, _ := strings.Cut(entry, ":")
	return isMarked(partition) && isMarked(broker)
}

func entriesOf(id plan.ID, brokers []int32) (entries []string) {
	for _, broker := range brokers {
		entries = append(entries, marked(int64(id.Index))+":"+marked(int64(broker)))
	}
	return entries
}

// noteRates reports the rates that an operator has set, which apply in place of Throttle, and a
// rate that an earlier run has left.
func (r *run) noteRates() error {
	if len(r.report.Moves) > 0 && !r.hasDefaultRate {
		return errors.New("throttling a reassignment needs Lockstep, or Apache Kafka 4.0 or later")
	}
	return r.briefly("describing the throttles", func() error {
		live := r.live
		found := make([]configs, len(live))
		err := r.askAll(live, func(i int, broker int32) (err error) {
			names := []string{"", strconv.Itoa(int(broker))}
			found[i], err = r.describeConfigs(broker, kmsg.ConfigResourceTypeBroker, names, rateKeys)
			return err
		})
		if err != nil {
			return err
		}
		for i, broker := range live {
			for _, key := range rateKeys {
				r.noteRate(found[i], "", key, "the cluster")
				r.noteRate(found[i], strconv.Itoa(int(broker)), key, fmt.Sprint("broker ", broker))
			}
		}
		return nil
	})
}

func (r *run) noteRate(found configs, name, key, owner string) {
	switch value, isSet := found[configKey{name, key}]; {
	case !isSet:
	case name == "" && isMarked(value):
		r.report.Throttled = true
		r.notef("an earlier run has not finished: --execute continues it, and --cancel ends it")
	default:
		r.notef("%s has %s=%s, which stays and applies instead of --throttle", owner, key, value)
	}
}

// setRates sets each default rate that the operator has not set, and waits until the brokers
// report both rates.
func (r *run) setRates() error {
	r.report.Throttled = true
	err := r.persist("setting the throttle", func() error {
		found, err := r.agreedConfigs(kmsg.ConfigResourceTypeBroker, []string{""}, rateKeys)
		if err != nil {
			return err
		}
		var changes []configChange
		for _, key := range rateKeys {
			if value, isSet := found[configKey{"", key}]; !isSet || isMarked(value) {
				changes = append(changes, configChange{configKey{"", key}, opSet, marked(r.Throttle)})
			}
		}
		return r.alterConfigs(r.via, kmsg.ConfigResourceTypeBroker, changes)
	})
	if err != nil {
		return err
	}
	return r.briefly("setting the throttle", func() error {
		found, err := r.agreedConfigs(kmsg.ConfigResourceTypeBroker, []string{""}, rateKeys)
		if err == nil && len(found) < len(rateKeys) {
			err = errors.New("the brokers do not report its rate")
		}
		return err
	})
}

// listReplicas adds the replicas of sorted moves to the throttled ones, or subtracts them. Both
// operations leave the other entries of a list alone.
func (a *admin) listReplicas(op kmsg.IncrementalAlterConfigOp, moves []*move) error {
	var ids []plan.ID
	entries := map[configKey][]string{}
	for _, m := range moves {
		if len(m.adding) == 0 {
			continue
		}
		ids = append(ids, m.ID)
		for side, brokers := range [][]int32{m.From, m.adding} {
			key := configKey{m.Topic, listKeys[side]}
			entries[key] = append(entries[key], entriesOf(m.ID, brokers)...)
		}
	}
	topics := topicsOf(ids)
	found, err := a.describeConfigs(a.via, kmsg.ConfigResourceTypeTopic, topics, listKeys)
	if err != nil {
		return err
	}
	var changes []configChange
	for _, topic := range topics {
		for _, name := range listKeys {
			if key := (configKey{topic, name}); strings.TrimSpace(found[key]) != "*" {
				changes = append(changes, configChange{key, op, strings.Join(entries[key], ",")})
			}
		}
	}
	return a.alterConfigs(a.via, kmsg.ConfigResourceTypeTopic, changes)
}

// listOwn returns the reassignments in progress whose new replicas a run has throttled.
func (a *admin) listOwn() (own reassignments, err error) {
	err = a.persist("listing the reassignments", func() error {
		moving, err := a.listReassignments()
		if err != nil {
			return err
		}
		found, err := a.agreedConfigs(kmsg.ConfigResourceTypeTopic, topicsOf(moving.ids()), listKeys)
		if err != nil {
			return err
		}
		for _, x := range moving {
			listed := config.SplitList(found[configKey{x.Topic, listKeys[1]}])
			if len(x.adding) > 0 && slices.Contains(listed, entriesOf(x.ID, x.adding)[0]) {
				own = append(own, x)
			}
		}
		return nil
	})
	return own, err
}

// removeThrottles removes what this run and earlier ones have set, until no broker reports any.
func (r *run) removeThrottles() error {
	err := r.persist("removing the throttles", func() error {
		for range rounds {
			if changed, err := r.sweepThrottles(); err != nil || !changed {
				return err
			}
			if err := r.host.Sleep(retryAfter); err != nil { // the brokers have to see the change
				return err
			}
		}
		return errors.New("the brokers still report them")
	})
	r.report.Throttled = r.report.Throttled && err != nil
	return err
}

// sweepThrottles removes the rates last, because they tell a later run that this one was cut off.
func (a *admin) sweepThrottles() (changed bool, err error) {
	all, err := a.agreedPartitions()
	if err != nil {
		return false, err
	}
	topics := topicsOf(all.ids())
	lists, err := a.agreedConfigs(kmsg.ConfigResourceTypeTopic, topics, listKeys)
	if err != nil {
		return false, err
	}
	rates, err := a.agreedConfigs(kmsg.ConfigResourceTypeBroker, []string{""}, rateKeys)
	if err != nil {
		return false, err
	}
	var ofTopics, ofCluster []configChange
	for _, topic := range topics {
		for _, key := range listKeys {
			ofTopics = append(ofTopics, withoutOwnEntries(lists, configKey{topic, key})...)
		}
	}
	for _, name := range rateKeys {
		if key := (configKey{"", name}); isMarked(rates[key]) {
			ofCluster = append(ofCluster, configChange{key, opDelete, ""})
		}
	}
	if err = a.alterConfigs(a.via, kmsg.ConfigResourceTypeTopic, ofTopics); err == nil {
		err = a.alterConfigs(a.via, kmsg.ConfigResourceTypeBroker, ofCluster)
	}
	return len(ofTopics)+len(ofCluster) > 0, err
}

// withoutOwnEntries returns the change, if any, after which a list has only the operator's entries.
func withoutOwnEntries(lists configs, key configKey) []configChange {
	list, isSet := lists[key]
	var own []string
	entries := config.SplitList(list)
	for _, entry := range entries {
		if isOwnEntry(entry) {
			own = append(own, entry)
		}
	}
	switch {
	case isSet && len(own) == len(entries):
		return []configChange{{key, opDelete, ""}}
	case len(own) > 0:
		return []configChange{{key, opSubtract, strings.Join(own, ",")}}
	}
	return nil
}
