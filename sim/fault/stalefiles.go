package fault

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/stale"
	"github.com/lockstep/lockstep/sim/schedule"
)

// keepHistory has all disks keep their history if a fault needs it. A control does, because a
// search lists the damages from it.
func (c *Chaos) keepHistory(f *schedule.Fault) {
	if f.Damage != schedule.NoDamage && !slices.Contains(schedule.StaleDamages, f.Damage) {
		return
	}
	for _, n := range c.cluster.Machines {
		for _, d := range n.Disks() {
			d.KeepHistory()
		}
	}
}

// makeStale applies a damage from the history of the disks. Each changed file is a harm of its own.
func (d *fileDamage) makeStale() {
	f, past := d.strike.Fault, d.strike.Past
	x := stale.Damage{Kind: f.Damage, File: f.File, Size: f.Size}
	if x.File == "" {
		x = past.Draw(x, d.stream("file"))
	}
	changes := past.Changes(x)
	if !d.mayRevertMetadata() {
		changes = slices.DeleteFunc(changes, isOfQuorum)
	}
	if len(changes) == 0 {
		d.strike.did = func() bool { return false }
		return
	}
	if err := stale.Apply(changes); err != nil {
		panic(cluster.HarnessError(err.Error()))
	}
	d.Note(d.node.ID, "file-damaged", fmt.Sprintf("%s: %s", x.File, x.Kind))
	for _, c := range changes {
		dir := path.Dir(c.Path)
		place := harm.Dir(d.node.ID, dir+"/")
		d.beginHarm(place, c.Name)
		if c.Content != nil && strings.Contains(path.Base(c.Path), ".log") { // also as a .swap file
			d.harms.Add(harm.Harm{Kind: harm.Reverted, Place: place, File: c.Name})
		}
		if dir == "." || dir == raft.MetadataDir || strings.HasPrefix(dir, storage.JournalDir) {
			d.beginSharedHarm(c.Name)
		}
	}
}

// mayRevertMetadata reports whether an earlier metadata log on the node loses no committed record.
// Such a copy can look like the files after a crash, so all other voters must have equal logs.
func (d *fileDamage) mayRevertMetadata() bool {
	voters := d.cluster.QuorumVoters()
	if !slices.Contains(voters, d.node.ID) {
		return true
	}
	var ends []int64
	for _, n := range d.cluster.Machines {
		if n == d.node || !slices.Contains(voters, n.ID) {
			continue
		}
		if !n.IsServing() {
			return false
		}
		ends = append(ends, n.Broker.Raft().Log().LogEndOffset())
	}
	return len(slices.Compact(ends)) <= 1
}

func isOfQuorum(c stale.Change) bool {
	return strings.HasPrefix(c.Path, raft.MetadataDir+"/") || c.Path == raft.CommittedFile
}
