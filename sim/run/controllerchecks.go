package run

import (
	"time"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/checkers/controller"
	"github.com/lockstep/lockstep/sim/internal/checkers/txncoordinator"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// initResponses starts the checkers that clients call with the responses of the controller and of
// transaction coordinators. Those calls continue after the metadata has forked, but the events do
// not, so the checkers report as clients do.
func (j *monitor) initResponses() {
	c, outside := j.run.cluster, outsideReporter{j.run}
	j.controller = controller.NewResponses(j.ledger.To(outside.Report), c)
	j.txnCoordinators = txncoordinator.New(j.ledger.To(clientReporter{outside}.Report),
		func(node int32, p event.Partition) txncoordinator.Log { return c.Replica(node, p) })
	j.disconnects = txncoordinator.NewDisconnects(j.ledger, coordinatorNodes{c})
}

func (j *monitor) checkTxnCoordinators(c *Check) {
	c.onObservation(func(o *check.Observation) {
		j.txnCoordinators.Observe(o.Node, o.Event, o.T)
		j.disconnects.Observe(o.Node, o.Event, o.T)
	})
}

func (j *monitor) checkCoordinatorCauses(*Check) {
	causes := check.NewCauses(j.state, coordinatorNodes{j.run.cluster})
	audit := func(n *cluster.Node, request, response any, _ scheduler.Instant) {
		resp, isResponse := response.(kmsg.Response)
		req := request.(*wire.Request).Body
		if req != nil && (isResponse || response == api.Began{}) && !j.isForked() {
			causes.Handle(n.ID, req, resp, j.run.world.Now())
		}
	}
	j.run.cluster.CallAudits = append(j.run.cluster.CallAudits, audit)
}

// coordinatorNodes implements txncoordinator.Nodes and coordinators.Nodes.
type coordinatorNodes struct{ cluster *cluster.Cluster }

func (c coordinatorNodes) Config(node int32) *config.Config { return c.cluster.ByID(node).Config() }

func (c coordinatorNodes) ClockSets(node int32) uint64 {
	return c.cluster.ByID(node).ClockSets()
}

func (c coordinatorNodes) StallLimit(node int32) time.Duration {
	return c.cluster.ByID(node).Config().StalledTxnDisconnect()
}

func (c coordinatorNodes) BrokerEpochs(node int32) (epochs []int64) {
	if img := c.cluster.Image(node); img != nil {
		img.Brokers(func(b *metadata.Broker) bool {
			if !b.Fenced {
				epochs = append(epochs, b.Epoch)
			}
			return true
		})
	}
	return epochs
}

func (j *monitor) checkController(c *Check) {
	c.onObservation(func(o *check.Observation) { j.controller.Observe(o.Node, o.Event, o.T) })
}
