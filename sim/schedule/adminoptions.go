package schedule

import (
	"errors"
	"math/rand/v2"
	"time"
)

// AdminOptions are the admin clients that work beside producers and consumers. Each field is the
// mean pause between two steps of one client. With 0 the run does not have that client.
type AdminOptions struct {
	DeleteRecords time.Duration // deletes records of the schedule's topics
	ACLs          time.Duration // changes ACLs and tests their effect; it replaces the guest
	Credentials   time.Duration // changes SCRAM credentials and authenticates with them
	Features      time.Duration // upgrades and downgrades features
	Configs       time.Duration // changes topic and broker configs and tests their effect
}

func (a *AdminOptions) fields() []field {
	return []field{
		{"delete.records", &a.DeleteRecords}, {"acls", &a.ACLs}, {"credentials", &a.Credentials},
		{"features", &a.Features}, {"configs", &a.Configs},
	}
}

// HasLoginListener reports whether brokers have a SASL listener for clients.
func (c *ClusterOptions) HasLoginListener() bool { return c.Tokens > 0 || c.Admin.Credentials > 0 }

func (c *ClusterOptions) checkAdmin() error {
	switch a := &c.Admin; {
	case (a.ACLs > 0 || a.Credentials > 0) && c.Guests == 0:
		return errors.New("cluster: acls and credentials need guests=1")
	case a.ACLs > 0 && c.Tokens > 0:
		return errors.New("cluster: acls needs tokens=0")
	}
	return nil
}

// KeyAllowEveryone opens resources without ACLs to all principals.
const KeyAllowEveryone = "allow.everyone.if.no.acl.found"

// drawAdmin gives a share of the seeds each admin client.
func (o *Options) drawAdmin(r *rand.Rand) {
	c := &o.Cluster
	if pause := pickMillis(r, 200, 500, 2000); r.IntN(8) == 0 {
		c.Admin.DeleteRecords = pause
	}
	if c.Sweep > 0 {
		return // that client writes the same metadata as the other admin clients
	}
	steps := func(n time.Duration) time.Duration { // so a long seed costs no more than a short one
		return max(o.For/n, 50*time.Millisecond).Truncate(time.Millisecond)
	}
	if r.IntN(16) == 0 {
		c.Admin.Configs = steps(60)
	}
	if r.IntN(16) == 0 {
		c.Admin.Features = steps(40)
	}
	if r.IntN(16) > 0 || c.Guests > 0 {
		return
	}
	c.Guests, c.Admin.ACLs, c.Admin.Credentials = 1, steps(100), steps(40)
	if r.IntN(2) == 0 {
		c.Admin.Features = steps(40) // ACLs for networks need a newer metadata.version
	}
	if r.IntN(3) == 0 {
		o.Properties = append(o.Properties, KeyAllowEveryone+"=true")
	}
}

// restartAfterDeletions restarts a broker cleanly, which must keep its log start offsets.
func (d *drawing) restartAfterDeletions(r *rand.Rand) {
	d.Faults = append(d.Faults, Fault{
		Label: CleanRestart.String() + "/deletions", Kind: CleanRestart,
		At: span{d.main / 3, d.main * 2 / 3}.draw(r), For: d.main / 8,
		Target: of(RoleLeader, drawPartition(r, &d.Options)),
	})
}
