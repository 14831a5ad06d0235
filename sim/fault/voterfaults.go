package fault

import (
	"slices"

	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ofVoters has the operator add a controller to the voters or take one out, n if that makes sense. It asks
// until it is granted, or refused for good; what stands in the way now, another change or one that has not
// caught up, may be over soon.
func ofVoters(change func(c *Chaos, s *Strike, n *cluster.Node, voters []raft.Voter)) begin {
	return func(c *Chaos, s *Strike, n *cluster.Node) {
		leader := c.cluster.QuorumLeader()
		if c.plan.Options.Cluster.Controllers == 0 || leader == nil || c.procedure != nil {
			return
		}
		c.callOperator()
		change(c, s, n, leader.Broker.Raft().Voters())
	}
}

func (c *Chaos) addVoter(s *Strike, n *cluster.Node, voters []raft.Voter) {
	candidates := slices.DeleteFunc(slices.Clone(c.cluster.Machines), func(m *cluster.Node) bool {
		return !m.IsController() || !m.Up() || m.Broker.DirectoryID() == [16]byte{} || findVoter(voters, m.ID) != nil
	})
	if len(candidates) == 0 {
		return
	}
	if !slices.Contains(candidates, n) {
		n = candidates[0]
	}
	w := c.addVoterWish(n)
	w.To = c.doorOf(s)
	c.wish(s, w)
}

func (c *Chaos) addVoterWish(n *cluster.Node) client.Wish {
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.Version, req.TimeoutMillis = 1, int32(c.operator.Timeout.Milliseconds())
	req.VoterID, req.VoterDirectoryID = n.ID, n.Broker.DirectoryID()
	req.Listeners = append(req.Listeners, kmsg.AddRaftVoterRequestListener{Name: "CONTROLLER", Host: n.Name, Port: uint16(c.cluster.ControllerPort())})
	return client.Wish{Req: req, Code: func(resp kmsg.Response) int16 { return resp.(*kmsg.AddRaftVoterResponse).ErrorCode }}
}

func (c *Chaos) removeVoter(s *Strike, n *cluster.Node, voters []raft.Voter) {
	if len(voters) < 2 {
		return
	}
	v := &voters[0]
	if n != nil && findVoter(voters, n.ID) != nil {
		v = findVoter(voters, n.ID)
	}
	w := removeVoterWish(v)
	w.To = c.doorOf(s)
	c.wish(s, w)
}

func removeVoterWish(v *raft.Voter) client.Wish {
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.VoterID, req.VoterDirectoryID = v.ID, v.DirectoryID
	return client.Wish{Req: req, Code: func(resp kmsg.Response) int16 { return resp.(*kmsg.RemoveRaftVoterResponse).ErrorCode }}
}

// doorOf is the node that an operator asks for a change: the leader, even before it is the active
// controller, or a broker, which waits for a controller.
func (c *Chaos) doorOf(s *Strike) func() int32 {
	if s.Fault.Size != 1 || c.cluster.HasMoved() { // clients know only the controllers' first addresses
		return nil
	}
	return func() int32 {
		if leader := c.cluster.QuorumLeader(); leader != nil {
			return cluster.ControllerDoor + leader.ID
		}
		return c.operator.AnyBroker()
	}
}

func findVoter(voters []raft.Voter, id int32) *raft.Voter {
	at := slices.IndexFunc(voters, func(v raft.Voter) bool { return v.ID == id })
	if at < 0 {
		return nil
	}
	return &voters[at]
}
