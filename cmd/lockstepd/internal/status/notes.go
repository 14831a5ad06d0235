package status

import (
	"fmt"
	"slices"
)

const pageStalledLinks = "docs/failover.md#links-that-make-no-progress"

// noteIdleBrokers finds the brokers that lead nothing although they could. That is no problem,
// because it is also the usual state for some minutes after a restart.
func (r *Report) noteIdleBrokers() {
	preferred := map[int32]int{}
	for _, p := range r.partitions {
		if len(p.replicas) > 0 && slices.Contains(p.isr, p.replicas[0]) {
			preferred[p.replicas[0]]++
		}
	}
	for _, b := range r.Brokers {
		if b.Leaders > 0 || preferred[b.ID] == 0 || r.troubleOf(b.ID) != "" {
			continue
		}
		r.Notes = append(r.Notes, Problem{
			Kind: "broker-leads-nothing", Severity: Note, Page: pageStalledLinks,
			Text: fmt.Sprintf("broker %d leads nothing, although it is the preferred leader of %s",
				b.ID, count(preferred[b.ID], "partition")),
			Cause: "it has restarted in the last minutes, or its links to other brokers have " +
				"stalled; the controller's log then says that it is cut off",
		})
	}
}
