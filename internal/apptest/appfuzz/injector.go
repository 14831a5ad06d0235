package appfuzz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/lockstep/lockstep/serve"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sparedPrefix starts the client ids whose requests trigger no fault: the test's own clients.
const sparedPrefix = "lockstep"

// injector counts the requests of one run, and begins the faults of its plan. It implements
// serve.HitObserver. Its fields may be read after the cluster has stopped.
type injector struct {
	plan     []Step
	pending  []Step
	injected []Step // in the order in which they began, but a sequel follows its step directly
	activity *activity
	err      error // of a step that does not fit the cluster

	reaction  *reaction // to the last fault
	changes   int       // see Faults
	isAwaited bool      // see Plan
	// heartbeatOf is the source whose next heartbeat shows what a fault has done to a member.
	heartbeatOf *Source
	from        Source           // of the current request
	receiver    int32            // of the current request
	receivers   map[string]int32 // of the requests that have had a fault, by its label

	application Application // nil if the test runs the application itself
	// sequelStarts has, by a sequel's index, the count of its source when the step before it began.
	sequelStarts map[int]int
	// retries has, by the index of a retry's step, the requests that its broker has got.
	retries map[int]int

	isHealed bool // the test has healed all faults, so no further fault begins
	// isRecovering: a broker has lost power, and the cluster has not been healthy since.
	isRecovering bool
	staysDown    []int32 // brokers
}

func newInjector(p Plan) *injector {
	in := &injector{
		activity: newActivity(), reaction: &reaction{activity: newActivity()},
		sequelStarts: map[int]int{}, retries: map[int]int{}, receivers: map[string]int32{},
		isAwaited: p.IsAwaited,
	}
	in.arm(p.Steps)
	return in
}

// arm adds steps to the plan.
func (in *injector) arm(steps []Step) {
	for _, s := range steps {
		s.index = len(in.plan)
		in.plan, in.pending = append(in.plan, s), append(in.pending, s)
	}
}

// isArmed reports whether a step waits for its request, and not for another step.
func (in *injector) isArmed() bool {
	return slices.ContainsFunc(in.pending, func(s Step) bool {
		_, hasStart := in.sequelStarts[s.index]
		return hasStart || !s.IsSequel
	})
}

// hasHit reports whether the step with an index has begun, and has hit a request if it needs one.
func (in *injector) hasHit(index int) bool {
	_, hasHit := in.receivers[in.plan[index].faultLabel()]
	return hasHit
}

// hasEffect is also true of an error for a Fetch that has begun. It first evicts the client's fetch
// session, and hits only the full fetch after that.
func (in *injector) hasEffect(index int) bool {
	return in.hasHit(index) || slices.ContainsFunc(in.injected, func(s Step) bool {
		return s.index == index && s.API == kmsg.Fetch && s.kind() == serve.FailRequest &&
			s.Aimed.API == ""
	})
}

// effective returns the steps that have begun, without the faults that have hit nothing.
func (in *injector) effective() []Step {
	steps := in.injected
	for i, s := range slices.Backward(in.injected) {
		if !in.hasEffect(s.index) {
			steps = without(steps, i, i+1)
		}
	}
	return steps
}

func (s *Step) faultLabel() string { return fmt.Sprintf("%s/step-%d", s.kind(), s.index+1) }

// OnHit implements serve.HitObserver.
func (in *injector) OnHit(label string) {
	isFirstHit := func(s Step) bool { return s.faultLabel() == label && !in.hasHit(s.index) }
	if slices.ContainsFunc(in.injected, isFirstHit) {
		in.onFault(label, slices.Contains(memberAPIs, in.from.API))
	}
}

// onFault runs when the current request has had a fault.
func (in *injector) onFault(label string, mayAffectMember bool) {
	in.receivers[label] = in.receiver
	in.changes++
	in.reaction = &reaction{newActivity(), in.from.Client}
	sends := func(api kmsg.Key) bool { return in.activity.counts[Source{API: api}] > 0 }
	if from := in.from; slices.Contains(heartbeatAPIs, from.API) {
		in.heartbeatOf = &from
	} else if i := slices.IndexFunc(heartbeatAPIs, sends); i >= 0 && mayAffectMember {
		in.heartbeatOf = &Source{API: heartbeatAPIs[i]}
	}
}

// note counts the current request.
func (in *injector) note(l *simrun.Live, from Source, frame []byte) {
	in.from, in.activity.brokers = from, len(l.Cluster().Machines)
	in.activity.add(from)
	in.activity.sample(from, frame)
	if in.isAwaited {
		in.reaction.add(from)
		in.reaction.sample(from, frame)
	}
	if h := in.heartbeatOf; h != nil && (*h == from || *h == Source{API: from.API}) {
		in.heartbeatOf = nil
		if in.isAwaited {
			in.changes++
		}
	}
}

// OnHealAll implements serve.Observer.
func (in *injector) OnHealAll() { in.isHealed = true }

// OnRequest implements serve.Observer. A fault that would be unfair now waits for the next request
// of its source.
func (in *injector) OnRequest(l *simrun.Live, broker int32, frame []byte) (begin []serve.Fault) {
	from, ok := sourceOf(frame)
	if !ok || in.isHealed || IsSpared(from.Client) {
		return nil
	}
	in.receiver = broker
	in.note(l, from, frame)
	in.pending = slices.DeleteFunc(in.pending, func(s Step) bool {
		if !in.isDue(&s, from) || !s.suits(frame) || !s.isAimed() && !in.isFair(l, &s, broker) {
			return false
		}
		if s.isAimed() {
			f := s.aimAt(from.Client)
			f.Label = s.faultLabel()
			begin = append(begin, f)
		}
		hasBegun, err := in.begin(l, &s, broker)
		if err != nil {
			in.err = fmt.Errorf("%s: %w", s, err)
		}
		if hasBegun && s.Own == MoveLeaders && s.Aimed.Delay > 0 {
			late := once(serve.Fault{Kind: serve.DelayRequest, Delay: s.Aimed.Delay})
			late.API = s.API
			begin = append(begin, late.aimAt(from.Client))
		}
		if hasBegun {
			in.addInjected(s)
		}
		return true
	})
	return begin
}

// IsSpared reports whether the requests of a client id trigger no fault.
func IsSpared(client string) bool { return strings.HasPrefix(client, sparedPrefix) }

// isDue runs once for each request and pending step, and counts the requests of a retry.
func (in *injector) isDue(s *Step, from Source) bool {
	if s.API != from.API || s.Client != "" && s.Client != from.Client {
		return false
	}
	before, hasStart := in.sequelStarts[s.index]
	number := in.activity.counts[s.Source] - before
	if s.IsSequel && !hasStart || number == 0 {
		return false
	}
	if s.IsRetry {
		broker, hasHit := in.receivers[in.plan[s.index-1].faultLabel()]
		if !hasHit || broker != in.receiver {
			return false
		}
		in.retries[s.index]++
		number = in.retries[s.index]
	}
	return number >= s.Number
}

// suits reports whether a step of all clients may aim its error at the sender of a request. Only
// one of them may have a transactional id, for example.
func (s *Step) suits(frame []byte) bool {
	if s.Client != "" || s.Aimed.Error == "" || s.Aimed.API != "" {
		return true
	}
	req := errorreply.ReadRequest(frame)
	return req == nil || transient.Fits(req, s.Aimed.Error, s.Aimed.Applied)
}

// addInjected lists a step that has begun, and starts to count the requests for its sequel.
func (in *injector) addInjected(s Step) {
	if s.began = in.activity.counts[s.Source]; s.isOfRequests() {
		in.changes++
	} else {
		in.onFault(s.faultLabel(), s.Own != MoveLeaders || !slices.Contains(leaderAPIs, s.API))
	}
	at := len(in.injected)
	if s.IsSequel {
		at = 1 + slices.IndexFunc(in.injected, func(t Step) bool { return t.index == s.index-1 })
	}
	in.injected = slices.Insert(in.injected, at, s)
	if next := s.index + 1; next < len(in.plan) && in.plan[next].IsSequel {
		in.sequelStarts[next] = in.activity.counts[in.plan[next].Source]
	}
}

// sourceOf reads a request's header.
func sourceOf(frame []byte) (s Source, ok bool) {
	h, ok := errorreply.ReadHeader(frame)
	return Source{h.API, h.Client}, ok
}

// begin injects a step's fault, and reports whether it has changed anything.
func (in *injector) begin(l *simrun.Live, s *Step, broker int32) (hasBegun bool, err error) {
	var faults []schedule.Fault
	switch {
	case s.isAimed():
		return true, nil // the server begins it
	case s.needsApplication():
		return in.application.Strike(l, s.Own, s.Fault.For)
	case s.Own != "":
		faults = ownKinds[s.Own].faults(l, s, broker)
	default:
		faults = []schedule.Fault{s.Fault}
	}
	for _, f := range faults {
		for _, host := range []*string{&f.Target, &f.Peer} {
			if *host == receiver {
				*host = schedule.NodeName(broker)
			}
		}
		switch strike, err := l.Strike(f); {
		case err != nil:
			return false, err
		case strike != nil && (strike.Held != nil || strike.Refused): // it has changed nothing
			_ = l.End(strike) // a cluster that has failed reports that when it is stopped
		default:
			hasBegun = true
			in.isRecovering = in.isRecovering || f.Kind == schedule.PowerLoss
		}
	}
	if hasBegun && s.Own == BrokerStaysDown {
		in.staysDown = append(in.staysDown, broker)
	}
	return hasBegun, nil
}

// isFair reports whether every record that was acknowledged with acks=all survives a fault that
// begins now. Only a power loss destroys data. So it needs a healthy cluster with another copy of
// each partition, and no other broker fails until the cluster is healthy again. A broker stays down
// only if the others can do its work, and they fail only when no election can wait for it.
func (in *injector) isFair(l *simrun.Live, s *Step, broker int32) bool {
	if isOfClients(&s.Fault) || s.needsApplication() {
		return true
	}
	if slices.ContainsFunc(in.staysDown, func(id int32) bool { return isEligible(l, id) }) {
		return false
	}
	losesPower := s.kind() == schedule.PowerLoss.String()
	if !losesPower && s.Own != BrokerStaysDown && !in.isRecovering {
		return true
	}
	if !isHealthy(l) {
		return false
	}
	in.isRecovering = false
	return (!losesPower || isReplicated(l)) &&
		(s.Own != BrokerStaysDown || canSpareBroker(l, broker))
}

// isEligible reports whether a broker is in the ISR or the ELR of a partition.
func isEligible(l *simrun.Live, broker int32) (is bool) {
	image := l.Cluster().NewestImage()
	if image == nil {
		return true
	}
	image.Partitions(func(p *metadata.Partition) bool {
		is = slices.Contains(p.ISR, broker) || slices.Contains(p.ELR, broker)
		return !is
	})
	return is
}

// isOfClients reports whether a fault leaves the brokers and the links between them alone.
func isOfClients(f *schedule.Fault) bool {
	return f.Target == schedule.Clients || f.Peer == schedule.Clients
}

func isHealthy(l *simrun.Live) bool {
	for _, strike := range l.Lasting() {
		if !isOfClients(strike.Fault) {
			return false
		}
	}
	return l.Cluster().Ailment() == ""
}

// isReplicated reports whether the metadata log and every partition have several replicas.
func isReplicated(l *simrun.Live) bool {
	ok := len(l.Cluster().Machines) >= 3
	l.Cluster().NewestImage().Partitions(func(p *metadata.Partition) bool {
		ok = ok && len(p.ISR) > 1
		return ok
	})
	return ok
}
