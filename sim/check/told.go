package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// H3, what a leader tells clients of its log (P3): it was so at some moment between the question and the answer.

// Placed judges an answer to a producer that waits for the leader alone (acks=1). The record may be lost later with that leader, but the leader had
// written it at the offset that it told.
func (s *State) Placed(broker int32, id event.Partition, offset int64, crc uint32, producer int, now scheduler.Instant) {
	s.now = now
	at := fmt.Sprintf("broker %d responded before %s", broker, Seconds(now))
	for _, p := range s.partitions { // a topic that was deleted had the name, too
		if p.id != id {
			continue
		}
		epoch, next := p.writtenBy(broker, offset, crc)
		if epoch < 0 {
			continue
		}
		s.compared(judge.H3)
		if r := s.find(broker, p); r != nil && r.role == leading && r.epoch == epoch && r.written < next {
			s.violate("P3", "H3", at, "record %s was acknowledged to producer %d with acks=1 before leader %d had written it", recordName(id, offset), producer, broker)
		}
		return
	}
	s.violate("P3", "H3", at, "record %s was acknowledged to producer %d with acks=1, and broker %d never wrote it there", recordName(id, offset), producer, broker)
}

// writtenBy is the last epoch in which a broker led and wrote a batch with that checksum at an offset, and the offset behind the batch; none if there is no such.
func (p *partition) writtenBy(broker int32, offset int64, crc uint32) (epoch int32, next int64) {
	for i := len(p.leaders) - 1; i >= 0; i-- {
		l := p.leaders[i]
		if l.node != broker {
			continue
		}
		if id := p.lookup(none, l.epoch, offset); id >= 0 && p.batches[id].crc == crc {
			return l.epoch, p.batches[id].next
		}
	}
	return none, none
}
