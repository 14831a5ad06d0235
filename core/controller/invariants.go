package controller

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The assertions of this package compare a record that this controller has decided with the image
// before its write. They skip a partition that was inconsistent already: another controller or a
// forced recovery may have written anything.

// decisions is the records of one write.
type decisions struct {
	*Controller
	unfenced int32 // the broker that the write unfences, or none
	replaced int32 // the broker whose registration the write replaces or removes, or none
}

// checkRecords runs before records are appended.
func (c *Controller) checkRecords(records []metadata.Record) {
	if c.img.IsEmpty() {
		return // an operator has chosen the bootstrap records
	}
	d := decisions{c, none, none}
	for i, r := range records {
		d.checkBroker(r, c.nextOffset+int64(i))
	}
	for _, r := range records {
		switch r := r.(type) {
		case *metadata.PartitionChangeRecord:
			d.checkChange(r)
		case *metadata.PartitionRecord:
			d.checkCreation(r)
		case *metadata.RemoveTopicRecord:
			invariant.Check(!c.cfg.NoDeletion, "a topic is deleted despite delete.topic.enable=false")
		case *metadata.ProducerIdsRecord:
			invariant.Check(r.NextProducerID > c.img.NextProducerID(),
				"the next producer id goes from %d to %d", c.img.NextProducerID(), r.NextProducerID)
		}
	}
}

func (d *decisions) checkBroker(r metadata.Record, offset int64) {
	switch r := r.(type) {
	case *metadata.RegisterBrokerRecord:
		if old := d.img.Broker(r.BrokerID); old == nil || old.IncarnationID != r.IncarnationID {
			d.replaced = r.BrokerID
			invariant.Check(r.Fenced && r.BrokerEpoch == offset,
				"broker %d registers at offset %d with epoch %d, fenced=%t",
				r.BrokerID, offset, r.BrokerEpoch, r.Fenced)
		}
	case *metadata.UnregisterBrokerRecord:
		d.replaced = r.BrokerID
	case *metadata.BrokerRegistrationChangeRecord:
		if b := d.img.Broker(r.BrokerID); b != nil && r.Fenced == metadata.Unfence {
			d.unfenced = b.ID
			s := d.sessions.byID[b.ID]
			invariant.Check(!b.InControlledShutdown, "broker %d is unfenced in its shutdown", b.ID)
			invariant.Check(s == nil || s.metadataOffset >= b.Epoch,
				"broker %d is unfenced before it has read its registration", b.ID)
		}
	}
}

func (d *decisions) isActive(id int32) bool {
	b := d.img.Broker(id)
	return b != nil && id != d.replaced && (b.Active() || id == d.unfenced)
}

func (d *decisions) checkCreation(r *metadata.PartitionRecord) {
	p := metadata.Partition{Replicas: r.Replicas, ISR: r.Isr, Leader: r.Leader}
	isInactive := func(id int32) bool { return !d.isActive(id) }
	if !hasReservedID(&p) && (!isConsistent(&p) || slices.ContainsFunc(p.ISR, isInactive)) {
		invariant.Check(false, "a partition is created with an unfit leader or ISR: %+v", *r)
	}
}

// transition is a partition before and after a record.
type transition struct {
	record  *metadata.PartitionChangeRecord
	was, is *metadata.Partition
}

// assert stops the node unless ok. The text is a constant, so a call allocates nothing.
func (t transition) assert(ok bool, broken string) {
	if !ok {
		invariant.Check(false, "controller: %s: %s (%+v after %+v)",
			t.was.Key().String(), broken, *t.record, *t.was.Record())
	}
}

func (d *decisions) checkChange(r *metadata.PartitionChangeRecord) {
	topic := d.img.TopicByID(r.TopicID)
	if topic == nil || topic.Partition(r.PartitionID) == nil || d.env.Rules.Elect != nil {
		return // replay asserts that the partition exists; a lab's rule may elect any replica
	}
	was := topic.Partition(r.PartitionID)
	is := changed(was, r)
	if !isConsistent(was) || hasReservedID(was) || hasReservedID(&is) {
		return
	}
	t := transition{r, was, &is}
	t.assert(isConsistent(&is), "the leader, ISR, ELR and replicas contradict each other")
	t.assert(is.Recovering || !was.Recovering || was.Leader >= 0, "a recovery ends without a leader")
	d.checkISR(t)
	d.checkELR(t)
	d.checkReassignment(t)
	if t.elects() {
		d.checkElection(t)
	}
}

func (t transition) elects() bool { return t.is.Leader >= 0 && t.is.Leader != t.was.Leader }

// isProposed reports whether the leader may have proposed the ISR: it stays in that ISR, or a
// reassignment removes it.
func (t transition) isProposed() bool {
	id := t.was.Leader
	return slices.Contains(t.is.ISR, id) ||
		slices.Contains(t.was.Removing, id) && !t.is.HasReplica(id)
}

// isUnclean reports whether the metadata says that the partition may have lost records.
func (t transition) isUnclean() bool { return t.is.Recovering && len(t.is.ISR) == 1 }

// wasComplete reports whether the metadata knew a replica to have all committed records.
func (t transition) wasComplete(id int32) bool {
	return slices.Contains(t.was.ISR, id) || slices.Contains(t.was.ELR, id)
}

func (d *decisions) checkISR(t transition) {
	for _, id := range t.is.ISR {
		switch {
		case slices.Contains(t.was.ISR, id):
		case t.isProposed():
			t.assert(d.isActive(id) || t.isUnclean(), "an inactive broker joins the ISR")
		case slices.Contains(t.was.ELR, id):
			t.assert(len(t.is.ISR) == 1, "a replica of the ELR joins other members of the ISR")
		default:
			t.assert(t.isUnclean(), "a replica that may lack records joins the ISR unmarked")
			t.assert(t.was.Leader < 0 || slices.Contains(t.was.LastKnownELR, id) ||
				d.uncleanElection(t.was.Topic), "the topic forbids this unclean election")
		}
	}
}

func (d *decisions) checkElection(t transition) {
	id := t.is.Leader
	t.assert(d.isActive(id), "an inactive broker is elected")
	if b := d.img.Broker(id); b != nil && t.was.HasReplica(id) {
		t.assert(b.HasOnlineDir(t.was.Dir(id)) || t.record.Directories != nil,
			"a replica in an offline directory is elected")
	}
	if isSuspect(t.was) && !d.cfg.KafkaRecovery && len(t.is.Replicas) > 1 {
		t.assert(t.record.Isr != nil, "a replica leads unchallenged after an unclean shutdown")
	}
}

// checkELR checks that the ELR has the replicas without which nothing can have been committed.
func (d *decisions) checkELR(t transition) {
	for _, id := range t.is.ELR {
		t.assert(t.wasComplete(id), "a replica that may lack records joins the ELR")
	}
	if len(t.is.ISR) >= len(t.is.Replicas) {
		return
	}
	if len(t.is.ISR) > 0 && len(t.is.ISR) >= d.minISR(t.was.Topic) {
		t.assert(len(t.is.ELR) == 0, "the ELR stays, although the ISR commits without it")
		return
	}
	if !d.elrEnabled() || d.minISR(t.was.Topic) < 1 || t.was.Recovering || t.isUnclean() {
		return
	}
	for _, id := range t.is.Replicas {
		isKept := slices.Contains(t.is.ISR, id) || slices.Contains(t.is.ELR, id)
		t.assert(isKept || !t.wasComplete(id) || id == d.replaced,
			"a replica with all committed records is forgotten")
	}
}

func (d *decisions) checkReassignment(t transition) {
	if t.record.Replicas == nil && t.record.AddingReplicas == nil {
		return
	}
	for _, id := range t.is.Replicas {
		isNew := !t.was.HasReplica(id) || slices.Contains(t.was.Adding, id)
		isMoving := slices.Contains(t.is.Adding, id) || slices.Contains(t.is.Removing, id)
		t.assert(!isNew || isMoving || slices.Contains(t.is.ISR, id) || t.isUnclean(),
			"a reassignment ends before a new replica is in the ISR")
	}
	if includes(t.is.Replicas, t.was.Replicas) {
		return
	}
	t.assert(t.record.Leader != metadata.NoLeaderChange, "a replica is removed within a leader epoch")
	keepsCopy := slices.ContainsFunc(t.is.Replicas, t.wasComplete) || t.isProposed()
	t.assert(keepsCopy || len(t.was.ISR)+len(t.was.ELR) == 0 || d.uncleanElection(t.was.Topic),
		"a reassignment removes every replica that has all committed records")
}

// changed returns a partition with the leader, the lists of replicas and the recovery state that a
// record gives it.
func changed(p *metadata.Partition, r *metadata.PartitionChangeRecord) metadata.Partition {
	or := func(change, now []int32) []int32 {
		if change == nil {
			return now
		}
		return change
	}
	is := *after(p, r)
	is.Replicas, is.ELR = or(r.Replicas, p.Replicas), or(r.EligibleLeaderReplicas, p.ELR)
	is.Adding, is.Removing = or(r.AddingReplicas, p.Adding), or(r.RemovingReplicas, p.Removing)
	return is
}

func isConsistent(p *metadata.Partition) bool {
	isInISR := func(id int32) bool { return slices.Contains(p.ISR, id) }
	return len(p.Replicas) > 0 && areReplicas(p, p.Replicas) &&
		areReplicas(p, p.ISR) && areReplicas(p, p.ELR) && !slices.ContainsFunc(p.ELR, isInISR) &&
		areReplicas(p, p.Adding) && areReplicas(p, p.Removing) &&
		(p.Leader == metadata.NoLeader || isInISR(p.Leader))
}

// areReplicas reports whether ids are distinct replicas of a partition.
func areReplicas(p *metadata.Partition, ids []int32) bool {
	for i, id := range ids {
		if !p.HasReplica(id) || slices.Contains(ids[:i], id) {
			return false
		}
	}
	return true
}

// hasReservedID reports whether a broker has registered with an id that means "no leader".
func hasReservedID(p *metadata.Partition) bool {
	return slices.ContainsFunc(p.Replicas, func(id int32) bool { return id < 0 })
}

// checkDeparture runs before the image takes a record that fences or replaces a broker. The earlier
// records of the write must have moved all its partitions. It walks them, so it is costly.
func (c *Controller) checkDeparture(r metadata.Record) {
	id := none
	switch r := r.(type) {
	case *metadata.BrokerRegistrationChangeRecord:
		if r.Fenced == metadata.Fence {
			id = r.BrokerID
		}
	case *metadata.UnregisterBrokerRecord:
		id = r.BrokerID
	case *metadata.RegisterBrokerRecord:
		if old := c.img.Broker(r.BrokerID); old != nil && old.IncarnationID != r.IncarnationID {
			id = r.BrokerID
		}
	}
	if id == none || c.env.Rules.Elect != nil {
		return
	}
	c.img.Partitions(func(p *metadata.Partition) bool {
		if slices.Contains(p.ISR, id) && isConsistent(p) {
			invariant.Check(p.Leader == metadata.NoLeader && len(p.ISR) == 1,
				"broker %d departs, and %s keeps leader %d and ISR %v", id, p.Key(), p.Leader, p.ISR)
		}
		return true
	})
}

// checkRestart runs before the response to a registration. After an unclean shutdown no partition
// may count on the broker's log (KIP-966). It walks all partitions, so it is costly.
func (c *Controller) checkRestart(old *metadata.Broker, req *kmsg.BrokerRegistrationRequest) {
	if !c.Active() || old == nil || c.env.Rules.Elect != nil || endedCleanly(old, req) {
		return
	}
	if now := c.img.Broker(old.ID); now.Epoch == old.Epoch || c.cfg.KafkaRecovery && !c.elrEnabled() {
		return
	}
	c.img.Partitions(func(p *metadata.Partition) bool {
		isTrusted := slices.Contains(p.ELR, old.ID) || slices.Contains(p.ISR, old.ID) && !isSuspect(p)
		invariant.Check(!isTrusted || len(p.Replicas) == 1 || !isConsistent(p),
			"%s counts on broker %d after its unclean shutdown: ISR %v, ELR %v",
			p.Key(), old.ID, p.ISR, p.ELR)
		return true
	})
}

// checkContest runs before the winner of a contest is elected. Unless the topic or an operator
// allows an unclean election, the contest must have heard every replica, or have timed out.
func (c *Controller) checkContest(r *recovery, p *metadata.Partition, isForced bool) {
	if isForced || c.uncleanElection(p.Topic) {
		return
	}
	isComplete := len(p.ISR) > 0 && !isSuspect(p) || len(p.ISR) == 0 && len(p.ELR) > 0
	invariant.Check(!isComplete, "%s: a contest passes over ISR %v and ELR %v", r.id, p.ISR, p.ELR)
	if limit := c.cfg.RecoveryTimeout; limit > 0 && c.env.Loop.Now().Sub(r.since) >= limit {
		return
	}
	for _, id := range p.Replicas {
		b := c.img.Broker(id)
		invariant.Check(b != nil && (r.reports[incarnation{id, b.Epoch}] != nil || c.isMute(b)),
			"%s: a contest ends before broker %d has reported its log", r.id, id)
	}
}
