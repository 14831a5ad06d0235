// Package measure says what clients got from a cluster, with one definition for each measure.
//
// Watch a run and ask afterwards:
//
//	w := measure.New(s)
//	result := sim.Run(s, sim.RunOptions{Watch: w})
//	p := w.Producer(0, result)
//
// The *window* is the time during which at least one fault is active, or the whole run if there is
// no fault. The clients' time ends with the schedule's For, when everything is healed.
//
//   - Availability is the share of requests, begun at a steady rate within the window, that succeed
//     within Deadline, which is 1 s. A write begins when the producer makes a batch. A read begins
//     every 100 ms, and succeeds with the next fetch response that has no error.
//   - Unavailable is the longest time without a success, from the window's start to the clients'
//     end.
//   - Latency is the time of the writes that were acknowledged: median and 99th percentile.
//   - Lost are acknowledged records that no client can read when all brokers are back and in sync.
//     With acks=0 a sent record counts as acknowledged: such a producer never learns more.
//   - Duplicates are records that the final log has again; Reordered ones come there after a later
//     one.
//   - Stale is the most by which the newest record that a reader has seen was older than the newest
//     one acknowledged anywhere, whenever a broker told the reader that there is nothing newer.
//   - StaleReads is the share of the fetch responses within the window that had no records,
//     although the consumer lacked a record that had been acknowledged more than Deadline before.
package measure

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Deadline is how long a request may take and still count as available. It does not depend on the
// client's timeouts: a client that is willing to wait longer is not served any better. A consumer
// whose fetches wait for more than half of it gets its fetch.max.wait.ms plus half of it.
const Deadline = time.Second

// readEvery is the time from one read of the measure's to the next.
const readEvery = 100 * time.Millisecond

// Watch is the run.Watcher that gathers what the clients of one run see.
type Watch struct {
	run.Nobody
	schedule  *schedule.Schedule
	began     scheduler.Instant
	producers [][]write
	acked     []int64 // records, by producer
	errors    []int64 // requests that were not answered as they should be, by producer
	consumers []reader
	newest    scheduler.Instant // when the newest acknowledged record was made
	owned     []ownership       // by partition
	recent    []write           // acknowledged within Deadline, oldest first
	settled   scheduler.Instant // as newest, of the records acknowledged before those
}

// write is one write of a producer.
type write struct {
	began, ended scheduler.Instant
	ok           bool
}

// reader is what a consumer was answered.
type reader struct {
	answers []scheduler.Instant // of its fetches, without an error
	seen    scheduler.Instant   // when the newest record that it has read was made
	stale   time.Duration
	staleAt []scheduler.Instant // the responses that were stale reads
	records int64
}

// New watches a run of the schedule.
func New(s *schedule.Schedule) *Watch {
	producers, consumers := len(s.Options.Producers), len(s.Options.Consumers)
	return &Watch{
		schedule: s, consumers: make([]reader, consumers),
		producers: make([][]write, producers), acked: make([]int64, producers),
		errors: make([]int64, producers),
	}
}

// Began implements run.Watcher.
func (w *Watch) Began(t scheduler.Instant) { w.began, w.newest = t, t }

// Acked implements run.Watcher.
func (w *Watch) Acked(producer, records int, _ scheduler.Instant) {
	w.acked[producer] += int64(records)
}

// Wrote implements run.Watcher.
func (w *Watch) Wrote(producer int, began, t scheduler.Instant, ok bool) {
	w.producers[producer] = append(w.producers[producer], write{began, t, ok})
	if ok {
		w.newest = max(w.newest, began)
		w.recent = append(w.recent, write{began, t, ok})
	}
}

// ProducerFailed implements run.Watcher.
func (w *Watch) ProducerFailed(producer int, _ string, _ scheduler.Instant) { w.errors[producer]++ }

// Read implements run.Watcher.
func (w *Watch) Read(consumer, records int, made, _ scheduler.Instant) {
	c := &w.consumers[consumer]
	c.seen = max(c.seen, made)
	c.records += int64(records)
}

// Fetched implements run.Watcher. An answer without records says that there is nothing newer.
func (w *Watch) Fetched(consumer, records int, t scheduler.Instant) {
	c := &w.consumers[consumer]
	c.answers = append(c.answers, t)
	if records == 0 && t <= w.end() {
		c.stale = max(c.stale, w.newest.Sub(max(c.seen, w.began)))
		if w.settledBy(t).Sub(max(c.seen, w.began)) > timestampUnit {
			c.staleAt = append(c.staleAt, t)
		}
	}
}

// timestampUnit is the precision with which a consumer knows when a record was made.
const timestampUnit = time.Millisecond

// settledBy is when the newest record was made that had been acknowledged Deadline before t.
func (w *Watch) settledBy(t scheduler.Instant) scheduler.Instant {
	for len(w.recent) > 0 && t.Sub(w.recent[0].ended) > Deadline {
		w.settled, w.recent = max(w.settled, w.recent[0].began), w.recent[1:]
	}
	return w.settled
}

// Service is what a client got.
type Service struct {
	Availability float64       // 0 to 1
	Unavailable  time.Duration // the longest time without a success
}

// Producer is what a producer got, and what became of its records.
type Producer struct {
	Service
	P50, P99                           time.Duration // latency
	Acked, Lost, Duplicates, Reordered int64         // records
	Errors                             int64         // requests that failed; each was sent again
}

// Consumer is what a consumer got.
type Consumer struct {
	Service
	Stale time.Duration
	Read  int64 // records, those that were lost later too

	StaleReads float64 // 0 to 1
}

// Producer is the measures of the i-th producer, when the run is over.
func (w *Watch) Producer(i int, r *run.Result) Producer {
	writes := w.producers[i]
	p := Producer{Acked: w.acked[i], Errors: w.errors[i], Lost: at(r.Lost, i)}
	p.Duplicates, p.Reordered = at(r.Duplicates, i), at(r.Reordered, i)
	window := w.window()
	var tried, good int
	var successes []scheduler.Instant
	var took []time.Duration
	for _, x := range writes {
		within := x.ok && x.ended.Sub(x.began) <= Deadline
		if window.has(x.began) {
			tried++
			if within {
				good++
			}
		}
		if x.ok {
			successes = append(successes, x.ended)
			took = append(took, x.ended.Sub(x.began))
		}
	}
	slices.Sort(took)
	p.P50, p.P99 = Quantile(took, 0.5), Quantile(took, 0.99)
	p.Service = Service{share(good, tried), longest(successes, window.start(), w.end())}
	return p
}

// HealthyLatency is the median latency of the i-th producer's writes that were acknowledged before
// the first fault; 0 if there are none. In a run without faults all writes count.
func (w *Watch) HealthyLatency(i int) time.Duration {
	var took []time.Duration
	first, hasFailure := w.window().start(), slices.ContainsFunc(w.schedule.Faults, isFailure)
	for _, x := range w.producers[i] {
		if x.ok && (x.ended < first || !hasFailure) {
			took = append(took, x.ended.Sub(x.began))
		}
	}
	slices.Sort(took)
	return Quantile(took, 0.5)
}

// Consumer is the measures of the i-th consumer, when the run is over.
func (w *Watch) Consumer(i int) Consumer {
	c := &w.consumers[i]
	window := w.window()
	deadline := max(Deadline, w.schedule.Options.Consumers[i].Wait+Deadline/2)
	tried, good, next := 0, 0, 0
	for t := window.start(); t < w.end(); t = t.Add(readEvery) {
		if !window.has(t) {
			continue
		}
		for next < len(c.answers) && c.answers[next] < t {
			next++
		}
		tried++
		if next < len(c.answers) && c.answers[next].Sub(t) <= deadline {
			good++
		}
	}
	return Consumer{
		Service: Service{share(good, tried), longest(c.answers, window.start(), w.end())},
		Stale:   c.stale, Read: c.records,
		StaleReads: float64(window.count(c.staleAt)) / float64(max(window.count(c.answers), 1)),
	}
}

// end is when the clients' time is over.
func (w *Watch) end() scheduler.Instant { return w.began.Add(w.schedule.Options.For) }

// longest is the longest time from one success to the next, within [from, to].
func longest(successes []scheduler.Instant, from, to scheduler.Instant) (d time.Duration) {
	last := from
	for _, t := range successes {
		if t > last {
			d, last = max(d, min(t, to).Sub(last)), min(t, to)
		}
	}
	return max(d, to.Sub(last))
}

// share is 1 if nothing was tried: no client missed anything.
func share(good, tried int) float64 {
	if tried == 0 {
		return 1
	}
	return float64(good) / float64(tried)
}

// at is 0 where the run did not come so far.
func at(counts []int64, i int) int64 {
	if i < len(counts) {
		return counts[i]
	}
	return 0
}
