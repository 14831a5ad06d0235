package check

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/checkers/quorum"
)

// disaster is a quorum whose voters 1 and 2 hold two committed records. Voter 3 holds the first.
type disaster struct {
	*fake
	m *MetadataCopies
}

const metadataSegment = "__cluster_metadata-0/00000000000000000000.log"

func newDisaster(t *testing.T) *disaster {
	f := newFake(t, safe)
	f.votes = true
	for _, id := range f.Nodes() {
		f.logs[id][meta] = &fakeLog{}
		f.emit(id, event.Event{Kind: event.Recovered, Partition: meta, Epoch: -1})
	}
	f.raft(1, "leader", 1)
	f.metadata(feature(0, "a"), 1, 2, 3)
	f.metadata(feature(1, "b"), 1, 2)
	f.raftCommit(2, 1, 2)
	f.silent()
	return &disaster{f, NewMetadataCopies(f.s, func(node int32) (all [][]byte) {
		for _, name := range f.Files(node, [16]byte{}, "") {
			all = append(all, f.disks[node][name])
		}
		return all
	})}
}

// feature is a batch of epoch 1 that finalizes a feature.
func feature(offset int64, name string) record.Batch {
	r := &metadata.FeatureLevelRecord{Name: name, FeatureLevel: 1}
	return produce(1, offset, -1, -1, -1, metadata.Marshal(nil, r, metadata.DefaultVersion))
}

func (d *disaster) wipe(nodes ...int32) {
	for _, id := range nodes {
		d.s.Crashed(id, true, d.now)
		d.disks[id] = map[string][]byte{}
		d.s.Wiped(id, d.now)
		d.m.DiskLost(id)
	}
}

// electAfterLoss takes the disks of some voters, and then has one voter elected.
func (d *disaster) electAfterLoss(leader int32, newCluster bool, lost ...int32) {
	d.wipe(lost...)
	d.m.MajorityLost(newCluster, d.now)
	e := event.Event{Kind: event.RaftBecame, Partition: meta, Peer: leader, Epoch: 2, Note: "leader"}
	d.m.Observe(&Observation{T: d.now, Node: leader, Event: &e})
}

// recoverOn replaces the log of a node by a snapshot with some features.
func (d *disaster) recoverOn(node, source int32, keepsCopy bool, features ...string) {
	d.m.Recovering(node, source, 1, d.now)
	files := map[string][]byte{}
	if keepsCopy {
		files["copy"] = d.disks[node][metadataSegment]
	}
	name := fmt.Sprintf("%s/%020d-%010d.checkpoint", meta, 1000, 10)
	for i, f := range features {
		files[name] = append(files[name], feature(int64(10+i), f)...)
	}
	d.disks[node] = files
	d.m.Recovered(node, d.now)
}

// evictWhilePlanning takes the second record from node 2 while recover makes its plan. end is where
// the command reports that the copy ends.
func (d *disaster) evictWhilePlanning(end int64) {
	quorum.Planning(d.m, d.now)
	d.disks[2][metadataSegment] = feature(0, "a")
	quorum.Planned(d.m, quorum.ReportedCopy{Node: 2, End: end})
}

func (d *disaster) end() {
	found := d.s.found
	d.s.found = append(found, d.m.AtEnd(d.now)...)
}

func TestDestroyedMetadataFires(t *testing.T) {
	for _, c := range []struct {
		name, words string
		do          func(d *disaster)
	}{
		{"empty voters outvote the survivor", "node 3 leads the quorum without the committed record __cluster_metadata-0@0, which the disk of voter 1 holds",
			func(d *disaster) { d.electAfterLoss(3, false, 2, 3) }},
		{"the survivor follows a new cluster", "node 1 held the committed record __cluster_metadata-0@1, and has neither", func(d *disaster) {
			d.electAfterLoss(3, true, 2, 3)
			d.disks[1][metadataSegment] = feature(0, "a")
		}},
		{"the final logs lack a record", "no metadata log has the committed record __cluster_metadata-0@1", func(d *disaster) {
			d.wipe(2)
			d.disks[1][metadataSegment] = feature(0, "a")
		}},
		{"recover takes the shorter log", "chose the metadata of node 3, which lacks the committed record __cluster_metadata-0@1",
			func(d *disaster) { d.recoverOn(3, 3, true, "a") }},
		{"recover drops a record", "wrote metadata without feature b=1", func(d *disaster) { d.recoverOn(3, 2, true, "a") }},
		{"an interrupted recover drops an fsynced record", "wrote metadata without feature b=1",
			func(d *disaster) {
				d.wipe(1)
				d.m.Recovering(2, 2, 1, d.now)
				d.disks[2][metadataSegment] = feature(0, "a")
				d.recoverOn(2, 2, true, "a")
			}},
		{"recover drops a record that it read before an eviction", "without feature b=1",
			func(d *disaster) { d.evictWhilePlanning(2); d.recoverOn(3, 2, true, "a") }},
		{"recover takes a log that an eviction shortened", "which lacks the committed record",
			func(d *disaster) { d.evictWhilePlanning(1); d.recoverOn(3, 2, true, "a") }},
		{"recover keeps no copy", "node 3 held the committed record __cluster_metadata-0@0, and has neither",
			func(d *disaster) { d.recoverOn(3, 2, false, "a", "b") }},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDisaster(t)
			c.do(d)
			d.end()
			d.fires("I22", "P12", c.words)
		})
	}
}

func TestRecoverMayChooseACopyThatShrinksAfterItWasRead(t *testing.T) {
	d := newDisaster(t)
	d.evictWhilePlanning(2)
	d.recoverOn(3, 2, true, "a", "b")
	d.end()
	d.silent()
}

func TestMetadataThatNoDiskHeldMayBeLost(t *testing.T) {
	for excuse, do := range map[Excuse]func(d *disaster){
		MetadataForked: func(d *disaster) { d.electAfterLoss(3, false, 1, 2) },
		DisksLost:      func(d *disaster) { d.wipe(1, 2); d.recoverOn(3, 3, true, "a") },
		NoExcuse:       func(d *disaster) { d.wipe(1); d.recoverOn(3, 2, true, "a", "b") },
	} {
		d := newDisaster(t)
		do(d)
		d.end()
		d.silent()
		var want [NumExcuses]bool
		want[excuse] = excuse != NoExcuse
		if d.s.Excuses().Taken != want {
			t.Errorf("want only the excuse %q, got %v", excuse, d.s.Excuses().Taken)
		}
	}
}
