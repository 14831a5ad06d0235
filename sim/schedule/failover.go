package schedule

import (
	"math/rand/v2"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// FastFailover is the property that gives a schedule lockstepd's reaction to crashes. Without it
// the nodes wait for their timeouts, as Apache Kafka does.
const FastFailover = config.KeyFastFailover + "=true"

// HasFastFailover reports whether the nodes of a schedule act on refused connections.
func (o *Options) HasFastFailover() bool {
	return strings.EqualFold(o.Property(config.KeyFastFailover), "true")
}

// drawFailover turns fast fail-over on in every other seed. Half of the seeds that have it
// also have a silence timeout. Nodes raise one of 500 ms to their minimum of 1000.
func (o *Options) drawFailover(r *rand.Rand) {
	if r.IntN(2) == 0 {
		o.useFastFailover()
	}
	if timeout := pick(r, "", "", "500", "2000"); timeout != "" && o.HasFastFailover() {
		o.Properties = append(o.Properties, config.KeySilence+"="+timeout)
	}
	if limit := pick(r, "", "20", "1000"); limit != "" && o.HasFastFailover() {
		o.Properties = append(o.Properties, config.KeyStalledTxnDisconnect+"="+limit)
	}
}

func (o *Options) useFastFailover() {
	if !o.HasFastFailover() {
		o.Properties = append(o.Properties, FastFailover)
	}
}

// The sizes of a RejectingFirewall.
const (
	RejectBothWays int64 = iota
	RejectInbound
	RejectAllNodes
	numRejections
)

// falseAlarm draws a fault that makes a broker look dead to the active controller. Its seeds have
// fast fail-over, and in some the same happens to a second broker, or to the same one again.
func falseAlarm(size func(r *rand.Rand) int64) *Beside {
	draw := func(r *rand.Rand, o *Options, f *Fault) {
		f.Target, f.Size = drawHost(r, o), size(r)
		f.At += 500 * time.Millisecond // the controller has reached the broker by then
		if f.Kind != OverloadedBroker {
			if f.Peer = RoleController; f.Target == RoleController {
				f.Peer = pick(r, NodeNames(&o.Cluster)...)
			}
		}
	}
	return &Beside{
		oneIn: 16, most: 2, draw: draw,
		shape: func(_ *rand.Rand, o *Options) { o.useFastFailover() },
		story: func(r *rand.Rand, o *Options, f *Fault) []Fault {
			next := Fault{Kind: f.Kind, At: f.At, For: f.For}
			draw(r, o, &next)
			if r.IntN(2) == 0 {
				next.At += f.For // after the first broker has proved alive
			}
			return []Fault{next}
		},
	}
}
