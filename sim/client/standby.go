package client

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/internal/simseam"
)

// The clients of a standby have the ids from FirstStandbyNode down, and then come their machines.
const (
	FirstStandbyNode = StewardNode - 32
	MaxStandbyNodes  = 12
	StandbyHost      = "standby" // and the node's index
)

// StandbyClient is the connections of a standby's node to the source. They outlive its processes.
type StandbyClient struct {
	*Client
	Machine  *virtual.Node // of the processes and disks
	distance time.Duration
}

// NewStandbyClient returns the client of the i-th node of a run's standby.
func NewStandbyClient(a *Clients, i int, distance time.Duration) *StandbyClient {
	id := FirstStandbyNode - int32(i)
	return &StandbyClient{
		Client:  newClient(a, fmt.Sprint(StandbyHost, i), id),
		Machine: a.world.Node(id - MaxStandbyNodes), distance: distance,
	}
}

// Of returns the client for one process.
func (c *StandbyClient) Of(process *simseam.Host) seam.Client {
	return &BackupClient{Client: c.Client, Host: process, distance: c.distance}
}
