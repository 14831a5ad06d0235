package recording

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// What clients see: each method implements run.Watcher, and the measures hear of it, too.

// Began sets the recording's time.
func (r *recorder) Began(t scheduler.Instant) {
	r.Watch.Began(t)
	r.began = t
}

func (r *recorder) client(id int32, outcome string, records int, t scheduler.Instant) {
	r.out.Clients = append(r.out.Clients, micros(t), r.host(id), r.word(outcome), int64(records))
}

func (r *recorder) producer(i int) int32 { return schedule.ClientNode + int32(i) }

func (r *recorder) consumer(
	i int,
) int32 {
	return r.producer(len(r.schedule.Options.Producers) + i)
}

// Acked records that a producer goes on.
func (r *recorder) Acked(producer, records int, t scheduler.Instant) {
	r.Watch.Acked(producer, records, t)
	r.out.Acked[producer] += int64(records)
	r.client(r.producer(producer), "acked", records, t)
}

// Placed begins to follow what was acknowledged.
func (r *recorder) Placed(
	broker int32,
	p event.Partition,
	offset int64,
	records int,
	t scheduler.Instant,
) {
	r.now = t
	if r.schedule.Options.Live.On() && len(r.schedule.Options.Producers) == 0 {
		r.client(client.LiveNode, "acked", records, t)
	}
	r.fates.ack(broker, p.String(), offset, int64(records))
}

// recordsIn counts the records in an answer to a live client's Fetch; another one has none.
func recordsIn(frame []byte) (n int) {
	msg, err := wire.DecodeResponse(frame)
	if err != nil {
		return 0
	}
	fetched, _ := msg.(*wire.Response).Body.(*kmsg.FetchResponse)
	if fetched == nil {
		return 0
	}
	for _, t := range fetched.Topics {
		for _, p := range t.Partitions {
			for rest := p.RecordBatches; len(rest) > 0; {
				b, next, err := record.Parse(rest)
				if err != nil {
					break
				}
				n, rest = n+int(b.Count()), next
			}
		}
	}
	return n
}

// Fetched records that a consumer goes on.
func (r *recorder) Fetched(consumer, records int, t scheduler.Instant) {
	r.Watch.Fetched(consumer, records, t)
	r.client(r.consumer(consumer), "read", records, t)
}

// ProducerFailed records what a producer was answered instead.
func (r *recorder) ProducerFailed(producer int, what string, t scheduler.Instant) {
	r.client(r.producer(producer), what, 0, t)
}

// ConsumerFailed records what a consumer was answered instead.
func (r *recorder) ConsumerFailed(consumer int, what string, t scheduler.Instant) {
	r.client(r.consumer(consumer), what, 0, t)
}

// Service is what a client got. Times are µs.
type Service struct {
	Availability float64 `json:"availability"` // 0 to 1
	Unavailable  int64   `json:"unavailable"`
}

// Writer is what a producer got, and what became of its records.
type Writer struct {
	Service
	P50        int64 `json:"p50"`
	P99        int64 `json:"p99"`
	Acked      int64 `json:"acked"`
	Lost       int64 `json:"lost"`
	Duplicates int64 `json:"duplicates"`
	Reordered  int64 `json:"reordered"`
}

// Reader is what a consumer got.
type Reader struct {
	Service
	Stale      int64   `json:"stale"`
	StaleReads float64 `json:"staleReads"` // 0 to 1
}

// Stretch is a time on the clients' clock, in µs.
type Stretch struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

func (r *recorder) staleStretches(consumer int) []Stretch {
	all := []Stretch{} // the page reads no null
	for _, s := range r.StaleStretches(consumer) {
		all = append(all, Stretch{micros(s.From) - micros(r.began), micros(s.To) - micros(r.began)})
	}
	return all
}

func serviceOf(s *measure.Service) Service {
	return Service{s.Availability, s.Unavailable.Microseconds()}
}

func (r *recorder) measure(result *run.Result) {
	r.out.Deadline = measure.Deadline.Microseconds()
	for i := range r.schedule.Options.Producers {
		p := r.Producer(i, result)
		r.out.Writers = append(r.out.Writers, Writer{
			serviceOf(&p.Service), p.P50.Microseconds(), p.P99.Microseconds(),
			p.Acked, p.Lost, p.Duplicates, p.Reordered,
		})
	}
	for i := range r.schedule.Options.Consumers {
		c := r.Consumer(i)
		r.out.Readers = append(r.out.Readers, Reader{
			Service: serviceOf(&c.Service), Stale: c.Stale.Microseconds(), StaleReads: c.StaleReads,
		})
	}
}
