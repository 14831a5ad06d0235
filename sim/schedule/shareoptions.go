package schedule

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// ShareOptions is a share group, whose members take turns at the first topic (KIP-932).
type ShareOptions struct {
	Members int           // 0: there is no such group
	Lock    time.Duration // share.record.lock.duration.ms
	Log     TopicOptions  // __share_group_state
	Letters TopicOptions  // the group's dead-letter topic (KIP-1191); without partitions: it has none
	// Committed is 1 if the group's share.isolation.level is read_committed.
	Committed int
	Late      time.Duration // how long after the start of the main phase the members join
	Poison    int           // members always release the offsets that this divides; 0: none
}

func (s *ShareOptions) fields() []field {
	return append([]field{{"members", &s.Members}, {"lock", &s.Lock}, {"committed", &s.Committed},
		{"late", &s.Late}}, append(s.Log.fields()[1:], field{"poison", &s.Poison})...)
}

// PlainShares is a share group of which a schedule's line says nothing else.
func PlainShares() ShareOptions {
	return ShareOptions{
		Members: 2, Lock: 2 * time.Second,
		Log: TopicOptions{Name: config.ShareGroupState, Partitions: 1, RF: 3, MinISR: 2, SegmentBytes: 1 << 20},
	}
}

// ShareGroup is the group's id.
const ShareGroup = "s"

// DeliveryLimit is the brokers' group.share.delivery.count.limit, unless a property sets it.
const DeliveryLimit = 5

// ShareLock returns the brokers' group.share.record.lock.duration.ms.
func (o *Options) ShareLock() time.Duration {
	if ms, err := strconv.Atoi(o.Property("group.share.record.lock.duration.ms")); err == nil {
		return time.Duration(ms) * time.Millisecond
	}
	return o.Shares.Lock
}

// HasShares reports whether there is a share group.
func (o *Options) HasShares() bool { return o.Shares.Members > 0 }

// DeadLetterTopic is where records go that the group gives up.
const DeadLetterTopic = "dlq." + ShareGroup

// HasDeadLetters reports whether the share group has a dead-letter topic.
func (o *Options) HasDeadLetters() bool { return o.HasShares() && o.Shares.Letters.Partitions > 0 }

// PlainLetters is a dead-letter topic of which a schedule's line says nothing else.
func PlainLetters() TopicOptions {
	return TopicOptions{Name: DeadLetterTopic, Partitions: 1, RF: 3, MinISR: 2, SegmentBytes: 1 << 20}
}

// ShareVersion is the level of share.version that the cluster begins with. It is 2 where there are
// dead-letter topics: what has none is as it was before there were any.
func (o *Options) ShareVersion() int64 {
	if o.HasDeadLetters() {
		return 2
	}
	return 1
}

func (o *Options) checkShares() error {
	switch {
	case !o.HasShares():
		return nil
	case o.Shares.Poison < 0:
		return fmt.Errorf("shares: poison=%d is negative", o.Shares.Poison)
	case o.Shares.Members > 9:
		return errors.New("shares: members must be at most 9")
	case o.Shares.Late < 0:
		return fmt.Errorf("shares: late=%s is negative", o.Shares.Late)
	case o.Shares.Lock < time.Second:
		return fmt.Errorf("shares: lock must be at least 1s")
	}
	return nil
}

// drawShares gives a seed a share group.
func (o *Options) drawShares(seed uint64) {
	r := virtual.Rand(seed, "options/shares")
	if o.Offsets.Partitions == 0 {
		o.Offsets = drawOffsets(virtual.Rand(seed, "options/offsets"), o.Cluster.Brokers)
	}
	o.Shares = PlainShares()
	o.Shares.Members, o.Shares.Lock = pick(r, 1, 2, 3, 4), pickMillis(r, 1000, 2000, 5000)
	o.Shares.Log = drawOffsets(virtual.Rand(seed, "options/shares/log"), o.Cluster.Brokers)
	o.Shares.Log.Name, o.Shares.Log.Compact = config.ShareGroupState, false
	if r := virtual.Rand(seed, "options/shares/letters"); r.IntN(2) == 0 {
		o.Shares.Letters = drawOffsets(r, o.Cluster.Brokers)
		o.Shares.Letters.Name, o.Shares.Letters.Compact = DeadLetterTopic, false
	}
}

// SharerName is the host of a member of the share group.
func SharerName(i int) string { return fmt.Sprintf("s%d", i) }

// SharerNode is its node in the virtual world.
func SharerNode(o *Options, i int) int32 { return TransactorNode(o, o.TransactorCount()+i) }

// ShareProperties are what brokers must know of a share group so that more happens in a simulated second.
func (o *Options) ShareProperties() (props []config.Property) {
	lock := fmt.Sprint(o.Shares.Lock.Milliseconds())
	for _, p := range []string{
		"group.share.session.timeout.ms=2000", "group.share.min.session.timeout.ms=2000",
		"group.share.heartbeat.interval.ms=400", "group.share.min.heartbeat.interval.ms=1",
		"group.share.assignment.interval.ms=200",
		"group.share.record.lock.duration.ms=" + lock, "group.share.min.record.lock.duration.ms=1000",
		fmt.Sprint("group.share.delivery.count.limit=", DeliveryLimit),
		"share.coordinator.snapshot.update.records.per.snapshot=5",
		"share.coordinator.state.topic.prune.interval.ms=1500",
		"share.coordinator.cold.partition.snapshot.interval.ms=2500",
		"share.coordinator.load.buffer.size=2000",
	} {
		key, value, _ := strings.Cut(p, "=")
		props = append(props, config.Property{Key: key, Value: value, Origin: "sim"})
	}
	return props
}
