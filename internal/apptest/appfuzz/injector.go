package appfuzz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/serve"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// sparedPrefix starts the client ids whose requests trigger no fault: the test's own clients.
const sparedPrefix = "lockstep"

// injector counts the requests of one run, and begins the faults of its plan. It implements
// serve.Observer. Its fields may be read after the cluster has stopped.
type injector struct {
	pending  []Step
	injected []Step
	activity activity
	err      error // of a step that does not fit the cluster

	isHealed bool // the test has healed all faults, so no further fault begins
	// isRecovering: a broker has lost power, and the cluster has not been healthy since.
	isRecovering bool
}

func newInjector(p Plan) *injector {
	return &injector{pending: slices.Clone(p.Steps), activity: newActivity()}
}

// OnHealAll implements serve.Observer.
func (in *injector) OnHealAll() { in.isHealed = true }

// OnRequest implements serve.Observer. A fault that would be unfair now waits for the next request
// of its source.
func (in *injector) OnRequest(l *simrun.Live, broker int32, frame []byte) (begin []serve.Fault) {
	from, ok := sourceOf(frame)
	if !ok || in.isHealed || strings.HasPrefix(from.Client, sparedPrefix) {
		return nil
	}
	in.activity.add(from)
	in.pending = slices.DeleteFunc(in.pending, func(s Step) bool {
		isDue := s.API == from.API && (s.Client == "" || s.Client == from.Client) &&
			in.activity.counts[s.Source] >= s.Number
		if isDue && s.isAimed() {
			begin, in.injected = append(begin, s.aimAt(from.Client)), append(in.injected, s)
			return true
		}
		if !isDue || !in.isFair(l, &s.Fault) {
			return false
		}
		in.begin(l, s, broker)
		return true
	})
	return begin
}

// sourceOf reads a request's header.
func sourceOf(frame []byte) (s Source, ok bool) {
	h, ok := errorreply.ReadHeader(frame)
	return Source{h.API, h.Client}, ok
}

// begin injects a step's fault.
func (in *injector) begin(l *simrun.Live, s Step, broker int32) {
	f := s.Fault
	for _, host := range []*string{&f.Target, &f.Peer} {
		if *host == receiver {
			*host = schedule.NodeName(broker)
		}
	}
	switch strike, err := l.Strike(f); {
	case err != nil:
		in.err = fmt.Errorf("%s: %w", s, err)
	case strike != nil && (strike.Held != nil || strike.Refused): // it has changed nothing
		_ = l.End(strike) // a cluster that has failed reports that when it is stopped
	default:
		in.injected = append(in.injected, s)
		in.isRecovering = in.isRecovering || f.Kind == schedule.PowerLoss
	}
}

// isFair reports whether every record that was acknowledged with acks=all survives a fault that
// begins now. Only a power loss destroys data. So it needs a healthy cluster with another copy of
// each partition, and no other broker fails until the cluster is healthy again.
func (in *injector) isFair(l *simrun.Live, f *schedule.Fault) bool {
	if isOfClients(f) {
		return true
	}
	if f.Kind != schedule.PowerLoss && !in.isRecovering {
		return true
	}
	if !isHealthy(l) {
		return false
	}
	in.isRecovering = false
	return f.Kind != schedule.PowerLoss || isReplicated(l)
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
