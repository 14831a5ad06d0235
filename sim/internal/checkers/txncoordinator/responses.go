package txncoordinator

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The states of a transaction, as records have them.
const (
	empty int8 = iota
	ongoing
	prepareCommit
	prepareAbort
	completeCommit
	completeAbort
)

// claim is what a response says about a transactional id.
type claim struct {
	id      string
	text    string
	matches func(*coordlog.Transaction) bool
}

// Succeeded checks a response without an error, to a request that was sent then.
func (c *Checker) Succeeded(
	broker int32, req kmsg.Request, resp kmsg.Response, sent scheduler.Instant,
) {
	if c == nil {
		return
	}
	switch req := req.(type) {
	case *kmsg.InitProducerIDRequest:
		c.check(broker, sent,
			initialized(*req.TransactionalID, resp.(*kmsg.InitProducerIDResponse)))
	case *kmsg.AddPartitionsToTxnRequest:
		var partitions []string
		for _, t := range req.Topics {
			for _, index := range t.Partitions {
				partitions = append(partitions, fmt.Sprintf("%s-%d", t.Topic, index))
			}
		}
		c.check(broker, sent,
			open(req.TransactionalID, req.ProducerID, req.ProducerEpoch, partitions))
	case *kmsg.AddOffsetsToTxnRequest:
		c.check(broker, sent, open(req.TransactionalID, req.ProducerID, req.ProducerEpoch, nil))
	case *kmsg.EndTxnRequest:
		c.check(broker, sent, ended(req, resp.(*kmsg.EndTxnResponse)))
	}
}

// Fenced checks PRODUCER_FENCED, after which a producer gives up.
func (c *Checker) Fenced(
	broker int32, id string, producer int64, epoch int16, sent scheduler.Instant,
) {
	if c == nil {
		return
	}
	text := fmt.Sprintf("producer %d is fenced in epoch %d", producer, epoch)
	c.check(broker, sent, claim{id, text, func(t *coordlog.Transaction) bool {
		return t.Producer != producer || t.Epoch != epoch
	}})
}

func initialized(id string, resp *kmsg.InitProducerIDResponse) claim {
	return claim{id, fmt.Sprintf("producer %d has epoch %d", resp.ProducerID, resp.ProducerEpoch),
		func(t *coordlog.Transaction) bool {
			return t.State == empty &&
				t.Producer == resp.ProducerID && t.Epoch == resp.ProducerEpoch
		}}
}

func open(id string, producer int64, epoch int16, partitions []string) claim {
	text := fmt.Sprintf("producer %d has an open transaction in epoch %d", producer, epoch)
	if len(partitions) > 0 {
		text += fmt.Sprintf(" with %v", partitions)
	}
	return claim{id, text, func(t *coordlog.Transaction) bool {
		isMissing := func(p string) bool { return !slices.Contains(t.Partitions, p) }
		return t.State == ongoing && t.Producer == producer && t.Epoch == epoch &&
			!slices.ContainsFunc(partitions, isMissing)
	}}
}

// ended: from version 5 on the decision bumps the epoch, or names the next producer id (KIP-890).
func ended(req *kmsg.EndTxnRequest, resp *kmsg.EndTxnResponse) claim {
	outcome, states := "aborted", []int8{prepareAbort, completeAbort}
	if req.Commit {
		outcome, states = "committed", []int8{prepareCommit, completeCommit}
	}
	producer, epoch := req.ProducerID, req.ProducerEpoch
	text := fmt.Sprintf("the transaction of producer %d in epoch %d is %s",
		producer, epoch, outcome)
	if req.Version >= 5 {
		producer, epoch = resp.ProducerID, resp.ProducerEpoch
	}
	return claim{req.TransactionalID, text, func(t *coordlog.Transaction) bool {
		return slices.Contains(states, t.State) &&
			(t.Producer == producer && t.Epoch == epoch || t.NextProducer == producer && epoch == 0)
	}}
}

func (c *Checker) check(broker int32, sent scheduler.Instant, says claim) {
	comparison := c.ledger.Compare(judge.I44)
	versions := c.committed[owner{broker, says.id}]
	for _, v := range slices.Backward(versions) {
		if says.matches(&v.Transaction) {
			return
		}
		if v.since < sent {
			break
		}
	}
	latest := "it has no committed record"
	if len(versions) > 0 {
		latest = "its latest committed record is [" + versions[len(versions)-1].String() + "]"
	}
	cause := fmt.Sprintf("broker %d sent the response to a request of %s",
		broker, judge.Seconds(sent))
	comparison.Fail("P6", cause, "the coordinator of transactional id %s reports that %s, but %s",
		says.id, says.text, latest)
}
