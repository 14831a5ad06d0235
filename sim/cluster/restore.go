package cluster

import (
	"slices"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/sim/internal/simseam"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Restore is a run of `lockstepd restore` on a node that has never started.
type Restore struct {
	Ended   bool
	Failure error

	node *Node
	host *simseam.Host
	from *simdisk.Disk // the node's copy of the backup
}

// RestoreBackup begins to restore the node from the disk of a backup, which may be of another
// world.
func (n *Node) RestoreBackup(from *simdisk.Disk) *Restore {
	r := &Restore{node: n, host: simseam.NewHost(n.Loop),
		from: simdisk.New(n.Loop, 0, simdisk.Options{})}
	copyDisk(r.from, from)
	n.IsNew = false // restore formats it
	r.run()
	return r
}

func (r *Restore) run() {
	n := r.node
	o := backup.RestoreOptions{
		Host: r.host, Dir: r.host.Dir("backup", r.from), Config: n.config, Formatting: n.restoredQuorum(),
		Brokers: schedule.BrokerIDs(&n.Cluster.schedule.Options.Cluster),
		// A run may have changed a key of one broker only.
		AcceptDeletions: true,
	}
	if !n.config.HasKafkaDefaults() {
		o.Replicas = config.FullReplicas
	}
	for i, name := range backup.LogDirPaths(n.config) {
		o.LogDirs = append(o.LogDirs, r.host.Dir(name, n.Disks()[i]))
	}
	r.Ended = false
	r.host.Go(func() {
		_, r.Failure = backup.Restore(o)
		r.Ended = true
	})
}

// restoredQuorum is what --initial-controllers or --no-initial-controllers say.
func (n *Node) restoredQuorum() core.Formatting {
	o := &n.Cluster.schedule.Options.Cluster
	f := core.Formatting{Dynamic: o.Controllers > 0}
	if f.Dynamic && slices.Contains(schedule.VoterIDs(o), n.ID) {
		f.DirectoryID = n.Cluster.firstDirectory(n.ID)
		for _, id := range schedule.VoterIDs(o) {
			f.Voters = append(f.Voters, n.Cluster.Voter(id, n.Cluster.firstDirectory(id)))
		}
	}
	return f
}

// LosePower takes the node's power. Unless its directories look finished, so that the node would
// start, the operator runs the restore again.
func (r *Restore) LosePower() {
	hadEnded := r.Ended
	r.host.Stop()
	r.node.Loop.Kill()
	isFinished := true
	for _, d := range r.node.Disks() {
		if hadEnded {
			d.WorstPowerLoss()
		} else {
			d.PowerLoss()
		}
		isFinished = isFinished && len(d.Names()) > 0 && d.Peek(backup.RestoringFile) == nil
	}
	if r.Ended = hadEnded || isFinished; !r.Ended {
		r.run()
	}
}

// Release frees what the restore holds.
func (r *Restore) Release() {
	r.host.Stop()
	r.from.Release()
}
