package apprun

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/internal/apptest/procgroup"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/serve"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// observer follows the application's requests, and begins the faults that need an application. It
// implements serve.SenderObserver and appfuzz.Application, on the simulation's loop.
type observer struct {
	serve.HitObserver // the injector
	supervisor        *supervisor
	rewinds           rewindWatch

	// These are of the current request.
	client, server net.Addr
	clientID       string

	hasRequests atomic.Bool
	hasFetches  atomic.Bool
	// The longest timeouts that requests have announced, in ms.
	sessionTimeout, rebalanceTimeout atomic.Int32
}

// OnSender implements serve.SenderObserver.
func (o *observer) OnSender(client, server net.Addr) { o.client, o.server = client, server }

// OnRequest implements serve.Observer.
func (o *observer) OnRequest(l *simrun.Live, broker int32, frame []byte) []serve.Fault {
	if h, ok := errorreply.ReadHeader(frame); ok && !appfuzz.IsSpared(h.Client) {
		o.clientID = h.Client
		o.rewinds.onRequest(l, h, frame)
		o.hasRequests.Store(true)
		if h.API == kmsg.Fetch || h.API == kmsg.ShareFetch {
			o.hasFetches.Store(true)
		}
		session, rebalance := timeoutsOf(h.API, frame)
		o.sessionTimeout.Store(max(o.sessionTimeout.Load(), session))
		o.rebalanceTimeout.Store(max(o.rebalanceTimeout.Load(), rebalance))
	}
	return o.HitObserver.OnRequest(l, broker, frame)
}

// timeoutsOf returns how many ms a group or a transaction waits for the sender of a request: if it
// is silent, and if it does not rejoin.
func timeoutsOf(api kmsg.Key, frame []byte) (session, rebalance int32) {
	if api != kmsg.JoinGroup && api != kmsg.ConsumerGroupHeartbeat &&
		api != kmsg.StreamsGroupHeartbeat && api != kmsg.InitProducerID {
		return 0, 0
	}
	const brokersSession = 45_000 // the default for the newer group protocols
	switch r := errorreply.ReadRequest(frame).(type) {
	case *kmsg.JoinGroupRequest:
		return r.SessionTimeoutMillis, r.RebalanceTimeoutMillis
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return brokersSession, r.RebalanceTimeoutMillis
	case *kmsg.StreamsGroupHeartbeatRequest:
		return brokersSession, r.RebalanceTimeoutMillis
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil {
			return r.TransactionTimeoutMillis, 0
		}
	}
	return 0, 0
}

// Strike implements appfuzz.Application.
func (o *observer) Strike(l *simrun.Live, kind string, d time.Duration) (bool, error) {
	s := o.supervisor
	if kind == appfuzz.MorePartitions {
		return addPartitions(l, s.options.Topics())
	}
	s.journal.setClock(l.Cluster().World.Now())
	s.mu.Lock()
	defer s.mu.Unlock()
	var in *instance
	if kind == appfuzz.AddInstance {
		in, o.rewinds.isShared = s.add(), true
	} else if in = o.sender(); in == nil {
		return false, nil
	}
	s.apply(in, kind, d)
	text := fmt.Sprintf("%s %d", kind, in.number)
	if d > 0 {
		text += " for " + d.String()
	}
	s.faults++
	in.fault = &schedule.Input{
		Kind: schedule.ClientFault, Label: fmt.Sprintf("%s/%d", kind, s.faults), Text: text,
	}
	return true, l.Take(*in.fault)
}

func addPartitions(l *simrun.Live, topics []string) (hasBegun bool, _ error) {
	if l.Cluster().Controller() == nil {
		return false, nil
	}
	for _, topic := range topics {
		place := schedule.Place{Role: schedule.RoleLeader, Partition: event.Partition{Topic: topic}}
		strike, err := l.Strike(schedule.Fault{
			Kind: schedule.AddPartitions, Target: place.String(), Size: 1, For: appfuzz.OperatorTime,
		})
		if err != nil {
			return false, err
		}
		hasBegun = hasBegun || strike != nil && len(strike.Claims) > 0
	}
	return hasBegun, nil
}

// sender returns the instance that has sent the current request, or else one without a fault. It
// returns nil if the sender has a fault already, or if no signal would reach it, as in a container.
// Where the system does not name a connection's process, the last digits of the client id may be
// the instance's number.
func (o *observer) sender() *instance {
	var running []*instance
	var processes []*procgroup.Process
	for _, in := range o.supervisor.instances {
		if in.process != nil {
			running, processes = append(running, in), append(processes, in.process.Process)
		}
	}
	owner, isForeign := procgroup.Owner(processes, o.client, o.server)
	if isForeign {
		o.supervisor.missed++
		return nil
	}
	at := slices.Index(processes, owner)
	if at < 0 {
		at = slices.IndexFunc(running, func(in *instance) bool {
			return strings.HasSuffix(o.clientID, strconv.Itoa(in.number))
		})
	}
	if at >= 0 {
		running = running[at : at+1]
	}
	for _, in := range running {
		if in.fault == nil && !in.isSignalled {
			return in
		}
	}
	return nil
}

// apply begins a fault of an instance. The caller holds the lock.
func (s *supervisor) apply(in *instance, kind string, d time.Duration) {
	switch kind {
	case appfuzz.KillInstance:
		in.process.kill()
		in.isSignalled, in.downFor = true, d
		s.enter(in, "down", "gets SIGKILL", false)
	case appfuzz.PauseInstance:
		in.process.Pause()
		in.resumeAt = time.Now().Add(d)
		s.enter(in, "paused", "gets SIGSTOP", false)
	case appfuzz.StopInstance, appfuzz.RestartInstance:
		s.stop(in, d)
	case appfuzz.AddInstance:
		in.retireAt = time.Now().Add(d)
	default:
		panic("apprun: no fault of an instance is named " + kind)
	}
}

func (s *supervisor) endFault(in *instance) {
	if in.fault != nil {
		in.fault.Ends = true
		s.ended, in.fault = append(s.ended, *in.fault), nil
	}
}

// record adds the ends of faults to the recording, and reports whether an instance still has a
// fault or is stopping. It runs on the simulation's loop.
func (s *supervisor) record(l *simrun.Live) (isDisturbed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, end := range s.ended {
		_ = l.Take(end) // a cluster that has failed reports that when it is stopped
	}
	s.ended = nil
	return slices.ContainsFunc(s.instances, func(in *instance) bool {
		return in.fault != nil || in.isSignalled
	})
}
