package inspect

import "github.com/lockstep/lockstep/core/metadata"

// ShareRack reports whether two brokers are the same, or are in a rack that lacks another broker.
// The controller may then take their failures for one.
func ShareRack(img *metadata.Image, a, b int32) bool {
	first, second := img.Broker(a), img.Broker(b)
	if first == nil || second == nil || first.Rack == "" || first.Rack != second.Rack {
		return a == b
	}
	isWholeCluster := true
	img.Brokers(func(other *metadata.Broker) bool {
		isWholeCluster = other.Rack == first.Rack
		return isWholeCluster
	})
	return a == b || !isWholeCluster
}
