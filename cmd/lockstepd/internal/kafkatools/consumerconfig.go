package kafkatools

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/twmb/franz-go/pkg/kgo"
)

// consumerConfig is the meaning of a consumer's flags and properties.
type consumerConfig struct {
	options        []kgo.Opt
	group          string // empty with --partition
	commits        bool
	commitInterval time.Duration
	reset          string // auto.offset.reset
	readCommitted  bool
	createsTopic   bool
}

func (t *consumerTool) checkFlags() error {
	switch {
	case (t.topic == "") == (t.include == ""):
		return errors.New("exactly one of --topic, --include is required")
	case t.has("offset") && t.has("from-beginning"):
		return errors.New("--offset and --from-beginning exclude each other")
	case t.partition < 0:
		return fmt.Errorf("--partition %d is negative", t.partition)
	}
	return cmp.Or(t.onlyWith("topic", "partition"), t.onlyWith("partition", "offset"))
}

func (t *consumerTool) newConfig(p *properties) (consumerConfig, error) {
	t.overrideWithFlags(p, map[string]string{"isolation-level": "isolation.level"})
	c := consumerConfig{
		group:          cmp.Or(t.group, p.word("group.id", "")),
		commitInterval: max(p.milliseconds("auto.commit.interval.ms", 5*time.Second), reconnectAfter),
		reset:          t.resetPolicy(p),
		createsTopic:   p.boolean("allow.auto.create.topics", true),
	}
	isolation := p.oneOf("isolation.level", "read_uncommitted", "read_committed")
	c.readCommitted = isolation == "read_committed"
	c.options = fetchOptions(p, c)
	switch inFile := p.word("group.id", c.group); {
	case inFile != c.group:
		p.fail("--group %s and group.id=%s differ", c.group, inFile)
	case t.has("partition") && c.group != "":
		p.fail("--partition and a group (%s) exclude each other", c.group)
	case t.has("partition"):
		start := map[string]map[int32]kgo.Offset{t.topic: {t.partition: t.startOffset(p)}}
		c.options = append(c.options, kgo.ConsumePartitions(start))
	default:
		// No consumer will resume from the offsets of a generated group.
		c.commits = p.boolean("enable.auto.commit", c.group != "")
		c.group = cmp.Or(c.group, fmt.Sprint("console-consumer-", rand.Int32()))
		c.options = append(c.options, t.subscription(p)...)
		c.options = append(c.options, groupOptions(p, c.group)...)
	}
	return c, p.err
}

func (t *consumerTool) resetPolicy(p *properties) string {
	const key = "auto.offset.reset"
	if !t.has("from-beginning") {
		return p.oneOf(key, "latest", "earliest", "none")
	}
	if policy := p.word(key, "earliest"); !strings.EqualFold(policy, "earliest") {
		p.fail("--from-beginning and %s=%s exclude each other", key, policy)
	}
	return "earliest"
}

// startOffset is where --partition starts. As in Kafka, auto.offset.reset does not decide that.
func (t *consumerTool) startOffset(p *properties) kgo.Offset {
	switch {
	case t.has("from-beginning") || strings.EqualFold(t.offset, "earliest"):
		return kgo.NewOffset().AtStart()
	case strings.EqualFold(t.offset, "latest"):
		return kgo.NewOffset().AtEnd()
	}
	offset, err := strconv.ParseUint(t.offset, 10, 63)
	if err != nil {
		p.fail("--offset %s is not earliest, latest or a number of 0 or more", t.offset)
	}
	return kgo.NewOffset().At(int64(offset))
}

func (t *consumerTool) subscription(p *properties) []kgo.Opt {
	if t.topic != "" {
		return []kgo.Opt{kgo.ConsumeTopics(t.topic)}
	}
	if _, err := regexp.Compile(t.include); err != nil {
		p.fail("--include: %w", err)
	}
	return []kgo.Opt{kgo.ConsumeRegex(), kgo.ConsumeTopics("^(?:" + t.include + ")$")}
}

func fetchOptions(p *properties, c consumerConfig) []kgo.Opt {
	reset := map[string]kgo.Offset{
		"earliest": kgo.NewOffset().AtStart(),
		"latest":   kgo.NewOffset().AtEnd(),
		"none":     kgo.NewOffset().AtCommitted(),
	}[c.reset]
	maxWait := p.milliseconds("fetch.max.wait.ms", 500*time.Millisecond)
	options := []kgo.Opt{
		kgo.ConsumeStartOffset(reset),
		kgo.ConsumeResetOffset(reset),
		kgo.KeepControlRecords(), // the committed offset must pass a transaction's marker
		kgo.Rack(p.word("client.rack", "")),
		kgo.FetchMaxWait(max(maxWait, 10*time.Millisecond)),
		kgo.FetchMinBytes(p.size("fetch.min.bytes", 1)),
		kgo.FetchMaxBytes(p.size("fetch.max.bytes", 50<<20)),
		kgo.FetchMaxPartitionBytes(p.size("max.partition.fetch.bytes", 1<<20)),
		kgo.BrokerMaxReadBytes(1 << 30), // a broker returns the first batch whatever its size
	}
	if c.readCommitted {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if c.createsTopic {
		options = append(options, kgo.AllowAutoTopicCreation())
	}
	return options
}

func groupOptions(p *properties, group string) []kgo.Opt {
	options := []kgo.Opt{
		kgo.ConsumerGroup(group),
		kgo.DisableAutoCommit(),
		kgo.BlockRebalanceOnPoll(),
		kgo.SessionTimeout(p.milliseconds("session.timeout.ms", 45*time.Second)),
		kgo.HeartbeatInterval(p.milliseconds("heartbeat.interval.ms", 3*time.Second)),
		kgo.RebalanceTimeout(p.milliseconds("max.poll.interval.ms", 5*time.Minute)),
	}
	if id := p.word("group.instance.id", ""); id != "" {
		options = append(options, kgo.InstanceID(id))
	}
	if p.oneOf("group.protocol", "classic", "consumer") == "classic" {
		return append(options, kgo.Balancers(assignors(p)...))
	}
	assignor := kgo.CooperativeStickyBalancer() // the client library's name for "uniform"
	if p.oneOf("group.remote.assignor", "uniform", "range") == "range" {
		assignor = kgo.RangeBalancer()
	}
	return append(options, kgo.ServerSideBalancer(), kgo.Balancers(assignor))
}

// assignors are by default those of Kafka's consumer, so both can be members of one group.
func assignors(p *properties) (list []kgo.GroupBalancer) {
	const key = "partition.assignment.strategy"
	for _, class := range config.SplitList(p.word(key, "RangeAssignor,CooperativeStickyAssignor")) {
		list = append(list, builtIn(p, key, class, map[string]kgo.GroupBalancer{
			"RangeAssignor":             kgo.RangeBalancer(),
			"RoundRobinAssignor":        kgo.RoundRobinBalancer(),
			"StickyAssignor":            kgo.StickyBalancer(),
			"CooperativeStickyAssignor": kgo.CooperativeStickyBalancer(),
		}))
	}
	return list
}
