package run

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
)

// Takeover is what the move to a promoted standby costs a producer.
type Takeover struct {
	// Outage is the time from the loss of the source to the first write that the promoted cluster
	// acknowledges. It includes the promotion of one node after the other, and their start. The
	// operator decides at once, and restarts the producer together with the nodes.
	Outage time.Duration
	// Lost counts the records that the source acknowledged before the end of the outage, and that
	// the promoted cluster lacks.
	Lost int64
}

// takeOver is startAndJudge with the schedule's producers, and measures their Takeovers. The
// promotion began at lostAt in the source's world, which is began in that of x.
func (r *run) takeOver(
	x *restoration, promised *check.Backup, lostAt, began scheduler.Instant,
) (wrong string) {
	w := &firstWrites{acked: make([]scheduler.Instant, len(r.clients.Producers))}
	w.clients = client.New(client.Setting{
		World: x.world, Schedule: x.schedule, Cluster: x.cluster, Watcher: w,
		Reporter: untraced{outsideReporter{r}},
	})
	for _, p := range w.clients.Producers {
		p.Loop.After(0, p.Start)
	}
	if wrong = x.startAndJudge(promised); wrong != "" {
		return wrong
	}
	for end := x.world.Now().Add(formTimeout); slices.Contains(w.acked, 0) && x.world.Now() < end; {
		x.world.RunUntil(x.world.Now().Add(slice))
	}
	if i := slices.Index(w.acked, 0); i >= 0 {
		return fmt.Sprintf("the promoted cluster has acknowledged no write of %s in %s",
			w.clients.Producers[i].Name, formTimeout)
	}
	values := promised.Values(x.cluster, x.cluster.NewestImage())
	for i, acked := range w.acked {
		outage := acked.Sub(began)
		lost := r.judge.history.Lacking(i, lostAt.Add(outage), values)
		r.result.Takeovers = append(r.result.Takeovers, Takeover{outage, lost})
	}
	return ""
}

// firstWrites stops each producer at its first acknowledged write.
type firstWrites struct {
	client.Nobody
	clients *client.Clients
	acked   []scheduler.Instant // by producer; 0: not yet
}

// Acked implements client.Watcher.
func (w *firstWrites) Acked(producer, _ int, t scheduler.Instant) {
	if w.acked[producer] == 0 {
		w.acked[producer] = t
		w.clients.Producers[producer].Stop()
	}
}

// untraced keeps the notes of another world's clients out of the run's trace.
type untraced struct{ check.Reporter }

func (untraced) Note(int32, string, string) {}
