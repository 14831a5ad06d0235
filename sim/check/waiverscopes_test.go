package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// Each test shows a waiver in force, and the check in force again after the waiver's end.

// copyingFrom is copying for transactions that begin at 10, 20 and so on. With isFirstLate, an
// earlier transaction of the group may have been changed by a late request.
func copyingFrom(h *numbered, isFirstLate bool, committed ...bool) {
	h.AddCopiers("g0", offsetsHome, []int{0}, 1, 2)
	produced(h, 0, 1, 0)
	h.Read(0, 0, 0, 0, 0, 0, 3)
	if isFirstLate {
		h.End(h.BeginAs(1, true, 4), false, true, 5)
	}
	for i, commit := range committed {
		began := scheduler.Instant(10 * (i + 1))
		id := h.BeginAs(1, false, began)
		h.Consumed(id, 0, 0, 0)
		produced(h, 1, 1, int64(1+i))
		h.CopiedAt(id, 1, 0, int64(i), 0, 0, 0, 0)
		h.End(id, commit, !commit, began+1)
	}
}

func TestDoubtfulOffsetExcusesOnlyTheCopiesThatItRewinds(t *testing.T) {
	const twice = "was copied twice"
	for name, c := range map[string]struct {
		partition int
		offset    int64
		at        scheduler.Instant
		want      string
	}{
		"between the copies": {0, 0, 15, ""},
		"before both copies": {0, 0, 5, twice},
		"after the record":   {0, 1, 15, twice},
		"another partition":  {1, 0, 15, twice},
	} {
		t.Run(name, func(t *testing.T) {
			misled, loose := clients(-1), clients(-1)
			copyingFrom(misled, false, true, true)
			misled.Resumed("g0", c.partition, c.offset, "m", false, c.at)
			wants(t, foundBy("P6", misled.History), c.want)

			copyingFrom(loose, false, true, true)
			loose.CommittedLoosely(0, "g0", c.partition, "m")
			loose.Resumed("g0", c.partition, c.offset, "m", true, c.at)
			wants(t, foundBy("P6", loose.History), c.want)
		})
	}
}

func TestLooseCommitExcusesAMissingCopyOnlyIfAMemberResumedFromIt(t *testing.T) {
	for metadata, want := range map[string]string{"loose": "", "other": "was not copied"} {
		h := clients(-1)
		copyingFrom(h, false, false)
		h.CommittedLoosely(0, "g0", 0, "loose")
		h.Resumed("g0", 0, 1, metadata, true, 15)
		wants(t, foundBy("P6", h.History), want)
	}
}

func TestLateRequestDoesNotExcuseLaterCopies(t *testing.T) {
	h := clients(-1)
	copyingFrom(h, true, true, true)
	wants(t, foundBy("P6", h.History), "was copied twice")
}

func TestLostOffsetsDoNotExcuseLaterCopies(t *testing.T) {
	for lostAt, want := range map[scheduler.Instant]string{15: "", 5: "was copied twice"} {
		f := cluster(t, safe)
		f.s.model.Now = lostAt
		f.s.model.ForgetCommitted(f.s.model.Intern(offsetsHome), 0, 1)
		h := clientsOf(f.s, -1)
		copyingFrom(h, false, true, true)
		wants(t, foundBy("P6", h.History), want)
	}
}

func TestLostOffsetsDoNotExcuseLaterCommits(t *testing.T) {
	l := newInternalLog(t, offsetsHome.Topic)
	g := NewGroups(l.s, []event.Partition{orders})
	g.Add("g0", l.id, GroupKind{})
	l.write(offsetOf(orders, 1, "m"))
	l.failOver(0)
	wants(t, g.Answered(0, g.Sent(0, 0, 5, 1, "a", 1, l.now+1), Acknowledged, l.now+2), "")
	wants(t, g.Fetched(0, 0, -1, "", true, l.now+3, l.now+4), "fetched nothing of orders-2")
}

func TestLostDecisionsExcuseOnlyTheEpochsThatExisted(t *testing.T) {
	for name, c := range map[string]struct {
		epoch    int16
		isShared bool
		fires    bool
	}{
		"lost epoch":   {5, false, false},
		"next epoch":   {6, false, true},
		"shared epoch": {6, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			x := newTransacted(t)
			x.coordinate()
			x.decide(0, 5, logmodel.TxnEmpty)
			x.loseFrom(transactionState, 0)
			if c.isShared {
				x.h.Initialized(1, 70, c.epoch, x.now)
			}
			id := x.h.BeginAs(0, false, x.now)
			x.h.BeganIn(id, 70, c.epoch)
			x.write(0)
			x.h.End(id, false, true, x.now)
			x.mark(0, true)
			x.stable(none)
			if c.fires {
				x.fires("I9", "P6", "is committed by the marker")
			} else {
				x.silent()
			}
		})
	}
}

func TestLostDecisionsDoNotExcuseTheStatesOfLaterEpochs(t *testing.T) {
	x := newTransacted(t)
	x.coordinate()
	x.decide(0, 5, logmodel.TxnOngoing)
	x.loseFrom(transactionState, 0)
	x.decide(1, 6, logmodel.TxnEmpty) // cannot follow Ongoing
	x.silent()
	x.decide(2, 6, logmodel.TxnCompleteCommit)
	x.fires("I9", "P6", "went from Empty to CompleteCommit")
}

func TestMissedTombstoneOfAnOffsetIsExcusedUntilItsNextCommit(t *testing.T) {
	l := newInternalLog(t, offsetsHome.Topic)
	stale := offsetOf(orders, 7, "m")
	l.write(stale)
	l.write(deleted(stale))
	l.failOver(2)
	l.dump = []coordinator.Replayed{{Record: stale, ProducerID: -1}}
	l.now += 1e6
	l.send(event.LogStartMoved, 0) // the log is shortened while the coordinator loads
	l.send(event.CoordinatorLoaded, l.end())
	l.response(l.leader).Offset(orders, 7, "m")
	l.reports("")
	l.write(offsetOf(orders, 8, "n"))
	l.response(l.leader).Offset(orders, 7, "m")
	l.reports("which a committed record had replaced")
}

func TestEpochIsUsedAgainOnlyAcrossAChangeOfProtocol(t *testing.T) {
	l := newInternalLog(t, offsetsHome.Topic)
	g := NewGroups(l.s, []event.Partition{orders})
	g.Add("g0", l.id, GroupKind{Native: true, Mixed: true})
	l.write(classicOf(1))
	wants(t, g.Owns(0, 1, "a", []int{0}, l.now, l.now+1), "")
	l.write(deleted(classicOf(0)), groupEpoch(1))
	wants(t, g.Owns(0, 1, "b", []int{0}, l.now+1, l.now+2), "")
	wants(t, g.Owns(0, 1, "c", []int{0}, l.now+3, l.now+4), "has two owners in epoch 1")
}
