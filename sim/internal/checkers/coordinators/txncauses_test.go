package coordinators

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// defaults is a node with the default of each key.
type defaults struct{}

func (defaults) Config(int32) *config.Config { return &config.Config{} }
func (defaults) ClockSets(int32) uint64      { return 0 }

// handling returns the rules, and a shard whose node is handling a request. It may be nil.
func handling(req kmsg.Request, report func(judge.Violation)) (*Causes, *shard) {
	model := logmodel.New(nil, logmodel.Promises{})
	c := New(judge.New(func() scheduler.Instant { return 1 }, report), model).NewCauses(defaults{})
	n := c.server(1)
	if req != nil {
		c.Handle(1, req, nil, 1)
	}
	p := model.Intern(event.Partition{Topic: config.ConsumerOffsets})
	return c, &shard{server: n, log: c.CoordinatorLog(p), replica: model.Replica(model.Node(1), p)}
}

func TestATransactionalIDChangesOnlyForARequestOrAfterATimeout(t *testing.T) {
	const week, timeout = 7 * 24 * 3600 * 1000, 1000
	at := func(state int8, now int64) *coordlog.Transaction {
		return &coordlog.Transaction{Producer: 7, State: state, Timeout: timeout, Updated: now}
	}
	initialize := func(ms int32) kmsg.Request {
		return &kmsg.InitProducerIDRequest{TransactionalID: new("t"), TransactionTimeoutMillis: ms}
	}
	end := func(producer int64, commit bool) kmsg.Request {
		return &kmsg.EndTxnRequest{TransactionalID: "t", ProducerID: producer, Commit: commit}
	}
	empty, open := at(logmodel.TxnEmpty, 0), at(logmodel.TxnOngoing, 0)
	commit, abort := at(logmodel.TxnPrepareCommit, 5), at(logmodel.TxnPrepareAbort, 5)
	longer := at(logmodel.TxnOngoing, 0)
	longer.Timeout++
	for i, x := range []struct {
		req     kmsg.Request
		was, is *coordlog.Transaction
		now     int64
		want    string
	}{
		{initialize(timeout), nil, empty, 0, ""},
		{initialize(timeout + 1), nil, empty, 0, "fenced"},
		{nil, empty, empty, 0, "fenced"},
		{nil, empty, longer, 0, "set a transaction timeout"},
		{nil, empty, at(logmodel.TxnOngoing, 5), 5, "wrote a time"},
		{end(7, true), open, commit, 5, ""},
		{end(7, false), open, commit, 5, "committed"},
		{end(8, true), open, commit, 5, "committed"},
		{end(7, false), open, abort, 5, ""},
		{initialize(timeout), open, abort, 5, ""},
		{nil, open, at(logmodel.TxnPrepareAbort, timeout), timeout, "aborted"},
		{nil, open, at(logmodel.TxnPrepareAbort, timeout+1), timeout + 1, ""},
		{nil, empty, nil, week - 1, "deleted"},
		{nil, empty, nil, week, ""},
		{nil, open, nil, week, "deleted"},
	} {
		c, s := handling(x.req, nil)
		got := c.txnObjection(s, "t", x.was, x.is, x.now)
		if !strings.HasPrefix(got, x.want) || (got == "") != (x.want == "") {
			t.Errorf("case %d: got %q, want %q", i, got, x.want)
		}
	}
}
