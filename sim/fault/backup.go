package fault

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
)

// Backup is a run of `lockstepd backup`, which the operator repeats until it succeeds.
type Backup struct {
	Label    string
	Disk     *simdisk.Disk
	Manifest *backup.Manifest // nil until the backup has finished
	Written  int64            // bytes of records so far
	Failure  error            // the last one
	Promised *check.Backup    // nil in a run without checkers

	client *client.BackupClient
}

// backUp begins a backup. It lasts until it has finished, whenever the fault ends.
func (c *Chaos) backUp(s *Strike, _ *cluster.Node) {
	if len(c.Backups) == client.MaxBackups {
		return
	}
	b := &Backup{Label: s.Fault.Label}
	b.client = client.NewBackupClient(c.clients, len(c.Backups),
		time.Duration(s.Fault.Size)*time.Millisecond)
	b.Disk = simdisk.New(b.client.Loop, c.plan.Seed, simdisk.Options{})
	c.Backups, s.did = append(c.Backups, b), happened
	b.client.Host.Go(func() {
		for b.Manifest == nil && !seam.IsPermanent(b.Failure) {
			c.tryBackup(b)
		}
	})
}

func (c *Chaos) tryBackup(b *Backup) {
	host := b.client.Host
	if c.BackupChecker != nil {
		b.Promised = c.BackupChecker.Begin(c.world.Now())
	}
	b.Manifest, b.Failure = backup.Run(backup.Options{
		Host: host, Dir: host.Dir("backup", b.Disk), Client: b.client,
		Progress: func(written, _ int64) { b.Written = written },
		Retrying: func(reason error) {
			b.Failure = reason
			c.Note(b.client.Loop.ID(), "backup-retries", reason.Error())
		},
	})
	if b.Failure != nil {
		c.Note(b.client.Loop.ID(), "backup-failed", b.Failure.Error())
		_ = host.Sleep(time.Second) // nothing interrupts it
		return
	}
	c.Note(b.client.Loop.ID(), "backed-up", fmt.Sprintf("%d topics, %d bytes",
		len(b.Manifest.Topics), b.Manifest.Size()))
	b.Disk.WorstPowerLoss() // a finished backup is durable
	if b.Promised == nil {
		return
	}
	b.Promised.Finish(c.world.Now())
	for _, t := range b.Manifest.Topics {
		for _, p := range t.Partitions {
			b.Promised.Copied(event.Partition{Topic: t.Name, Index: p.Index}, p.LeaderEpoch, p.End)
		}
	}
}

// StopBackups frees what the backups and the operator's other commands hold, at the end of a run.
func (c *Chaos) StopBackups() {
	if c.rebalancer != nil {
		c.rebalancer.client.Host.Stop()
	}
	for _, b := range c.Backups {
		b.client.Host.Stop()
		b.Disk.Release()
	}
	if c.Standby != nil {
		for _, n := range c.Standby.Nodes {
			n.release()
		}
	}
}
