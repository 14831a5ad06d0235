package daemon

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
)

func brokerDemoted(_ *node, e *event.Event) string {
	line := fmt.Sprintf("demoted broker %d, because %s hangs: it leaves its ISRs", e.Peer, e.Note)
	if e.Len > 0 {
		line += fmt.Sprintf(", but stays unfenced for %d partitions that no other replica can lead", e.Len)
	}
	return line
}

func demotionEnded(_ *node, e *event.Event) string {
	line := fmt.Sprintf("the disk of the demoted broker %d responds again", e.Peer)
	if e.Len > 0 {
		line += fmt.Sprintf(". It only stalled, so this controller demotes no broker for %d s; "+
			"increase log.dir.hang.timeout.ms if such stalls are normal", e.Len)
	}
	return line
}
