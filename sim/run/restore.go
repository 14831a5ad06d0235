package run

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/checkers/liveness"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

const (
	backupPatience = time.Minute          // in a healthy cluster
	restoredAfter  = 400 * 24 * time.Hour // later than any clock of the source has jumped
	firstRetention = 5 * time.Second      // after the start of a restored node
)

func (r *run) hasBackups() bool { return schedule.CopiesCluster(r.schedule.Faults) }

// watchBackups prepares the checker of restored clusters, which must see every transaction begin.
func (r *run) watchBackups() {
	r.chaos.SiteOf = r.siteOf
	if r.judge.state != nil && r.hasBackups() {
		keepsForEver := slices.Contains(r.schedule.Options.Properties, schedule.KeepForEver)
		r.chaos.BackupChecker = check.NewBackups(r.judge.state, keepsForEver)
	}
}

// restoreBackups waits for each backup of the run, and restores it into a cluster of its own (P12).
func (r *run) restoreBackups() bool {
	for _, b := range r.chaos.Backups {
		if len(r.result.Violations) > 0 {
			return false
		}
		check := r.judge.ledger.Compare(judge.I23)
		switch r.awaitBackup(b) {
		case outOfTime:
			check.Fail("P12", "nothing was copied until "+judge.Seconds(r.world.Now()),
				"backup %s has made no progress for %s in a healthy cluster; its last error: %v",
				b.Label, backupPatience, b.Failure)
		case reached:
			if b.Promised != nil {
				r.restore(b)
			}
		case interrupted:
			return false
		}
	}
	return r.promoteStandby()
}

// awaitBackup waits while the backup copies records, but not for ever.
func (r *run) awaitBackup(b *fault.Backup) outcome {
	result, written := outOfTime, int64(-1)
	for tries := 0; result == outOfTime && b.Written != written && tries < liveness.MaxExtensions; tries++ {
		written = b.Written
		result = r.until(r.world.Now().Add(backupPatience), func() bool { return b.Manifest != nil })
	}
	return result
}

// restoration is a restored cluster, in a world of its own.
type restoration struct {
	world    *virtual.World
	cluster  *cluster.Cluster
	rand     *rand.Rand
	schedule *schedule.Schedule
}

// newRestoration returns the nodes for the fault of a label, at a time in Unix ms. With a rack they
// are all there, and as many as the source has.
func (r *run) newRestoration(label, rack string, unixMs int64) *restoration {
	x := &restoration{world: virtual.New(r.schedule.Seed),
		rand: virtual.Rand(r.schedule.Seed, "restore/"+label)}
	x.world.StartWallClocksAt(unixMs)
	x.schedule = restoredSchedule(r.schedule, rack, x.rand)
	var err error
	x.cluster, err = cluster.New(cluster.Setting{
		World: x.world, Schedule: x.schedule, Observer: unobserved{},
		Sites: func(func(string) *rand.Rand) *buggify.Sites { return nil },
	})
	if err != nil {
		panic(cluster.HarnessError(err.Error()))
	}
	return x
}

func (r *run) restore(b *fault.Backup) {
	r.phase("restore")
	x := r.newRestoration(b.Label, "", b.Manifest.Taken.Add(restoredAfter).UnixMilli())
	defer x.cluster.Release()
	wrong := x.restoreNodes(b)
	if wrong == "" {
		wrong = x.startAndJudge(b.Promised)
	}
	r.world.Mix(x.world.Digest())
	if check := r.judge.ledger.Compare(judge.I23); wrong != "" {
		check.Fail("P12", b.Promised.Cause(b.Label), "%s", wrong)
	}
}

// restoredSchedule describes new nodes: like those of the source, or a single one. Their file
// lacks the source's retention.
func restoredSchedule(source *schedule.Schedule, rack string, r *rand.Rand) *schedule.Schedule {
	s := &schedule.Schedule{Seed: source.Seed, Options: source.Options}
	o := &s.Options
	if o.HasTier() { // the new __remote_log_metadata must not draw the id of a restored topic
		s.Seed = r.Uint64()
	}
	if rack != "" {
		nodes := strings.Join(schedule.NodeNames(&o.Cluster), ",")
		moved := []schedule.Placement{{Rack: rack, Hosts: nodes}}
		o.Cluster.Placements = append(moved, o.Cluster.Placements...) // the first one counts
	} else if r.IntN(2) == 0 {
		o.Cluster.Brokers, o.Cluster.Voters, o.Cluster.Controllers, o.Cluster.Combined = 1, 1, 0, true
	}
	o.Live, o.Cluster.RetentionCheck = schedule.LiveOptions{}, firstRetention
	isRetention := func(p string) bool { return p == schedule.KeepForEver }
	o.Properties = slices.DeleteFunc(slices.Clone(o.Properties), isRetention)
	// Transactional ids and some offsets would rightly expire after so long, and the checker could
	// not look for them.
	o.Properties = append(o.Properties, "offsets.retention.check.interval.ms=3600000",
		"transaction.remove.expired.transaction.cleanup.interval.ms=3600000")
	return s
}

// restoreNodes runs the restore on every node. One loses its power meanwhile, and all afterwards.
func (x *restoration) restoreNodes(b *fault.Backup) (wrong string) {
	var all []*cluster.Restore
	for _, n := range x.cluster.Machines {
		restore := n.RestoreBackup(b.Disk)
		defer restore.Release()
		all = append(all, restore)
	}
	for range x.rand.IntN(400 * len(all)) {
		x.world.Step()
	}
	all[x.rand.IntN(len(all))].LosePower()
	for i, restore := range all {
		for !restore.Ended && x.world.Step() {
		}
		if !restore.Ended || restore.Failure != nil {
			return fmt.Sprintf("the restore of %s failed: %v", x.cluster.Machines[i].Name, restore.Failure)
		}
		restore.LosePower()
	}
	return ""
}

// startAndJudge checks the restored cluster when its transactions have ended, and again when
// retention has run.
func (x *restoration) startAndJudge(promised *check.Backup) (wrong string) {
	retention := x.world.Now().Add(firstRetention)
	for _, n := range x.cluster.Machines {
		n.Start()
	}
	for _, from := range []scheduler.Instant{x.world.Now(), retention.Add(firstRetention / 2)} {
		x.world.RunUntil(max(from, x.world.Now()))
		if ailment := x.settle(promised.MayHang()); ailment != "" {
			return fmt.Sprintf("%s after the start of the restored cluster, %s", formTimeout, ailment)
		}
		retentionRan := x.world.Now() >= retention
		if wrong := promised.Judge(x.cluster, x.cluster.NewestImage(), retentionRan); wrong != "" {
			return wrong
		}
	}
	return ""
}

// settle returns what keeps the cluster from being healthy after formTimeout; empty if nothing
// does.
func (x *restoration) settle(mayHang bool) (ailment string) {
	for end := x.world.Now().Add(formTimeout); x.world.Now() < end; {
		x.world.RunUntil(x.world.Now().Add(slice))
		if ailment = x.cluster.Ailment(); ailment == "" && !mayHang {
			ailment = x.cluster.OpenTransaction()
		}
		if ailment == "" {
			break
		}
	}
	return ailment
}

// unobserved is the observer of a cluster whose events no checker follows.
type unobserved struct{}

func (unobserved) Observe(int32, *event.Event) {}
func (unobserved) Note(int32, string, string)  {}
func (unobserved) Crashed(int32, bool)         {}
func (unobserved) Restarted(int32)             {}
func (unobserved) Wiped(int32)                 {}
