package rebalance

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const metadataTopic = "__cluster_metadata"

// checkGoal rejects a goal that names what the cluster does not have, or that comes at a bad time.
func (r *run) checkGoal(s *snapshot) error {
	for _, topic := range r.Goal.Topics {
		if _, exists := s.partitions[plan.ID{Topic: topic}]; !exists {
			return fmt.Errorf("topic %q does not exist, or this client may not describe it", topic)
		}
	}
	if err := r.checkAllVisible(s); err != nil {
		return err
	}
	if len(r.Goal.Remove) > 0 {
		r.skipUnregistered(s)
		voters, err := r.voters()
		if err != nil {
			return err
		}
		r.report.Voters = plan.Without(r.Goal.Remove, plan.Without(r.Goal.Remove, voters))
		for _, id := range r.report.Voters {
			if s.broker(id) == nil && !s.hasReplicas(id) {
				return fmt.Errorf("node %d is a controller voter; as a broker it %w", id, ErrNoBroker)
			}
			r.notef("node %d is also one of the %d controller voters, and stays one. Keep it "+
				"running, or remove it from the quorum before you stop it, with Apache Kafka's "+
				"kafka-metadata-quorum.sh remove-controller (dynamic voters only)", id, len(voters))
		}
	}
	if err := s.checkBrokers(slices.Concat(r.Goal.Remove, r.Uncordon)); err != nil {
		return err
	}
	return r.checkAllUp(s)
}

// skipUnregistered lets the same command unregister the rest of its brokers after it has
// unregistered some. While one of them has replicas, an unknown id is more likely a typing error.
func (r *run) skipUnregistered(s *snapshot) {
	unknown := slices.DeleteFunc(slices.Clone(r.Goal.Remove), func(id int32) bool {
		return s.broker(id) != nil
	})
	if len(unknown) == len(r.Goal.Remove) || slices.ContainsFunc(r.Goal.Remove, s.hasReplicas) {
		return
	}
	r.Goal.Remove = plan.Without(r.Goal.Remove, unknown)
	for _, id := range unknown {
		r.notef("broker %d %v", id, ErrNoBroker)
	}
}

// checkAllVisible rejects a goal for all topics if the client may not describe one. Metadata omits
// such a topic unless the request names it, but the log directories list it.
func (r *run) checkAllVisible(s *snapshot) error {
	var omitted []plan.ID
	for _, d := range s.logs { // order: sorted below
		for id := range d.sizes { // order: sorted below
			if _, exists := s.partitions[id]; !exists && id.Topic != metadataTopic {
				omitted = append(omitted, id)
			}
		}
	}
	if len(omitted) == 0 || len(r.Goal.Topics) > 0 {
		return nil
	}
	return r.briefly("describing the topics in the log directories", func() error {
		_, err := r.describePartitions(r.via, topicsOf(sortIDs(omitted)))
		return err
	})
}

// checkConfigsVisible fails if the run could set a throttle, but could not remove it.
func (a *admin) checkConfigsVisible(s *snapshot) error {
	return a.briefly("describing the topics' configs", func() error {
		topics := topicsOf(s.partitions.ids())
		_, err := a.describeConfigs(a.via, kmsg.ConfigResourceTypeTopic, topics, listKeys)
		return err
	})
}

func (s *snapshot) checkBrokers(ids []int32) error {
	for _, id := range ids {
		if s.broker(id) != nil || s.hasReplicas(id) {
			continue
		}
		var registered []int32
		for _, b := range s.brokers {
			registered = append(registered, b.ID)
		}
		slices.Sort(registered)
		return fmt.Errorf("broker %d %w; the brokers are %v", id, ErrNoBroker, registered)
	}
	return nil
}

func (s *snapshot) hasReplicas(broker int32) bool {
	for _, p := range s.partitions { // order: any
		if slices.Contains(p.Replicas, broker) {
			return true
		}
	}
	return false
}

// checkAllUp rejects balancing while a broker with replicas is down: it may only be restarting,
// and the moves would have to be undone. A removal goes ahead, because it may be the repair.
func (r *run) checkAllUp(s *snapshot) error {
	if len(r.Goal.Remove) > 0 {
		return nil
	}
	down := int32(-1)
	for _, p := range s.partitions { // order: a maximum
		for _, id := range p.Replicas {
			if s.logs[id] == nil {
				down = max(down, id)
			}
		}
	}
	if down < 0 {
		return nil
	}
	return fmt.Errorf("broker %d has replicas and is down: start it, or move its replicas with "+
		"lockstepd decommission %d", down, down)
}

func (a *admin) voters() (ids []int32, err error) {
	err = a.briefly("describing the controller quorum", func() error {
		got, err := a.client.Request(a.via, seam.QuorumRequest())
		if err != nil {
			return err
		}
		q, err := seam.QuorumOf(got.(*kmsg.DescribeQuorumResponse), errorOf)
		if err != nil {
			return err
		}
		for _, v := range q.CurrentVoters {
			ids = append(ids, v.ReplicaID)
		}
		return nil
	})
	return ids, err
}

// addNotes reports what the operator should know before the plan runs.
func (r *run) addNotes(s *snapshot) error {
	var rackless []int32
	for _, b := range r.report.Brokers {
		if b.Rack == "" && !b.Down {
			rackless = append(rackless, b.ID)
		}
		switch {
		case slices.Contains(r.Goal.Remove, b.ID):
		case b.Down:
			r.notef("broker %d is down and gets no replicas", b.ID)
		case b.Cordoned:
			r.notef("broker %d is cordoned or out of disk space, and gets no replicas. To use a "+
				"cordoned broker again: lockstepd rebalance --uncordon %d", b.ID, b.ID)
		}
	}
	if len(rackless) > 0 && len(rackless) < len(r.live) {
		r.notef("the brokers without broker.rack count as one rack: %v", rackless)
	}
	if doomed := s.movingTo(r.Goal.Remove); len(doomed) > 0 {
		r.notef("reassignments in progress that add a broker to remove are cancelled first: %s",
			some(doomed.ids()))
	}
	if n := len(s.moving) - len(s.movingTo(r.Goal.Remove)); n > 0 {
		r.notef("reassignments in progress: %d. The plan counts them as complete, and --execute "+
			"waits for them", n)
	}
	r.noteHigherFactors(s)
	r.noteOffline(s)
	r.noteMinISR()
	return r.noteRates()
}

func (r *run) noteHigherFactors(s *snapshot) {
	for _, topic := range r.Goal.Topics {
		id := plan.ID{Topic: topic}
		n, factor := len(s.partitions[id].Replicas), r.Goal.ReplicationFactor
		if factor > 0 && n > factor && s.moving.find(id) == nil {
			r.notef("topic %s keeps its %d replicas: a replication factor is never lowered", topic, n)
		}
	}
}

func (r *run) noteOffline(s *snapshot) {
	for _, b := range r.report.Brokers {
		if d := s.logs[b.ID]; d != nil && len(d.offline) > 0 {
			r.notef("broker %d has offline log directories: %s. It gets only the replicas that no "+
				"other broker can take, and these moves may fail", b.ID, strings.Join(d.offline, ", "))
		}
	}
	r.noteStaying(r.report.Plan)
	leaderless := slices.DeleteFunc(s.partitions.ids(), func(id plan.ID) bool {
		return s.logs[s.partitions[id].Leader] != nil
	})
	if len(leaderless) > 0 {
		r.notef("partitions without a leader do not move: %s", some(leaderless))
	}
}

// noteStaying names the offline replicas that a plan leaves, so that a run that fails shows them.
func (r *run) noteStaying(p *plan.Plan) {
	switch {
	case len(p.OfflineReplicas) == 0:
	case len(r.Goal.Remove) > 0:
		r.notef("%s. Replace the disk, or run lockstepd rebalance", staying(p))
	default:
		r.notef("%s", staying(p))
	}
}

func staying(p *plan.Plan) string {
	return "replicas stay in offline log directories: " + some(p.OfflineReplicas)
}

// noteMinISR warns of moves that stop writes on Apache Kafka. It limits min.insync.replicas to the
// number of replicas, and counts those that are still being copied.
func (r *run) noteMinISR() {
	const key = "min.insync.replicas"
	var ids []plan.ID
	factor := map[plan.ID]int{}
	for _, m := range r.report.Moves {
		if len(m.Adding()) > 0 {
			ids, factor[m.ID] = append(ids, m.ID), len(m.From)
		}
	}
	values, err := r.readConfigs(r.via, kmsg.ConfigResourceTypeTopic, topicsOf(ids), []string{key},
		true)
	if err != nil {
		r.notef("the plan was not compared with the topics' %s: %v", key, err)
		return
	}
	ids = slices.DeleteFunc(ids, func(id plan.ID) bool {
		minISR, _ := strconv.Atoi(values[configKey{id.Topic, key}]) // 0 for a deleted topic
		return minISR <= factor[id]
	})
	if len(ids) > 0 {
		r.notef("partitions have fewer replicas than %s: %s. Apache Kafka and older releases of "+
			"lockstepd reject their acks=all writes during the copy: there, lower that config first",
			key, some(ids))
	}
}
