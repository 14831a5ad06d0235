package client

import "math"

// firstSequence is the sequence with which the producer begins in each partition. A broker accepts
// any sequence from a producer that it does not know, so the run skips the 2^31 records before the
// wrap. A later epoch begins with 0.
func (p *Producer) firstSequence() int32 {
	if !p.o.Idempotent || p.o.Wrap == 0 {
		return 0
	}
	return math.MaxInt32 - int32(p.o.Wrap-1)
}

// noteWrap notes an acknowledged batch that has the largest sequence.
func (l *Lane) noteWrap(b *Batch) {
	p := l.Producer
	switch last := int64(b.sequence) + int64(b.Count) - 1; {
	case last > math.MaxInt32:
		p.all.Note(p.Loop.ID(), "sequence-wraps-in-batch", l.Part.ID.String())
	case last == math.MaxInt32:
		p.all.Note(p.Loop.ID(), "sequence-wraps-after-batch", l.Part.ID.String())
	}
}
