package client

import (
	"errors"

	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/sim/internal/simseam"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errKilled fails every request of a killed command, which is all that a cluster sees of kill -9.
var errKilled = seam.AsPermanent(errors.New("the command was killed"))

// RebalanceClient is the client of `lockstepd rebalance` and `lockstepd decommission`.
type RebalanceClient struct {
	*BackupClient
	// Left is how many more changes the command requests before it is killed; negative: all.
	Left int
	// Reassigned counts the reassignment requests that got a response.
	Reassigned int
	// Unanswered: a change got no response, and may take effect at any later time.
	Unanswered bool
}

// NewRebalanceClient returns the client of a run, on a host of its own.
func NewRebalanceClient(a *Clients) *RebalanceClient {
	c := newClient(a, "rebalance", firstBackupNode-MaxBackups)
	return &RebalanceClient{BackupClient: &BackupClient{Client: c, Host: simseam.NewHost(c.Loop)}}
}

// Request implements seam.Client.
func (c *RebalanceClient) Request(broker int32, req kmsg.Request) (kmsg.Response, error) {
	if c.Left == 0 {
		return nil, errKilled
	}
	resp, err := c.BackupClient.Request(broker, req)
	switch kmsg.Key(req.Key()) {
	case kmsg.AlterPartitionAssignments:
		if err == nil {
			c.Reassigned++
		}
		fallthrough
	case kmsg.IncrementalAlterConfigs:
		c.Left--
		c.Unanswered = c.Unanswered || err != nil
	}
	return resp, err
}
