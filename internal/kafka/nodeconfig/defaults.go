// Package nodeconfig supplies the values that a node's configuration leaves open: the settings of a
// node for development, and the values of config providers.
package nodeconfig

import "github.com/lockstep/lockstep/core/config"

// Development lets a new group start without waiting for more members.
func Development(origin string) []config.Property {
	return []config.Property{{Key: "group.initial.rebalance.delay.ms", Value: "0", Origin: origin}}
}
