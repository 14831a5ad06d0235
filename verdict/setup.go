package verdict

import "time"

// Setup is what a run uses of a configuration. It holds numbers only, so that no host, path or name
// of a file can get into a schedule.
type Setup struct {
	Machines []Machine // at least one broker and one controller
	Topic    Topic     // that clients write to and read from
	Offsets  Topic     // __consumer_offsets
	State    Topic     // __transaction_state
	Producer Producer

	Session       time.Duration // broker.session.timeout.ms
	Heartbeat     time.Duration // broker.heartbeat.interval.ms
	ReplicaLag    time.Duration // replica.lag.time.max.ms
	FetchWait     time.Duration // replica.fetch.wait.max.ms
	QuorumTimeout time.Duration // controller.quorum.fetch.timeout.ms

	ElectionRule    string // unclean.recovery.rule, one of its two values; empty: Apache Kafka's
	Coordination    bool   // replica.coordination.enable
	Pipelining      bool   // socket.request.pipelining.enable
	FetchPipelining bool   // replica.fetch.pipelining.enable
	FastFailover    bool   // broker.fast.failover.enable
	// Silence is the broker.silence.timeout.ms that applies with FastFailover; 0: none does.
	Silence time.Duration

	LockstepDefaults bool // defaults.profile=lockstep, with the journal

	// RacksAreKnown says that brokers have a broker.rack. Else the controller places replicas as if
	// there were no racks.
	RacksAreKnown bool

	Distances  []Distance // one for each pair of racks; none: racks add no delay
	ClientRack int        // from 1 on, with Distances
}

// Distance is the round-trip time between two racks.
type Distance struct {
	From, To int // as Machine.Rack; From < To
	RTT      time.Duration
}

// Machine is a node of the cluster.
type Machine struct {
	Broker, Controller bool
	Rack               int // from 1 on; 0: unknown
}

// Topic is how a topic is created.
type Topic struct {
	RF            int           // replication factor
	MinISR        int           // min.insync.replicas
	Unclean       bool          // unclean.leader.election.enable
	FlushMessages int64         // flush.messages; 0: never
	FlushTime     time.Duration // flush.ms; 0: never
}

// Producer is how clients write.
type Producer struct {
	Acks           int // -1 is all
	Idempotent     bool
	Transactional  bool          // some have a transactional.id
	RequestTimeout time.Duration // request.timeout.ms
}

// brokers is how many machines are brokers.
func (s *Setup) brokers() int { return s.count(func(m Machine) bool { return m.Broker }) }

// controllers is how many machines are controllers.
func (s *Setup) controllers() int { return s.count(func(m Machine) bool { return m.Controller }) }

// combined is how many machines are both.
func (s *Setup) combined() int {
	return s.count(func(m Machine) bool { return m.Broker && m.Controller })
}

func (s *Setup) count(is func(m Machine) bool) (n int) {
	for _, m := range s.Machines {
		if is(m) {
			n++
		}
	}
	return n
}

// racks is how many racks there are; 0 if no file says.
func (s *Setup) racks() (n int) {
	for _, m := range s.Machines {
		n = max(n, m.Rack)
	}
	return n
}
