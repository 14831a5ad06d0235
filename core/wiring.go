package core

import (
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/dlq"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/share"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/txn"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// What each part is told of the configuration.

func (b *Broker) raftConfig() raft.Config {
	log := storage.DefaultLogConfig()
	log.SegmentBytes, log.TruncatedMaxBytes = b.cfg.MetadataSegment, b.cfg.TruncatedMaxBytes()
	view := &uncommittedView{}
	var clocks raft.Clocks
	if b.clock != nil {
		clocks = b.clock
	}
	return raft.Config{
		NodeID:             b.cfg.NodeID,
		ClusterID:          b.meta.ClusterID,
		DirectoryID:        b.meta.DirectoryID,
		Voters:             b.voters(),
		IncarnationID:      b.incarnation,
		Bootstrap:          b.bootstrapServers(),
		CanBecomeVoter:     b.cfg.Controller,
		MayRejoin:          func(all int64) bool { return b.mayRejoin(view, all) },
		IsOwnDirectory:     b.ownsMetadataDir,
		AutoJoin:           b.cfg.AutoJoin,
		Endpoints:          Endpoints(b.cfg.ControllerEndpoints),
		ListenerName:       b.cfg.ControllerListenerNames[0],
		CheckRecord:        metadata.CheckFrame,
		ElectionTimeout:    b.cfg.ElectionTimeout,
		ElectionBackoffMax: b.cfg.ElectionBackoffMax,
		FetchTimeout:       b.cfg.QuorumFetchTimeout,
		RequestTimeout:     b.cfg.QuorumRequest,
		FastFailover:       b.cfg.FastFailover(),
		Silence:            b.cfg.Silence(),
		FetchPatience:      b.cfg.Silence("controller.quorum.request.timeout.ms") / 2,
		LogConfig:          log,
		SnapshotEveryBytes: b.cfg.SnapshotEveryBytes,
		Clocks:             clocks,
	}
}

// voters are the configured controllers. Their directory ids are not known to a static configuration.
func (b *Broker) voters() (voters []raft.Voter) {
	for _, v := range b.cfg.Voters {
		voters = append(voters, raft.Voter{ID: v.ID, Addr: network.Addr(v.Addr()), ListenerName: b.cfg.ControllerListenerNames[0]})
	}
	return voters
}

func (b *Broker) bootstrapServers() (addrs []network.Addr) {
	for _, l := range b.cfg.BootstrapServers {
		addrs = append(addrs, network.Addr(l.Addr()))
	}
	return addrs
}

// Endpoints are listeners as the quorum names them.
func Endpoints(listeners []config.Listener) (endpoints []raft.Endpoint) {
	for _, l := range listeners {
		endpoints = append(endpoints, raft.Endpoint{Name: l.Name, Host: l.Host, Port: uint16(l.Port)})
	}
	return endpoints
}

func (b *Broker) controllerConfig() controller.Config {
	defaults := b.cfg.TopicConfig(nil, config.Dynamic{})
	c := controller.Config{
		NodeID:                   b.cfg.NodeID,
		ClusterID:                b.meta.ClusterID,
		Incarnation:              b.incarnation,
		SessionTimeout:           b.cfg.SessionTimeout,
		NumPartitions:            b.cfg.NumPartitions,
		DefaultReplicationFactor: b.cfg.DefaultReplicationFactor,
		MinInsyncReplicas:        int(defaults.Long("min.insync.replicas")),
		MaxBatchBytes:            raft.MaxBatchBytes,
		NoDeletion:               !b.cfg.DeleteTopics,
		UncleanLeaderElection:    defaults.Bool("unclean.leader.election.enable"),
		Features:                 newFeatures(b.cfg),
		Supported:                api.Features(b.cfg),
		ValidateConfigs:          b.validateConfigs,
		IsList:                   isListConfig,
		ConfigDefault:            configDefault,
	}
	c.Defaults = b.replicationDefaults()
	c.Tokens.Secret = b.cfg.TokenSecret()
	c.Tokens.Most, c.Tokens.RenewFor, c.Tokens.Sweep = b.cfg.TokenTimes()
	for _, v := range b.cfg.Voters {
		c.Voters = append(c.Voters, v.ID)
	}
	if b.cfg.AutoLeaderRebalance {
		c.LeaderRebalanceInterval = b.cfg.LeaderImbalanceCheck
	}
	return c
}

// replicationDefaults is nil for a node with Apache Kafka's defaults.
func (b *Broker) replicationDefaults() *controller.Defaults {
	if b.cfg.HasKafkaDefaults() {
		return nil
	}
	// One bootstrap server may stand for several voters, and several for a quorum that will grow.
	voters := func() int { return max(b.cfg.NumVoters(), len(b.quorum.Voters())) }
	d := &controller.Defaults{Voters: voters, IsBroker: b.cfg.Broker}
	b.cfg.ReplicationValues(d.Set)
	return d
}

// newFeatures are the levels that a new cluster starts with.
func newFeatures(c *config.Config) []metadata.Feature {
	features := []metadata.Feature{{Name: metadata.MetadataVersion, Level: int16(metadata.DefaultVersion)}, {Name: controller.FeatureELR, Level: 1}, {Name: api.ShareVersion, Level: c.Shares.Version}, {Name: txn.Version, Level: 2}}
	if c.Groups.Consumer {
		features = append(features, metadata.Feature{Name: group.Version, Level: 1})
	}
	if c.Groups.Streams {
		features = append(features, metadata.Feature{Name: group.StreamsVersion, Level: 1})
	}
	return features
}

// FirstMetadata is what the metadata log of a new cluster begins with, unless an operator wants more.
func FirstMetadata(c *config.Config) (records []metadata.Record) {
	for _, f := range newFeatures(c) {
		records = append(records, &metadata.FeatureLevelRecord{Name: f.Name, FeatureLevel: f.Level})
	}
	return records
}

func (b *Broker) replicaConfig() replica.Config {
	return replica.Config{
		NodeID:                  b.cfg.NodeID,
		Rack:                    b.cfg.Rack,
		RackAware:               b.cfg.RackAware(),
		InterBrokerListener:     b.cfg.InterBrokerListener,
		ReplicaLagTimeMax:       b.cfg.ReplicaLagTimeMax,
		FetchWaitMax:            b.cfg.ReplicaFetchWaitMax,
		FastFailover:            b.cfg.FastFailover(),
		FetchBackoff:            b.cfg.ReplicaFetchBackoff,
		Coordination:            b.cfg.Coordination(),
		Pipelining:              b.cfg.FetchPipelining(),
		CutOffHandOver:          b.cfg.CutOffHandOver(),
		IsLinkStalled:           b.isLinkStalled,
		FetchTimeout:            b.cfg.ReplicaSocketTimeout,
		FetchSilence:            b.cfg.Silence("replica.socket.timeout.ms"),
		RetriesAtOnce:           b.cfg.Silence("replica.fetch.backoff.ms") > 0,
		FetchMinBytes:           b.cfg.ReplicaFetchMinBytes,
		FetchMaxBytes:           b.cfg.ReplicaResponseMax,
		FetchPartitionMaxBytes:  b.cfg.ReplicaFetchMaxBytes,
		CheckpointInterval:      b.cfg.HWCheckpointInterval,
		RetentionCheckInterval:  b.cfg.RetentionCheck,
		InitialTaskDelay:        b.cfg.InitialTaskDelay,
		TransactionVerification: func() bool { return b.cfg.TransactionVerification(b.dynamicConfig()) },
		Throttle:                b.throttleConfig(),
		IsBehind:                b.quorum.IsBehind,
		DefaultMinISR:           int(b.cfg.TopicConfig(nil, config.Dynamic{}).Long("min.insync.replicas")),
		TopicMinISR:             b.topicMinISR,
		LogConfig:               b.logConfig,
		Cleaner:                 b.cleanerConfig,
		VerifiesFetches:         verifiesFetches(b.cfg.VerifyFetches()),
	}
}

// verifiesFetches is true of the remote log's metadata in any case: brokers load it as consumers.
func verifiesFetches(all bool) func(topic string) bool {
	return func(topic string) bool { return all || topic == config.RemoteLogMetadata }
}

func (b *Broker) throttleConfig() replica.ThrottleConfig {
	var t replica.ThrottleConfig
	t.Replicas.Samples, t.Replicas.Length, t.LogDirs.Samples, t.LogDirs.Length = b.cfg.ReplicationWindows()
	t.Rates = func() (leader, follower, logDirs int64) {
		r := b.cfg.ReplicationRates(b.dynamicConfig())
		return r.Leader, r.Follower, r.LogDirs
	}
	t.IsThrottled = func(p event.Partition) (leading, following bool) {
		return b.topicConfig(p.Topic).IsThrottled(p.Index, b.cfg.NodeID)
	}
	return t
}

func (b *Broker) groupConfig() group.Config {
	g := b.cfg.Groups
	return group.Config{
		Topic:                  config.ConsumerOffsets,
		MinSessionTimeout:      g.MinSessionTimeout,
		MaxSessionTimeout:      g.MaxSessionTimeout,
		InitialRebalanceDelay:  g.InitialRebalanceDelay,
		MaxSize:                g.MaxSize,
		OffsetMetadataMaxBytes: g.OffsetMetadataMaxBytes,
		OffsetsRetention:       g.OffsetsRetention,
		RetentionCheckInterval: g.RetentionCheckInterval,
		CommitTimeout:          g.CommitTimeout,
		LoadBufferSize:         g.LoadBufferSize,
		Codec:                  record.Codec(g.Codec),
		IsStale:                b.isStale,
		Coordination:           b.cfg.Coordination(),
		StartsAddedPartitions:  !b.cfg.HasKafkaDefaults(),
		KeepsOffsets:           !b.cfg.HasKafkaDefaults() && !b.cfg.IsSet("offsets.retention.minutes"),
		Assignors:              g.Assignors,
		ConsumerMaxSize:        g.ConsumerMaxSize,
		MigrationPolicy:        group.MigrationPolicy{Upgrade: g.Upgrade, Downgrade: g.Downgrade},
		RegexRefreshInterval:   g.RegexRefreshInterval,
		Timing:                 b.groupTiming,
		Streams:                group.Streams{MaxSize: g.StreamsMaxSize, Settings: b.streamsSettings},
		Share: group.Share{
			MaxSize: g.ShareMaxSize,
			Timing:  b.shareTiming,
			Prepare: func(id string, topic [16]byte, partition, epoch int32, start int64, done func(error)) {
				b.shareClient.Prepare(sharestate.Key{Group: id, Topic: topic, Partition: partition}, epoch, start, done)
			},
			Forget: func(id string, topic [16]byte, partition int32, done func(error)) {
				b.shareClient.Forget(sharestate.Key{Group: id, Topic: topic, Partition: partition}, done)
			},
		},
	}
}

func (b *Broker) shareTiming(id string) group.Timing { return timing("share", b.groupValues(id)) }

func (b *Broker) shareStateConfig() sharestate.Config {
	s := b.cfg.Shares
	return sharestate.Config{
		Topic:              config.ShareGroupState,
		UpdatesPerSnapshot: s.UpdatesPerSnapshot,
		WriteTimeout:       s.WriteTimeout,
		LoadBufferSize:     s.LoadBufferSize,
		PruneInterval:      s.PruneInterval,
		ColdInterval:       s.ColdInterval,
		IsStale:            b.isStale,
	}
}

func (b *Broker) shareConfig() share.Config {
	return share.Config{
		MaxSessions: b.cfg.Shares.MaxSessions,
		ParseSpan:   config.ParseSpan,
		Verify:      b.cfg.VerifyFetches(),
		Settings:    func(id string) share.Values { return b.groupValues(id) },
		HasDeadLetters: func() bool {
			return b.loader.Image().Feature(api.ShareVersion) >= api.ShareVersionDeadLetters
		},
	}
}

// deadLetterNeeds is what the writer of dead letters needs.
func (b *Broker) deadLetterNeeds() dlq.Needs {
	return dlq.Needs{
		Image:    b.loader.Image,
		Replicas: b.replicas,
		GroupConfig: func(id, key string) string {
			return b.groupValues(id).Text(key)
		},
		TopicConfig: func(topic, key string) string { return b.topicConfig(topic).Value(key) },
		BrokerConfig: func(key string) string {
			value, _ := b.cfg.BrokerValue(key, b.dynamicConfig())
			return value
		},
		MaxBytes: func(topic string) int {
			c := b.topicConfig(topic)
			return int(min(c.Long("max.message.bytes"), c.Long("segment.bytes")))
		},
		Create:        func(topic string) { b.server.CreateDeadLetterTopic(topic) },
		NewProducerID: func(done func(int64, error)) { b.server.NextProducerID(done) },
		Send: func(id int32, req kmsg.Request, done func(kmsg.Response, error)) {
			b.server.AskBroker(id, req, done)
		},
	}
}

// newShareClient asks the share coordinator, wherever it is.
func (b *Broker) newShareClient() *sharestate.Client {
	return &sharestate.Client{
		Env:    &b.env,
		NodeID: b.cfg.NodeID,
		Topic:  config.ShareGroupState,
		Image:  b.loader.Image,
		Create: func() { b.server.CreateInternal(config.ShareGroupState) },
		Send: func(id int32, req kmsg.Request, done func(kmsg.Response, error)) {
			b.server.AskBroker(id, req, done)
		},
	}
}

// streamsSettings is what a streams group obeys, by its own configs or the broker's.
func (b *Broker) streamsSettings(id string) group.StreamsSettings {
	own := b.groupValues(id)
	return group.StreamsSettings{
		Timing:                timing("streams", own),
		InitialDelay:          own.Time("streams.initial.rebalance.delay.ms"),
		TaskOffsetInterval:    own.Time("streams.task.offset.interval.ms"),
		AcceptableRecoveryLag: own.Long("streams.acceptable.recovery.lag"),
		Standbys:              int(own.Long("streams.num.standby.replicas")),
		RackAwareTags:         config.SplitList(own.Text("streams.rack.aware.assignment.tags")),
	}
}

func (b *Broker) groupTiming(id string) group.Timing { return timing("consumer", b.groupValues(id)) }

// groupValues are the settings that a group obeys: its own, or the broker's.
func (b *Broker) groupValues(id string) api.Values {
	return api.GroupValues(b.cfg, b.loader.Image(), id)
}

// timing is how a group is paced. The names of the settings begin with its kind.
func timing(kind string, own api.Values) group.Timing {
	return group.Timing{
		Session:            own.Time(kind + ".session.timeout.ms"),
		Heartbeat:          own.Time(kind + ".heartbeat.interval.ms"),
		AssignmentInterval: own.Time(kind + ".assignment.interval.ms"),
	}
}

func (b *Broker) txnConfig() txn.Config {
	t := b.cfg.Transactions
	return txn.Config{
		Topic:              config.TransactionState,
		MaxTimeoutMs:       t.MaxTimeoutMs,
		ExpirationMs:       t.ExpirationMs,
		AbortInterval:      t.AbortInterval,
		ExpirationInterval: t.ExpirationInterval,
		WriteTimeout:       b.cfg.Groups.CommitTimeout,
		LoadBufferSize:     t.LoadBufferSize,
		IsStale:            b.isStale,
	}
}

func (b *Broker) txnNeeds() txn.Needs {
	return txn.Needs{
		Image:         b.loader.Image,
		NewProducerID: func(done func(int64, error)) { b.server.NextProducerID(done) },
		Send: func(id int32, req kmsg.Request, done func(kmsg.Response, error)) {
			b.server.AskBroker(id, req, done)
		},
		ProducerExpirationMs: func() int64 { return b.dynamicLong("producer.id.expiration.ms") },
	}
}

func (b *Broker) topicConfig(topic string) config.TopicConfig {
	return api.TopicConfig(b.cfg, b.loader.Image(), topic)
}

// dynamicConfig is what is set by broker keys while brokers run.
func (b *Broker) dynamicConfig() config.Dynamic { return api.DynamicConfig(b.cfg, b.loader.Image()) }

// dynamicLong is a number that can be set while the broker runs.
func (b *Broker) dynamicLong(key string) int64 {
	value, _ := b.cfg.BrokerValue(key, b.dynamicConfig())
	n, _ := strconv.ParseInt(strings.TrimSpace(value), 10, 64) // checked when it was set
	return n
}

// logConfig is what the log of a partition obeys.
func (b *Broker) logConfig(p event.Partition) storage.LogConfig {
	log := b.memoizedLogConfig(p.Topic)
	if p.Topic == config.ShareGroupState {
		log.RetentionBytes = -1 // Kafka creates it without that config, and the brokers may have one
	}
	if b.cfg.TieredEnabled() {
		addTiering(&log, p.Topic, b.topicConfig(p.Topic))
	}
	return log
}

// localLogConfig is logConfig without tiered storage. It depends on configs, not on the name.
func (b *Broker) localLogConfig(topic string) storage.LogConfig {
	c := b.topicConfig(topic)
	log := TopicLogConfig(c, b.env.Memory)
	log.ProducerIDExpirationMs = b.dynamicLong("producer.id.expiration.ms")
	log.TruncatedMaxBytes = b.cfg.TruncatedMaxBytes()
	return log
}

// TopicLogConfig is what a topic decides of a log's configuration, without tiered storage.
func TopicLogConfig(c config.TopicConfig, memory env.Memory) storage.LogConfig {
	leastInterval := storage.LeastIndexInterval(memory.Indexes)
	log := storage.LogConfig{
		SegmentBytes:       int32(c.Long("segment.bytes")),
		SegmentMs:          c.Long("segment.ms"),
		IndexIntervalBytes: int32(max(c.Long("index.interval.bytes"), leastInterval)),
		SegmentIndexBytes:  int32(c.Long("segment.index.bytes")),
		FlushMessages:      c.Long("flush.messages"),
		FlushMs:            c.Long("flush.ms"),
		MaxMessageBytes:    int32(c.Long("max.message.bytes")),
		RetentionBytes:     c.Long("retention.bytes"),
		RetentionMs:        c.Long("retention.ms"),
	}
	addCleanup(&log, c)
	return log
}

// advertised are the broker's listeners as clients shall dial them: a configured port 0 is the one that was bound.
func (b *Broker) advertised() []config.Listener {
	bound := map[string]int{}
	for i, l := range b.cfg.Listeners {
		bound[l.Name] = portOf(b.listeners[i].Addr())
	}
	var listeners []config.Listener
	for _, l := range b.cfg.Advertised {
		if l.Port == 0 {
			l.Port = bound[l.Name]
		}
		listeners = append(listeners, l)
	}
	return listeners
}

func portOf(a network.Addr) int {
	for i := len(a) - 1; i >= 0; i-- {
		if a[i] == ':' {
			port, _ := strconv.Atoi(string(a[i+1:])) // ours: bound by the network
			return port
		}
	}
	return 0
}

func (b *Broker) supportedFeatures() (features []kmsg.BrokerRegistrationRequestFeature) {
	for _, f := range b.server.RegisteredFeatures() {
		features = append(features, kmsg.BrokerRegistrationRequestFeature{Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	return features
}
