package raft

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"pgregory.net/rapid"
)

// complete steps a world until an operation has ended without an error.
func complete(t failer, w *virtual.World, operation func(done func(error))) {
	t.Helper()
	err := errors.New("it does not end")
	ended := false
	operation(func(e error) { err, ended = e, true })
	for !ended && w.Step() {
	}
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func inspect(t failer, w *virtual.World, d disk.Disk) (c *Copy) {
	t.Helper()
	complete(t, w, func(done func(error)) {
		Inspect(d, [16]byte{}, "CONTROLLER", func(found *Copy, err error) { c = found; done(err) })
	})
	return c
}

func forcedFrom(c *Copy, voters ...Voter) *Forced {
	return &Forced{Own: c, Source: c, Epoch: c.Epoch, Voters: voters, Records: [][]byte{[]byte("all")}}
}

// rewind makes the cluster's checks accept a history that continues at end.
func (c *cluster) rewind(end int64) {
	c.committed, c.epochs, c.end = nil, nil, end
	clear(c.states)
	c.mayDiverge = true
}

func (c *cluster) commitMore() {
	before := c.end
	c.await("more records", func() bool { c.append(); return c.end > before+20 })
}

// hasCopy reports whether a directory of CopyDir on d holds these files as they were.
func hasCopy(d *simdisk.Disk, end SnapshotID, files map[string][]byte) bool {
	for name, b := range files {
		if !bytes.Equal(d.PeekDurable(CopyDir(end)+"/"+baseName(name)), b) {
			return false
		}
	}
	return len(files) > 0
}

func segmentsOf(d *simdisk.Disk) map[string][]byte {
	files := map[string][]byte{}
	for _, name := range d.Names() {
		if strings.HasSuffix(name, segmentSuffix) && strings.Count(name, "/") == 1 {
			files[name] = slices.Clone(d.Peek(name))
		}
	}
	return files
}

// Power fails at every turn of a recovery, in every way that is possible there.
func TestEveryCrashStateOfARecoveryHasTheOldLogOrItsCopy(t *testing.T) {
	c := newDynamicCluster(t, 1, 3, 0, true)
	c.awaitCaughtUp()
	for _, m := range c.machines {
		m.stop(true)
	}
	m := c.machines[0]
	old, files := inspect(t, c.world, m.disk), segmentsOf(m.disk)
	at, _ := forcedFrom(old, m.voter()).At()
	states, written := 0, false
	forcedFrom(old, m.voter()).Write(m.disk, 1, func(err error) { written = err == nil })
	for !written && c.world.Step() {
		for image := range m.disk.CrashStates() {
			states++
			w := virtual.New(1)
			d := simdisk.NewFrom(w.Node(0), 1, simdisk.Options{}, image)
			found := inspect(t, w, d)
			if !reflect.DeepEqual(found, old) && (found.End != at || !hasCopy(d, old.End, files)) {
				t.Fatalf("the log ends at %v, and there is no copy of the old one", found.End)
			}
			complete(t, w, func(done func(error)) { forcedFrom(found, m.voter()).Write(d, 1, done) })
			n := openAlone(t, w, d, m.dynamicConfig())
			if n.promised() != at || !n.isOnlyVoter() || n.onProbation() || !hasCopy(d, old.End, files) {
				t.Fatalf("after the repetition: log to %v, voters %v, %+v", n.promised(), n.voters, n.election)
			}
		}
	}
	if !written || states < 20 {
		t.Fatalf("written: %v, %d crash states", written, states)
	}
}

type deafListener struct{}

func (deafListener) OnCommit([]byte, int64)          {}
func (deafListener) OnSnapshot(SnapshotID, [][]byte) {}
func (deafListener) OnLeader(_, _ int32)             {}

func openAlone(t failer, w *virtual.World, d disk.Disk, cfg Config) (n *Node) {
	e := &env.Env{Loop: w.Node(0), Disk: d, Event: event.Discard,
		Rand: func(purpose string) *rand.Rand { return virtual.Rand(1, purpose) }}
	complete(t, w, func(done func(error)) {
		open(e, cfg, nil, deafListener{}, func(opened *Node, err error) { n = opened; done(err) })
	})
	return n
}

// Voter 0 lags and is recovered alone. The old majority returns with longer logs, and learns the
// new epoch while 0 cannot lead it yet.
func TestOldMajorityKeepsACopyAndFollowsARecovery(t *testing.T) {
	for seed := range uint64(10) {
		c := newDynamicCluster(t, seed, 3, 0, true)
		c.awaitCaughtUp()
		survivor := c.machines[0]
		survivor.stop(true)
		c.commitMore()
		c.machines[1].stop(true)
		c.machines[2].stop(true)
		f := forcedFrom(inspect(t, c.world, survivor.disk), survivor.voter())
		complete(t, c.world, func(done func(error)) { f.Write(survivor.disk, 1, done) })
		at, _ := f.At()
		c.rewind(at.EndOffset)
		longer, files := inspect(t, c.world, c.machines[1].disk), segmentsOf(c.machines[1].disk)

		for _, m := range c.machines[1:] {
			heard := electionState{epoch: at.Epoch, leader: none, voted: none}
			state := appendQuorumState(nil, heard, quorum{})
			complete(t, c.world, func(done func(error)) { writeFirst(m.disk, quorumStateName, state, done) })
			m.start(0)
		}
		if c.run(30 * time.Second); c.leader() != nil {
			c.fail("the old majority has elected a leader after the recovery's epoch")
		}
		survivor.start(0)
		c.awaitCaughtUp()
		if !longer.End.IsAhead(f.Source.End) || !hasCopy(c.machines[1].disk, longer.End, files) {
			c.fail("voter 1 has no copy of its log to %v", longer.End)
		}
	}
}

// awaitRefusal starts a node and expects it to stop with its log as it was, on each start.
func (c *cluster) awaitRefusal(m *machine, start func()) {
	files := segmentsOf(m.disk)
	for range 2 {
		m.refused = nil
		start()
		c.await("refusal", func() bool { return m.refused != nil })
		m.stop(false)
		if !errors.Is(m.refused, ErrDiverged) || !reflect.DeepEqual(files, segmentsOf(m.disk)) {
			c.fail("node %d has changed its log, or stopped with %v", m.id, m.refused)
		}
	}
}

// Two disks are formatted as a new cluster while the survivor is down. The new log outgrows the old
// one in the same epoch. Every second survivor has no note of what was committed.
func TestSurvivorDoesNotFollowANewCluster(t *testing.T) {
	for seed := range uint64(20) {
		c := newControllers(t, seed, 3, 3, true)
		c.awaitCaughtUp()
		c.commitMore()
		c.run(2 * time.Second)
		survivor := c.machines[(c.leader().m.id+1)%3]
		survivor.stop(true)
		if seed%2 == 1 {
			survivor.disk.Lose(committedFile)
		}
		others := slices.DeleteFunc(slices.Clone(c.machines),
			func(m *machine) bool { return m == survivor })
		for _, m := range others {
			m.wipe()
		}
		c.rewind(0)
		clear(c.leaders)
		clear(c.votes)
		for _, m := range others {
			complete(t, c.world, func(done func(error)) { WriteFormatted(m.disk, done) })
			m.start(3)
		}
		c.commitMore()
		c.rewind(c.end)
		c.awaitRefusal(survivor, func() { survivor.start(3) })
		others[0].stop(false)
		if !inspect(t, c.world, others[0].disk).HasForkedFrom(inspect(t, c.world, survivor.disk)) {
			c.fail("a recovery would not report that the two logs have diverged")
		}
	}
}

// electLaggingVoter lets voter 0 miss records and a number of elections. Voters 1 and 2 then lose
// their disks, and elect 0. A stopped broker has what 0 lacks.
func (c *cluster) electLaggingVoter(seed uint64, elections int) (broker *machine, start func()) {
	c.addMachine(seed, 3)
	broker = c.machines[3]
	start = func() {
		broker.startWith(Config{NodeID: 3, ClusterID: "test", Voters: c.voters(3)}.withDefaults())
	}
	start()
	c.awaitCaughtUp()
	c.machines[0].stop(true)
	c.commitMore()
	for range elections {
		m := c.awaitLeader().m
		m.stop(false)
		m.start(3)
		c.commitMore()
		c.run(5 * time.Second)
	}
	c.run(time.Second)
	broker.stop(false)
	c.machines[1].wipe()
	c.machines[2].wipe()
	c.rewind(inspect(c.t, c.world, c.machines[0].disk).End.EndOffset)
	for _, m := range c.machines[:3] {
		m.start(3)
	}
	c.commitMore()
	c.commitMore()
	return broker, start
}

// The broker does not know that its records are committed, so it follows the leader.
func TestBrokerCopiesRecordsThatMayBeCommitted(t *testing.T) {
	for seed := range uint64(10) {
		c := newControllers(t, seed, 3, 3, true)
		broker, start := c.electLaggingVoter(seed, int(seed%5))
		broker.disk.Lose(committedFile)
		end, files := inspect(t, c.world, broker.disk).End, segmentsOf(broker.disk)
		c.rewind(c.end)
		start()
		c.await("copy", func() bool { return hasCopy(broker.disk, end, files) })
	}
}

// Voter 1 returns to an old snapshot of its disk, and voter 0 has lagged, so no epochs are skipped.
// Voter 2 has the only copy of some records, and no note that they are committed.
func TestVoterCopiesWhatItTruncatesAfterOthersReturnToOldDisks(t *testing.T) {
	for seed := range uint64(5) {
		c := newControllers(t, seed, 3, 3, true)
		c.awaitCaughtUp()
		c.commitMore()
		c.run(2 * time.Second)
		survivor := c.leader().m
		lagging, restored := c.machines[(survivor.id+1)%3], c.machines[(survivor.id+2)%3]
		lagging.stop(false)
		shared, old := c.end, map[string][]byte{}
		for _, name := range restored.disk.Names() {
			old[name] = slices.Clone(restored.disk.Peek(name))
		}
		c.commitMore()
		survivor.stop(true)
		survivor.disk.Overwrite(committedFile, old[committedFile])
		restored.stop(true)
		for _, name := range restored.disk.Names() {
			if b, found := old[name]; found {
				restored.disk.Overwrite(name, b)
			} else {
				restored.disk.Lose(name)
			}
		}
		want := c.end - shared
		c.rewind(shared)
		lagging.start(3)
		restored.start(3)
		c.commitMore()
		c.rewind(c.end)
		survivor.start(3)
		c.await("copy", func() bool { return recordsInTruncated(survivor.disk) >= want })
		c.awaitCaughtUp()
	}
}

func recordsInTruncated(d *simdisk.Disk) (n int64) {
	for _, name := range d.Names() {
		if !strings.HasPrefix(name, metadataDir+"/truncated/0") {
			continue
		}
		b, rest, err := record.Parse(d.PeekDurable(name))
		for ; err == nil; b, rest, err = record.Parse(rest) {
			n += b.Records()
		}
	}
	return n
}

func TestBrokerKeepsTheLastCopy(t *testing.T) {
	for seed := range uint64(10) {
		c := newControllers(t, seed, 3, 3, true)
		broker, start := c.electLaggingVoter(seed, 0)
		if seed%2 == 1 { // the broker is then offered a snapshot instead of a truncation
			c.leader().snapshot = true
			c.commitMore()
		}
		c.rewind(c.end)
		c.awaitRefusal(broker, start)
	}
}

func TestEmptyVotersBeginAClusterOnlyAsFormatted(t *testing.T) {
	for _, x := range []struct {
		memory memory
		up     int
		elects bool
	}{{formatted, 2, true}, {forgotten, 2, false}, {forgotten, 3, true}, {joining, 3, false}} {
		c := newControllers(t, 1, 3, 0, false)
		for _, m := range c.machines[:x.up] {
			complete(t, c.world, func(done func(error)) { writeMemory(m.disk, x.memory, done) })
			m.start(3)
		}
		if c.run(30 * time.Second); x.elects != (c.leader() != nil) {
			c.fail("%+v: leaders %v", x, c.leaders)
		}
	}
}

// The survivor is up, and slow to stand. Two disks formatted for a new cluster wait for it.
func TestNewClusterDoesNotBeginNextToARunningSurvivor(t *testing.T) {
	for seed := range uint64(10) {
		c := newControllers(t, seed, 3, 3, true)
		c.awaitCaughtUp()
		c.machines[0].stop(false)
		for _, m := range c.machines[1:] {
			m.wipe()
			complete(t, c.world, func(done func(error)) { WriteFormatted(m.disk, done) })
		}
		c.machines[0].startWith(Config{NodeID: 0, ClusterID: "test", Voters: c.voters(3),
			CanBecomeVoter: true, ElectionTimeout: 10 * time.Second}.withDefaults())
		c.run(time.Second)
		c.machines[1].start(3)
		c.machines[2].start(3)
		if c.awaitLeader().m.id != 0 {
			c.fail("an empty voter leads")
		}
	}
}

func TestLineageComesBackFromASnapshot(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := lineage{origin: rapid.Uint64().Draw(t, "origin")}
		for _, n := range rapid.SliceOfN(rapid.Int32Min(0), 0, 9).Draw(t, "forks") {
			want.forks = append(want.forks, fork{SnapshotID{int64(n) << 8, n / 2}, n, int64(n) << 9})
		}
		b := appendSnapshot(nil, SnapshotID{1, 1}, controls{lineage: want}, nil, 0)
		if s, err := readSnapshot(SnapshotID{1, 1}, b, ""); err != nil ||
			!reflect.DeepEqual(s.controls.lineage, want) {
			t.Fatalf("%+v, %v; want %+v", s.controls.lineage, err, want)
		}
	})
}

func FuzzParseLineage(f *testing.F) {
	f.Add(lineage{7, []fork{{epoch: 3}}}.appendTags(make([]byte, 10)))
	f.Fuzz(func(_ *testing.T, b []byte) { parseLineage(b) })
}

func TestVoterTruncatesAlthoughItsCopyOutlastsTheFetchTimeout(t *testing.T) {
	for seed := range uint64(3) {
		c := newControllers(t, seed, 3, 3, true)
		c.awaitCaughtUp()
		old := c.leader()
		c.cutOff(old.m.id)
		c.append()
		c.await("successor", func() bool { return c.leader() != nil && c.leader() != old })
		c.commitMore()
		old.m.disk.SetSlow(500)
		c.heal()
		c.await("truncation", func() bool { return old.next == c.end })
		if recordsInTruncated(old.m.disk) == 0 {
			t.Errorf("seed %d: the voter has no copy", seed)
		}
	}
}

// The disk has room for the leader's records only if the voter truncates its own.
func TestVoterTruncatesAlthoughItsDiskHasNoRoomForTheCopy(t *testing.T) {
	for seed := range uint64(3) {
		c := newControllers(t, seed, 3, 0, true)
		c.isPatient = true
		for _, m := range c.machines {
			m.start(3)
		}
		c.awaitCaughtUp()
		old := c.leader()
		c.cutOff(old.m.id)
		for range 100 {
			c.append()
			c.run(time.Millisecond)
		}
		c.await("successor", func() bool { return c.leader() != nil && c.leader() != old })
		c.commitMore()
		old.m.disk.SetCapacity(old.m.disk.Used() + 500)
		c.heal()
		c.await("truncation", func() bool { return old.next == c.end })
		isCopy := func(name string) bool { return strings.Contains(name, "/truncated/") }
		isReport := func(line string) bool { return strings.Contains(line, "metadata-set-aside") }
		if slices.ContainsFunc(old.m.disk.Names(), isCopy) || !slices.ContainsFunc(c.trace, isReport) {
			c.fail("a part of the copy is left, or no event reports the truncation")
		}
	}
}
