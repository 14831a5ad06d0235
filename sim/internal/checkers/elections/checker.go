// Package elections checks the controller's elections and ISR changes (I6).
package elections

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger *judge.Ledger

	written map[*logmodel.Partition]registration // by a controller, last
	adding  map[*logmodel.Partition][]int32      // the brokers that were to get a replica then

	// What a controller has done in this turn.
	controller int32
	changed    []*logmodel.Partition
	dropped    []dropped        // from the replicas that are eligible to lead
	returning  []*logmodel.Node // registered after an unclean shutdown
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{
		Cluster: model, ledger: l, controller: none,
		written: map[*logmodel.Partition]registration{}, adding: map[*logmodel.Partition][]int32{},
	}
	on := &model.On
	logmodel.Add(&on.BeforeNode[event.BrokerRegistered], c.onBrokerRegistered)
	logmodel.Add(&on.AfterNode[event.ControllerActive], c.forgetUncommitted)
	logmodel.Add(&on.AfterNode[event.PartitionChanged], c.onPartitionChanged)
	logmodel.Add(&on.AfterNode[event.UncleanElection], c.checkUncleanElection)
	logmodel.Add(&on.ImageCommitted, c.forgetELR)
	logmodel.Add(&on.HighWatermarkMoved, c.checkELRIsComplete)
	return c
}

// awaitEndOfTurn has a controller's changes checked when its turn has ended.
func (c *Checker) awaitEndOfTurn(controller *logmodel.Node) {
	c.controller = controller.ID
	if len(c.changed)+len(c.returning) == 0 {
		c.AtEndOfTurn(c.checkTurn)
	}
}

func (c *Checker) checkTurn() {
	for _, p := range c.changed {
		c.checkISR(p)
	}
	for _, n := range c.returning {
		c.checkReturned(n)
	}
	c.checkDropped()
	c.changed, c.returning = c.changed[:0], c.returning[:0]
}
