package rebalance

import (
	"errors"
	"fmt"
	"slices"
)

// giveUp ends a run without progress, and says why. It cancels the run's reassignments to brokers
// or log directories that are down. The others stay, so that the next run keeps their copies.
func (v *mover) giveUp(stalled error) error {
	own, err := v.listOwn()
	if err != nil {
		return errors.Join(stalled, err)
	}
	var hopeless reassignments
	for _, x := range own {
		if v.firstDown(x.adding) >= 0 || v.firstOffline(&x) >= 0 {
			hopeless = append(hopeless, x)
		}
	}
	return errors.Join(stalled, v.cancel(hopeless))
}

// allWaitForDisks reports whether each reassignment in progress adds an offline replica on a
// running broker with an offline log directory. Only a restart of that broker ends such a wait.
func (v *mover) allWaitForDisks(logs map[int32]*logDirs) bool {
	for _, x := range v.moving {
		d := logs[v.firstOffline(&x)]
		if d == nil || len(d.offline) == 0 {
			return false
		}
		if _, hasLog := d.sizes[x.ID]; hasLog {
			return false
		}
	}
	return len(v.moving) > 0
}

// firstOffline returns a broker whose new replica is offline, or -1.
func (v *mover) firstOffline(x *reassignment) int32 {
	if p, exists := v.partitions[x.ID]; exists {
		for _, broker := range p.OfflineReplicas {
			if slices.Contains(x.adding, broker) {
				return broker
			}
		}
	}
	return -1
}

func (v *mover) whyStalled() string {
	const isDown = "%s needs broker %d, which is down. Start or decommission that broker"
	const isOffline = "%s has no leader to copy from. Start a broker that has its records"
	for _, x := range v.moving {
		if down := v.firstDown(x.adding); down >= 0 {
			return fmt.Sprintf(isDown, x.ID, down)
		}
		if broker := v.firstOffline(&x); broker >= 0 {
			return fmt.Sprintf("the new replica of %s is in an offline log directory of broker %d, "+
				"or that broker cannot create it while a directory is offline. Repair or replace the "+
				"disk and restart the broker, or add another broker; then repeat the command",
				x.ID, broker)
		}
		if p, exists := v.partitions[x.ID]; exists && !v.isLive(p.Leader) {
			return fmt.Sprintf(isOffline, x.ID)
		}
	}
	for _, m := range v.todo {
		switch p, exists := v.partitions[m.ID]; {
		case v.firstDown(m.adding) >= 0:
			return fmt.Sprintf(isDown, m.ID, v.firstDown(m.adding))
		case exists && !v.isLive(p.Leader):
			return fmt.Sprintf(isOffline, m.ID)
		case m.rejected != nil:
			return fmt.Sprintf("the controller rejects the reassignment of %s: %v", m.ID, m.rejected)
		}
	}
	if len(v.moving) == 0 {
		return fmt.Sprintf("the brokers' metadata does not show the reassignment of %s", v.todo[0].ID)
	}
	if why := v.whyRemoteStalls(); why != "" {
		return why
	}
	return fmt.Sprintf("the reassignments of %s do not catch up. The throttle must be above the "+
		"rate at which these partitions replicate new records: raise --throttle, or lower "+
		"--moves-per-broker. If they get few records, look for corrupt records in their "+
		"leaders' logs", some(v.moving.ids()))
}
