package logmodel

import (
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Decision is one record of __transaction_state.
type Decision struct {
	ID         string
	Producer   int64
	Epoch      int16
	State      int8
	Partitions []event.Partition
	gone       bool // a tombstone
}

// The states, as records have them.
const (
	TxnEmpty int8 = iota
	TxnOngoing
	TxnPrepareCommit
	TxnPrepareAbort
	TxnCompleteCommit
	TxnCompleteAbort
)

var TxnStateNames = [...]string{
	"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort",
}

// Decisions is what the committed records of __transaction_state say.
type Decisions struct {
	Latest map[string]Decision    // by transactional id
	Ends   map[int64][]DecidedEnd // by producer id, in order
	// the transactional id of each producer id, also of uncommitted records
	owners map[int64]string
	Lost   map[string]bool // the transactional ids that have lost a record
	// The highest epoch that was written for each producer id: so far, and before its last loss.
	highest, lostThrough map[int64]int16
}

type DecidedEnd struct {
	Epoch   int16
	Outcome Outcome
}

// noteDecisions remembers the records of a batch of __transaction_state.
func (c *Cluster) noteDecisions(p *Partition, id int32, b record.Batch) {
	if p.ID.Topic != config.TransactionState || b.IsControl() {
		return
	}
	var all []Decision
	_ = b.Each(nil, func(r record.Record) error {
		if d, ok := parseDecision(r); ok {
			all = append(all, d)
		}
		return nil
	})
	if p.decided == nil {
		p.decided = map[int32][]Decision{}
	}
	p.decided[id] = all
	if c.Decisions.owners == nil {
		c.Decisions.owners, c.Decisions.highest = map[int64]string{}, map[int64]int16{}
	}
	for _, d := range all {
		if !d.gone {
			c.Decisions.owners[d.Producer] = d.ID
			c.Decisions.highest[d.Producer] = max(c.Decisions.highest[d.Producer], d.Epoch)
		}
	}
}

func parseDecision(r record.Record) (d Decision, ok bool) {
	k, v := kmsg.NewTxnMetadataKey(), kmsg.NewTxnMetadataValue()
	if k.ReadFrom(r.Key) != nil {
		return d, false
	}
	d.ID = string([]byte(k.TransactionalID))
	if r.Value == nil {
		d.gone = true
		return d, true
	}
	if v.ReadFrom(r.Value) != nil || int(v.State) >= len(TxnStateNames) || v.State < 0 {
		return d, false
	}
	d.Producer, d.Epoch, d.State = v.ProducerID, v.ProducerEpoch, int8(v.State)
	for _, t := range v.Topics {
		for _, p := range t.Partitions {
			d.Partitions = append(d.Partitions, event.Partition{
				Topic: string([]byte(t.Topic)), Index: p,
			})
		}
	}
	return d, true
}

// onDecided takes the records of a batch that is committed now.
func (c *Cluster) onDecided(p *Partition, id int32) {
	for _, d := range p.decided[id] {
		if c.Decisions.Latest == nil {
			c.Decisions.Latest, c.Decisions.Ends = map[string]Decision{}, map[int64][]DecidedEnd{}
		}
		if d.gone {
			delete(c.Decisions.Latest, d.ID)
			continue
		}
		call(c.On.Deciding, p, &d)
		c.Decisions.Latest[d.ID] = d
		switch d.State {
		case TxnPrepareCommit:
			c.Decisions.Ends[d.Producer] = append(c.Decisions.Ends[d.Producer],
				DecidedEnd{d.Epoch, Committed})
		case TxnPrepareAbort:
			c.Decisions.Ends[d.Producer] = append(c.Decisions.Ends[d.Producer],
				DecidedEnd{d.Epoch, Aborted})
		}
	}
}
