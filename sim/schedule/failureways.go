package schedule

import (
	"strings"
	"time"
)

// failureWay is a way to fail or degrade.
type failureWay struct {
	name   string
	at     shape // the places that can fail so
	faults func(p failurePlace) []Fault
	sort   failureSort
}

// failureSort is how the sentry watches some ways.
type failureSort struct {
	lasts    time.Duration // long enough for flapping to show; a case cuts it to three lag times
	interval time.Duration // of the sentry, whose rounds are most of a run's cost
	// onlySlows says that every message still arrives. A short timeout would only add load then.
	onlySlows bool
}

var (
	aCrash      = failureSort{18 * time.Second, time.Second, false} // two session timeouts
	aSilence    = failureSort{40 * time.Second, time.Second, false} // replica.socket.timeout.ms
	aDisruption = failureSort{time.Hour, failureBegins, false}
	aSlowness   = failureSort{time.Hour, failureBegins, true}
)

// The largest frames that pass. The sentry's large metadata records lie between the two, and its
// large records above both.
const (
	smallMTU = 1500
	largeMTU = 4000
)

var failureWays = []failureWay{
	{"crash", machines, onEachNode(Kill, 0), aCrash},
	{"power-loss", machines, onEachNode(PowerLoss, 0), aCrash},
	{"pause", machines, onEachNode(Pause, 0), aSilence},
	{"isolate", machines, splitFromAll, aSilence},
	{"isolate-from-nodes", machines, outbound(PartitionTwo, 0), aSilence},
	{"forget", machines | aLink | allLinks, outbound(HalfOpen, 0), aSilence},
	{"reject", machines | aLink, outbound(RejectingFirewall, RejectBothWays), aDisruption},
	{"reject-in", machines | aDirection, rejectInbound, aDisruption},
	{"cut", aLink, outbound(PartitionTwo, 0), aDisruption},
	{"cut-out", machines | aDirection, outbound(PartitionOne, 0), aDisruption},
	{"cut-in", machines, inbound(PartitionOne, 0), aDisruption},
	{"slow", machines | aLink, outbound(SlowLink, 1<<10), aSlowness},
	{"delay", machines | aLink, outbound(DelayedLink, 400_000), aSlowness},
	{"lossy", machines | aLink, outbound(LossyLink, 40), aSlowness},
	{"mtu", machines | aLink, inAndOut(DropLargeFrames, smallMTU), aDisruption},
	{"mtu-out", machines | aDirection, outbound(DropLargeFrames, smallMTU), aDisruption},
	{"mtu-in", machines, inbound(DropLargeFrames, smallMTU), aDisruption},
	{"mtu-records-out", machines, outbound(DropLargeFrames, largeMTU), aDisruption},
	{"mtu-records-in", machines, inbound(DropLargeFrames, largeMTU), aDisruption},
}

func onEachNode(k Kind, size int64) func(failurePlace) []Fault {
	return func(p failurePlace) (all []Fault) {
		for _, node := range p.inside {
			all = append(all, Fault{Kind: k, Target: node, Size: size})
		}
		return all
	}
}

// outbound has a fault for each link of a place, with the inner node as its target.
func outbound(k Kind, size int64) func(failurePlace) []Fault {
	return func(p failurePlace) (all []Fault) {
		for i, a := range p.inside {
			for j, b := range p.outside {
				if p.shape != allLinks || i < j {
					all = append(all, Fault{Kind: k, Target: a, Peer: b, Size: size})
				}
			}
		}
		return all
	}
}

func inbound(k Kind, size int64) func(failurePlace) []Fault {
	return func(p failurePlace) []Fault {
		p.inside, p.outside = p.outside, p.inside
		return outbound(k, size)(p)
	}
}

func inAndOut(k Kind, size int64) func(failurePlace) []Fault {
	return func(p failurePlace) []Fault {
		return append(outbound(k, size)(p), inbound(k, size)(p)...)
	}
}

// rejectInbound rejects the connections to some machines, or those in one direction of a link.
func rejectInbound(p failurePlace) []Fault {
	if p.shape == aDirection {
		return inbound(RejectingFirewall, RejectInbound)(p)
	}
	return outbound(RejectingFirewall, RejectInbound)(p)
}

func splitFromAll(p failurePlace) []Fault {
	return []Fault{{Kind: Split, Target: p.inside[0], Side: strings.Join(p.inside, ",")}}
}
