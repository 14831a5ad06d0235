package coordinators

import (
	"math"

	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The causes of a transaction coordinator's actions (I9): it ends a transaction, fences a producer
// and deletes a transactional id only for a request or after a timeout.

// checkTxnRecords applies a batch of __transaction_state.
func (c *Causes) checkTxnRecords(s *shard, changes []coordlog.Change) {
	for _, change := range changes {
		id := coordlog.Owner(change.Key)
		was := s.txns[id]
		s.apply(change, c.Now)
		check := c.ledger.Compare(judge.I9)
		if why := c.txnObjection(s, id, was, s.txns[id], change.Timestamp); why != "" {
			c.fail(check, s, id, "%s: transactional id %s went from [%v] to [%v] at %d", why, id,
				was, s.txns[id], change.Timestamp)
		}
	}
}

// txnObjection says why a change has no cause, or is empty. An id without a record is nil.
func (c *Causes) txnObjection(
	s *shard, id string, was, is *coordlog.Transaction, now int64,
) string {
	initializes := func(q *question) bool { return q.api == kmsg.InitProducerID }
	setsTimeout := func(q *question) bool {
		return initializes(q) && q.timeout == millis(is.Timeout)
	}
	ends := func(q *question) bool {
		return q.api == kmsg.EndTxn && q.isOf(was) &&
			q.commits == (is.State == logmodel.TxnPrepareCommit)
	}
	switch {
	case is == nil:
		if was != nil && !c.isUnused(s.server, was, now) {
			return "deleted an id before transactional.id.expiration.ms"
		}
	case is.Updated != now, is.State == logmodel.TxnOngoing && !isOngoing(was) && is.Started != now:
		return "wrote a time that is not its clock's"
	case is.State == logmodel.TxnEmpty:
		if !s.isAsked(id, setsTimeout) {
			return "fenced a producer or set its timeout without such an InitProducerId"
		}
	case was == nil || is.Timeout != was.Timeout:
		return "set a transaction timeout without InitProducerId"
	case !isPrepared(is) || isPrepared(was) || s.isAsked(id, ends):
	case is.State == logmodel.TxnPrepareCommit:
		return "committed a transaction without such an EndTxn"
	case isLate(was, was.Started+c.Now.Sub(s.openedAt[id]).Milliseconds()): // in true time
	case !s.isAsked(id, initializes) && !isLate(was, now+c.fenceSlack(was)):
		return "aborted a transaction before its timeout, though no request asks for that"
	}
	return ""
}

// fenceSlack returns by how many ms the clock may go back between a timeout and its abort. In the
// last epoch the coordinator has to wait for a new producer id first.
func (c *Causes) fenceSlack(t *coordlog.Transaction) int64 {
	if t.Epoch < math.MaxInt16-1 {
		return 0
	}
	return 2 * c.Promises.ClockAhead.Milliseconds()
}

func isOngoing(t *coordlog.Transaction) bool { return t != nil && t.State == logmodel.TxnOngoing }

func isPrepared(t *coordlog.Transaction) bool {
	return t != nil && (t.State == logmodel.TxnPrepareCommit || t.State == logmodel.TxnPrepareAbort)
}

func isLate(t *coordlog.Transaction, now int64) bool {
	return isOngoing(t) && t.Timeout != math.MaxInt32 && now > t.Started+int64(t.Timeout)
}

func (c *Causes) isUnused(n *server, t *coordlog.Transaction, now int64) bool {
	return !isOngoing(t) && !isPrepared(t) &&
		now-t.Updated >= c.number(n, "transactional.id.expiration.ms")
}
