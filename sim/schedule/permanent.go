package schedule

import (
	"errors"
	"fmt"
	"slices"
)

// permanentKinds are the kinds of fault that can take a node away permanently.
var permanentKinds = []Kind{Kill, PowerLoss, Pause, Isolate, CleanRestart, FailingDisk}

// KeepsLayout reports whether a kind of fault affects only processes, links, clocks and the
// speed or space of disks: it loses no synced data, and no operator changes the cluster.
func (k Kind) KeepsLayout() bool {
	switch k {
	case Kill, PowerLoss, Blackout, RenameNotDurable, Pause, CleanRestart, RollingRestart,
		RestartStorm, SlowDisk, FrozenDisk, FailingDisk, FullDisk,
		RejectingFirewall, ResettingProxy, OverloadedBroker, HoldMessage, LoseMessage,
		DropLargeFrames, LossyLink, DelayedLink:
		return true
	}
	return k <= Clog || k.Has(BendsClock|FailsStore)
}

// checkPermanent rejects a permanent fault after which the survivors could not be checked.
func (s *Schedule) checkPermanent(f *Fault) error {
	switch {
	case !f.Permanent:
		return nil
	case !slices.Contains(permanentKinds, f.Kind):
		return fmt.Errorf("%s cannot be permanent; these can: %s", f.Kind, namesOf(permanentKinds))
	case f.For != 0:
		return fmt.Errorf("permanent=true and for=%s contradict each other", f.For)
	case slices.Contains(clientNames(&s.Options), f.Target):
		return fmt.Errorf("a permanent fault needs a node, and %s is a client", f.Target)
	case s.Options.Live.On():
		return errors.New("a recording of live clients has no permanent faults")
	}
	for i := range s.Faults {
		if other := &s.Faults[i]; other.Kind < NumKinds && !other.Kind.KeepsLayout() {
			return fmt.Errorf("it is permanent, and %s may need the lost node", other.Label)
		}
	}
	return nil
}

// checkSide rejects a side that no split and no replication throttle has.
func (f *Fault) checkSide(o *Options) error {
	switch {
	case f.Side == "":
		return nil
	case f.Kind == Split:
		return f.checkSplitSide(o)
	case f.Kind != ThrottledReassign:
		return fmt.Errorf("side=%s: only %s and %s have a side", f.Side, Split, ThrottledReassign)
	case f.Side != RoleLeader && f.Side != RoleFollower:
		return fmt.Errorf("side=%s is neither %s nor %s", f.Side, RoleLeader, RoleFollower)
	}
	return nil
}
