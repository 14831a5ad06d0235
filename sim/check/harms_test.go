package check

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// damage begins a damaged file in a node's log of a partition.
func (f *fake) damage(node int32, p event.Partition) *harm.Harm {
	return f.s.model.Harms.Begin(harm.Harm{Kind: harm.DamagedFile, Place: harm.Log(node, p)})
}

func TestOnlyAHarmSinceAVoteWaivesIt(t *testing.T) {
	vote := func(f *fake) {
		f.emit(3, event.Event{Kind: event.RaftVoted, Partition: meta, Peer: 2, Epoch: 2})
	}
	for _, c := range []struct {
		name     string
		do       func(f *fake)
		isWaived bool
	}{
		{"wiped after", func(f *fake) { vote(f); f.s.Wiped(3, f.now) }, true},
		{"unmounted after", func(f *fake) { vote(f); f.s.Unmounted(3, every, f.now) }, true},
		{"damaged meanwhile", func(f *fake) { f.damage(3, meta); vote(f) }, true},
		{"wiped before", func(f *fake) { f.s.Wiped(3, f.now); vote(f) }, false},
		{"no vote", func(f *fake) { f.damage(3, meta) }, false},
		{"another log", func(f *fake) { vote(f); f.damage(3, orders) }, false},
		{"another voter", func(f *fake) { vote(f); f.s.Unmounted(1, every, f.now) }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := quorumOf(t)
			f.votes = false
			f.vote(2, 2, 2)
			c.do(f)
			if f.raft(2, "leader", 2); c.isWaived {
				f.silent()
			} else {
				f.fires("I10", "P4", "only 1 of 3 voters have fsynced their votes")
			}
		})
	}
}

func TestDamagedVoterCountsOnlyForRecordsThatItHas(t *testing.T) {
	for _, damaged := range []int32{2, 3} {
		f := quorumOf(t)
		f.metadata(write(1, 2, "c"), 1, 2)
		f.synced[2] = map[string][]byte{}
		f.damage(damaged, meta)
		if f.raftCommit(3, 1); damaged == 2 {
			f.silent()
		} else {
			f.fires("I10", "P4", "which only 1 of 3 voters have fsynced")
		}
	}
}

func TestOnlyAHarmOfItsLogWaivesACorruptSegment(t *testing.T) {
	suspect := func(f *derivedFake) { f.log.segment.MayBeCorrupt = true; f.log.segment.Size++ }
	tear := func(f *derivedFake) {
		name := fmt.Sprintf("%s/%020d.log", orders, 0)
		f.disks[1][name] = append(f.disks[1][name], 0)
	}
	own := harm.Log(1, orders)
	for _, corrupt := range []func(*derivedFake){suspect, tear} {
		for _, place := range []harm.Place{own, harm.Log(2, orders), harm.Log(1, meta)} {
			f := newDerivedFake(t, write(0, 0, "m"))
			f.s.model.Harms.Begin(harm.Harm{Kind: harm.Corrupt, Place: place})
			corrupt(f)
			if f.tell(truncation); place == own {
				f.silent()
			} else {
				f.fires("I25", "P3", "has size")
			}
		}
	}
}

func TestDamagedFileWaivesOnlyWhatDependsOnIt(t *testing.T) {
	log := harm.Log(1, orders)
	first, seventh := log.Dir+"00000000000000000000", log.Dir+"00000000000000000007"
	for i, c := range []struct {
		kind            harm.Kind
		place           harm.Place
		file            string
		lasts, isWaived bool
	}{
		{harm.DamagedFile, log.Offsets(7, 8), seventh + ".index", true, true},
		{harm.DamagedFile, log.Offsets(7, 8), seventh + ".index", false, false},
		{harm.DamagedFile, log.Offsets(0, 1), first + ".index", false, true},
		{harm.DamagedFile, log.Offsets(0, 1), "1:" + first + ".timeindex", false, true},
		{harm.DamagedFile, log, first + ".log", false, false},
		{harm.DamagedFile, log, first + ".snapshot", false, false},
		{harm.DamagedFile, harm.Dir(1, "other-0/"), "", true, false},
		{harm.DamagedShared, harm.Node(1), "", true, true},
		{harm.DamagedShared, harm.Node(1), "", false, false},
	} {
		f := newDerivedFake(t, write(0, 0, "m"))
		m := f.s.model
		if h := m.Harms.Begin(harm.Harm{Kind: c.kind, Place: c.place, File: c.file}); !c.lasts {
			m.Harms.End(h)
		}
		f.log.segment.Size++
		if f.tell(truncation); (len(f.s.found) == 0) != c.isWaived {
			t.Errorf("case %d: I25 has found %v", i, f.s.found)
		}
		isSpared := m.Replica(m.Node(1), m.Intern(orders)).IsSpared(f.s.ledger, judge.I13)
		if isSpared != (c.lasts && c.isWaived) {
			t.Errorf("case %d: spared: %t", i, isSpared)
		}
	}
}

func TestOnlyADamagedSegmentWaivesAWrongEpochBelowTheLogStart(t *testing.T) {
	const segment = "00000000000000000000"
	for _, c := range []struct {
		node     int32
		file     string
		isWaived bool
	}{
		{2, segment + ".log", true},
		{3, segment + ".log", false},
		{2, segment + ".index", false},
		{2, storage.EpochFile, false},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			f := cluster(t, safe)
			f.elect(2, 1, 1, 2, 3)
			f.append(write(1, 3, "m3"), 2)
			h := f.damage(c.node, orders)
			h.File = h.Dir + c.file
			f.s.model.Harms.End(h)
			log := f.logs[2][orders]
			log.start, log.hw = 3, 3
			log.epochs = []storage.EpochEntry{{Epoch: -7, Start: 0}, {Epoch: 1, Start: 3}}
			f.s.Deleted(orders, 3)
			f.emit(2, event.Event{Kind: event.LogStartMoved, Partition: orders, Offset: 3})
			if c.isWaived {
				f.silent()
			} else {
				f.fires("I4", "P3", "has epoch -7 before the log start")
			}
		})
	}
}
