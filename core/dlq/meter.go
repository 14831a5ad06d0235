package dlq

import (
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// Meter counts what this broker did for the dead letters of a group.
type Meter struct {
	Group    string
	Records  int64 // that are written
	Produces int64 // requests with some of them
	Failed   int64 // of these requests
}

// meterExpiry is how long a group keeps its meter after its last dead letter. The writer does not
// learn that a group is deleted.
const meterExpiry = 24 * time.Hour

type usedMeter struct {
	Meter
	at scheduler.Instant
}

// Meters are those of all groups that had a dead letter here in the last 24 hours, by name.
func (w *Writer) Meters() (all []Meter) {
	w.expireMeters()
	for _, group := range slices.Sorted(maps.Keys(w.meters)) {
		all = append(all, w.meters[group].Meter)
	}
	return all
}

func (w *Writer) meter(group string) *Meter {
	now := w.env.Loop.Now()
	if now.Sub(w.swept) >= time.Hour { // a node may never be scraped
		w.expireMeters()
	}
	m := w.meters[group]
	if m == nil {
		m = &usedMeter{Meter: Meter{Group: group}}
		w.meters[group] = m
	}
	m.at = now
	return &m.Meter
}

func (w *Writer) expireMeters() {
	w.swept = w.env.Loop.Now()
	maps.DeleteFunc(w.meters, func(_ string, m *usedMeter) bool { // order: each on its own
		return w.swept.Sub(m.at) >= meterExpiry
	})
}

// count counts a request. One with letters of several groups counts for each of them.
func (q *queue) count(err error) {
	var counted []*Meter
	for _, x := range q.sent.letters {
		m := q.w.meter(x.Group)
		if slices.Contains(counted, m) {
			continue
		}
		counted = append(counted, m)
		m.Produces++
		if err != nil {
			m.Failed++
		}
	}
}
