package links

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// A probe is an ApiVersions request with padding, which the other node sends back. So large packets
// pass in both directions. Apache Kafka and older releases respond without the padding.

const (
	paddingTag  = 0x4c61
	paddingSize = 10 << 10 // more than a jumbo frame

	// Probes come in runs, which end at the first failure. They follow each other at once, so a
	// healed link passes within moments. A link that loses many packets does not pass by chance.
	probesToPass    = 4
	probesToRecover = 16

	probeLane           = "probes"
	controllerProbeLane = "controller probes"
)

// probes are those of one link.
type probes struct {
	inFlight   bool
	next       scheduler.Instant // no run before
	haveFailed bool              // in the last run; a slow probe has failed too
	isOpen     bool              // the last one had a response, so the next needs no dial
	passed     int               // in this run
}

// Echo returns the padding of a probe in its response. It ignores any other request.
func Echo(req *kmsg.ApiVersionsRequest, resp *kmsg.ApiVersionsResponse) {
	padding := tagged.Find(&req.UnknownTags, paddingTag)
	if padding != nil && len(padding) <= paddingSize {
		resp.UnknownTags.Set(paddingTag, padding)
	}
}

func newProbe() kmsg.Request {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = 3, "lockstepd", "probe"
	req.UnknownTags.Set(paddingTag, make([]byte, paddingSize))
	return req
}

func (w *Watch) probeIfDue(l *link) {
	if !l.probes.inFlight && w.env.Loop.Now() >= l.probes.next {
		l.probes.passed = 0
		w.probe(l)
	}
}

func (w *Watch) probe(l *link) {
	lane := w.peers.Lane(probeLane)
	if l.IsController {
		lane = w.peers.ControllerLane(controllerProbeLane)
	}
	sentAt := w.env.Loop.Now()
	l.probes.inFlight, l.probes.next = true, sentAt.Add(w.cfg.Patience)
	lane.ResetBackoff(l.Addr)
	lane.Send(l.Addr, newProbe(), w.probeTimeout(l), func(r *wire.Response, err error) {
		r.Release()
		if err == wire.ErrTimeout {
			lane.Abandon(l.Addr) // a dial that has lost packets waits ever longer
		}
		if slices.Contains(w.links, l) {
			w.onProbed(l, w.env.Loop.Now().Sub(sentAt), err)
		}
	})
}

// probeTimeout gives a second attempt to connect more time, unless the fetches fail too. TLS and
// SASL take seven round trips.
func (w *Watch) probeTimeout(l *link) time.Duration {
	if l.probes.haveFailed && !l.probes.isOpen && !l.isLate {
		return 3 * w.cfg.Patience
	}
	return w.cfg.Patience
}

// onProbed allows only half of the patience on an open connection. A probe that needs longer there
// has lost packets again and again.
func (w *Watch) onProbed(l *link, took time.Duration, err error) {
	p := &l.probes
	isSlow := p.isOpen && took > max(w.cfg.Patience/2, handover.LeastPatience)
	p.inFlight, p.isOpen = false, err == nil
	if err != nil || isSlow {
		p.haveFailed = true
		return
	}
	p.passed++
	mayRecover := l.isStalled && !l.isLate
	if p.passed < probesToPass || mayRecover && p.passed < probesToRecover {
		w.probe(l)
		return
	}
	p.haveFailed = false
	if mayRecover {
		w.onRecovered(l)
	}
}
