package responses

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// H3, what a leader tells clients of its log (P3): it was so at some moment between the question
// and the answer.

// Placed judges an answer to a producer that waits for the leader alone (acks=1). The record may be
// lost later with that leader, but the leader had written it at the offset that it told.
func (c *Checker) Placed(
	broker int32, id event.Partition, offset int64, crc uint32, producer int, now scheduler.Instant,
) {
	c.Now = now
	at := fmt.Sprintf("broker %d responded before %s", broker, judge.Seconds(now))
	for _, p := range c.Partitions { // a topic that was deleted had the name, too
		if p.ID != id {
			continue
		}
		epoch, next := writtenBy(p, broker, offset, crc)
		if epoch < 0 {
			continue
		}
		check := c.ledger.Compare(judge.H3)
		if r := c.Find(broker, p); r != nil && r.Role == logmodel.Leading && r.Epoch == epoch &&
			r.Written < next {
			check.Fail("P3", at,
				"record %s was acknowledged to producer %d with acks=1 before leader %d had "+
					"written it",
				logmodel.RecordName(id, offset), producer, broker)
		}
		return
	}
	c.ledger.Compare(judge.H3).Fail("P3", at,
		"record %s was acknowledged to producer %d with acks=1, and broker %d never wrote it there",
		logmodel.RecordName(id, offset), producer, broker)
}

// writtenBy is the last epoch in which a broker led and wrote a batch with that checksum at an
// offset, and the offset behind the batch; none if there is no such.
func writtenBy(
	p *logmodel.Partition, broker int32, offset int64, crc uint32,
) (epoch int32, next int64) {
	for i := len(p.Leaders) - 1; i >= 0; i-- {
		l := p.Leaders[i]
		if l.Node != broker {
			continue
		}
		if id := p.Lookup(none, l.Epoch, offset); id >= 0 && p.Batches[id].CRC == crc {
			return l.Epoch, p.Batches[id].Next
		}
	}
	return none, none
}

// StoredAs returns the checksum of a batch that a broker wrote as leader, found by its base offset,
// record count and latest timestamp. A topic that recompresses batches or stamps them with the
// broker's time stores another checksum than the producer sent.
func (c *Checker) StoredAs(
	broker int32, id event.Partition, offset int64, count int, maxTimestamp int64,
) (crc uint32, found bool) {
	for _, p := range c.Partitions { // a deleted topic may have had the name
		for i := len(p.Leaders) - 1; i >= 0 && p.ID == id; i-- {
			if p.Leaders[i].Node != broker {
				continue
			}
			if at := p.Lookup(none, p.Leaders[i].Epoch, offset); at >= 0 {
				if b := &p.Batches[at]; b.Next == offset+int64(count) &&
					b.MaxTimestamp == maxTimestamp {
					return b.CRC, true
				}
			}
		}
	}
	return 0, false
}
