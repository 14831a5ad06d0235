package verdict

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// topicKeys are what a topic calls the brokers' defaults that a run obeys.
var topicKeys = map[string]string{
	"default.replication.factor":     "replication.factor",
	"min.insync.replicas":            "min.insync.replicas",
	"unclean.leader.election.enable": "unclean.leader.election.enable",
	"log.flush.interval.messages":    "flush.messages",
	"log.flush.interval.ms":          "flush.ms",
}

// topicKey is a topic's name of a broker's key, or the key itself.
func topicKey(key string) string {
	if name, isTopics := topicKeys[key]; isTopics {
		return name
	}
	return key
}

// checkTopic finds settings of the topic that Kafka would refuse, or that no run obeys.
func checkTopic(topic map[string]setting) (err error) {
	known := slices.Sorted(maps.Values(topicKeys))
	for _, key := range slices.Sorted(maps.Keys(topic)) {
		k := config.FindTopic(key)
		if key == "replication.factor" {
			k = config.FindBroker("default.replication.factor")
		}
		if !slices.Contains(known, key) {
			err = errors.Join(err, fmt.Errorf("topics: the runs model %s, not %q", strings.Join(known, ", "), key))
			continue
		}
		err = errors.Join(err, k.Check(topic[key].value))
	}
	return err
}

// readTopics finds out how the topics are created: the clients' own by its settings over the
// brokers' defaults, those of the coordinators by the brokers' alone.
func (a *answer) readTopics() error {
	if err := checkTopic(a.topic); err != nil {
		return err
	}
	s := &a.out.Setup
	s.Topic = a.readTopic(func(key string) string {
		if own, isOwn := a.topic[topicKey(key)]; isOwn {
			a.use(topicKey(key), own.value, own.origin)
			return own.value
		}
		return a.value(key)
	})
	s.Offsets = a.readTopic(a.quietly)
	s.Offsets.RF = int(a.number("offsets.topic.replication.factor"))
	s.State = s.Offsets
	s.State.RF = int(a.number("transaction.state.log.replication.factor"))
	s.State.MinISR, s.State.Unclean = int(a.number("transaction.state.log.min.isr")), false
	return nil
}

// deriveReplicas gives the topics without a replication factor lockstepd's default for the brokers.
func (a *answer) deriveReplicas() error {
	s, n := &a.out.Setup, a.firstOf(brokers)
	s.LockstepDefaults = !n.config.HasKafkaDefaults()
	topics := map[string]*Topic{
		"default.replication.factor":               &s.Topic,
		"offsets.topic.replication.factor":         &s.Offsets,
		"transaction.state.log.replication.factor": &s.State,
	}
	for i := range a.out.Used {
		if used := &a.out.Used[i]; topics[used.Key] != nil && n.derives(used.Key) {
			t := topics[used.Key]
			t.RF = min(int(n.config.ReplicationFactor(used.Key, s.brokers())), s.brokers())
			t.MinISR = min(t.MinISR, t.RF)
			used.Value = strconv.Itoa(t.RF)
		}
	}
	return nil
}

// quietly is value, without telling of it once more.
func (a *answer) quietly(key string) string {
	told := len(a.out.Used)
	defer func() { a.out.Used = a.out.Used[:told] }()
	return a.value(key)
}

// mostMessages and mostTime are more than a run has: after so much nothing is ever flushed.
const (
	mostMessages = 1 << 20
	mostTime     = time.Hour
)

// readTopic makes a topic of the values that its keys have. They were checked.
func (a *answer) readTopic(value func(key string) string) (t Topic) {
	number := func(key string) int64 {
		n, _ := strconv.ParseInt(value(key), 10, 64)
		return n
	}
	t.RF, t.MinISR = int(number("default.replication.factor")), int(number("min.insync.replicas"))
	t.Unclean = strings.EqualFold(value("unclean.leader.election.enable"), "true")
	if n := number("log.flush.interval.messages"); n < mostMessages {
		t.FlushMessages = n
	}
	if d := config.Duration(number("log.flush.interval.ms"), time.Millisecond); d < mostTime {
		t.FlushTime = d
	}
	return t
}
