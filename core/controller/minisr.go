package controller

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
)

// A cluster with eligible leader replicas stores its min.insync.replicas as a dynamic default,
// which wins over all files; see elrSafetyRecords. A stored 1 usually is the default of an older
// release or of Apache Kafka, and then the controller raises it.

func clusterConfig(key string, value *string) metadata.Record {
	return &metadata.ConfigRecord{ResourceType: metadata.ResourceBroker, Name: key, Value: value}
}

func topicMinISR(topic string, value int) metadata.Record {
	return &metadata.ConfigRecord{
		ResourceType: metadata.ResourceTopic, ResourceName: topic,
		Name: keyMinInsyncReplicas, Value: new(strconv.Itoa(value)),
	}
}

// numberOf parses a config that was validated; 0 if it is empty.
func numberOf(value string) int {
	n, _ := strconv.Atoi(strings.TrimSpace(value))
	return n
}

// storedMinISR is the value of a topic, or of the cluster's default; 0 if it has none.
func (c *Controller) storedMinISR(resourceType int8, name string) int {
	value, _ := c.img.ConfigValue(resourceType, name, keyMinInsyncReplicas)
	return numberOf(value)
}

// firstMinISR stores the value of a new cluster's first broker, if the controller's file has none.
func (c *Controller) firstMinISR(first *metadata.RegisterBrokerRecord) []metadata.Record {
	d := c.cfg.Defaults
	if d == nil || c.img.NumBrokers()+c.img.NumTopics() > 0 {
		return nil
	}
	value := valueAmong(first.Features, keyMinInsyncReplicas)
	hasOwn := valueAmong(d.values, keyMinInsyncReplicas) > 0
	if value == 0 || hasOwn || c.storedMinISR(metadata.ResourceBroker, "") != config.FullMinISR {
		return nil
	}
	return []metadata.Record{clusterConfig(keyMinInsyncReplicas, new(strconv.Itoa(value)))}
}

// confirmMinISR returns the change of the mark that goes with an operator's changes of configs.
func (c *Controller) confirmMinISR(changes []metadata.Record) []metadata.Record {
	if c.cfg.Defaults == nil {
		return nil
	}
	for _, r := range changes {
		if !setsMinISR(r) {
			continue
		}
		if value := r.(*metadata.ConfigRecord).Value; value != nil && numberOf(*value) == 1 {
			return []metadata.Record{clusterConfig(config.KeyMinISRConfirmed, new("true"))}
		}
		if c.isMinISRConfirmed() {
			return []metadata.Record{clusterConfig(config.KeyMinISRConfirmed, nil)}
		}
	}
	return nil
}

func (c *Controller) isMinISRConfirmed() bool {
	value, _ := c.img.ConfigValue(metadata.ResourceBroker, "", config.KeyMinISRConfirmed)
	return strings.EqualFold(strings.TrimSpace(value), "true")
}

// raiseMinISR replaces a stored 1 that neither an operator nor a file has chosen. It stops no
// write: it waits for ISRs that are too small, and a topic that would need all of its several
// replicas gets a lower value of its own.
func (c *Controller) raiseMinISR() {
	if c.storedMinISR(metadata.ResourceBroker, "") != 1 || c.isMinISRConfirmed() {
		return
	}
	inFiles, _ := c.fileValues(keyMinInsyncReplicas)
	value := cmp.Or(inFiles, config.FullMinISR)
	if value == 1 {
		return
	}
	var changes []metadata.Record
	isReady := true
	c.img.Topics(func(t *metadata.Topic) bool {
		if c.storedMinISR(metadata.ResourceTopic, t.Name) > 0 {
			return true
		}
		own := value
		for _, p := range t.Partitions {
			replicas := len(assignmentOf(p).original())
			isReady = isReady && len(p.ISR) >= min(value, replicas)
			if replicas > 1 {
				own = min(own, replicas-1)
			}
		}
		if own < value {
			changes = append(changes, topicMinISR(t.Name, own))
		}
		return isReady
	})
	if !isReady {
		return
	}
	note := fmt.Sprintf("raised the cluster's default min.insync.replicas from 1 to %d", value)
	if len(changes) > 0 {
		note += fmt.Sprintf("; a topic that would need all its replicas for each write gets a "+
			"lower value of its own (topics: %d)", len(changes))
	}
	changes = append(changes, clusterConfig(keyMinInsyncReplicas, new(strconv.Itoa(value))))
	c.writeRaised(c.configRecords(changes), note)
}
