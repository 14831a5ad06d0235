package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/loginfo"
	"github.com/lockstep/lockstep/core/metadata"
)

// logTo is a log of leader epoch 0.
func logTo(end int64) loginfo.Log {
	if end == 0 {
		return loginfo.Log{}
	}
	return loginfo.Log{EndOffset: end, Epochs: []loginfo.Epoch{{Epoch: 0, Start: 0}}}
}

func withoutELR(c *Config) { c.Features = DefaultFeatures[:1] }

// outage is topic "a" on brokers 1, 2 and 3 after all have died. Broker 1 was the last leader.
func outage(t *testing.T, change func(*Config)) *world {
	w := newWorld(t, change)
	w.up(1, 2, 3)
	w.topic("a", 1, 2, 3)
	w.expire(3)
	w.expire(2, 3)
	w.expire(1, 2, 3)
	return w
}

// crashed brings a broker back from an unclean shutdown, with a log that ends at end.
func (w *world) crashed(id int32, end int64) {
	w.t.Helper()
	w.logs[id] = logTo(end)
	w.register(registration(id, 1))
	w.heartbeat(id)
}

// wiped brings a broker back with a new directory.
func (w *world) wiped(id int32) {
	w.t.Helper()
	req := registration(id, 1)
	req.LogDirs = [][16]byte{{3, byte(id)}}
	w.register(req)
	w.heartbeat(id)
}

func (w *world) wait(d time.Duration) {
	for range d / (10 * time.Second) {
		w.expire()
	}
}

func (w *world) expectLeader(id int32) {
	w.t.Helper()
	if p := w.partition("a"); p.Leader != id {
		w.t.Fatalf("leader %d, want %d: %+v", p.Leader, id, p)
	}
}

func (w *world) electUncleanly(timeoutMs int32) (code *int16) {
	req := kmsg.NewPtrElectLeadersRequest()
	req.ElectionType, req.TimeoutMillis = uncleanElection, timeoutMs
	req.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: "a", Partitions: []int32{0}}}
	code = new(int16(-1))
	w.ElectLeaders(req, func(r *kmsg.ElectLeadersResponse) { *code = r.Topics[0].Partitions[0].ErrorCode })
	w.commit()
	return code
}

func (w *world) lastNote(kind event.Kind) string {
	for _, e := range slices.Backward(w.events) {
		if e.Kind == kind {
			return e.Note
		}
	}
	return ""
}

func TestTheMostCompleteLogLeadsAfterAnOutage(t *testing.T) {
	for name, change := range map[string]func(*Config){"ELR": nil, "no ELR": withoutELR} {
		t.Run(name, func(t *testing.T) {
			w := outage(t, change)
			w.crashed(1, 5)
			w.crashed(2, 7)
			w.expectLeader(metadata.NoLeader)
			w.crashed(3, 9)
			w.expect("a", 3, []int32{3}, nil)
			want := "broker 1 has end offset 5 in epoch 0, broker 2 has end offset 7 in epoch 0, " +
				"broker 3 has end offset 9 in epoch 0"
			if got := w.lastNote(event.LogsCompared); got != want {
				t.Error(got)
			}
		})
	}
}

func TestKafkasRuleElectsTheLastLeader(t *testing.T) {
	w := outage(t, func(c *Config) { c.KafkaRecovery = true })
	w.crashed(2, 9)
	w.crashed(1, 0)
	w.expectLeader(1)
}

func TestTheWaitForAnAbsentReplicaEnds(t *testing.T) {
	w := outage(t, nil)
	w.crashed(1, 5)
	w.crashed(2, 7)
	w.wait(4 * time.Minute)
	w.expectLeader(metadata.NoLeader)
	if note := w.lastNote(event.RecoveryWaiting); !strings.HasPrefix(note, "waiting for brokers [3] for another ") {
		t.Error(note)
	}
	w.wait(time.Minute)
	w.expectLeader(2)
}

func TestTheWaitDoesNotEndWhereDataWouldSurelyBePassedOver(t *testing.T) {
	for name, arrange := range map[string]func(*world){
		"only empty logs": func(w *world) { w.crashed(1, 0); w.crashed(2, 0) },
		"the last leader has not reported": func(w *world) {
			w.register(registration(1, 1))
			w.crashed(2, 7)
			w.crashed(3, 7)
		},
		"the best log's broker died": func(w *world) {
			w.crashed(3, 9)
			w.expire(3)
			w.crashed(1, 5)
			w.crashed(2, 7)
		},
		"a recovery of the quorum has cleared the ISR": func(w *world) {
			r := w.partition("a").Record()
			r.LeaderEpoch, r.EligibleLeaderReplicas, r.LastKnownElr = metadata.RecoveryEpochs, nil, nil
			w.write([]metadata.Record{r}, func(error) {})
			w.commit()
			w.failOver(3)
			w.crashed(2, 7)
		},
		"an eligible replica is absent": func(w *world) { w.crashed(1, 5); w.crashed(3, 7) },
	} {
		t.Run(name, func(t *testing.T) {
			w := outage(t, nil)
			arrange(w)
			w.wait(10 * time.Minute)
			w.expectLeader(metadata.NoLeader)
			if note := w.lastNote(event.RecoveryWaiting); !strings.Contains(note, "without a time limit") {
				t.Error(note)
			}
			if code := w.electUncleanly(1000); *code != 0 || w.partition("a").Leader < 0 {
				t.Errorf("the operator's election: error %d", *code)
			}
		})
	}
}

func TestAnEligibleReplicaThatReturnsLateGetsTimeToReport(t *testing.T) {
	w := outage(t, nil)
	w.crashed(1, 5)
	w.crashed(3, 5)
	w.wait(10 * time.Minute)
	w.crashed(2, 9)
	w.expectLeader(2)
}

func TestANegativeTimeoutWaitsForAll(t *testing.T) {
	w := outage(t, func(c *Config) { c.RecoveryTimeout = -1 })
	w.crashed(1, 5)
	w.crashed(2, 7)
	w.wait(10 * time.Minute)
	w.expectLeader(metadata.NoLeader)
}

func TestAReportEndsWithItsProcess(t *testing.T) {
	w := outage(t, nil)
	w.crashed(2, 9)
	w.expire(2)
	w.logs[2] = logTo(3)
	w.register(registration(2, 2))
	w.heartbeat(2)
	w.crashed(1, 5)
	w.crashed(3, 7)
	w.expectLeader(3)
}

func TestTheNextControllerQueriesAgain(t *testing.T) {
	w := outage(t, nil)
	w.crashed(1, 5)
	w.crashed(2, 9)
	w.failOver(3)
	w.crashed(3, 7)
	w.expectLeader(metadata.NoLeader)
	w.heartbeat(1)
	w.heartbeat(2)
	w.expectLeader(2)
}

func TestAnUncleanElectionWaitsForLiveReplicasOnly(t *testing.T) {
	w := outage(t, nil)
	w.crashed(2, 5)
	w.crashed(3, 9)
	w.failOver(3) // which has no reports yet
	if code := w.electUncleanly(0); *code != kerr.RequestTimedOut.Code {
		t.Errorf("without reports: error %d", *code)
	}
	code := w.electUncleanly(60_000)
	w.heartbeat(2)
	w.loop.advance(time.Second)
	w.expectLeader(metadata.NoLeader)
	w.heartbeat(3)
	w.loop.advance(reportPoll)
	w.commit()
	if w.expectLeader(3); *code != 0 {
		t.Errorf("error %d", *code)
	}
}

func TestAnEmptyLogDoesNotWinTheUncleanElectionOfATopicAtOnce(t *testing.T) {
	w := outage(t, func(c *Config) { c.UncleanLeaderElection = true })
	w.logs[1] = logTo(0)
	w.wiped(1)
	w.wait(time.Minute)
	w.expectLeader(metadata.NoLeader)
	w.crashed(3, 2)
	w.expectLeader(3)
}

func TestTheLastMemberOfTheISRIsElectedUncleanlyIfAReplicaIsPassedOver(t *testing.T) {
	byTopic := func(c *Config) { withoutELR(c); c.UncleanLeaderElection = true }
	for name, c := range map[string]struct {
		config func(*Config)
		then   func(*world)
		want   int64
	}{
		"by the topic's setting": {byTopic, func(*world) {}, 1},
		"by the operator":        {withoutELR, func(w *world) { w.electUncleanly(1000) }, 1},
		"after the timeout":      {withoutELR, func(w *world) { w.wait(6 * time.Minute) }, 1},
		"all have reported": {
			withoutELR, func(w *world) { w.crashed(2, 5); w.crashed(3, 4) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := outage(t, c.config)
			w.crashed(1, 5)
			c.then(w)
			if w.expectLeader(1); w.UncleanElections() != c.want {
				t.Errorf("%d unclean elections, want %d", w.UncleanElections(), c.want)
			}
		})
	}
}

func TestAnUncleanElectionWaitsOneSessionForAStartingBroker(t *testing.T) {
	wantFence := func(r *kmsg.BrokerHeartbeatRequest) { r.WantFence = true }
	for name, c := range map[string]struct {
		then func(*world)
		want int32
	}{
		"it is unfenced":    {func(w *world) { w.heartbeat(2) }, 2},
		"it shuts down":     {func(w *world) { w.heartbeat(2, wantShutdown); w.loop.advance(time.Second) }, 1},
		"the operator acts": {func(w *world) { w.electUncleanly(1000) }, 1},
		"both fail and return again": {func(w *world) {
			w.loop.advance(time.Minute)
			w.register(registration(2, 2)) // and has sent no heartbeat yet
			w.crashed(1, 5)
			w.expectLeader(metadata.NoLeader)
			w.heartbeat(2)
		}, 2},
		"it keeps loading": {func(w *world) {
			for range 10 {
				w.loop.advance(time.Second)
				w.heartbeat(1)
				w.heartbeat(2, wantFence)
			}
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := outage(t, func(c *Config) { c.UncleanLeaderElection = true })
			w.logs[2] = logTo(9)
			w.register(registration(2, 1))
			w.heartbeat(2, wantFence)
			w.crashed(1, 5)
			w.expectLeader(metadata.NoLeader)
			c.then(w)
			w.commit()
			w.expectLeader(c.want)
		})
	}
}

func TestBrokersThatCannotBeQueriedNeverLoseToANewDirectory(t *testing.T) {
	for name, change := range map[string]func(*Config){"ELR": nil, "no ELR": withoutELR} {
		t.Run(name, func(t *testing.T) {
			w := outage(t, change)
			for _, id := range []int32{2, 3} {
				w.register(registration(id, 1))
				w.heartbeat(id)
			}
			w.wiped(1)
			w.wait(10 * time.Minute)
			// No controller, be it Kafka's, finds broker 1 in the metadata to fall back on.
			if p := w.expect("a", metadata.NoLeader, nil, nil); len(p.LastKnownELR) > 0 {
				t.Errorf("last known leader %v", p.LastKnownELR)
			}
			w.electUncleanly(1000)
			w.expectLeader(2)
		})
	}
}

func TestAMixOfOldAndNewBrokersWaitsForTheOperator(t *testing.T) {
	for _, old := range []int32{1, 3} { // the last leader, and a follower
		w := outage(t, nil)
		for id := int32(1); id <= 3; id++ {
			if id != old {
				w.logs[id] = logTo(9)
			}
			w.register(registration(id, 1))
			w.heartbeat(id)
		}
		w.wait(10 * time.Minute)
		w.expectLeader(metadata.NoLeader)
		w.electUncleanly(1000)
		w.expectLeader(old) // the others keep a copy of what they truncate
	}
}

func TestAReassignmentDropsNoReplicaBeforeTheLogsAreCompared(t *testing.T) {
	w := outage(t, withoutELR)
	w.crashed(1, 5)
	w.reassign("a", []int32{1})
	if p := w.partition("a"); len(p.Replicas) != 3 || p.Leader != metadata.NoLeader {
		t.Fatalf("%+v", p)
	}
}

func TestAReassignmentDoesNotRemoveTheWinnerOfAContest(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1, 2)
	w.topic("a", 1, 2)
	w.setConfig(kmsg.ConfigResourceTypeTopic, "a", keyMinInsyncReplicas,
		kmsg.IncrementalAlterConfigOpSet, "1")
	w.expire(2)
	w.crashed(2, 5)
	w.expire(1)
	w.mustReassign("a", 1) // it cannot end without an ISR
	w.heartbeat(1)
	w.write([]metadata.Record{&metadata.FeatureLevelRecord{Name: FeatureELR}}, func(error) {})
	w.expire(1)
	w.electUncleanly(60_000)
	w.heartbeat(2)
	w.heartbeat(2)
	w.loop.advance(reportPoll)
	w.commit()
	w.expectLeader(2)
	w.expectReplicas("a", []int32{1, 2}, nil, []int32{2})
}

// The leader commits alone once min.insync.replicas is 1, so broker 2 is not eligible any more.
func TestTheELREndsWithMinISRAlsoWhileTheFeatureIsOff(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1, 2)
	w.topic("a", 1, 2)
	w.expire(2)
	w.expect("a", 1, []int32{1}, []int32{2})
	w.write([]metadata.Record{&metadata.FeatureLevelRecord{Name: FeatureELR}}, func(error) {})
	w.setConfig(kmsg.ConfigResourceTypeTopic, "a", keyMinInsyncReplicas, kmsg.IncrementalAlterConfigOpSet, "1")
	w.expect("a", 1, []int32{1}, nil)
}

func TestAWaitingUncleanElectionFailsWhenItsEpochOrItsTimeEnds(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*world)
		want *kerr.Error
	}{
		"resigned":  {func(w *world) { w.OnLeader(self+1, 4, w.committed, false) }, kerr.NotController},
		"reelected": {func(w *world) { w.failOver(5) }, kerr.NotController},
		"timed out": {func(w *world) { w.loop.advance(time.Second) }, kerr.RequestTimedOut},
	} {
		w := outage(t, nil)
		w.crashed(2, 5)
		w.failOver(3) // which has no reports yet
		code := w.electUncleanly(1000)
		if *code != -1 {
			t.Fatalf("%s: the election does not wait: error %d", name, *code)
		}
		c.end(w)
		w.loop.advance(reportPoll)
		if w.commit(); *code != c.want.Code {
			t.Errorf("%s: error %d, want %v", name, *code, c.want)
		}
	}
}

func TestAWinnerThatIsFencedBeforeItHasRecoveredDoesNotLeadUnchallenged(t *testing.T) {
	for name, change := range map[string]func(*Config){"ELR": nil, "no ELR": withoutELR} {
		t.Run(name, func(t *testing.T) {
			w := outage(t, change)
			w.crashed(1, 5)
			w.crashed(2, 7)
			w.wait(5 * time.Minute)
			w.expectLeader(2)
			w.expire(2, 3)
			w.crashed(3, 9)
			w.expectLeader(metadata.NoLeader)
			w.heartbeat(2)
			w.expectLeader(3)
		})
	}
}

func TestAnOlderWinnerStaysEligibleAlthoughItNeverReportsItsRecovery(t *testing.T) {
	w := outage(t, nil)
	w.hasOldBrokers = true
	w.crashed(1, 5)
	w.crashed(2, 7)
	w.wait(5 * time.Minute)
	w.expectLeader(2)
	w.expire(1, 2, 3)
	w.heartbeat(2)
	w.expectLeader(2)
}

func TestANewControllerKnowsThatASilentWinnerHasNotLed(t *testing.T) {
	w := outage(t, nil)
	w.crashed(1, 5)
	w.crashed(2, 7)
	w.wait(5 * time.Minute)
	w.expectLeader(2)
	w.failOver(9)
	w.expire(2, 3)
	w.crashed(3, 9)
	w.expectLeader(metadata.NoLeader)
	w.heartbeat(2)
	w.expectLeader(3)
}
