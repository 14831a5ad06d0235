package controller

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/loginfo"
	"github.com/lockstep/lockstep/network"
)

// site is a world with a network, in which brokers 1 to 3 have connections and an address.
type site struct {
	*world
	network.Network                        // only Dial is used
	errs            map[network.Addr]error // of dials; nil: the address accepts
	racks           map[int32]string
}

type closable struct{ network.Conn }

func (closable) Close() {}

func (s *site) Dial(to network.Addr, _ network.Protocol, _ network.Handler, done func(network.Conn, error)) {
	s.loop.AfterFunc(time.Millisecond, func() { done(closable{}, s.errs[to]) })
}

func addrOf(id int32) network.Addr { return network.Addr(fmt.Sprintf("b%d:9092", id)) }

func listening(id int32, incarnation byte) *kmsg.BrokerRegistrationRequest {
	req := registration(id, incarnation)
	req.Listeners = []kmsg.BrokerRegistrationRequestListener{{Name: "INNER", Host: fmt.Sprint("b", id), Port: 9092}}
	return req
}

func newSite(t *testing.T, change ...func(*site)) *site {
	s := &site{errs: map[network.Addr]error{}, world: newWorld(t, func(c *Config) {
		c.FastFailover = FastFailover{Enabled: true, Heartbeat: 2 * time.Second}
	})}
	s.env.Net = s
	for _, f := range change {
		f(s)
	}
	for id := int32(1); id <= 3; id++ {
		req := listening(id, 0)
		if rack := s.racks[id]; rack != "" {
			req.Rack = &rack
		}
		s.register(req)
		s.beat(id)
	}
	s.topic("t", 1, 2, 3)
	s.pass(10 * time.Millisecond)
	return s
}

func (s *site) beat(ids ...int32) {
	for _, id := range ids {
		s.OnFetchConnection(id, -id)
		s.OnHeartbeatConnection(id, s.epochs[id], id)
		s.heartbeat(id)
	}
}

func (s *site) pass(d time.Duration) {
	s.loop.advance(d)
	s.commit()
	s.OnBrokersChanged(s.committed, []int32{1, 2, 3})
}

// cut ends a broker's connections, and has new ones fail with err.
func (s *site) cut(id int32, err error) {
	s.errs[addrOf(id)] = err
	s.OnConnectionClosed(id)
	s.OnConnectionClosed(-id)
}

func (s *site) kill(id int32) {
	s.cut(id, network.ErrRefused)
	s.pass(200 * time.Millisecond)
}

func (s *site) expectFenced(want ...int32) {
	s.t.Helper()
	var fenced []int32
	for id := int32(1); id <= 3; id++ {
		if s.committed.Broker(id).Fenced {
			fenced = append(fenced, id)
		}
	}
	if fmt.Sprint(fenced) != fmt.Sprint(want) {
		s.t.Fatalf("at %v brokers %v are fenced, want %v", time.Duration(s.loop.now), fenced, want)
	}
}

func TestCrashedBrokerIsFencedAtOnce(t *testing.T) {
	s := newSite(t)
	s.kill(1)
	s.expectFenced(1)
	s.expect("t", 2, []int32{2, 3}, nil)
	if s.EarlyFences() != (EarlyFences{Refused: 1}) || s.count(event.BrokerFencedEarly) != 1 {
		t.Errorf("counted %+v", s.EarlyFences())
	}
}

func TestBrokerThatListensOnlyWhenUnfencedIsReachedAtItsNextHeartbeat(t *testing.T) {
	s := newSite(t, func(s *site) { s.errs[addrOf(1)] = network.ErrRefused })
	s.errs[addrOf(1)] = nil
	s.pass(2 * time.Second)
	s.beat(1)
	s.pass(time.Millisecond)
	s.kill(1)
	s.expectFenced(1)
}

func TestIncompleteEvidenceKeepsTheTimeout(t *testing.T) {
	unreachable := func(s *site) { s.errs[addrOf(1)] = network.ErrRefused }
	off := func(s *site) { s.cfg.FastFailover.Enabled = false }
	for name, happen := range map[string]func() *site{
		"a reset":                      func() *site { s := newSite(t); s.cut(1, nil); return s },
		"a timeout":                    func() *site { s := newSite(t); s.cut(1, network.ErrTimeout); return s },
		"no route":                     func() *site { s := newSite(t); s.cut(1, errors.New("no route to host")); return s },
		"a refusal":                    func() *site { s := newSite(t); unreachable(s); return s },
		"an address that never worked": func() *site { s := newSite(t, unreachable); s.kill(1); return s },
		"the key is off":               func() *site { s := newSite(t, off); s.kill(1); return s },
		"a fetch goes on": func() *site {
			s := newSite(t)
			unreachable(s)
			s.OnConnectionClosed(int32(1))
			return s
		},
		"a fetch returns": func() *site {
			s := newSite(t)
			s.cut(1, network.ErrRefused)
			s.pass(100 * time.Millisecond)
			s.OnFetchConnection(1, "new")
			return s
		},
	} {
		t.Log(name)
		s := happen()
		s.pass(8 * time.Second)
		s.expectFenced()
		s.beat(2, 3)
		s.pass(time.Second)
		s.expectFenced(1)
	}
}

func TestProbesThatProveNoCrashAreLoggedOnce(t *testing.T) {
	for want, err := range map[string]error{
		"b1:9092 accepts connections: a proxy, sidecar or restart hides a crash": nil,
		"b1:9092 neither accepts nor rejects connections":                        network.ErrTimeout,
	} {
		s := newSite(t)
		s.cut(1, err)
		s.cut(2, err) // only a reset
		s.pass(500 * time.Millisecond)
		s.beat(2)
		s.pass(5 * time.Second)
		var logged []string
		for _, e := range s.events {
			if e.Kind == event.EarlyFenceWithheld {
				logged = append(logged, e.Note)
			}
		}
		if len(logged) != 1 || logged[0] != want {
			t.Errorf("logged %q, want %q", logged, want)
		}
	}
}

func TestOneBrokerAtATimeIsFencedEarly(t *testing.T) {
	s := newSite(t)
	s.kill(1)
	s.pass(4 * time.Second)
	s.beat(2, 3)
	s.kill(2)
	s.expectFenced(1)
	s.pass(5 * time.Second) // the first session is over, the second is not
	s.expectFenced(1, 2)
	if s.count(event.EarlyFenceWithheld) != 1 {
		t.Errorf("the wait was logged %d times", s.count(event.EarlyFenceWithheld))
	}
}

func TestControllerThatSeveralBrokersRefuseFencesNone(t *testing.T) {
	s := newSite(t)
	s.cut(1, network.ErrRefused)
	s.kill(2)
	s.pass(5 * time.Second)
	s.expectFenced()
}

func TestSuccessorFencesItsPredecessorUnlessAnotherBrokerIsAway(t *testing.T) {
	for _, isAway := range []bool{false, true} {
		s := newSite(t)
		want := []int32{2}
		if isAway {
			s.kill(1)
			want = []int32{1}
		}
		s.failOver(3)
		s.errs[addrOf(2)], s.errs["b2:9093"] = network.ErrRefused, network.ErrRefused
		s.OnPredecessorRefused(2, "b2:9093")
		s.pass(time.Second)
		s.expectFenced(want...)
	}
}

func TestPredecessorWhoseBrokerListenerAcceptsIsNotFenced(t *testing.T) {
	s := newSite(t)
	s.failOver(3)
	s.errs["b2:9093"] = network.ErrRefused
	s.OnPredecessorRefused(2, "b2:9093")
	s.pass(time.Second)
	s.expectFenced()
}

func TestLastInSyncReplicaKeepsItsPartitionUntilTheTimeout(t *testing.T) {
	s := newSite(t)
	s.topic("single", 1)
	s.topic("followed", 2, 1, 3)
	s.kill(1)
	s.expectFenced()
	if p := s.expect("followed", 2, []int32{2, 3}, nil); p.LeaderEpoch != 1 {
		t.Error("in its old epoch the leader's high watermark would wait for the dead follower")
	}
	s.expect("t", 2, []int32{2, 3}, nil)
	s.expect("single", 1, []int32{1}, nil)
	s.expire(1)
	s.expectFenced(1)
}

func TestBrokerThatProvesAlivePausesEarlyFences(t *testing.T) {
	s := newSite(t)
	wait := func(d time.Duration) {
		for range d / time.Second {
			s.beat(1, 2, 3)
			s.pass(time.Second)
		}
	}
	for _, pause := range []time.Duration{time.Minute, 2 * time.Minute} {
		s.kill(3)
		s.expectFenced(3)
		wait(pause - time.Second)
		s.kill(2)
		s.expectFenced()
		wait(2 * time.Second)
	}
	if want := (EarlyFences{Refused: 2, Mistaken: 2}); s.EarlyFences() != want {
		t.Errorf("counted %+v, want %+v", s.EarlyFences(), want)
	}
}

func TestUncleanElectionWaitsOutTheSessionOfAnEarlyFence(t *testing.T) {
	for _, kafkaRule := range []bool{false, true} {
		s := newSite(t, func(s *site) {
			s.cfg.UncleanLeaderElection, s.cfg.KafkaRecovery = true, kafkaRule
			s.logs[3] = loginfo.Log{EndOffset: 5, Epochs: []loginfo.Epoch{{}}}
		})
		s.alter("t", []int32{1, 2})
		s.kill(1)
		s.heartbeat(2, func(r *kmsg.BrokerHeartbeatRequest) { r.WantFence = true })
		for range 8 {
			s.beat(3)
			s.pass(time.Second)
		}
		s.expect("t", -1, nil, []int32{1, 2})
		s.pass(time.Second)
		s.expect("t", 3, []int32{3}, nil)
	}
}

func TestOnlyTheSuccessorOfAProcessRegistersWithinItsSession(t *testing.T) {
	same := func(*kmsg.BrokerRegistrationRequest) {}
	newDisk := func(r *kmsg.BrokerRegistrationRequest) { r.LogDirs = [][16]byte{{9}} }
	newHost := func(r *kmsg.BrokerRegistrationRequest) { r.Listeners[0].Host = "other" }
	stranger := func(r *kmsg.BrokerRegistrationRequest) { newDisk(r); newHost(r) }
	fenced := func(s *site) { s.kill(1) }
	refused := func(s *site) { s.cut(1, network.ErrRefused); s.pass(10 * time.Millisecond) }
	reset := func(s *site) { s.cut(1, nil); s.pass(2 * time.Second) }
	silent := func(s *site) { s.cut(1, nil); s.pass(3 * time.Second) }
	connected := func(s *site) { s.pass(8 * time.Second) }
	for i, c := range []struct {
		old     func(*site)
		new     func(*kmsg.BrokerRegistrationRequest)
		accepts bool
	}{
		{fenced, same, true}, {fenced, newDisk, true}, {fenced, newHost, true}, {fenced, stranger, false},
		{refused, same, true}, {refused, stranger, false},
		{reset, same, false}, {silent, same, true}, {silent, newHost, false}, {silent, newDisk, false},
		{connected, same, false},
	} {
		s := newSite(t)
		c.old(s)
		req := listening(1, 1)
		c.new(req)
		resp := got(s.world, s.RegisterBroker, req)
		if !c.accepts {
			if resp.ErrorCode != kerr.DuplicateBrokerRegistration.Code {
				t.Errorf("case %d: a second process got error %d", i, resp.ErrorCode)
			}
			continue
		}
		if resp.ErrorCode != 0 || resp.BrokerEpoch <= s.epochs[1] {
			t.Fatalf("case %d: %+v", i, resp)
		}
		s.expect("t", 2, []int32{2, 3}, nil)
		if code := s.heartbeat(1).ErrorCode; code != kerr.StaleBrokerEpoch.Code {
			t.Errorf("case %d: the old process's heartbeat got error %d", i, code)
		}
	}
}

func TestEarlyRestartCountsAsAnUncleanShutdown(t *testing.T) {
	s := newSite(t)
	s.alter("t", []int32{1, 2})
	s.kill(1)
	s.expect("t", 2, []int32{2}, []int32{1})
	s.register(listening(1, 1))
	s.expect("t", 2, []int32{2}, nil)
}

func TestANewPartitionDoesNotWaitForACrashedBrokerThatIsNotFencedYet(t *testing.T) {
	s := newSite(t)
	s.topic("single", 1)
	s.kill(1)
	s.topic("new", 1, 2, 3)
	s.topic("alone", 1)
	s.expectFenced()
	s.expect("new", 2, []int32{2, 3}, nil)
	s.expect("alone", 1, []int32{1}, nil)
	s.beat(1) // it has proved alive
	s.topic("later", 1, 2, 3)
	s.expect("later", 1, []int32{1, 2, 3}, nil)
}
