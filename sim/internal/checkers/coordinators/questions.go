package coordinators

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// question is a request about a transactional id that a node is handling.
type question struct {
	request  kmsg.Request
	api      kmsg.Key
	owner    string
	producer int64
	epoch    int16
	timeout  time.Duration
	commits  bool
}

// Handle takes a request that a node begins to handle, and again with its response.
func (c *Causes) Handle(node int32, req kmsg.Request, resp kmsg.Response, now scheduler.Instant) {
	c.Now = now
	n := c.server(node)
	if resp != nil {
		n.calls = slices.DeleteFunc(n.calls, func(q *question) bool { return q.request == req })
		return
	}
	c.checkExpiries(n)
	switch r := req.(type) {
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil {
			n.calls = append(n.calls, &question{
				request: r, api: kmsg.InitProducerID, owner: *r.TransactionalID,
				timeout: millis(r.TransactionTimeoutMillis),
			})
		}
	case *kmsg.EndTxnRequest:
		n.calls = append(n.calls, &question{
			request: r, api: kmsg.EndTxn, owner: r.TransactionalID, producer: r.ProducerID,
			epoch: r.ProducerEpoch, commits: r.Commit,
		})
	}
}

// isAsked reports whether the node is handling a certain request about a transactional id.
func (n *server) isAsked(owner string, is func(*question) bool) bool {
	return slices.ContainsFunc(n.calls, func(q *question) bool { return q.owner == owner && is(q) })
}

// isOf reports whether the question comes from the current producer of a transactional id.
func (q *question) isOf(t *coordlog.Transaction) bool {
	return t != nil && t.Producer == q.producer && t.Epoch == q.epoch
}
