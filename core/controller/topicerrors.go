package controller

import (
	"fmt"

	"github.com/lockstep/lockstep/core/metadata"
)

// placementFailure is the error message for a replication factor that the brokers cannot provide.
// A fenced broker can get a replica, but at least one broker must be unfenced.
func (c *Controller) placementFailure(factor int) string {
	var registered, fenced, stopping, cordoned int
	c.img.Brokers(func(b *metadata.Broker) bool {
		registered++
		switch {
		case !c.takesReplicas(b):
			cordoned++
		case b.Fenced:
			fenced++
		case b.InControlledShutdown:
			stopping++
		}
		return true
	})
	return fmt.Sprintf("cannot place %d replicas: %d brokers are registered, %d fenced, "+
		"%d shutting down, %d cordoned or out of disk space",
		factor, registered, fenced, stopping, cordoned)
}
