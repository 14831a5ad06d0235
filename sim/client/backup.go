package client

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/simseam"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The hosts of backups have the ids from firstBackupNode down.
const (
	firstBackupNode = StewardNode - 20
	MaxBackups      = 8
)

// BackupClient implements seam.Client on the simulated network.
type BackupClient struct {
	*Client
	Host     *simseam.Host
	distance time.Duration // added to the round trip of each ListOffsets request
}

// NewBackupClient returns the client of the i-th backup of a run, on a host of its own.
func NewBackupClient(a *Clients, i int, distance time.Duration) *BackupClient {
	c := newClient(a, fmt.Sprint("backup", i), firstBackupNode-int32(i))
	return &BackupClient{Client: c, Host: simseam.NewHost(c.Loop), distance: distance}
}

// Request implements seam.Client.
func (c *BackupClient) Request(broker int32, req kmsg.Request) (resp kmsg.Response, err error) {
	if broker == seam.AnyBroker {
		broker = c.AnyBroker()
	}
	api, _ := wire.Lookup(req.Key())
	req.SetVersion(min(api.Max, req.MaxVersion()))
	// The leaders take the high watermarks of one round at different times. Other requests are
	// fast, so that most backups end while the clients still work.
	var there, back time.Duration
	if req.Key() == kmsg.ListOffsets.Int16() {
		there = time.Duration(c.rand.Int64N(int64(c.distance) + 1))
		back = c.distance - there
	}
	c.Host.Await(func(done func()) {
		answered := func(lent kmsg.Response, failure error) {
			if err = failure; err == nil {
				resp = cloneResponse(req, lent)
			}
			c.Loop.After(back, done)
		}
		c.Loop.After(there, func() { c.Send(broker, req, c.Timeout, AskerFunc(answered), false) })
	})
	return resp, err
}

func cloneResponse(req kmsg.Request, lent kmsg.Response) kmsg.Response {
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	if err := resp.ReadFrom(lent.AppendTo(nil)); err != nil {
		panic(cluster.HarnessError(fmt.Sprintf("copying a %s response: %v", wire.KeyName(req.Key()),
			err)))
	}
	return resp
}
