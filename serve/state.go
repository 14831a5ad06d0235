package serve

import (
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// State is how a cluster is at a moment.
type State struct {
	Now        Duration  `json:"now"`   // since the cluster had formed
	Clock      time.Time `json:"clock"` // what right wall clocks say
	Speed      string    `json:"speed"`
	Wrong      string    `json:"wrong,omitempty"` // what keeps the cluster from being well
	Controller string    `json:"controller,omitempty"`
	Brokers    []Broker  `json:"brokers"`
	Topics     []Topic   `json:"topics"`
	Groups     []Group   `json:"groups"`
	Faults     []Fault   `json:"faults"` // that last
}

// Broker is a broker and how it is: starting, ready, stopping, frozen or down.
type Broker struct {
	ID      int32  `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
	State   string `json:"state"`
}

// Topic is a topic with its partitions.
type Topic struct {
	Name       string      `json:"name"`
	Partitions []Partition `json:"partitions"`
}

// Partition is a partition as the newest metadata has it. Leader is -1 if there is none.
type Partition struct {
	Index         int32   `json:"index"`
	Leader        int32   `json:"leader"`
	LeaderEpoch   int32   `json:"leaderEpoch"`
	Replicas      []int32 `json:"replicas"`
	ISR           []int32 `json:"isr"`
	HighWatermark int64   `json:"highWatermark"` // as its leader knows it; -1 if that is down
}

// Group is a consumer group.
type Group struct {
	ID        string   `json:"id"`
	State     string   `json:"state"`
	Members   int      `json:"members"`
	Committed []Offset `json:"committed"`
}

// Offset is an offset in a partition.
type Offset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// State looks at the cluster.
func (s *Server) State() (*State, error) {
	out := &State{Brokers: []Broker{}, Topics: []Topic{}, Groups: []Group{}, Faults: []Fault{}}
	err := s.Do(func(l *run.Live) error {
		c := l.Cluster()
		out.Now, out.Speed, out.Wrong = Duration(l.Now()), s.pace.speed.String(), c.Ailment()
		out.Clock = time.UnixMilli(l.UnixMilli()).UTC()
		if n := c.Controller(); n != nil {
			out.Controller = n.Name
		}
		for i, e := range s.entrances {
			n := c.ByID(int32(e.broker))
			out.Brokers = append(out.Brokers, Broker{n.ID, n.Name, s.addresses[i], stateOf(n)})
		}
		out.addTopics(c)
		out.addGroups(c)
		for _, k := range l.Lasting() {
			out.Faults = append(out.Faults, faultOf(k))
		}
		for _, f := range s.clientFaults.active {
			out.Faults = append(out.Faults, f.Fault)
		}
		return nil
	})
	return out, err
}

func stateOf(n *cluster.Node) string {
	switch {
	case !n.Up():
		return "down"
	case n.Loop.Paused():
		return "frozen"
	case n.Stopping:
		return "stopping"
	case !n.Ready || !n.Broker.Ready():
		return "starting"
	}
	return "ready"
}

func (s *State) addTopics(c *cluster.Cluster) {
	img := c.NewestImage()
	if img == nil {
		return
	}
	img.Partitions(func(p *metadata.Partition) bool {
		if n := len(s.Topics); n == 0 || s.Topics[n-1].Name != p.Topic {
			s.Topics = append(s.Topics, Topic{Name: p.Topic})
		}
		t := &s.Topics[len(s.Topics)-1]
		hw := int64(-1)
		if leader := c.ByID(p.Leader); leader != nil {
			if log := c.Replica(p.Leader, p.Key()); log != nil {
				hw = log.HighWatermark()
			}
		}
		t.Partitions = append(t.Partitions, Partition{p.Index, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR, hw})
		return true
	})
}

func (s *State) addGroups(c *cluster.Cluster) {
	for _, g := range groups(c) {
		told := Group{ID: g.Group, State: g.State, Members: g.Members, Committed: []Offset{}}
		for _, o := range g.Offsets {
			told.Committed = append(told.Committed, Offset{o.Partition.Topic, o.Partition.Index, o.Offset})
		}
		s.Groups = append(s.Groups, told)
	}
}

// Records is what clients were told of the records that they had sent, and what is left of that.
type Records struct {
	Acknowledged int64 `json:"acknowledged"` // records
	// Lost is how many of those their partitions' leaders do not have. While there is no leader they do
	// not count: wait for one first.
	Lost    int64     `json:"lost"`
	Missing []Missing `json:"missing"` // a batch each
}

// Missing is a batch that was acknowledged and is gone.
type Missing struct {
	Offset         // of its first record
	Records int32  `json:"records"`
	Acks    string `json:"acks"` // that its producer asked for
}

// Records looks for all acknowledged records in the logs of the leaders.
func (s *Server) Records() (*Records, error) {
	out := &Records{Missing: []Missing{}}
	err := s.Do(func(l *run.Live) error {
		out.Acknowledged = l.Ledger().Records
		for _, m := range l.Ledger().Missing() {
			acks := "1"
			if m.Acks < 0 {
				acks = "all"
			}
			out.Lost += int64(m.Records)
			at := Offset{m.Partition.Topic, m.Partition.Index, m.Offset}
			out.Missing = append(out.Missing, Missing{at, m.Records, acks})
		}
		return nil
	})
	return out, err
}

// Recording is the run so far: a schedule that has the same run again, without the clients.
func (s *Server) Recording() (recording *schedule.Schedule, err error) {
	err = s.Do(func(l *run.Live) error {
		recording = l.Recording()
		return nil
	})
	return recording, err
}
