package appfuzz

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The durations of the sweep's faults. Each is far below the default timeouts of Kafka's clients.
const (
	armedFor     = 5 * time.Second // of a fault that ends with its request
	lastsFor     = 3 * time.Second // of an error that outlasts the first retries
	delayedBy    = 2 * time.Second
	movesWithin  = 100 * time.Millisecond // a leader, after the order
	downFor      = 2 * time.Second        // of a killed broker
	throttledFor = time.Second
	// A client just above its quota gets tiny throttle times, in many responses.
	tinyThrottle, tinyThrottles = time.Millisecond, 20
)

// likelihood says how soon a cluster in production has an outcome.
type likelihood int

const (
	often likelihood = iota
	sometimes
	rarely
)

// outcome is what can happen to a request. Its step has no request yet.
type outcome struct {
	Step
	likelihood
}

// sweptKinds are the kinds of fault that only the sweep has.
var sweptKinds = []string{
	serve.LoseRequest, serve.ThrottleRequest, serve.EvictMember, serve.HideLeader, serve.HideBroker,
	serve.HideBrokers, serve.HideTopic,
}

var (
	heartbeatAPIs = []kmsg.Key{
		kmsg.Heartbeat, kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat,
		kmsg.StreamsGroupHeartbeat,
	}
	// memberAPIs name a member of a group in every protocol. OffsetFetch does only in the newer ones.
	memberAPIs = append([]kmsg.Key{
		kmsg.JoinGroup, kmsg.SyncGroup, kmsg.OffsetCommit, kmsg.TxnOffsetCommit,
	}, heartbeatAPIs...)
	// workAPIs are the APIs of the requests that a client sends all the time.
	workAPIs = append([]kmsg.Key{
		kmsg.Produce, kmsg.Fetch, kmsg.OffsetCommit, kmsg.ShareFetch, kmsg.ShareAcknowledge,
		kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn,
	}, heartbeatAPIs...)
	// anyBrokerAPIs need neither a leader nor a coordinator.
	anyBrokerAPIs = []kmsg.Key{
		kmsg.Metadata, kmsg.FindCoordinator, kmsg.ApiVersions, kmsg.SASLHandshake,
		kmsg.SASLAuthenticate,
	}
)

// isSwept reports whether an API has points. The APIs of an admin client have none, because a
// test often sets its cluster up with them.
func isSwept(api kmsg.Key) bool {
	return len(transient.Of(api)) > 0 || slices.Contains(anyBrokerAPIs, api)
}

// hasLeader reports whether a request goes to a leader or a coordinator.
func hasLeader(req kmsg.Request) bool {
	if init, ok := req.(*kmsg.InitProducerIDRequest); ok {
		return init.TransactionalID != nil
	}
	return !slices.Contains(anyBrokerAPIs, kmsg.Key(req.Key()))
}

func once(f serve.Fault) Step {
	s := Step{Aimed: f}
	s.Aimed.Client, s.Fault.For = sender, armedFor
	return s
}

func failure(e transient.Error) Step {
	return once(serve.Fault{Kind: serve.FailRequest, Error: e.Name, Applied: e.IsApplied})
}

// outcomesOf returns all that can happen to the requests of an API that a run has sent.
func outcomesOf(api kmsg.Key, a *activity) (all []outcome) {
	add := func(isPossible bool, l likelihood, s Step) {
		if isPossible {
			all = append(all, outcome{s, l})
		}
	}
	kind := func(name string) Step { return once(serve.Fault{Kind: name}) }
	timed := func(name string, d time.Duration, count int) Step {
		return once(serve.Fault{Kind: name, Delay: serve.Duration(d), Count: count})
	}
	requests := a.samples[api]
	for i, e := range errorsFor(api, requests) {
		add(true, min(likelihood((i+1)/2), rarely), failure(e))
		lasting := failure(e)
		lasting.Aimed.Count, lasting.Fault.For = -1, lastsFor
		add((i == 0 || e.IsApplied) && mayLast(e.Name), sometimes, lasting)
	}
	add(slices.ContainsFunc(requests, errorreply.HasResponse), often, kind(serve.LoseResponse))
	add(true, sometimes, kind(serve.LoseRequest))
	add(a.brokers > 1 && slices.ContainsFunc(requests, hasLeader), sometimes,
		Step{Own: MoveLeaders, Aimed: serve.Fault{Delay: serve.Duration(movesWithin)}})
	killed := atReceiver(schedule.Kill, "", 0)
	killed.Fault.For = downFor
	add(true, rarely, killed)
	add(a.isMember && slices.Contains(memberAPIs, api), sometimes, kind(serve.EvictMember))
	add(slices.Contains(harmlessLate, api), sometimes, timed(serve.DelayRequest, delayedBy, 0))
	mayThrottle := slices.ContainsFunc(requests, errorreply.HasThrottle)
	add(mayThrottle, rarely, timed(serve.ThrottleRequest, throttledFor, 0))
	add(mayThrottle && (api == kmsg.Produce || api == kmsg.Fetch), sometimes,
		timed(serve.ThrottleRequest, tinyThrottle, tinyThrottles))
	add(api == kmsg.Metadata, often, kind(serve.HideLeader))
	add(api == kmsg.Metadata && a.brokers > 1, often, kind(serve.HideBroker))
	add(api == kmsg.Metadata, sometimes, kind(serve.HideTopic))
	add(api == kmsg.Metadata, rarely, kind(serve.HideBrokers))
	return all
}

// label is a step's request and outcome in a few words, such as "Fetch FENCED_LEADER_EPOCH".
func (s *Step) label() string {
	f, text := &s.Aimed, s.API.Name()+" "+s.kind()
	if f.Error != "" {
		text = s.API.Name() + " " + f.Error
	}
	if f.Applied {
		text += " (applied)"
	}
	if f.Delay > 0 {
		text += " " + f.Delay.String()
	}
	if f.Count > 1 {
		text += fmt.Sprintf(" %d times", f.Count)
	} else if f.Count < 0 {
		text += " for " + s.Fault.For.String()
	}
	return text
}
