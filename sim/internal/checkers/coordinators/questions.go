package coordinators

import (
	"reflect"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// call is a request that a node is handling.
type call struct {
	request   kmsg.Request
	began     scheduler.Instant
	questions []question
}

// question is the part of a request that concerns one group, member or transactional id.
type question struct {
	api              kmsg.Key
	topic, owner     string          // the coordinator's topic, and the group or transactional id
	protocol         event.GroupType // that the API belongs to; 0: none
	member, instance string
	producer         int64
	epoch            int32
	session, timeout time.Duration // the latter of a rebalance or a transaction

	joins, leaves, beats, commits bool

	errors [128]finding // by error code
}

// Handle takes a request that a node begins to handle, and again with its response.
func (c *Causes) Handle(node int32, req kmsg.Request, resp kmsg.Response, now scheduler.Instant) {
	c.Now = now
	n := c.server(node)
	if resp == nil {
		c.checkTokens(n)
		n.noteTokenRequest(req)
		c.onRequest(n, req)
		return
	}
	c.checkNewToken(n, resp)
	if i := slices.IndexFunc(n.calls, func(k *call) bool { return k.request == req }); i >= 0 {
		k := n.calls[i]
		c.checkList(n, k, resp)
		c.noteResponse(n, k, resp, c.checkErrors(n, k, reflect.ValueOf(resp).Elem(), reflect.Value{}))
		n.calls = slices.Delete(n.calls, i, i+1)
	}
}

func (c *Causes) onRequest(n *server, req kmsg.Request) {
	all := slices.Concat(c.groupQuestions(n, req), txnQuestions(req), c.listQuestions(n, req))
	if len(all) == 0 {
		return
	}
	n.calls = append(n.calls, &call{req, c.Now, all})
	for i := range all {
		all[i].api = kmsg.Key(req.Key())
		c.declare(&all[i], all[i].member)
		c.consider(n, &all[i])
	}
	if all[0].joins && all[0].instance != "" {
		c.reconsider(n) // it may fence a request of its predecessor that is still waiting
	}
}

// isAsked reports whether the node is handling a certain request about a group or id.
func (n *server) isAsked(owner string, is func(*question) bool) bool {
	return slices.ContainsFunc(n.calls, func(k *call) bool {
		for i := range k.questions {
			if q := &k.questions[i]; q.owner == owner && is(q) {
				return true
			}
		}
		return false
	})
}

// isOf reports whether the question comes from the current producer of a transactional id.
func (q *question) isOf(t *coordlog.Transaction) bool {
	return t != nil && t.Producer == q.producer && int32(t.Epoch) == q.epoch
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// questions collects those of one request.
type questions []question

// producer adds a question to a transaction coordinator. The result is valid until the next one.
func (all *questions) producer(id string, producer int64, epoch int16) *question {
	*all = append(*all, question{
		topic: config.TransactionState, owner: id, producer: producer, epoch: int32(epoch),
	})
	return &(*all)[len(*all)-1]
}

// txnQuestions returns what a request asks of transaction coordinators.
func txnQuestions(request kmsg.Request) (all questions) {
	switch r := request.(type) {
	case *kmsg.InitProducerIDRequest:
		q := all.producer(text(r.TransactionalID), r.ProducerID, r.ProducerEpoch)
		q.timeout = millis(r.TransactionTimeoutMillis)
	case *kmsg.EndTxnRequest:
		all.producer(r.TransactionalID, r.ProducerID, r.ProducerEpoch).commits = r.Commit
	case *kmsg.AddOffsetsToTxnRequest:
		all.producer(r.TransactionalID, r.ProducerID, r.ProducerEpoch)
	case *kmsg.AddPartitionsToTxnRequest:
		if r.Version < 4 {
			all.producer(r.TransactionalID, r.ProducerID, r.ProducerEpoch)
		}
		for _, t := range r.Transactions {
			all.producer(t.TransactionalID, t.ProducerID, t.ProducerEpoch)
		}
	case *kmsg.DescribeTransactionsRequest:
		for _, id := range r.TransactionalIDs {
			all.producer(id, -1, -1)
		}
	}
	return all
}
