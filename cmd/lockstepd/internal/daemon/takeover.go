package daemon

import (
	"errors"

	"github.com/lockstep/lockstep/core"
)

// refusesTieredTopic reports whether the node stops because of a tiered topic, with a healthy disk.
func (n *node) refusesTieredTopic() bool {
	return n.broker != nil && errors.Is(n.broker.Failure(), core.ErrTieredStorage)
}
