package run

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Simulated clients check responses against what they themselves wrote and configured. With live
// clients, a foreign record, offset or setting is no violation. So there the simulated clients only
// add load, and the checkers of the brokers' state remain.

// discarding are the APIs with which a client has brokers discard data.
var discarding = []kmsg.Key{kmsg.DeleteRecords, kmsg.ElectLeaders, kmsg.DeleteGroups, kmsg.OffsetDelete}

// announce tells the checkers what an input permits.
func (t *tape) announce(in *schedule.Input) {
	state := t.run.judge.state
	if state == nil || in.Kind != schedule.Request || !slices.Contains(discarding, keyOf(in)) {
		return
	}
	decoded, _ := wire.DecodeRequest(in.Frame) // the broker rejects a malformed request
	if req, ok := decoded.(*wire.Request); ok {
		state.RequestedFromOutside(req.Body)
	}
}

func keyOf(in *schedule.Input) kmsg.Key { return kmsg.Key(binary.BigEndian.Uint16(in.Frame)) }

// isShared reports whether the cluster has live clients.
func (r *run) isShared() bool { return r.tape != nil }

// clientReporter takes what simulated clients report, unless the cluster is shared.
type clientReporter struct{ outsideReporter }

func (r clientReporter) Violate(promise, checker, text, cause string) {
	if !r.isShared() {
		r.outsideReporter.Violate(promise, checker, text, cause)
	}
}

func (r clientReporter) Report(v Violation) {
	if !r.isShared() {
		r.outsideReporter.Report(v)
	}
}
