package client

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The config admin gives itself a controller_mutation_rate (KIP-599), and validates the creation of
// topics, which counts against the quota. I37: the controller accepts a request only while the
// client's token bucket is not overdrawn, and accepts the first copy of the first one.
const (
	mutationRate       = 1 // partitions per second
	mutationPartitions = 8 // in each request
)

// forwardBackoff is the least time after which a broker forwards a request again. Each copy counts
// against the quota.
const forwardBackoff = 100 * time.Millisecond

// mutations is what the client has asked of one controller process.
type mutations struct {
	process        *core.Broker
	since          scheduler.Instant // by the controller's clock
	sent, accepted int64             // partitions
	burst          int64             // the rate over all of the quota's windows
}

// judge takes the response to a request, and returns what is wrong with it; empty if nothing is.
func (m *mutations) judge(accepted bool, now scheduler.Instant) string {
	earlier, elapsed := m.accepted, now.Sub(m.since)
	if accepted {
		m.accepted += mutationPartitions
	}
	switch {
	case accepted && earlier > m.burst+mutationRate*int64(elapsed/time.Second+1):
		return fmt.Sprintf("a client with controller_mutation_rate=%d was not throttled after %d "+
			"partitions in %s", mutationRate, earlier, elapsed)
	case !accepted && m.sent == mutationPartitions && elapsed < forwardBackoff:
		return "a client's first CreateTopics exceeded its controller_mutation_rate"
	}
	return ""
}

// quotaUsed is the effect of a request.
type quotaUsed struct{}

func (x *configAdmin) mutate(n *cluster.Node) {
	active := x.all.cluster.Controller()
	entity := []metadata.EntityPart{{Type: "client-id", Name: &x.Name}}
	if active == nil || active.Broker.Image().ClientQuota(entity) == nil {
		x.setMutationRate(n)
		return
	}
	m := x.mutations[active.ID]
	if m == nil || m.process != active.Broker {
		cfg := active.Config()
		burst := mutationRate * int64(cfg.MutationQuotaWindows) * int64(cfg.MutationQuotaWindow/time.Second)
		m = &mutations{process: active.Broker, since: active.Loop.Now(), burst: burst}
		x.mutations[active.ID] = m
	}
	m.sent += mutationPartitions
	t := schedule.TopicOptions{Name: "validated", Partitions: mutationPartitions, RF: 1, MinISR: 1}
	req, code := CreateRequest(&t, x.Timeout)
	req.(*kmsg.CreateTopicsRequest).ValidateOnly = true
	metadataWrite[struct{}]{req: req, effects: []any{quotaUsed{}},
		read: func(*metadata.Image) struct{} { return struct{}{} },
		code: func(resp kmsg.Response) int16 {
			if code(resp) == kerr.ThrottlingQuotaExceeded.Code {
				return 0 // retriable, but a definite result
			}
			return code(resp)
		},
		compare: func(resp kmsg.Response, _, _ struct{}) {
			if c := code(resp); c == 0 || c == kerr.ThrottlingQuotaExceeded.Code {
				wrong := m.judge(c == 0, active.Loop.Now())
				if wrong != "" && c != 0 && isLateEffect(x.administrator, func(quotaUsed) bool { return true }) {
					wrong = "" // the request was not the first that this controller got
				}
				x.report(n.ID, wrong)
			}
			x.HangUp(n.ID) // the broker may have muted the connection
		},
	}.send(x.administrator, n)
}

func (x *configAdmin) setMutationRate(n *cluster.Node) {
	req := kmsg.NewPtrAlterClientQuotasRequest()
	req.Entries = []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &x.Name}},
		Ops: []kmsg.AlterClientQuotasRequestEntryOp{
			{Key: "controller_mutation_rate", Value: mutationRate}},
	}}
	x.Send(n.ID, req, x.Timeout, AskerFunc(func(kmsg.Response, error) { x.next() }), false)
}
