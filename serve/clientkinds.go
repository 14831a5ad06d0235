package serve

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The kinds of fault that hit one client id or single requests, and leave the brokers alone.
const (
	StallClient   = "stall-client"
	CutClient     = "cut-client"
	ZombieClient  = "zombie-client"
	FailRequest   = "fail-request"
	DelayRequest  = "delay-request"
	LoseResponse  = "lose-response"
	CountRequests = "count-requests"

	LoseRequest     = "lose-request"
	ThrottleRequest = "throttle-request"
	EvictMember     = "evict-member"
	HideLeader      = "hide-leader"
	HideBroker      = "hide-broker"
	HideBrokers     = "hide-brokers"
	HideTopic       = "hide-topic"
)

// ClientKinds are the names of those kinds, each with its effect.
var ClientKinds = [][2]string{
	{StallClient, "The client's requests and responses wait until the fault ends. Requests on " +
		"connections that the client has closed by then are lost."},
	{CutClient, "The client's connections close, and so does each new one at its first request."},
	{ZombieClient, "As stall-client, but all held requests reach the brokers when the fault " +
		"ends, even if the client has timed out."},
	{FailRequest, "The next requests of an API get an error code, and the broker does not apply " +
		"them unless the fault says so."},
	{DelayRequest, "The next requests of an API reach the broker late, even if the client has " +
		"timed out."},
	{LoseResponse, "The broker applies the next requests of an API, and the connection closes in " +
		"place of the response."},
	{CountRequests, "Requests of an API are counted, and nothing else changes."},
	{LoseRequest, "The connection closes at the next requests of an API, and the broker never " +
		"sees them."},
	{ThrottleRequest, "The responses to the next requests of an API carry a throttle time, as " +
		"if the client had exceeded a quota."},
	{EvictMember, "The member that sends the next request of an API is removed from its group " +
		"just before that request."},
	{HideLeader, "The next Metadata responses show partitions without a leader."},
	{HideBroker, "The next Metadata responses lack one broker, and its partitions have no leader."},
	{HideBrokers, "The next Metadata responses list no broker, and no partition has a leader."},
	{HideTopic, "The next Metadata responses show topics as unknown."},
}

// The limits of a throttle time, which responses have in 32 bits of milliseconds.
const (
	leastThrottle = Duration(time.Millisecond)
	mostThrottle  = Duration(24 * 24 * time.Hour)
)

// IsOfClient reports whether the fault's kind is one of ClientKinds.
func (f *Fault) IsOfClient() bool {
	return slices.ContainsFunc(ClientKinds, func(k [2]string) bool { return k[0] == f.Kind })
}

func (f *Fault) isOfInstance() bool {
	return f.Kind == StallClient || f.Kind == CutClient || f.Kind == ZombieClient
}

// Check finds what is wrong with a fault in any cluster.
func (f *Fault) Check() (err error) {
	if f.IsOfClient() {
		_, err = newClientFault(*f)
	} else {
		_, err = f.plan()
	}
	return err
}

// checkFields rejects a field that the fault's kind would ignore.
func (f *Fault) checkFields() error {
	isOfRequests := f.IsOfClient() && !f.isOfInstance()
	for _, field := range []struct {
		name             string
		isSet, isAllowed bool
	}{
		{"target", f.Target != "", !f.IsOfClient()},
		{"peer", f.Peer != "", !f.IsOfClient()},
		{"size", f.Size != 0, !f.IsOfClient()},
		{"client", f.Client != "", f.IsOfClient()},
		{"api", f.API != "", isOfRequests},
		{"topic", f.Topic != "", isOfRequests},
		{"count", f.Count != 0, isOfRequests},
		{"error", f.Error != "", f.Kind == FailRequest},
		{"applied", f.Applied, f.Kind == FailRequest},
		{"delay", f.Delay != 0, f.Kind == DelayRequest || f.Kind == ThrottleRequest},
	} {
		if field.isSet && !field.isAllowed {
			return fmt.Errorf("%s takes no %s", f.Kind, field.name)
		}
	}
	return nil
}

// newClientFault validates a fault of ClientKinds, and fills in its defaults.
func newClientFault(order Fault) (f *clientFault, err error) {
	f = &clientFault{Fault: order}
	if f.Hits = 0; f.API == "" && f.isOfMetadata() {
		f.API = kmsg.Metadata.Name()
	}
	switch {
	case f.For < 0 || f.For > Duration(untilHealed):
		return nil, fmt.Errorf("a fault cannot last for %s", f.For)
	case f.isOfInstance() && f.Client == "":
		return nil, fmt.Errorf("%s needs a client id in client", f.Kind)
	case f.isOfInstance():
		return f, f.checkFields()
	case f.API == "":
		return nil, fmt.Errorf("%s needs an api, such as Produce", f.Kind)
	case f.Count < -1:
		return nil, fmt.Errorf("count is %d: it must be positive, or -1 for all requests", f.Count)
	case f.Kind == DelayRequest && (f.Delay <= 0 || f.Delay > Duration(untilHealed)):
		return nil, errors.New("delay-request needs a delay of up to a year, such as 5s")
	case f.Kind == ThrottleRequest && (f.Delay < leastThrottle || f.Delay > mostThrottle):
		return nil, fmt.Errorf("throttle-request needs a delay from %s to %s, and has %s",
			leastThrottle, mostThrottle, f.Delay)
	case f.Count == 0 && f.Kind == CountRequests:
		f.Count = -1
	case f.Count == 0:
		f.Count = 1
	}
	if f.api, err = errorreply.ParseAPI(f.API); err != nil {
		return nil, err
	}
	switch {
	case f.Topic != "" && !errorreply.HasTopics(f.api):
		return nil, fmt.Errorf("%s requests name no topic", f.API)
	case f.isOfMetadata() && f.api != kmsg.Metadata:
		return nil, fmt.Errorf("%s changes only Metadata, not %s", f.Kind, f.API)
	case f.Kind == EvictMember && !slices.Contains(memberAPIs, f.api):
		return nil, fmt.Errorf("evict-member needs an api that checks a group's member, such as "+
			"Heartbeat or OffsetCommit, not %s", f.API)
	}
	if err = f.checkFields(); err == nil && f.Kind == FailRequest {
		err = f.parseError()
	}
	return f, err
}

func (f *clientFault) parseError() error {
	if f.Error == "" {
		return errors.New("fail-request needs an error, such as NOT_ENOUGH_REPLICAS")
	}
	e, err := errorreply.ParseError(f.Error)
	if err != nil {
		return err
	}
	f.Error, f.code = e.Message, e.Code
	// A leader returns these two only for records that it has appended.
	f.Applied = f.Applied || f.api == kmsg.Produce &&
		(e == kerr.RequestTimedOut || e == kerr.NotEnoughReplicasAfterAppend)
	return errorreply.Check(f.api, f.code)
}

// Describe returns the fault in a few words, such as "fail-request Produce NOT_ENOUGH_REPLICAS".
func (f *Fault) Describe() string {
	words := []string{f.Kind, f.Target, f.Peer, f.API, f.Error}
	add := func(isSet bool, text string) {
		if isSet {
			words = append(words, text)
		}
	}
	add(f.Applied, "(applied)")
	add(f.Delay > 0, "by "+f.Delay.String())
	add(f.Count > 1, fmt.Sprintf("%d times", f.Count))
	add(f.Client != "" && f.API != "", "from")
	add(f.Client != "", safetext.Line(f.Client))
	add(f.Topic != "", "on "+safetext.Line(f.Topic))
	add(f.For > 0, "for "+f.For.String())
	return strings.Join(slices.DeleteFunc(words, func(s string) bool { return s == "" }), " ")
}
