package core

import "github.com/lockstep/lockstep/core/group"

// InspectGroup returns a group as this broker coordinates it; see group.Coordinator.Inspect.
func (b *Broker) InspectGroup(id string) (v group.View, isLoaded bool) {
	if b.groups == nil {
		return v, false
	}
	return b.groups.Inspect(id)
}
