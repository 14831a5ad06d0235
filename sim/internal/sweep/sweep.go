// Package sweep draws requests of every API and version in wire.APIs, and checks the responses.
//
// It fills a request by the names of its fields, so a new API needs no code here. A row in apis.go
// can make the requests of an API valid enough to get past its first checks. A request that can
// change state names only scratch resources, whose names begin with "sweep", or is one that the
// cluster must reject. The package does no I/O: a simulated client sends what it draws.
package sweep

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// View is the cluster at one moment. Nodes change their images in place, so only the offsets of an
// earlier view still describe that moment.
type View struct {
	At        time.Duration // simulated time
	UnixMilli int64
	ClusterID string
	Newest    *metadata.Image // the newest committed image of a running node
	Offset    int64           // of Newest
	Nodes     []Node          // the running nodes

	QuorumEpoch int32 // of the active controller; 0 if there is none
}

// Node is a running node.
type Node struct {
	ID                 int32
	Incarnation        int
	Broker, Controller bool // the listeners that the client can use
	Active             bool // it is the active controller
	Image              *metadata.Image
	Offset             int64 // of Image
}

func (v *View) node(id int32) *Node {
	if i := slices.IndexFunc(v.Nodes, func(n Node) bool { return n.ID == id }); i >= 0 {
		return &v.Nodes[i]
	}
	return nil
}

// Request is a drawn request and its destination.
type Request struct {
	Body         kmsg.Request
	Node         int32
	ToController bool // to the node's controller listener
	Denied       bool // from a principal without ACLs
	Prepares     bool // the next request needs its response

	api     *api
	sent    *View
	parts   []part
	changes []change
	group   string   // the first group that it names
	isValid bool     // nothing in it was spoiled
	isWrong bool     // the node must reject it as a whole
	whole   *Request // of which this request repeats one part; nil otherwise
	failure int16    // the error of that part in whole's response

	isLate     bool // later requests may have overtaken it
	isRepeated bool // an earlier copy may have taken effect
}

// Sweep is the state of one client.
type Sweep struct {
	// Groups and TransactionalIDs are those of the run's other clients. Only reads name them.
	Groups, TransactionalIDs []string
	// HasAuthorizer makes some requests Denied.
	HasAuthorizer bool
	// OnlyReads leaves out all that could change the cluster, and prefers the run's own resources.
	OnlyReads bool

	rand   *rand.Rand
	deck   []card   // the versions left in this round
	plan   []card   // the next requests: the last one is from the deck
	last   *Request // nil after a request without a response
	repeat *Request // to be sent next
	serial int64    // makes names and values unique
	memory memory

	doubtful        map[string]bool // settings that an earlier request may still change
	rejectedCommits map[string]bool // by the metadata of the offset
}

// card is one version of one API.
type card struct{ key, version int16 }

// New returns a sweep that draws from r.
func New(r *rand.Rand) *Sweep {
	return &Sweep{
		rand: r, memory: newMemory(),
		doubtful: map[string]bool{}, rejectedCommits: map[string]bool{},
	}
}

// Next draws the next request. It returns nil if no running node can take the drawn one.
func (s *Sweep) Next(v *View) *Request {
	if r := s.repeat; r != nil {
		s.repeat, r.sent = nil, v
		return r
	}
	d := s.newDraw(v)
	if body := d.setUp(); body != nil {
		d.api = &api{}
		return d.finish(body)
	}
	if len(s.plan) == 0 {
		if c, ok := s.followUp(); ok {
			d.group = s.last.group
			return d.request(c, d.oneIn(2))
		}
		s.plan = s.prepare(s.deal())
	} else if s.last != nil {
		d.group = s.last.group
	}
	c := s.plan[0]
	s.plan = s.plan[1:]
	return d.request(c, len(s.plan) == 0 && d.oneIn(2))
}

// prepare often puts the requests before a card that make it succeed, as JoinGroup does for
// Heartbeat. They start a new member, producer or session.
func (s *Sweep) prepare(c card) (plan []card) {
	if a := apiOf(c.key); len(a.after) > 0 && s.rand.IntN(3) > 0 {
		s.memory = newMemory()
		for _, key := range a.after {
			first, _ := wire.Lookup(key.Int16())
			plan = append(plan, card{first.Key, first.Min})
		}
	}
	return append(plan, c)
}

// leastCards gives APIs with few versions and many rules their share of a round.
const leastCards = 5

// deal returns each version of each API in each round, in a random order.
func (s *Sweep) deal() card {
	if len(s.deck) == 0 {
		for _, a := range wire.APIs {
			versions := a.Max - a.Min + 1
			cards := versions
			if row := apiOf(a.Key); s.OnlyReads && (!row.reads || a.Key == kmsg.FindCoordinator.Int16() ||
				row.group != "" && len(s.Groups) == 0) {
				continue // FindCoordinator creates the internal topics
			} else if row.describe != nil || row.refine != nil && a.Broker {
				cards = max(versions, leastCards)
			}
			for i := range cards {
				s.deck = append(s.deck, card{a.Key, a.Min + i%versions})
			}
		}
	}
	i := s.rand.IntN(len(s.deck))
	c := s.deck[i]
	s.deck = slices.Delete(s.deck, i, i+1)
	return c
}

// followUp often continues the protocol of the last request, as SyncGroup does after JoinGroup.
func (s *Sweep) followUp() (c card, ok bool) {
	if s.last == nil || len(s.last.api.then) == 0 || s.rand.IntN(3) == 0 {
		return c, false
	}
	a, _ := wire.Lookup(s.last.api.then[s.rand.IntN(len(s.last.api.then))].Int16())
	return card{a.Key, a.Min + int16(s.rand.IntN(int(a.Max-a.Min+1)))}, true
}

// setUp returns a request that creates a missing scratch or internal topic, half of the time.
func (d *draw) setUp() kmsg.Request {
	img := d.view.Newest
	if d.OnlyReads || d.oneIn(2) {
		return nil
	}
	if img.Topic(stableTopic) == nil {
		t := kmsg.NewCreateTopicsRequestTopic()
		t.Topic, t.NumPartitions, t.ReplicationFactor = stableTopic, 2, d.replicationFactor()
		return &kmsg.CreateTopicsRequest{
			Version: 7, TimeoutMillis: timeoutMs, Topics: []kmsg.CreateTopicsRequestTopic{t},
		}
	}
	for kind, topic := range coordinatorTopics {
		if img.Topic(topic) == nil && d.oneIn(2) {
			d.choose(img.Topic(stableTopic))
			return &kmsg.FindCoordinatorRequest{
				Version: 6, CoordinatorType: int8(kind), CoordinatorKeys: []string{d.stateKey()},
			}
		}
	}
	return nil
}

// coordinatorTopics are the internal topics by FindCoordinator's key type.
var coordinatorTopics = []string{
	config.ConsumerOffsets, config.TransactionState, config.ShareGroupState,
}

// coordinatorIn returns the partition whose leader coordinates a key; nil without the topic.
func coordinatorIn(img *metadata.Image, topic, key string) *metadata.Partition {
	t := img.Topic(topic)
	if t == nil || len(t.Partitions) == 0 {
		return nil
	}
	return t.Partition(coordinator.PartitionFor(key, len(t.Partitions)))
}

// Unanswered records that the client stops waiting for a response. The request may still take effect
// at any time, and a late response may still be checked.
func (s *Sweep) Unanswered(r *Request) {
	s.last, r.isLate = nil, true
	for i := range r.changes {
		s.doubtful[r.changes[i].setting] = true
	}
}

// Again returns a request that was sent before, to be sent now. The sweep checks only the form of
// its response, because the cluster may have applied the first copy.
func (r *Request) Again(v *View) *Request {
	again := *r
	again.sent, again.changes, again.whole, again.isRepeated = v, nil, nil, true
	return &again
}
