package check

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/sim/internal/logmodel"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

func TestLocalRetentionNeedsAFinishedCopy(t *testing.T) {
	for name, copySecond := range map[string]func(x *tieredFake, u *upload){
		"no copy": func(*tieredFake, *upload) {},
		"unfinished": func(x *tieredFake, u *upload) {
			x.record(u, remotelog.CopyStarted)
			x.put(u)
		},
		"record not committed": func(x *tieredFake, u *upload) {
			x.record(u, remotelog.CopyStarted)
			x.put(u)
			x.write(u, remotelog.CopyFinished)
		},
		"finished after its deletion began": func(x *tieredFake, u *upload) {
			x.record(u, remotelog.CopyStarted)
			x.put(u)
			x.record(u, remotelog.DeleteStarted, remotelog.CopyFinished)
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := sixRecords(t)
			x.copy(0, 2)
			copySecond(x, x.prepare(2, 4))
			x.keepLocally(2, 2, 4)
			x.silent()
			x.keepLocally(2, 4)
			x.fires("I39", "P13", "record orders-2@2", "not on the disk of broker 2")
		})
	}
}

func TestCopyOfAnotherLineageDoesNotCount(t *testing.T) { // KAFKA-15241
	x := sixRecords(t)
	x.copy(0, 2)
	x.emit(3, event.Event{Kind: event.BecameLeader, Partition: orders, Epoch: 1})
	x.s.found = nil // as after an unclean election
	x.append(at(1, 0, 10), 3)
	x.append(at(1, 1, 20), 3)
	x.emit(3, event.Event{Kind: event.LocalStartMoved, Partition: orders, Offset: 2})
	x.fires("I39", "P13", "record orders-2@0", "not on the disk of broker 3")
}

func TestStaleLocalStartFires(t *testing.T) { // KAFKA-15695
	x, _, _ := offloaded(t)
	x.logs[2][orders].local = 2
	x.emit(2, event.Event{Kind: event.LocalStartMoved, Partition: orders, Offset: 4})
	x.fires("I39", "P13", "has the local start offset 2", "on disk begin at 4")
}

func TestRestartKeepsTheRemotePartOfALog(t *testing.T) {
	x, _, _ := offloaded(t)
	x.reopen(2, 0)
	x.silent()
	if found := x.s.AtEnd(x.now); len(found) > 0 {
		t.Fatal(found)
	}
	x.logs[2][orders].epochs = []storage.EpochEntry{{Start: 4}}
	x.reopen(2, 0)
	x.fires("I4", "P3", "lacks the entry for epoch 0 at offset 0")
}

func TestReopenedLeaderCommitsItsRemoteRecordsAgain(t *testing.T) {
	x, _, _ := offloaded(t)
	p := x.s.model.Intern(orders)
	x.s.model.ForgetCommitted(p, 2, 1) // as in an unclean election
	x.reopen(2, 0)
	r := x.s.model.Find(2, p)
	r.Role, r.Epoch = logmodel.Leading, 2
	x.emit(2, event.Event{Kind: event.HighWatermark, Partition: orders, Epoch: 2, Offset: 6})
	if len(p.Committed.Batches) != 6 {
		t.Fatalf("the committed batches are %v", p.Committed.Batches)
	}
}

func TestRestartMayNotMakeTheLocalStartTheLogStart(t *testing.T) { // KAFKA-15351
	x, _, _ := offloaded(t)
	x.reopen(2, 4)
	x.fires("I39", "P13", "on broker 2 starts at 4", "opened the log")
}

func TestRetentionCountsTheBytesOfBothTiersOnce(t *testing.T) { // KAFKA-20732
	size := len(at(0, 0, 10))
	x := sixRecords(t, "retention.bytes", fmt.Sprint(4*size))
	x.copy(0, 2)
	x.copy(2, 4)
	x.keepLocally(1, 2, 4)
	x.started(1, 2)
	x.silent()
	x.started(1, 4)
	x.fires("I14", "P1", "record orders-2@3", "was deleted by broker 1")
}

func TestDisablingMovesTheLogStartToTheLocalStart(t *testing.T) {
	x, first, second := offloaded(t)
	x.configure("remote.storage.enable", "false")
	x.started(1, 4)
	x.remove(first)
	x.remove(second)
	x.reopen(2, 4)
	x.silent()
	x.started(1, 5)
	x.fires("I14", "P1", "record orders-2@4")
}

func TestRestoredFollowerIsComparedWithTheWholeLog(t *testing.T) {
	whole := []storage.EpochEntry{{}}
	x, _, _ := offloaded(t)
	x.restore(4, whole)
	x.append(x.batches[4], 3)
	x.commit(0, 5, 3)
	x.silent()

	x, _, _ = offloaded(t)
	x.restore(4, nil)
	x.fires("I4", "P3", "on broker 3 lacks the entry for epoch 0 at offset 0")

	x, _, _ = offloaded(t)
	x.s.Deleted(orders, 4)
	x.restore(4, nil) // with an outdated log start offset
	x.silent()

	x, _, _ = offloaded(t)
	x.restore(5, whole)
	x.fires("I39", "P13", "record orders-2@4", "continued after a remote segment")

	x, _, _ = offloaded(t)
	x.restore(7, whole)
	x.fires("I39", "P13", "no batch of that epoch ends there")

	x = abortedAtThree(t)
	x.finish(x.withOpenTransaction())
	x.restore(2, whole)
	x.fires("I8", "P5", "broker 3 has state for 0 of the 1 producers")
	x.fires("I7", "P6", "on broker 3 is 2, though a transaction is open from offset 1")
}

func TestLostRemoteMetadataExemptsItsPartitions(t *testing.T) {
	x, _, _ := offloaded(t)
	if x.s.HasLostRemoteMetadata() {
		t.Fatal("no record is lost")
	}
	x.s.model.ForgetCommitted(x.s.model.Intern(remoteMetadata), 1, 1)
	x.started(1, 4)
	x.silent()
	if !x.s.HasLostRemoteMetadata() {
		t.Fatal("three records are lost")
	}
}
