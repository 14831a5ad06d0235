package controller

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// The defaults of replication depend on the files of all nodes, and a separate controller's file
// often lacks the keys that the brokers' files have. So a broker registers its values as features
// whose lowest level is 0. Every controller stores those, also an older one and Apache Kafka's.
const (
	// featureDefaults is listed by a broker that has Lockstep's defaults.
	featureDefaults = "lockstep.defaults"
	// featureOfKey precedes a key that the broker's file sets. The highest level is the value.
	featureOfKey = "lockstep.config."
)

// Defaults is what the file of a node with Lockstep's defaults says of replication.
type Defaults struct {
	// Voters returns the number of voters, by the file or by the quorum.
	Voters   func() int
	IsBroker bool // process.roles has broker

	values []metadata.SupportedFeature
}

// Set notes that the file sets a key to a positive value.
func (d *Defaults) Set(key string, value int16) {
	d.values = append(d.values, metadata.SupportedFeature{Name: featureOfKey + key, Max: value})
}

// Registered returns the features with which the node's broker registers; none if d is nil.
func (d *Defaults) Registered() (features []kmsg.BrokerRegistrationRequestFeature) {
	if d == nil {
		return nil
	}
	features = append(features, kmsg.BrokerRegistrationRequestFeature{Name: featureDefaults})
	for _, v := range d.values {
		features = append(features,
			kmsg.BrokerRegistrationRequestFeature{Name: v.Name, MaxSupportedVersion: v.Max})
	}
	return features
}

// valueAmong is the value of a key in one node's file; 0 if it is not set.
func valueAmong(features []metadata.SupportedFeature, key string) int {
	for _, f := range features {
		if f.Name == featureOfKey+key {
			return int(f.Max)
		}
	}
	return 0
}

// fileValues returns the lowest and the highest value of a key in the files of this node and the
// registered brokers; 0 if none sets it.
func (c *Controller) fileValues(key string) (lowest, highest int) {
	lowest = valueAmong(c.cfg.Defaults.values, key)
	highest = lowest
	c.img.Brokers(func(b *metadata.Broker) bool {
		value := valueAmong(b.Features, key)
		if lowest == 0 || 0 < value && value < lowest {
			lowest = value
		}
		highest = max(highest, value)
		return true
	})
	return lowest, highest
}

func (c *Controller) isSetInAFile(key string) bool {
	lowest, _ := c.fileValues(key)
	return lowest > 0
}

// knowsAllFiles reports whether each registered broker has Lockstep's defaults and lists its values.
func (c *Controller) knowsAllFiles() bool {
	knows := true
	c.img.Brokers(func(b *metadata.Broker) bool {
		knows = names(b.Features, featureDefaults)
		return knows
	})
	return knows
}

// placeByDefault places the partitions of a topic that has no replication factor. The controller's
// default.replication.factor wins over the brokers'. Without either, each broker gets a replica, up
// to three. A fenced broker counts, so a restart changes nothing.
func (c *Controller) placeByDefault(partitions int) ([][]int32, *fault) {
	d := c.cfg.Defaults
	if d == nil || valueAmong(d.values, config.KeyDefaultReplicas) > 0 {
		return c.placeReplicas(partitions, int(c.cfg.DefaultReplicationFactor))
	}
	if _, highest := c.fileValues(config.KeyDefaultReplicas); highest > 0 {
		return c.placeReplicas(partitions, highest)
	}
	registered := c.img.NumBrokers()
	if awaited := min(c.awaitedBrokers(), config.FullReplicas); registered < awaited {
		return nil, refuse(kerr.InvalidReplicationFactor, c.awaitedMessage(awaited))
	}
	return c.placeReplicas(partitions, min(registered, config.FullReplicas))
}

func (c *Controller) awaitedMessage(awaited int) string {
	registered := c.img.NumBrokers()
	text := fmt.Sprintf("the default replication factor waits for %d brokers, and the cluster has "+
		"%d", awaited, registered)
	if c.env.Loop.Now() < c.growsUntil {
		text += "; a new cluster may stop waiting after broker.session.timeout.ms"
	}
	return fmt.Sprintf("%s. If that lasts and no other broker will start, set %s=%d on the "+
		"brokers, or give the topic a replication factor", text, config.KeyOffsetsReplicas, max(registered, 1))
}

// awaitedBrokers is how many brokers must register before a topic gets the default replication
// factor. Otherwise a producer that starts with the cluster would create a topic of one replica.
//
// It is offsets.topic.replication.factor, which files for a single broker set, or else the number
// of voters. That may be too low, so a new cluster waits for more until no broker has joined for a
// session. Once clients have a topic, the voters do not count: there may be fewer brokers for good.
//
// Example 1: three combined nodes have Kafka's sample file, which sets that key to 1.
// Example 2: three brokers have one separate controller, and no file sets that key.
func (c *Controller) awaitedBrokers() int {
	d := c.cfg.Defaults
	stated, _ := c.fileValues(config.KeyOffsetsReplicas)
	isGrowing := c.env.Loop.Now() < c.growsUntil
	switch {
	case isGrowing && d.IsBroker:
		return max(stated, d.Voters())
	case stated > 0:
		return stated
	case !c.knowsAllFiles():
		return 1 // an older broker's file may set the key
	case isGrowing:
		return config.FullReplicas
	case HasClientTopics(c.img):
		return 1
	}
	return d.Voters()
}

// noteNewBroker has a new cluster wait for further brokers.
func (c *Controller) noteNewBroker() {
	if now := c.env.Loop.Now(); now < c.growsUntil || !HasClientTopics(c.img) {
		c.growsUntil = now.Add(c.cfg.SessionTimeout)
	}
}

// HasClientTopics reports whether a cluster has a topic that the brokers have not created for
// themselves.
func HasClientTopics(img *metadata.Image) bool {
	others := img.NumTopics()
	for _, keys := range config.InternalKeys {
		if img.Topic(keys.Topic) != nil {
			others--
		}
	}
	return others > 0
}

// upkeepInterval is how often the controller looks for replication that is below the defaults.
const upkeepInterval = time.Second

// scheduleUpkeep gives the defaults to a cluster that has been upgraded, or has grown.
func (c *Controller) scheduleUpkeep() {
	if c.cfg.Defaults == nil {
		return
	}
	epoch := c.epoch
	c.upkeep = c.env.Loop.AfterFunc(upkeepInterval, func() {
		if c.epoch != epoch {
			return
		}
		c.scheduleUpkeep()
		if c.img.NumBrokers() == 0 || !c.knowsAllFiles() {
			return
		}
		c.raiseMinISR()
		if c.epoch == epoch { // a failed write makes the controller resign
			c.widenInternalTopics()
		}
	})
}

// writeRaised writes records that raise the replication, and reports that once they are committed.
// After an error the next upkeep tries again.
func (c *Controller) writeRaised(records []metadata.Record, note string) {
	c.writeInParts(records, func(err error) {
		if err == nil {
			c.env.Event.Emit(&event.Event{
				Kind: event.ReplicationRaised, Peer: -1, Epoch: -1, Offset: -1, Note: note,
			})
		}
	})
}
