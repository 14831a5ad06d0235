package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Check finds what cannot be run, or would not mean what its writer meant.
func (s *Schedule) Check() error {
	o := &s.Options
	for _, check := range []func() error{
		o.Cluster.check, o.checkSigns, o.checkSentry, o.checkTopics, o.checkClients, o.checkGroups,
		o.checkTransactions, o.checkShares, o.checkTier, o.checkFormats, o.Cluster.checkAdmin,
		o.checkProperties, o.checkPlacements, o.Cluster.checkDistances, s.checkFaults, s.checkLive,
		s.checkRule,
	} {
		if err := check(); err != nil {
			return fmt.Errorf("schedule: %w", err)
		}
	}
	return nil
}

func (c *ClusterOptions) check() error {
	switch {
	case c.IsRebuilt():
		if err := c.checkNodes(); err != nil {
			return err
		}
	case c.Brokers < 1 || c.Brokers > 9:
		return errors.New("cluster: brokers must be 1 to 9")
	case c.Voters < 1 || c.Voters > 9 || c.Combined && c.Voters > c.Brokers:
		return errors.New("cluster: voters must be 1 to 9, and with combined=true at most as many as brokers")
	case c.Controllers != 0 && (c.Controllers < c.Voters || c.Controllers > 9 || c.Combined && c.Controllers > c.Brokers):
		return errors.New("cluster: controllers must be 0, or from voters to 9, and with combined=true at most as many as brokers")
	}
	switch {
	case c.Metadata != 0 && metadata.Version(c.Metadata).Check() != nil:
		return metadata.Version(c.Metadata).Check()
	case c.Racks > MaxRacks:
		return fmt.Errorf("cluster: racks=%d is above the limit of %d", c.Racks, MaxRacks)
	case c.LogDirs > 4:
		return errors.New("cluster: log.dirs must be at most 4")
	case c.Threads < 0 || c.Threads > MaxThreads:
		return errors.New("cluster: threads must be 0 to 8")
	case c.Guests > 1:
		return errors.New("cluster: guests must be 0 or 1")
	case c.Tokens > 1 || c.Tokens > c.Guests:
		return errors.New("cluster: tokens must be 0 or 1, and 1 only with guests=1")
	case c.SnapshotBytes < 1:
		return errors.New("cluster: snapshot.bytes must be above 0")
	case c.AutoRebalance < time.Second:
		return errors.New("cluster: rebalance must be at least 1s")
	}
	for _, f := range []field{{"session", &c.Session}, {"heartbeat", &c.Heartbeat}, {"lag", &c.ReplicaLag}, {"dial.timeout", &c.DialTimeout}, {"request.timeout", &c.RequestTimeout}} {
		if *f.At.(*time.Duration) < time.Millisecond {
			return fmt.Errorf("cluster: %s must be at least 1ms", f.Key)
		}
	}
	return nil
}

func (o *Options) checkProperties() error {
	for _, p := range o.Properties {
		if key, _, ok := strings.Cut(p, "="); !ok || key == "" {
			return fmt.Errorf("property %q is not key=value", p)
		}
	}
	return nil
}

// checkSigns finds what is negative and may not be: anything but acks.
func (o *Options) checkSigns() error {
	if o.For <= 0 {
		return errors.New("for must be above 0")
	}
	if o.Idle < 0 {
		return errors.New("idle is negative")
	}
	if o.Settle < 0 {
		return errors.New("settle is negative")
	}
	for n := range o.Lines() {
		for _, f := range o.Line(n) {
			if f.Key != "acks" && !f.isText() && strings.HasPrefix(FormatValue(f.At), "-") {
				return fmt.Errorf("%s=%s is negative", f.Key, FormatValue(f.At))
			}
		}
	}
	return nil
}

// mostPartitions is how many a request creates at most, as in Kafka. All topics are created by one.
const mostPartitions = 10_000

func (o *Options) checkTopics() error {
	if len(o.Topics) == 0 && len(o.Producers)+len(o.Consumers)+len(o.Groups)+len(o.Txns) > 0 {
		return errors.New("there are clients, but no topic")
	}
	if (o.hasOffsets() || o.Cluster.Threads > 0) && o.Offsets.Partitions == 0 {
		return errors.New("groups and shares need an offsets line")
	}
	partitions := 0
	for _, t := range o.TopicPointers() {
		fault := metadata.TopicNameFault(t.Name)
		partitions += t.Partitions
		switch {
		case fault != "":
			return fmt.Errorf("topic %q: %s", t.Name, fault)
		case t.Partitions < 1 || partitions > mostPartitions:
			return fmt.Errorf("topic %s: %d partitions; all topics have 1 to %d", t.Name, t.Partitions, mostPartitions)
		case t.RF < 1 || t.RF > o.Cluster.Brokers:
			return fmt.Errorf("topic %s: %d replicas on %d brokers", t.Name, t.RF, o.Cluster.Brokers)
		case t.MinISR < 1:
			return fmt.Errorf("topic %s: min.isr must be above 0", t.Name)
		case o.Topic(t.Name) != t:
			return fmt.Errorf("two topics have the name %s", t.Name)
		}
		if err := t.checkReplicas(o.Cluster.Brokers); err != nil {
			return fmt.Errorf("topic %s: replicas: %w", t.Name, err)
		}
	}
	return nil
}

// checkReplicas finds an assignment that no controller would take.
func (t *TopicOptions) checkReplicas(brokers int) error {
	if t.Replicas == "" {
		return nil
	}
	partitions := strings.Split(t.Replicas, "/")
	if len(partitions) != t.Partitions {
		return fmt.Errorf("the topic has %d partitions, but replicas are listed for %d", t.Partitions, len(partitions))
	}
	for _, replicas := range partitions {
		ids := strings.Split(replicas, ",")
		for i, text := range ids {
			if id, err := strconv.Atoi(text); err != nil || id < 1 || id > brokers || slices.Contains(ids[:i], text) {
				return fmt.Errorf("%q is not a broker, or is listed twice", text)
			}
		}
	}
	return nil
}

func (o *Options) checkClients() error {
	for i := range o.Producers {
		if err := o.Producers[i].check(o.Cluster.Brokers); err != nil {
			return fmt.Errorf("producer %d: %w", i, err)
		}
	}
	for i := range o.Consumers {
		if err := checkVersion(kmsg.Fetch, o.Consumers[i].Version); err != nil {
			return fmt.Errorf("consumer %d: %w", i, err)
		}
	}
	return nil
}

func (p *ProducerOptions) check(brokers int) error {
	if _, err := ParseOperations(p.Keep); err != nil {
		return fmt.Errorf("keep: %w", err)
	}
	switch {
	case p.Acks < -1 || p.Acks > 1:
		return fmt.Errorf("acks=%d is not -1, 0 or 1", p.Acks)
	case p.Idempotent && p.Acks != -1:
		return errors.New("idempotent needs acks=-1")
	case p.Interval <= 0:
		return errors.New("interval must be above 0")
	case p.Only < 0 || p.Only > brokers:
		return fmt.Errorf("only=%d: there is no such broker", p.Only)
	case p.Records < 1:
		return errors.New("records must be above 0")
	case int64(p.Wrap) > math.MaxInt32:
		return fmt.Errorf("wrap=%d is above %d", p.Wrap, math.MaxInt32)
	}
	return checkVersion(kmsg.Produce, p.Version)
}

// checkVersion finds versions of an API that brokers do not speak.
func checkVersion(key kmsg.Key, version int) error {
	if api, _ := wire.Lookup(key.Int16()); version < int(api.Min) || version > int(api.Max) {
		return fmt.Errorf("version=%d: %s has versions %d to %d", version, api.Name, api.Min, api.Max)
	}
	return nil
}

func (s *Schedule) checkFaults() error {
	labels := map[string]bool{}
	for i := range s.Faults {
		f := &s.Faults[i]
		if err := cmp.Or(f.Check(&s.Options), f.checkSide(&s.Options), s.checkPermanent(f)); err != nil {
			return fmt.Errorf("fault %s: %w", f.Label, err)
		}
		if labels[f.Label] {
			return fmt.Errorf("two faults have the label %q, from which each derives its "+
				"random seed", f.Label)
		}
		labels[f.Label] = true
	}
	return nil
}
