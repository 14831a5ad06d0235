package links

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// A probe is an ApiVersions request with padding, which the other node sends back. So large packets
// pass in both directions. Apache Kafka and older releases respond without the padding.

const (
	paddingTag  = 0x4c61
	paddingSize = 10 << 10 // more than a jumbo frame

	// probesToRecover must succeed in a row. They follow each other at once, so a link that has
	// healed recovers within moments, and one that loses many packets does not recover by chance.
	probesToRecover = 16

	probeLane           = "probes"
	controllerProbeLane = "controller probes"
)

// probes are those of one link.
type probes struct {
	inFlight   bool
	next       scheduler.Instant // no probe before
	haveFailed bool              // the last one has
	passed     int               // in a row, while the link was not bad
}

// Echo returns the padding of a probe in its response. It ignores any other request.
func Echo(req *kmsg.ApiVersionsRequest, resp *kmsg.ApiVersionsResponse) {
	req.UnknownTags.Each(func(tag uint32, padding []byte) {
		if tag == paddingTag && len(padding) <= paddingSize {
			resp.UnknownTags.Set(tag, padding)
		}
	})
}

func newProbe() kmsg.Request {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = 3, "lockstepd", "probe"
	req.UnknownTags.Set(paddingTag, make([]byte, paddingSize))
	return req
}

func (w *Watch) probeIfDue(l *link) {
	if !l.probes.inFlight && w.env.Loop.Now() >= l.probes.next {
		w.probe(l)
	}
}

func (w *Watch) probe(l *link) {
	lane := w.peers.Lane(probeLane)
	if l.IsController {
		lane = w.peers.ControllerLane(controllerProbeLane)
	}
	l.probes.inFlight, l.probes.next = true, w.env.Loop.Now().Add(w.cfg.Patience)
	lane.ResetBackoff(l.Addr)
	lane.Send(l.Addr, newProbe(), w.cfg.Patience, func(r *wire.Response, err error) {
		r.Release()
		if err == wire.ErrTimeout {
			lane.Abandon(l.Addr) // a dial that has lost packets waits ever longer
		}
		if slices.Contains(w.links, l) {
			w.onProbed(l, err)
		}
	})
}

func (w *Watch) onProbed(l *link, err error) {
	p := &l.probes
	p.inFlight, p.haveFailed = false, err != nil
	if p.haveFailed || l.isLate || !l.isStalled {
		p.passed = 0
		return
	}
	p.passed++
	if p.passed < probesToRecover {
		w.probe(l)
		return
	}
	w.onRecovered(l)
}
