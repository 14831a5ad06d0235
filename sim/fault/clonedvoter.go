package fault

import (
	"encoding/binary"
	"time"

	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// clonePause is how often a copy of a voter looks for new records.
	clonePause = 2 * time.Millisecond
	// processTag is the tagged field in which a node sends its incarnation.
	processTag = 10857
)

// cloneVoter acts as a copy of a voter's machine with a fast disk: it fetches with the voter's ids,
// and has each record before the voter does.
func (c *Chaos) cloneVoter(s *Strike, n *cluster.Node) {
	if n == nil || !n.Up() || !n.IsController() {
		return
	}
	c.callOperator()
	req := cloneFetch(n, c.rand(s.Fault).Uint64()|1)
	p := &req.Topics[0].Partitions[0]
	var look func()
	onResponse := client.AskerFunc(func(resp kmsg.Response, _ error) {
		if r, ok := resp.(*kmsg.FetchResponse); ok && r.ErrorCode == 0 {
			s.did = happened
		}
		c.world.After(clonePause, look)
	})
	look = func() {
		leader := c.cluster.QuorumLeader()
		switch {
		case s.isOver() || c.cluster.HasMoved():
		case leader == nil || leader == n || leader.Broker.Raft().Log().LogEndOffset() == p.FetchOffset:
			c.world.After(clonePause, look)
		default:
			log := leader.Broker.Raft().Log()
			_, p.CurrentLeaderEpoch = leader.Broker.Raft().LeaderAndEpoch()
			p.FetchOffset, p.LastFetchedEpoch = log.LogEndOffset(), max(log.LatestEpoch(), 0)
			c.operator.Send(cluster.ControllerDoor+leader.ID, req, c.operator.Timeout, onResponse, false)
		}
	}
	look()
}

// cloneFetch returns the fetch of another process with a node's ids.
func cloneFetch(n *cluster.Node, incarnation uint64) *kmsg.FetchRequest {
	p := kmsg.NewFetchRequestTopicPartition()
	p.ReplicaDirectoryID = n.Broker.DirectoryID()
	p.UnknownTags.Set(processTag, binary.BigEndian.AppendUint64(nil, incarnation))
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaState.ID, req.SessionEpoch = 17, n.ID, -1
	req.Topics = []kmsg.FetchRequestTopic{
		{TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{p}},
	}
	return req
}
