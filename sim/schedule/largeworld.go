package schedule

import (
	"math/rand/v2"
	"time"
)

// The features in this file are those of large seeds.

func (d *drawing) largeWorld(*rand.Rand) { d.Options = DrawOptions(d.Seed) }

func (d *drawing) groups(*rand.Rand) {
	if len(d.Options.Groups) == 0 {
		d.Options.drawOffsetsAndGroups(d.Seed, true)
	}
}

// payForClients leaves one producer to a seed that has drawn costly clients.
func (d *drawing) payForClients(isForced bool) {
	if !isForced {
		d.Options.Producers = d.Options.Producers[:1]
	}
}

func (d *drawing) shareGroup(*rand.Rand) {
	d.payForClients(d.variant.Shares)
	d.Options.drawShares(d.Seed)
}

func (d *drawing) streamsGroup(r *rand.Rand) {
	d.payForClients(d.variant.Streams)
	d.Options.Cluster.Threads = 2 + r.IntN(3)
}

func (d *drawing) tokens(*rand.Rand) {
	d.payForClients(d.variant.Tokens)
	d.Options.Cluster.Guests, d.Options.Cluster.Tokens = 1, 1
}

func (d *drawing) guests(*rand.Rand) { d.Options.Cluster.Guests = 1 }

func (d *drawing) logins(r *rand.Rand) {
	d.Options.Cluster.Login = pick(r, 3*time.Second, 10*time.Second, time.Hour)
}

func (d *drawing) voters(*rand.Rand) { d.Options.Cluster.drawControllers(d.Seed) }

func (d *drawing) probes(*rand.Rand) { d.Options.Cluster.Probes = 1 }

func (d *drawing) largeFaults(*rand.Rand) {
	d.Faults = append(d.Faults, DrawFaults(d.Seed, d.Options)...)
	d.Faults = append(d.Faults, drawSetupFaults(d.Seed, &d.Options)...)
}

// drawSetupFaults draws the faults that need dynamic voters or several log directories.
func drawSetupFaults(seed uint64, o *Options) (faults []Fault) {
	if o.Cluster.Controllers > 0 {
		faults = drawVoterFaults(seed, o)
	}
	if o.Cluster.LogDirs > 1 {
		faults = append(faults, drawLogDirFaults(seed, o)...)
	}
	return faults
}
