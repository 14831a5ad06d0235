package tier

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// The rig's image ends at offset 100, and has its broker 1 since offset 1.
var (
	otherProcess = remotelog.Claimant{Broker: 1, Incarnation: [16]byte{9}}
	otherBroker  = remotelog.Claimant{Broker: 2, Incarnation: [16]byte{9}}
)

func (r *rig) writeClaim(who remotelog.Claimant, c remotelog.Claim) (key string) {
	key = who.Key(r.m.claims.prefix())
	r.bucket.SetObject(key, c.Marshal())
	return key
}

// runBeside runs for some intervals, in each of which another process renews its claim.
func (r *rig) runBeside(who remotelog.Claimant, intervals int64, offset func(int64) int64) {
	for i := range intervals {
		r.writeClaim(who, remotelog.Claim{Offset: offset(i), Renewal: i + 1})
		r.Run(interval)
	}
}

func (r *rig) awaitClaims() { r.Run(r.m.claims.wait() + 2*r.m.claims.interval()) }

func (r *rig) expectShared(want bool) {
	r.Helper()
	isReport := func(e event.Event) bool { return e.Kind == event.RemoteStoreShared }
	if r.m.Measure().StoreShared != want || slices.ContainsFunc(r.Events, isReport) != want {
		r.Fatalf("the store is reported as shared: %t, want %t", !want, want)
	}
}

func TestContradictingClaimStopsEveryDeletionUntilItIsDeleted(t *testing.T) {
	for name, doom := range map[string]func(*rig){
		"records": func(r *rig) { r.deleteRecords(10) },
		"topic":   func(r *rig) { r.Apply(&metadata.RemoveTopicRecord{TopicID: topicID}) },
		"tiering": func(r *rig) {
			r.logConfig.Tiered, r.topic.DeleteOnDisable = false, true
			r.reconfigure()
		},
	} {
		for _, offset := range []int64{2, 100, 101} {
			r := filled(t, 1)
			key := r.writeClaim(otherProcess, remotelog.Claim{Offset: offset, Renewal: 1})
			r.Run(2 * interval)
			doom(r)
			if r.Run(time.Minute); r.bucket.Stats().Deletes > 0 {
				t.Fatalf("%s, claim at %d: objects are deleted", name, offset)
			}
			r.expectShared(true)
			r.bucket.RemoveObject(key)
			r.awaitClaims()
			r.Run(2 * r.m.grace())
			if r.expectOnlyMarker(); r.m.Measure().StoreShared {
				t.Errorf("%s: the report does not end", name)
			}
		}
	}
}

func TestChangingClaimStopsDeletionsWhileItChanges(t *testing.T) {
	r := filled(t, 1)
	r.restart()
	r.deleteRecords(10)
	r.runBeside(otherProcess, 20, func(int64) int64 { return 1 })
	r.expect(10, 10, 0)
	r.expectShared(true)
	r.awaitClaims()
	r.expect(10, 10)
}

func TestClaimOfAFencedBrokerCountsIfItsOffsetAdvances(t *testing.T) {
	for step, stored := range map[int64][]int64{0: nil, 1: {0}} {
		r := filled(t, 1)
		r.Apply(&metadata.RegisterBrokerRecord{
			BrokerID: 2, BrokerEpoch: 2, IncarnationID: otherBroker.Incarnation, Fenced: true,
		})
		r.restart()
		r.deleteRecords(10)
		r.runBeside(otherBroker, 20, func(i int64) int64 { return 50 + step*i })
		r.expect(10, 10, stored...)
		r.expectShared(step > 0)
	}
}

// The rounds are shorter than the heartbeat interval and the session.
func TestCopyWithoutTheRunningBrokersNoticesAQuietOriginal(t *testing.T) {
	absent := remotelog.Claimant{Broker: 3, Incarnation: [16]byte{9}}
	for _, isOriginal := range []bool{true, false} {
		r := filled(t, 1)
		register := func(isFenced bool) {
			r.Apply(&metadata.RegisterBrokerRecord{
				BrokerID: 3, BrokerEpoch: 2, IncarnationID: absent.Incarnation, Fenced: isFenced,
			})
			r.m.Apply(r.Image, &metadata.Delta{})
		}
		r.restart()
		register(false)
		r.deleteRecords(10)
		for i := range int64(60) {
			claim := remotelog.Claim{Offset: 50, Renewal: i + 1}
			if isOriginal { // else it is a broker of this cluster that is cut off
				claim.Heartbeats = i / 5
			}
			if r.writeClaim(absent, claim); i == 20 {
				register(true)
			}
			r.Run(interval)
		}
		if r.expectShared(isOriginal); (len(r.logKeys()) > 0) != isOriginal {
			t.Errorf("original %t: the store has %q", isOriginal, r.logKeys())
		}
	}
}

func TestClaimCountsTheHeartbeats(t *testing.T) {
	r := filled(t, 1)
	content, _ := r.bucket.Object(r.m.claims.own().Key(r.m.claims.prefix()))
	if claim, ok := remotelog.ParseClaim(content); !ok || claim.Heartbeats != 7 {
		t.Errorf("the claim is %q", content)
	}
}

func TestClaimOfAnEndedProcessIsRemovedWithoutAReport(t *testing.T) {
	for name, prepare := range map[string]func(*rig) string{
		"restart": func(r *rig) string {
			return r.writeClaim(otherProcess, remotelog.Claim{Offset: 1, Renewal: 7})
		},
		"unregistered broker": func(r *rig) string {
			return r.writeClaim(otherBroker, remotelog.Claim{Offset: 100, Renewal: 7})
		},
		"recovered quorum": func(r *rig) string {
			r.Image.SetOffset(200+raft.RecoveryOffsets, 2)
			return r.writeClaim(otherProcess, remotelog.Claim{Offset: 150, Renewal: 7})
		},
		"corrupt": func(r *rig) string {
			key := r.writeClaim(otherProcess, remotelog.Claim{Offset: 50, Renewal: 7})
			r.bucket.Spoil(key, simstore.Corrupt)
			return key
		},
	} {
		r := filled(t, 1)
		key := prepare(r)
		r.Run(2 * interval)
		r.deleteRecords(10)
		r.awaitClaims()
		r.expect(10, 10)
		r.expectShared(false)
		if _, ok := r.bucket.Object(key); ok {
			t.Errorf("%s: the claim stays", name)
		}
	}
}

func TestWaitIsThatOfTheSlowerCluster(t *testing.T) {
	r := filled(t, 1)
	r.writeClaim(otherProcess, remotelog.Claim{Offset: 1, Renewal: 1, WaitMs: 20_000})
	r.Run(2 * interval)
	r.deleteRecords(10)
	r.Run(17 * interval)
	r.expect(10, 10, 0)
	r.awaitClaims()
	r.expect(10, 10)
}

func TestWaitBeginsAgainAfterAStartAnOutageOrTheLossOfTheClaims(t *testing.T) {
	for name, disturb := range map[string]func(*rig){
		"start": func(r *rig) { r.restart() },
		"outage": func(r *rig) {
			r.restart()
			r.Run(2 * interval)
			down := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject})
			r.Run(time.Minute)
			down.Heal()
		},
		"loss": func(r *rig) {
			r.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpPut})
			r.Run(interval)
			r.bucket.RemoveObject(r.m.claims.own().Key(r.m.claims.prefix()))
			r.Run(interval + interval/10)
		},
	} {
		r := filled(t, 1)
		r.awaitClaims()
		disturb(r)
		r.deleteRecords(10)
		if r.Run(3 * interval / 2); len(r.logKeys()) == 0 {
			t.Errorf("%s: the broker does not wait", name)
		}
		r.awaitClaims()
		r.expect(10, 10)
	}
}

func TestBrokerThatCannotListTheClaimsDeletesNothingAndReportsTheStore(t *testing.T) {
	r := filled(t, 1)
	r.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpList})
	r.Run(time.Minute)
	r.deleteRecords(10)
	r.settle()
	r.expect(10, 10, 0)
	r.expectEvents(event.RemoteStoreFailing, 1, "listing")
}

func TestLaggingImageCausesNoReport(t *testing.T) {
	r := filled(t, 1)
	r.runBeside(otherBroker, 20, func(i int64) int64 { return 200 + i })
	r.expectShared(false)
}

func TestIdleBrokerSendsThreeRequestsAnInterval(t *testing.T) {
	r := filled(t, 1)
	want := r.bucket.Stats()
	r.Run(10 * interval)
	if got := r.bucket.Stats(); got.Gets != want.Gets+10 || got.Puts != want.Puts+10 ||
		got.Lists != want.Lists+10 || got.Deletes != want.Deletes {
		t.Errorf("%+v, then %+v", want, got)
	}
}
