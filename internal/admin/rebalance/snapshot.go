package rebalance

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// snapshot is a cluster at about one moment.
type snapshot struct {
	brokers    []plan.Broker
	partitions partitions
	moving     reassignments
	logs       map[int32]*logDirs // of the live brokers
}

type partition struct {
	topicID [16]byte
	*kmsg.MetadataResponseTopicPartition
}

type partitions map[plan.ID]partition

// reassignment is one in progress. Its replicas are the old and the new ones.
type reassignment struct {
	plan.ID
	replicas, adding, removing []int32
}

// reassignments are sorted by topic and partition.
type reassignments []reassignment

// logDirs is what a broker reports of its log directories.
type logDirs struct {
	sizes    map[plan.ID]int64
	offline  []string
	free     int64 // of the directories that take new partitions, or of all if none does
	cordoned bool  // no directory takes new partitions
}

func isBefore(a, b plan.ID) bool {
	return a.Topic < b.Topic || a.Topic == b.Topic && a.Index < b.Index
}

func sortIDs(ids []plan.ID) []plan.ID {
	sort.Slice(ids, func(i, j int) bool { return isBefore(ids[i], ids[j]) })
	return ids
}

func (all reassignments) find(id plan.ID) *reassignment {
	i := sort.Search(len(all), func(i int) bool { return !isBefore(all[i].ID, id) })
	if i == len(all) || all[i].ID != id {
		return nil
	}
	return &all[i]
}

func (all reassignments) ids() (ids []plan.ID) {
	for i := range all {
		ids = append(ids, all[i].ID)
	}
	return ids
}

func (x *reassignment) addsAny(brokers []int32) bool {
	return len(plan.Without(x.adding, brokers)) < len(x.adding)
}

// movingTo returns the reassignments that add a replica to one of some brokers.
func (s *snapshot) movingTo(brokers []int32) (found reassignments) {
	for _, x := range s.moving {
		if x.addsAny(brokers) {
			found = append(found, x)
		}
	}
	return found
}

func (s *snapshot) broker(id int32) *plan.Broker {
	for i := range s.brokers {
		if s.brokers[i].ID == id {
			return &s.brokers[i]
		}
	}
	return nil
}

// cluster returns the planner's input. A reassignment in progress counts as complete, or as
// cancelled if it adds a broker that is to be removed.
func (s *snapshot) cluster(remove, uncordon []int32) plan.Cluster {
	c := plan.Cluster{Brokers: slices.Clone(s.brokers)}
	for i := range c.Brokers {
		b := &c.Brokers[i]
		b.Cordoned = b.Cordoned && !slices.Contains(uncordon, b.ID)
	}
	for id, p := range s.partitions { // order: the planner sorts
		replicas := p.Replicas
		if x := s.moving.find(id); x != nil {
			replicas = plan.Without(x.replicas, x.removing)
			if original := plan.Without(x.replicas, x.adding); x.addsAny(remove) && len(original) > 0 {
				replicas = original
			}
		}
		c.Partitions = append(c.Partitions, plan.Partition{
			ID: id, Replicas: replicas, Bytes: s.size(id), Offline: s.logs[p.Leader] == nil,
			Failed: s.failed(id),
		})
	}
	return c
}

// failed returns the live brokers whose replica of a partition is in an offline log directory.
// Metadata alone does not prove that: it may date from a time when the broker was fenced.
func (s *snapshot) failed(id plan.ID) (brokers []int32) {
	for _, broker := range s.partitions[id].OfflineReplicas {
		if d := s.logs[broker]; d != nil {
			if _, hasLog := d.sizes[id]; !hasLog {
				brokers = append(brokers, broker)
			}
		}
	}
	return brokers
}

// size returns the size of a partition's largest replica.
func (s *snapshot) size(id plan.ID) (size int64) {
	for _, broker := range s.partitions[id].Replicas {
		if d := s.logs[broker]; d != nil {
			size = max(size, d.sizes[id])
		}
	}
	return size
}

func (a *admin) observe() (s *snapshot, err error) {
	err = a.briefly("reading the cluster's state", func() error {
		s, err = a.snapshot()
		return err
	})
	return s, err
}

// snapshot fails unless the controller and all live brokers agree on the assignment.
//
// Counter-example with one broker: its metadata still has the four replicas of a reassignment that
// the controller has completed. The planner would take four for the replication factor.
func (a *admin) snapshot() (s *snapshot, err error) {
	if err := a.listBrokers(); err != nil {
		return nil, err
	}
	s = &snapshot{}
	before, err := a.listReassignments()
	if err != nil {
		return nil, err
	}
	if s.partitions, err = a.agreedPartitions(); err != nil {
		return nil, err
	}
	if s.moving, err = a.listReassignments(); err != nil {
		return nil, err
	}
	for _, x := range append(before, s.moving...) {
		p, isKnown := s.partitions[x.ID]
		if s.moving.find(x.ID) == nil || isKnown && !slices.Equal(p.Replicas, x.replicas) {
			return nil, fmt.Errorf("the replicas of %s are changing", x.ID)
		}
	}
	if s.logs, err = a.describeLogDirs(a.live, nil); err != nil {
		return nil, err
	}
	for _, b := range a.brokers {
		broker := plan.Broker{ID: b.NodeID, Rack: deref(b.Rack), Down: b.IsFenced}
		if d := s.logs[b.NodeID]; d != nil {
			broker.Cordoned, broker.Free, broker.Degraded = d.cordoned, d.free, len(d.offline) > 0
		}
		s.brokers = append(s.brokers, broker)
	}
	return s, nil
}

// agreedPartitions returns the partitions that any live broker knows, each with its latest leader.
func (a *admin) agreedPartitions() (partitions, error) {
	views := make([]partitions, len(a.live))
	err := a.askAll(a.live, func(i int, broker int32) (err error) {
		views[i], err = a.describePartitions(broker, nil)
		return err
	})
	if err != nil {
		return nil, err
	}
	all := views[0]
	for i, view := range views {
		for id, p := range view { // order: the error names no partition
			known, isKnown := all[id]
			if isKnown && (known.topicID != p.topicID || !slices.Equal(known.Replicas, p.Replicas)) {
				return nil, fmt.Errorf("broker %d has other metadata than broker %d", a.live[i],
					a.live[0])
			}
			if !isKnown || p.LeaderEpoch > known.LeaderEpoch {
				all[id] = p
			}
		}
	}
	return all, nil
}

// describePartitions returns the partitions of those topics that exist; nil means all topics.
func (a *admin) describePartitions(broker int32, topics []string) (partitions, error) {
	req := kmsg.NewPtrMetadataRequest()
	for i := range topics {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &topics[i]})
	}
	got, err := a.client.Request(broker, req)
	if err != nil {
		return nil, err
	}
	resp, found := got.(*kmsg.MetadataResponse), partitions{}
	if seam.HasNoActiveBroker(resp) {
		return nil, errors.New("the broker knows no active broker yet")
	}
	for _, t := range resp.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil && !isDeleted(err) {
			return nil, fmt.Errorf("topic %s: %w", deref(t.Topic), err)
		}
		for i := range t.Partitions {
			if p := &t.Partitions[i]; len(p.Replicas) > 0 {
				found[plan.ID{Topic: deref(t.Topic), Index: p.Partition}] = partition{t.TopicID, p}
			}
		}
	}
	return found, nil
}

func isDeleted(err error) bool { return errors.Is(err, kerr.UnknownTopicOrPartition) }

func (a *admin) listReassignments() (found reassignments, err error) {
	got, err := a.client.Request(a.via, kmsg.NewPtrListPartitionReassignmentsRequest())
	if err != nil {
		return nil, err
	}
	resp := got.(*kmsg.ListPartitionReassignmentsResponse)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			id := plan.ID{Topic: t.Topic, Index: p.Partition}
			found = append(found, reassignment{id, p.Replicas, p.AddingReplicas, p.RemovingReplicas})
		}
	}
	sort.Slice(found, func(i, j int) bool { return isBefore(found[i].ID, found[j].ID) })
	return found, errorOf(resp.ErrorCode, resp.ErrorMessage)
}

// describeLogDirs returns the sizes of some sorted partitions on some brokers; nil means all
// partitions. After an error it returns those of the brokers that responded.
func (a *admin) describeLogDirs(brokers []int32, ids []plan.ID) (map[int32]*logDirs, error) {
	dirs := make([]*logDirs, len(brokers))
	err := a.askAll(brokers, func(i int, broker int32) error {
		req := kmsg.NewPtrDescribeLogDirsRequest()
		eachTopic(ids, func(topic string, indexes []int32) {
			req.Topics = append(req.Topics,
				kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: indexes})
		})
		got, err := a.client.Request(broker, req)
		if err != nil {
			return err
		}
		resp := got.(*kmsg.DescribeLogDirsResponse)
		if resp.ErrorCode == 0 {
			dirs[i] = readLogDirs(resp)
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	found := map[int32]*logDirs{}
	for i, d := range dirs {
		if d != nil {
			found[brokers[i]] = d
		}
	}
	return found, err
}

func readLogDirs(resp *kmsg.DescribeLogDirsResponse) *logDirs {
	d := &logDirs{sizes: map[plan.ID]int64{}, cordoned: true}
	free := map[bool]int64{} // by whether the directory is cordoned
	for _, dir := range resp.Dirs {
		if dir.ErrorCode != 0 {
			d.offline = append(d.offline, dir.Dir)
			continue
		}
		d.cordoned = d.cordoned && dir.IsCordoned
		free[dir.IsCordoned] += min(max(dir.UsableBytes, 0), 1<<56) // some file systems report 8 EiB
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				if !p.IsFuture {
					d.sizes[plan.ID{Topic: t.Topic, Index: p.Partition}] = p.Size
				}
			}
		}
	}
	d.free = free[d.cordoned]
	return d
}

// eachTopic groups sorted partitions by their topic.
func eachTopic(ids []plan.ID, f func(topic string, indexes []int32)) {
	var indexes []int32
	for i, id := range ids {
		indexes = append(indexes, id.Index)
		if i == len(ids)-1 || ids[i+1].Topic != id.Topic {
			f(id.Topic, indexes)
			indexes = nil
		}
	}
}

func topicsOf(sorted []plan.ID) (topics []string) {
	eachTopic(sorted, func(topic string, _ []int32) { topics = append(topics, topic) })
	return topics
}

func (all partitions) ids() []plan.ID {
	ids := make([]plan.ID, 0, len(all))
	for id := range all { // order: sorted below
		ids = append(ids, id)
	}
	return sortIDs(ids)
}
