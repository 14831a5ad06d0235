package schedule

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// Options is the shape of one run's world: the cluster, its topics and its clients. Together with
// the seed and the faults it is all that decides what happens.
type Options struct {
	Cluster      ClusterOptions
	Topics       []TopicOptions
	Producers    []ProducerOptions
	Consumers    []ConsumerOptions
	Groups       []GroupOptions
	Offsets      TopicOptions // __consumer_offsets, if there are groups
	Txns         []TxnOptions
	Transactions TransactionOptions // if there are transactional producers, or groups that copy
	Shares       ShareOptions
	Tier         TierOptions
	For          time.Duration   // how long clients produce and faults strike, after the cluster has formed
	Unbounded    bool            // power losses strike whatever the promise survives
	Strict       string          // the excuse that does not count, see sim/check; empty: all do
	Buggify      []buggify.Armed // rare paths of the core that are taken more often while faults strike
	Settle       time.Duration   // how long after the heal everything must be well again (P9)
	Idle         time.Duration   // how long the cluster then runs without a load, and must stay calm (A8, A9)
	Encore       bool            // then producers write a little more, and are to be answered promptly
	Live         LiveOptions     // clients outside of the simulation; none if it is zero
	Rule         RuleOptions     // a student's code in place of the core's rules; none if it is zero
	Properties   []string        // of every node's server.properties, as "key=value", above what the other options say

	Thresholds []buggify.Threshold // constants of the core that the run lowers
	Sentry     SentryOptions       // none if it is zero
}

// ClusterOptions is the shape of the cluster and the brokers' configuration.
type ClusterOptions struct {
	Brokers  int
	Voters   int  // of the quorum: 1 or 3
	Combined bool // voters are brokers too; else they are nodes of their own
	// Controllers are the voters and those that may become voters. 0: the voters are static, and there are no others.
	Controllers int
	AutoJoin    bool // controller.quorum.auto.join.enable: controllers that are no voters ask to be

	Session        time.Duration // broker.session.timeout.ms
	Heartbeat      time.Duration // broker.heartbeat.interval.ms
	ReplicaLag     time.Duration // replica.lag.time.max.ms
	FetchWait      time.Duration // replica.fetch.wait.max.ms
	SnapshotBytes  int64         // metadata.log.max.record.bytes.between.snapshots
	SegmentBytes   int64         // internal.metadata.log.segment.bytes; 0: the default
	QuorumTimeout  time.Duration // controller.quorum.fetch.timeout.ms, and twice the election timeout; 0: the defaults
	MaxLinkDelay   time.Duration // of every link at first
	DiskSync       time.Duration // the longest sync at first
	AutoRebalance  time.Duration // leader.imbalance.check.interval.seconds
	RetentionCheck time.Duration // log.retention.check.interval.ms; 0: the default
	CleanerBackoff time.Duration // log.cleaner.backoff.ms; 0: the default
	Metadata       int           // metadata.version that the cluster is formatted with; 0: that of new clusters
	LogDirs        int           // how many log.dirs a node has, each a disk of its own; 0: one
	Login          time.Duration // brokers and controllers log in to each other, and again after so long; 0: they need not
	Guests         int           // 1: access is controlled, and a client asks for what it may do and what it may not
	Tokens         int           // 1: clients log in by delegation tokens, where access is controlled
	Probes         int           // 1: a client queries each node while it starts
	Sweep          time.Duration // mean pause of a client that sends every API in every version; 0: none
	ReadSweep      time.Duration // without Sweep, that of such a client that only reads; 0: none
	Hoard          time.Duration // mean pause of a client that creates state until it is rejected; 0: none
	Threads        int           // members of a streams group, which come and go
	StaticThreads  int           // how many of them, the first ones, are static members
	ThreadCommits  int           // 1: they commit offsets
	ThreadState    int           // 1: their topology has state, and so standby tasks
	ThreadRevoke   time.Duration // the longest time that they take to revoke an active task
	ThreadStale    int           // 1: they also commit for earlier assignments
	Racks          int           // nodes are spread over this many racks, see RackOf; 0: no broker.rack
	GroupAdmin     time.Duration // mean pause of a client that deletes groups and offsets; 0: none
	DialTimeout    time.Duration
	RequestTimeout time.Duration // of clients
	MetadataAge    time.Duration // of clients, after which they ask again; 0: 10 s
	Retransmit     time.Duration // how long a connection bears silence of the other host; 0: simnet's default, which is short

	Admin AdminOptions

	Placements []Placement // hosts that are not in their default rack
	Distances  []Distance  // between racks; none: all hosts are equally near

	Nodes []NodeOptions // of a cluster that is rebuilt from copies of its log directories; none otherwise
}

// TopicOptions is a topic and its configuration.
type TopicOptions struct {
	Name           string
	Partitions     int
	RF             int
	MinISR         int
	Unclean        bool
	FlushMessages  int64 // 0: never
	SegmentBytes   int64
	Retention      time.Duration // retention.ms; 0: the default
	RetentionBytes int64         // retention.bytes; 0: the default
	Compact        bool          // cleanup.policy has compact, and records have keys
	Replicas       string        // of each partition, the preferred leader first: "1,2,3/2,3,1"; empty: the controller's choice
	FlushTime      time.Duration // flush.ms; 0: never
	Compression    string        // compression.type; empty: the default
	Timestamps     string        // message.timestamp.type; empty: the default
	SharedKeys     int           // one in so many keys is a marker's, or empty; 0: none
	SegmentTime    time.Duration // segment.ms, with half of it as segment.jitter.ms; 0: the default

	TopicTier
}

// ProducerOptions is a producer. It writes to every partition of every topic.
type ProducerOptions struct {
	Acks       int // -1, 0 or 1
	Idempotent bool
	Interval   time.Duration // mean time between produces
	Records    int           // most records in a batch
	Size       int           // bytes of a record's value
	Version    int           // of Produce
	Only       int           // the id of the only broker that it knows at first, and asks for metadata whenever that answers; 0: it knows all
	Keep       string        // which of its produces happen: "3,7-9", by number from 1; empty: all
	Quota      int           // producer_byte_rate, in bytes a second; 0: none
	Spread     int           // to how many partitions each produce writes: a request has a batch of each that its broker leads; 0: one
	Codec      string        // that compresses its batches; empty: none
	Headers    int           // most headers of a record
	Jitter     time.Duration // how much older than their batch the records' timestamps are at most
	Backfill   time.Duration // how much older than its clock all its batches are
	Wrap       int           // records to a partition after which its sequence wraps to 0; 0: it begins at 0
}

// ConsumerOptions is a consumer. It reads every partition of every topic from its start.
type ConsumerOptions struct {
	Wait      time.Duration // longest wait of a fetch
	MaxBytes  int           // of one partition in a fetch
	Sessions  bool          // incremental fetch sessions (KIP-227)
	Version   int           // of Fetch
	Committed bool          // read_committed
	Asks      time.Duration // mean time between questions for offsets that the consumer has no use for; 0: there are none
	Quota     int           // consumer_byte_rate, in bytes a second; 0: none

	TotalBytes int           // fetch.max.bytes; 0: no limit
	Rewind     time.Duration // mean time between seeks to old records; 0: there are none
}

// Kafka's defaults, where a run does not draw something faster.
func DefaultCluster() ClusterOptions {
	return ClusterOptions{
		Brokers: 3, Voters: 3, Combined: true,
		Session: 9 * time.Second, Heartbeat: 2 * time.Second, ReplicaLag: 30 * time.Second, FetchWait: 500 * time.Millisecond,
		SnapshotBytes: 20 << 20, MaxLinkDelay: 500 * time.Microsecond, DiskSync: 4 * time.Millisecond, AutoRebalance: 300 * time.Second,
		DialTimeout: 10 * time.Second, RequestTimeout: 5 * time.Second,
	}
}

// plainProducer and plainConsumer are clients of whom a schedule's line says nothing else.
func plainProducer() ProducerOptions {
	return ProducerOptions{Acks: -1, Interval: 50 * time.Millisecond, Records: 1, Size: 20, Version: 9}
}

func PlainConsumer() ConsumerOptions {
	return ConsumerOptions{Wait: 500 * time.Millisecond, MaxBytes: 1 << 20, Version: 13}
}

// Canonical is the benchmark's scenario: three combined nodes, eight partitions with three replicas,
// about 130 produces a simulated second.
func Canonical() Options {
	o := Options{
		Cluster:   DefaultCluster(),
		Topics:    []TopicOptions{{Name: "t0", Partitions: 8, RF: 3, MinISR: 2, SegmentBytes: 1 << 20}},
		Consumers: []ConsumerOptions{{Wait: 500 * time.Millisecond, MaxBytes: 1 << 20, Sessions: true, Version: 13}},
		For:       60 * time.Second,
		Settle:    60 * time.Second,
	}
	for range 2 {
		o.Producers = append(o.Producers, ProducerOptions{Acks: -1, Idempotent: true, Interval: 15400 * time.Microsecond, Records: 1, Size: 100, Version: 9})
	}
	return o
}

// lengths are those of the main phase. Most are short: two short runs show more than one of twice
// the length.
var lengths = []time.Duration{
	8 * time.Second, 8 * time.Second, 8 * time.Second, 8 * time.Second,
	15 * time.Second, 15 * time.Second, 15 * time.Second, 30 * time.Second,
}

// DrawOptions draws a run's shape from its seed. Each part has a stream of its own.
func DrawOptions(seed uint64) Options {
	o := Options{Settle: 90 * time.Second}
	o.Cluster = drawCluster(virtual.Rand(seed, "options/cluster"))
	shape := virtual.Rand(seed, "options/shape")
	o.For = pick(shape, lengths...)
	if o.Cluster.Session > 6*time.Second {
		o.For = max(o.For, 15*time.Second) // else nobody would ever be fenced
	}
	o.Unbounded = shape.IntN(12) == 0
	o.Buggify = DrawBuggify(seed)
	topics := virtual.Rand(seed, "options/topics")
	for i := range pick(topics, 1, 1, 2, 3) {
		o.Topics = append(o.Topics, drawTopic(virtual.Rand(seed, "options/topic/"+strconv.Itoa(i)), i, o.Cluster.Brokers))
	}
	clients := virtual.Rand(seed, "options/clients")
	for i := range pick(clients, 1, 1, 1, 2, 2, 3) {
		p := drawProducer(virtual.Rand(seed, "options/producer/"+strconv.Itoa(i)))
		p.Records = max(min(p.Records, o.LargestBatch()/(p.Size+RecordOverhead)), 1)
		o.Producers = append(o.Producers, p)
	}
	for i := range pick(clients, 1, 1, 2) {
		o.Consumers = append(o.Consumers, drawConsumer(virtual.Rand(seed, "options/consumer/"+strconv.Itoa(i))))
	}
	o.drawOffsetsAndGroups(seed, false)
	o.drawTransactions(seed)
	o.drawManners(seed)
	return o
}

// giveIdleTime lets the recovered cluster become calm, so that all availability bounds apply once
// more. That takes a heartbeat interval and at most 3.5 s with the links and disks of seeds.
func (o *Options) giveIdleTime() {
	if o.Idle = o.Cluster.Heartbeat + 4*time.Second; o.Property(keyOffsetsRetention) == "1" {
		o.Idle += time.Minute
	}
}

// RecordOverhead is more than a record takes beside its value, in bytes.
const RecordOverhead = 20

// LargestBatch is what fits into a segment of every topic.
func (o *Options) LargestBatch() int {
	size := int64(1 << 20)
	for _, t := range o.Topics {
		size = min(size, t.SegmentBytes)
	}
	return int(size) - 100
}

// pick draws one of the values.
func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func pickMillis(r *rand.Rand, values ...int) time.Duration {
	return time.Duration(pick(r, values...)) * time.Millisecond
}

func drawCluster(r *rand.Rand) ClusterOptions {
	c := DefaultCluster()
	c.Brokers = pick(r, 3, 3, 3, 3, 3, 3, 4, 5, 2, 2)
	c.Combined = r.IntN(3) > 0
	c.Voters = pick(r, 3, 3, 3, 1)
	if c.Combined && c.Brokers < c.Voters {
		c.Voters = 1
	}
	if r.IntN(4) > 0 { // faster than Kafka's defaults, so that more happens in a simulated second
		c.Session = pickMillis(r, 1500, 3000, 6000)
		c.Heartbeat = c.Session / 5
		c.ReplicaLag = pickMillis(r, 1000, 3000, 10_000)
		c.AutoRebalance = pickMillis(r, 1000, 5000, 20_000, 300_000)
	}
	// Short waits are rare, because their empty fetches can double the cost of a run.
	c.FetchWait = pickMillis(r, 500, 500, 500, 500, 500, 500, 500, 500, 500, 100, 100, 20)
	c.SnapshotBytes = pick[int64](r, 20<<20, 20<<20, 4<<10, 1<<10)
	c.MaxLinkDelay = pick(r, 200*time.Microsecond, 500*time.Microsecond, 500*time.Microsecond, 5*time.Millisecond)
	c.DiskSync = pickMillis(r, 1, 4, 4, 20)
	c.RequestTimeout = pickMillis(r, 2000, 5000, 10_000)
	c.RetentionCheck = pickMillis(r, 0, 500, 2000, 2000)
	c.Retransmit = pickMillis(r, 0, 0, 1000, 15_000)
	c.SegmentBytes = pick[int64](r, 0, 0, 16<<10, 2<<10)
	c.QuorumTimeout = pickMillis(r, 0, 0, 1000, 1500) // a fetch waits 500 ms at the leader: less would be an election at every turn
	c.CleanerBackoff = pickMillis(r, 500, 2000, 5000)
	return c
}

func drawTopic(r *rand.Rand, i, brokers int) TopicOptions {
	t := TopicOptions{Name: fmt.Sprintf("t%d", i), Partitions: pick(r, 1, 1, 2, 3)}
	t.RF = min(pick(r, 1, 2, 3, 3, 3, 3, 3, 4), brokers)
	t.MinISR = min(pick(r, 1, 2, 2, 2, 2, 2, 3, t.RF), t.RF)
	t.Unclean = r.IntN(6) == 0
	t.FlushMessages = pick[int64](r, 0, 0, 0, 1)
	t.SegmentBytes = pick[int64](r, 1<<20, 16<<10, 4<<10)
	switch r.IntN(6) { // now and then records go while they are written and read
	case 0:
		t.Retention = pickMillis(r, 1000, 5000)
	case 1:
		t.RetentionBytes = pick[int64](r, 8<<10, 64<<10)
	}
	if t.Compact = r.IntN(5) == 0; t.Compact {
		t.SegmentBytes = 4 << 10 // the active segment is not compacted
	}
	return t
}

func drawProducer(r *rand.Rand) ProducerOptions {
	p := ProducerOptions{Acks: pick(r, -1, -1, -1, -1, 1, 0), Idempotent: r.IntN(4) > 0}
	p.Idempotent = p.Idempotent && p.Acks == -1
	p.Interval = pickMillis(r, 20, 50, 100, 100, 100, 200, 200, 200, 500, 1000, 1000)
	if r.IntN(48) == 0 {
		p.Interval = 5 * time.Millisecond // costs as much as ten others
	}
	p.Records = pick(r, 1, 1, 1, 4, 4, 20)
	p.Size = pick(r, 20, 100, 1000)
	p.Version = pick(r, 7, 9, 12, 13)
	return p
}

func drawConsumer(r *rand.Rand) ConsumerOptions {
	c := ConsumerOptions{Wait: pickMillis(r, 500, 500, 500, 500, 500, 50)}
	c.MaxBytes = pick(r, 1<<20, 1<<20, 4<<10)
	c.Sessions = r.IntN(4) > 0
	c.Version = pick(r, 11, 12, 13, 17)
	return c
}

// GivesUpWithin is how long a leader of the quorum may go on without a majority: one and a half fetch timeouts, and a while more.
func (c *ClusterOptions) GivesUpWithin() time.Duration {
	return 3*c.quorumTimeout()/2 + time.Second
}

// hurry has brokers be dropped from the ISR and fenced soon, so that what must work after that can be judged soon.
func (c *ClusterOptions) hurry() {
	c.Session, c.Heartbeat, c.ReplicaLag = 1500*time.Millisecond, 300*time.Millisecond, time.Second
	c.RequestTimeout = 2 * time.Second
}
