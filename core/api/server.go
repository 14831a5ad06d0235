// Package api turns requests into calls and results into answers: one file per API key, named by
// its number. It is the only place that speaks to clients, and where a request's fate becomes one
// of Kafka's error codes.
package api

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/quota"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/share"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/txn"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Bounds at admission: what a broker takes in before it stops reading.
const (
	maxCallsPerConn = 64              // requests of one connection that wait for their answer; for their bytes see admit
	maxPatience     = 5 * time.Minute // longest time that a client can make its request wait here
)

// patience is how long a client wants its request to wait.
func patience(ms int32) time.Duration {
	return min(time.Duration(max(ms, 0))*time.Millisecond, maxPatience)
}

// Node is the parts of a broker that requests reach. Replicas is nil without the broker role,
// Controller without the controller's.
type Node struct {
	Env          *env.Env
	Config       *config.Config
	ClusterID    string
	Quorum       *raft.Node
	Image        func() *metadata.Image // committed; read only
	Controller   *controller.Controller
	Replicas     *replica.Manager
	Groups       *group.Coordinator // nil without the broker role, as is the next
	Transactions *txn.Coordinator
	Shares       *share.Manager
	ShareStates  *sharestate.Coordinator
	ShareClient  *sharestate.Client // asks the one that has a key
	Peers        *wire.Peers
	// NoSpace is the error of what would take more of the metadata log's disk while it is full; else nil.
	NoSpace func() error
	// IsStale reports whether the image may be an old one, for want of space for the metadata log.
	IsStale func() bool
	// MissesDemotion reports whether the broker has lost its partitions, and its image may not say so.
	MissesDemotion func() bool
	// BrokerEpoch is the epoch of this broker's registration; -1 before it.
	BrokerEpoch func() int64
}

// Server answers the requests of all connections of a node.
type Server struct {
	Node
	apis          []descriptor  // by API key
	handlers      []func(*call) // by API key, behind the authorizer
	conns         []*conn       // in no order but a repeatable one
	stalled       []*conn       // not read until bytes in flight fall; in order of stalling
	bytesInFlight int
	idleSweep     scheduler.Timer
	pins          pins
	polling       int64 // see pollFor
	maxFetchBytes int   // fetch.max.bytes; the first batch of a response may exceed it (KIP-74)
	sessions      sessions
	producerIDs   producerIDs
	verifying     map[string][]*verification // by transactional id; the first of each waits for the coordinator
	creating      map[string]bool            // topics that the controller was asked for
	uncreated     map[string]string          // why those could not be created that failed of late
	closing       bool
	lastAsked     network.Addr   // of the controllers; empty: none
	calls         []*call        // free
	produces      []*produceCall // free
	fetches       []*fetchCall   // free
	topic         topicMemo
	news          news
	deadLeaders   deadLeaders
	brokerLanes   []*wire.Peers // that AskBroker has used
	sequences     sequences
	committers    uint32 // the last committer.id
	stalledTxns   stalledTxns
	telemetry     telemetry
	quotas        *quota.Manager
	admission     admission
	meters        []Meter // by API key
	// maxMessageDefault is max.message.bytes of a topic that does not say.
	maxMessageDefault int
	nodeName          string           // of this node as a config resource
	itself            client           // who this node's own requests come from
	authorizer        *auth.Authorizer // nil: everybody may do everything
	startup           startup
	secrets           *rand.Rand
	logsRequests      bool
	denials           int64
	complaints        complaints
}

// NewServer makes the server of a node. It accepts nothing until Listen.
func NewServer(n Node) *Server {
	apis := apiTable()
	s := &Server{
		Node: n, apis: apis, handlers: handlers(apis),
		creating: map[string]bool{}, uncreated: map[string]string{},
		verifying: map[string][]*verification{},
	}
	s.maxMessageDefault = int(n.Config.TopicConfig(nil, config.Dynamic{}).Long("max.message.bytes"))
	s.nodeName = strconv.Itoa(int(n.Config.NodeID))
	s.itself.isNode = true
	s.initAccess()
	s.initChanges()
	s.sessions.init(n.Config.FetchSessionSlots, n.Env.Loop, n.Env.Rand("api"))
	s.sessions.limitTo(n.Env.Memory.FetchSessions, n.Env.Buggify)
	s.maxFetchBytes = n.Config.FetchMaxBytes()
	s.telemetry.init(s)
	s.news.server = s
	s.secrets = n.Env.Rand(env.Secret + "login")
	s.logsRequests = s.wantsRequests()
	s.initQuotas()
	s.admission.init(s)
	s.meters = make([]Meter, len(s.handlers))
	s.declareTasks()
	s.sweepIdle()
	s.watchLeaders()
	return s
}

// sweepIdle closes connections on which nothing was asked for connections.max.idle.ms. A peer that lost its power says
// nothing, so without it its connections would stay for ever.
func (s *Server) sweepIdle() {
	if s.closing || s.Config.ConnectionsMaxIdle <= 0 {
		return
	}
	now := s.Env.Loop.Now()
	for _, c := range s.conns {
		if len(c.waiting) == 0 && now.Sub(c.lastUsed) > s.Config.ConnectionsMaxIdle {
			c.close()
		}
	}
	s.idleSweep = s.Env.Loop.AfterFunc(s.Config.ConnectionsMaxIdle/4, s.sweepIdle)
}

// Listen serves a listener at its host and port; the bound address is returned by the listener.
func (s *Server) Listen(l config.Listener) (network.Listener, error) {
	at := s.admission.listener(l.Name)
	bound, err := s.Env.Net.Listen(network.Addr(l.Addr()), s.firstProtocol(at), func(nc network.Conn) network.Handler {
		c := &conn{server: s, net: nc, arrivedOn: at, listener: l.Name, controllerSide: at.controllerSide, lastUsed: s.Env.Loop.Now()}
		c.isSerial = !s.Config.Pipelining()
		c.client = client{principal: auth.Anonymous, host: config.AddressName(hostOf(nc.Remote()))}
		c.budget, _ = nc.(network.Budgeted)
		s.add(c)
		s.admission.arrive(c)
		return c
	})
	at.net = bound
	return bound, err
}

// protocol is how the requests of clients are read that are let in.
func (s *Server) protocol(l *listener) network.Protocol {
	p := network.Protocol{Decode: wire.DecodeRequest, MaxFrame: s.Config.MaxRequestBytes}
	p.Cost = wire.CostToReserve
	if s.servesNodes(l) {
		p.Classify = classOfFirstRequest
	}
	if l.guard.protocol.TLS() {
		p.TLS = l.name
	}
	return p
}

// firstProtocol is how those are read that come first: where clients have to log in, nothing else is looked at.
func (s *Server) firstProtocol(l *listener) network.Protocol {
	p := s.protocol(l)
	if sasl := l.guard.sasl; sasl != nil {
		p.Decode, p.MaxFrame = wire.DecodeEarlyRequest, min(p.MaxFrame, sasl.MaxReceive)
		p.Classify = classBeforeAuthentication
	}
	return p
}

// Close ends all connections.
func (s *Server) Close() {
	s.closing = true
	for _, c := range s.conns {
		c.close()
	}
}

// DropClients ends the connections to the broker's listeners. Responses keep the order of their
// requests, so one request that waits for a hanging disk holds up all later ones.
func (s *Server) DropClients() {
	for _, c := range slices.Clone(s.conns) {
		if !c.controllerSide {
			c.close()
		}
	}
}

func (s *Server) add(c *conn) {
	c.index = len(s.conns)
	s.conns = append(s.conns, c)
}

func (s *Server) remove(c *conn) {
	last := len(s.conns) - 1
	s.conns[c.index] = s.conns[last]
	s.conns[c.index].index = c.index
	s.conns[last] = nil
	s.conns = s.conns[:last]
}

func (s *Server) badRequest(note string) { s.emit(event.BadRequest, note) }

func (s *Server) emit(kind event.Kind, note string) {
	s.Env.Event.Emit(&event.Event{Kind: kind, Peer: -1, Epoch: -1, Offset: -1, Note: note})
}

// maxMessageBytes is the largest batch that a topic takes. It runs for each topic of each Produce, once the topic was found.
func (s *Server) maxMessageBytes(topic string) int {
	m := s.remembered()
	if m.topic == nil || m.topic.Name != topic {
		return s.configuredMaxBytes(m.image, topic)
	}
	if m.maxBytes == 0 {
		m.maxBytes = s.configuredMaxBytes(m.image, topic)
	}
	return m.maxBytes
}

func (s *Server) configuredMaxBytes(image *metadata.Image, topic string) int {
	value, ok := image.ConfigValue(int8(kmsg.ConfigResourceTypeTopic), topic, "max.message.bytes")
	if !ok {
		value, ok = image.ConfigValue(int8(kmsg.ConfigResourceTypeBroker), s.nodeName, "message.max.bytes")
	}
	if !ok {
		value, ok = image.ConfigValue(int8(kmsg.ConfigResourceTypeBroker), "", "message.max.bytes")
	}
	if !ok {
		return s.maxMessageDefault
	}
	n, _ := strconv.Atoi(strings.TrimSpace(value)) // checked when it was set
	return n
}
