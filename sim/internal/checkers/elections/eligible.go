package elections

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I6, eligible leader replicas (KIP-966): while the ISR is below min.insync.replicas nothing can be
// committed without the replicas that left it, so they stay eligible, and only they. A broker that
// comes back from an unclean shutdown is neither in the ISR nor eligible until it has caught up: it
// may have lost what it had not synced.

// registration is a partition as a controller wrote it last.
type registration struct {
	known  bool
	writer int32 // the controller, its incarnation, and its term: another one may know of less
	life   int32
	term   int32
	minISR int
	// min.insync.replicas of the topic and of the cluster: when one is changed, the ELR is
	// forgotten (KIP-966)
	setting  [2]string
	isr, elr []int32
}

// onBrokerRegistered runs before the model takes a registration.
func (c *Checker) onBrokerRegistered(controller *logmodel.Node, e *event.Event) {
	b := c.Node(e.Peer)
	if e.Offset == b.Returned ||
		c.ledger.Waives(judge.I6, judge.ControllerDeposed, c.IsDeposed(controller)) || !b.Unclean {
		return
	}
	// An operator may turn the ELR on later in this turn: the last member of an ISR has stayed
	// then.
	if img := c.Inspector.ControllerImage(controller.ID); img != nil && logmodel.KeepsELR(img) {
		c.awaitEndOfTurn(controller)
		c.returning = append(c.returning, b)
	}
}

// checkReturned: an incarnation that follows an unclean shutdown is in no ISR and not eligible, at
// the end of the turn in which it was registered. Without an ELR the last member of an ISR stays,
// as the record of which broker has the data.
func (c *Checker) checkReturned(b *logmodel.Node) {
	img := c.Inspector.ControllerImage(c.controller)
	if img == nil || !logmodel.KeepsELR(img) {
		return
	}
	img.Partitions(func(p *metadata.Partition) bool {
		if check := c.ledger.Compare(judge.I6); slices.Contains(p.ISR, b.ID) ||
			slices.Contains(p.ELR, b.ID) {
			check.Fail("P3", b.LastEnd(),
				"controller %d registered broker %d after an unclean shutdown and left it "+
					"eligible to lead %s: ISR %v, ELR %v",
				c.controller, b.ID, p.Key(), p.ISR, p.ELR)
			return false
		}
		return true
	})
}

// checkELR judges what a controller wrote of a partition, and against what it had written before.
// note is the event's: "isr=1,2 elr=3".
func (c *Checker) checkELR(
	n *logmodel.Node, p *logmodel.Partition, partitionEpoch int32, note string,
) {
	img := c.Inspector.ControllerImage(n.ID)
	if img == nil || !logmodel.KeepsELR(img) || strings.HasSuffix(note, event.Forgotten) {
		delete(c.written, p)
		return
	}
	reg := p.In(img)
	if reg == nil {
		return
	}
	t := c.Configured(img, p.ID.Topic)
	t.RF = len(reg.Replicas)
	setting := minISRSetting(img, p.ID.Topic)
	if stored, err := strconv.Atoi(setting[1]); err == nil && setting[0] == "" {
		t.MinISR = stored // the controller may have raised it above what the run promises
	}
	before := c.written[p]
	isr, elr, _ := strings.Cut(note, " elr=")
	c.written[p] = registration{
		true, n.ID, n.Incarnation, n.Term, t.EffectiveMinISR(), setting,
		logmodel.ParseIDs(nil, isr), logmodel.ParseIDs(nil, elr),
	}
	cause := c.Did(n.ID, fmt.Sprintf("wrote partition epoch %d of %s", partitionEpoch, p.ID))
	c.checkApart(n, p, reg, cause)
	if before.known && before.writer == n.ID && before.life == n.Incarnation &&
		before.term == n.Term && before.setting == c.written[p].setting {
		c.checkStillEligible(n, p, reg, &before, cause)
	}
}

// forgetELR forgets the eligible replicas when an operator has turned the ELR off, or has changed
// min.insync.replicas. The operator may take that back before the controller writes the partition.
func (c *Checker) forgetELR(img *metadata.Image) {
	for p, w := range c.written { // order: each on its own
		if !logmodel.KeepsELR(img) || w.setting != minISRSetting(img, p.ID.Topic) {
			delete(c.written, p)
		}
	}
}

func minISRSetting(img *metadata.Image, topic string) (s [2]string) {
	s[0], _ = img.ConfigValue(metadata.ResourceTopic, topic, logmodel.KeyMinISR)
	s[1], _ = img.ConfigValue(metadata.ResourceBroker, "", logmodel.KeyMinISR)
	return s
}

// checkApart: an eligible broker has a replica, and not in the ISR.
func (c *Checker) checkApart(
	n *logmodel.Node, p *logmodel.Partition, reg *metadata.Partition, cause string,
) {
	for _, id := range c.written[p].elr {
		check := c.ledger.Compare(judge.I6)
		switch {
		case slices.Contains(c.written[p].isr, id):
			check.Fail("P3", cause,
				"controller %d put broker %d in both the ISR %v and the ELR %v of %s", n.ID, id,
				c.written[p].isr, c.written[p].elr, p.ID)
		case !reg.HasReplica(id):
			check.Fail("P3", cause,
				"controller %d put broker %d, which has no replica, in the ELR of %s", n.ID, id,
				p.ID)
		}
	}
}

// checkStillEligible: with min.insync.replicas in sync the ELR is empty; with fewer, no eligible
// broker is dropped. checkDropped looks for a reason at the end of the turn.
func (c *Checker) checkStillEligible(
	n *logmodel.Node, p *logmodel.Partition, reg *metadata.Partition, before *registration,
	cause string,
) {
	now := c.written[p]
	if check := c.ledger.Compare(judge.I6); len(now.isr) >= now.minISR {
		if len(now.elr) > 0 {
			check.Fail("P3", cause,
				"controller %d kept the ELR %v of %s, though its ISR %v has min.insync.replicas %d",
				n.ID, now.elr, p.ID, now.isr, now.minISR)
		}
		return
	}
	if electedUncleanly(p, reg.LeaderEpoch) {
		return
	}
	eligible := slices.Concat(before.isr, before.elr)
	if reg.Recovering && reg.Leader < 0 && !c.Promises.KafkaRule {
		eligible = before.elr // a leader that has not recovered may lack committed records
	}
	for _, id := range eligible {
		if !slices.Contains(now.isr, id) && !slices.Contains(now.elr, id) && reg.HasReplica(id) {
			text := fmt.Sprintf("controller %d dropped broker %d, which was in ISR %v and ELR "+
				"%v of %s, from the eligible replicas, though the ISR %v is below "+
				"min.insync.replicas %d",
				n.ID, id, before.isr, before.elr, p.ID, now.isr, now.minISR)
			c.dropped = append(c.dropped, dropped{n.ID, id, c.Seq, text, cause})
		}
	}
}

// dropped is a broker that a controller took from those eligible to lead.
type dropped struct {
	controller, broker int32
	seq                uint64
	text, cause        string
}

// checkDropped: only an unclean shutdown takes a safe broker's eligibility, which the registration
// of the next incarnation in the same turn tells of, or an operator who has it forgotten.
func (c *Checker) checkDropped() {
	for _, d := range c.dropped {
		check := c.ledger.Compare(judge.I6)
		img := c.Inspector.ControllerImage(d.controller)
		if img == nil || img.Broker(d.broker) == nil || c.Node(d.broker).RegisteredAt >= d.seq {
			continue
		}
		check.Fail("P1", d.cause, "%s", d.text)
	}
	c.dropped = c.dropped[:0]
}

// wrote is the act of the controller that is judged.
func (c *Checker) wrote(reg *metadata.Partition) string {
	return c.Did(c.controller,
		fmt.Sprintf("wrote partition epoch %d of %s", reg.PartitionEpoch, reg.Key()))
}

// electedUncleanly reports whether the leader of an epoch was elected with leave to lose records.
func electedUncleanly(p *logmodel.Partition, epoch int32) bool {
	return slices.ContainsFunc(p.Unclean, func(u logmodel.UncleanElection) bool {
		return u.Allowed && u.Epoch == epoch
	})
}

// checkELRIsComplete runs when a leader has moved its high watermark. The newest committed
// metadata must list no replica as eligible that lacks a committed record.
func (c *Checker) checkELRIsComplete(leader *logmodel.Replica) {
	p := leader.Partition
	if !leader.IsRegisteredLeader() || len(p.Registration.ISR) >= p.Topic.RF ||
		c.ledger.Waives(judge.I6, judge.LeaderSuperseded, p.IsEpochSuperseded(leader.Epoch)) {
		return
	}
	img := c.NewestImage()
	if img == nil || p.In(img) == nil || p.In(img).LeaderEpoch != leader.Epoch {
		return
	}
	for _, id := range p.In(img).ELR {
		m := c.Find(id, p)
		if m == nil {
			continue
		}
		check := c.ledger.Compare(judge.I6)
		if has := c.Reached(id, leader); has < leader.HighWatermark {
			check.Fail("P1",
				c.Did(leader.Node.ID, fmt.Sprintf("committed up to %d", leader.HighWatermark)),
				"broker %d is still an eligible leader of %s, though it lacks the committed "+
					"record %s",
				id, p.ID, logmodel.RecordName(p.ID, has))
			return
		}
	}
}
