package status

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupsPerRequest is small because the response has all partitions of each group.
const groupsPerRequest = 20

// readGroups reads the groups that a broker coordinates, and their offsets.
func (s *survey) readGroups(b *Broker, link *connection) {
	resp, err := request[*kmsg.ListGroupsResponse](link, kmsg.NewPtrListGroupsRequest())
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		s.skip(fmt.Sprintf("the groups of broker %d", b.ID), err)
		return
	}
	var consumers, sharers []*Group
	for _, listed := range resp.Groups {
		g := &Group{ID: listed.Group, State: listed.GroupState, IsPartial: true}
		switch listed.ProtocolType {
		case "share":
			sharers = append(sharers, g)
		case "consumer", "streams", "":
			consumers = append(consumers, g)
		}
	}
	err = cmp.Or(readAll(link, consumers, s.readCommits), readAll(link, sharers, readShareLag))
	if err != nil {
		s.skip("the lag of some groups", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Groups = append(append(s.Groups, consumers...), sharers...)
}

// readAll stops at the first error that is not that of a group.
func readAll(
	link *connection, groups []*Group, read func(*connection, map[string]*Group) error,
) (failure error) {
	for some := range slices.Chunk(groups, groupsPerRequest) {
		byID := map[string]*Group{}
		for _, g := range some {
			byID[g.ID] = g
		}
		err := read(link, byID)
		if _, isOfGroup := errors.AsType[*kerr.Error](err); err != nil && !isOfGroup {
			return err
		}
		failure = cmp.Or(failure, err)
	}
	return failure
}

// groupError ignores a group that was deleted after it was listed.
func groupError(code int16) error {
	if code == kerr.GroupIDNotFound.Code {
		return nil
	}
	return kerr.ErrorForCode(code)
}

func (s *survey) readCommits(link *connection, groups map[string]*Group) (failure error) {
	req := kmsg.NewPtrOffsetFetchRequest()
	for id := range groups {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group = id
		req.Groups = append(req.Groups, g)
	}
	resp, err := request[*kmsg.OffsetFetchResponse](link, req)
	if err != nil {
		return err
	}
	if resp.Version < 8 {
		return errors.New("that needs Apache Kafka 3.0 or later")
	}
	for _, fetched := range resp.Groups {
		g, err := groups[fetched.Group], groupError(fetched.ErrorCode)
		if failure = cmp.Or(failure, err); g == nil || err != nil {
			continue
		}
		g.IsPartial, g.committed = false, map[partitionID]int64{}
		for _, t := range fetched.Topics {
			for _, p := range t.Partitions {
				if p.Offset >= 0 {
					g.committed[partitionID{cmp.Or(t.Topic, s.topicIDs[t.TopicID]), p.Partition}] = p.Offset
				}
			}
		}
	}
	return failure
}

func readShareLag(link *connection, groups map[string]*Group) (failure error) {
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for id := range groups {
		req.Groups = append(req.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: id})
	}
	resp, err := request[*kmsg.DescribeShareGroupOffsetsResponse](link, req)
	if err != nil {
		return err
	}
	for _, described := range resp.Groups {
		g, err := groups[described.GroupID], groupError(described.ErrorCode)
		if failure = cmp.Or(failure, err); g == nil || err != nil {
			continue
		}
		g.IsPartial = resp.Version == 0 // which has no lag
		for _, t := range described.Topics {
			for _, p := range t.Partitions {
				g.IsPartial = g.IsPartial || p.ErrorCode != 0
				g.addLag(partitionID{t.Topic, p.Partition}, p.Lag)
			}
		}
	}
	return failure
}

func (g *Group) addLag(p partitionID, lag int64) {
	g.Lag += max(lag, 0)
	if lag > g.furthestLag {
		g.Furthest, g.furthestLag = p.String(), lag
	}
}

// noteMissingGroups is for groups that no broker has listed.
func (s *survey) noteMissingGroups() {
	for _, p := range s.partitions {
		if p.topic == config.ConsumerOffsets && s.links[p.leader] == nil {
			s.note("any groups whose coordinator does not respond")
			return
		}
	}
}

// extent is the offsets that a consumer can read of a partition. Each is -1 if it is unknown.
type extent struct{ start, end int64 }

// readLag compares the committed offsets with the extents of their partitions.
func (s *survey) readLag() {
	byLeader := map[int32]map[partitionID]*extent{}
	for id := range s.links {
		byLeader[id] = map[partitionID]*extent{}
	}
	extents := map[partitionID]*extent{}
	for _, g := range s.Groups {
		for id := range g.committed {
			p := s.partition(id)
			if p == nil || extents[id] != nil { // without a partition, its topic was deleted
				continue
			}
			extents[id] = &extent{-1, -1}
			if ofLeader := byLeader[p.leader]; ofLeader != nil {
				ofLeader[id] = extents[id]
			}
		}
	}
	s.eachBroker(func(b *Broker) {
		if err := readExtents(s.links[b.ID], byLeader[b.ID]); err != nil {
			s.skip(fmt.Sprintf("the lag on broker %d", b.ID), err)
		}
	})
	for _, g := range s.Groups {
		g.measure(extents)
	}
	slices.SortFunc(s.Groups, func(a, b *Group) int {
		return cmp.Or(cmp.Compare(b.Lag, a.Lag), cmp.Compare(a.ID, b.ID))
	})
}

func (g *Group) measure(extents map[partitionID]*extent) {
	for _, id := range slices.SortedFunc(maps.Keys(g.committed), partitionID.compare) {
		switch x := extents[id]; {
		case x == nil:
		case x.end < 0:
			g.IsPartial = true
		default:
			g.addLag(id, x.end-g.committed[id])
			g.Deleted += max(x.start-g.committed[id], 0)
		}
	}
}

func readExtents(leader *connection, extents map[partitionID]*extent) error {
	const earliest, latest, partitionsPerRequest = -2, -1, 2000
	sorted := slices.SortedFunc(maps.Keys(extents), partitionID.compare)
	for some := range slices.Chunk(sorted, partitionsPerRequest) {
		starts, err := listOffsets(leader, some, earliest)
		if err != nil {
			return err
		}
		ends, err := listOffsets(leader, some, latest)
		if err != nil {
			return err
		}
		for _, id := range some {
			if end, ok := ends[id]; ok {
				*extents[id] = extent{starts[id], end}
			}
		}
	}
	return nil
}

// listOffsets takes sorted partitions. Its result lacks those with an error.
func listOffsets(
	leader *connection, partitions []partitionID, timestamp int64,
) (map[partitionID]int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	for i, id := range partitions {
		if i == 0 || id.topic != partitions[i-1].topic {
			req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: id.topic})
		}
		p, t := kmsg.NewListOffsetsRequestTopicPartition(), &req.Topics[len(req.Topics)-1]
		p.Partition, p.Timestamp = id.index, timestamp
		t.Partitions = append(t.Partitions, p)
	}
	resp, err := request[*kmsg.ListOffsetsResponse](leader, req)
	if err != nil {
		return nil, err
	}
	offsets := map[partitionID]int64{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				offsets[partitionID{t.Topic, p.Partition}] = p.Offset
			}
		}
	}
	return offsets, nil
}
