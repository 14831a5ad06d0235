package check

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I40, copies (P13): a broker copies only records below the last stable offset, and writes objects
// only after COPY_SEGMENT_STARTED. At COPY_SEGMENT_FINISHED all objects are in the bucket, they
// have the bytes that leaders wrote and the state that follows from those, and they do not change
// any more.

func (s *State) onCopyStarted(g *remoteSegment) {
	p := g.part
	if r := s.find(g.Broker, p); r != nil {
		s.sampleStable(r)
	}
	s.compared(judge.I40)
	switch cause := s.did(g.Broker, "began the copy"); {
	case g.State != oracle.CopyStarted:
		s.violateTier(p, judge.I40, cause, "the first record of %s has the state %s", g, g.State)
	case g.End > p.tier.stableTo:
		s.violateTier(p, judge.I40, cause, "%s ends at %d, beyond the last stable offset %d",
			g, g.End, p.tier.stableTo)
	}
}

// ObjectWritten says that a node's Put has taken effect. The content must not change afterwards.
func (s *State) ObjectWritten(node int32, key string, content []byte, now scheduler.Instant) {
	s.now = now
	s.followRemoteMetadata()
	k, _ := oracle.ParseObjectKey(key)
	g := s.remote.segments[k.ID]
	s.compared(judge.I40)
	if g == nil || k.Start != g.Start || !k.IsOf(g.Topic, g.TopicID, g.Partition) {
		if !s.HasLostRemoteMetadata() {
			s.violate("P13", "I40", s.did(node, "wrote it"), "broker %d wrote object %s, which "+
				"belongs to no segment in %s", node, key, remoteMetadataTopic)
		}
		return
	}
	if g.State == oracle.CopyFinished && !bytes.Equal(content, g.objects[k.Suffix]) {
		s.violateTier(g.part, judge.I40, s.did(node, "wrote it"),
			"the .%s object of %s changed after the copy had finished", k.Suffix, g)
	}
	g.objects[k.Suffix] = content
}

func (s *State) onCopyFinished(g *remoteSegment) {
	if g.isForfeited {
		g.part.tier.forfeit(g)
	}
	files, err := oracle.ReadRemoteFiles(g.objects)
	if err == nil {
		err = g.takeBatches(files.Log)
	}
	if err == nil {
		err = cmp.Or(g.checkIndexes(&files), g.checkEpochs(&files), s.checkRemoteState(g, &files))
	}
	s.compared(judge.I40)
	if err != nil {
		s.violateTier(g.part, judge.I40, s.did(g.Broker, "finished the copy"), "%s %v", g, err)
	}
}

// takeBatches finds the batches of the log object in the model, and counts them as copied.
func (g *remoteSegment) takeBatches(log []byte) error {
	p := g.part
	if int64(len(log)) != g.Size {
		return fmt.Errorf("has %d bytes, but %d in its metadata", len(log), g.Size)
	}
	if (oracle.Segment{Bytes: log}).IsCorrupt() {
		return errors.New("has a corrupt batch")
	}
	next, id := g.Start, int32(none)
	for _, b := range oracle.Batches(log) {
		base := b.BaseOffset()
		id = p.lookup(id, b.LeaderEpoch(), base)
		if id < 0 || !p.batches[id].hasForm(form{record.Batch(b).CRC(), int32(len(b))}) {
			return fmt.Errorf("has a batch at offset %d that no leader wrote", base)
		}
		if !p.continues(next, base) {
			return fmt.Errorf("continues at offset %d, not at %d", base, next)
		}
		c := p.tier.copyOf(id)
		c.live, c.last, c.bytes = c.live+1, g, b
		g.batches, next = append(g.batches, id), b.LastOffset()+1
	}
	if !p.continues(next, g.End) {
		return fmt.Errorf("ends at offset %d, but at %d in its metadata", next, g.End)
	}
	return nil
}

// continues reports whether a log that has reached one offset may continue at another.
func (p *partition) continues(reached, at int64) bool {
	return at == reached || at > reached && at <= p.cleaned.to
}

func (g *remoteSegment) checkIndexes(files *oracle.RemoteFiles) error {
	log := oracle.Segment{BaseOffset: g.Start, Bytes: files.Log}
	if latest := log.MaxTimestamp(); latest >= 0 && latest != g.MaxTimestamp {
		return fmt.Errorf("has the latest timestamp %d, but %d in its metadata", latest, g.MaxTimestamp)
	}
	if g.NoTxnIndex && len(files.Transactions) > 0 {
		return errors.New("has a transaction index, but its metadata denies that")
	}
	return cmp.Or(inFile("an offset index", log.CheckOffsetIndex(files.Offsets)),
		inFile("a time index", log.CheckTimeIndex(files.Times, false)))
}

// inFile names the file of a segment that an error is about.
func inFile(file string, err error) error {
	if err != nil {
		return fmt.Errorf("has %s that %w", file, err)
	}
	return nil
}

// checkEpochs compares the epochs in the metadata with the segment's batches, and those of the
// checkpoint with the whole log up to the segment's end. A log need not know those below its start.
func (g *remoteSegment) checkEpochs(files *oracle.RemoteFiles) error {
	p, log := g.part, []oracle.Segment{{Bytes: files.Log}}
	if err := g.Epochs.Check(log, p.start); err != nil {
		return inFile("metadata", err)
	}
	epochs, err := oracle.ParseEpochCheckpoint(files.Epochs)
	if n := len(epochs); err == nil && n > 0 && epochs[n-1].Start > g.End {
		err = fmt.Errorf("has an epoch at offset %d, beyond the segment", epochs[n-1].Start)
	}
	if n := len(g.batches); err == nil && n > 0 {
		err = p.checkEpochsUpTo(g.batches[n-1], epochs)
	}
	return inFile("a leader epoch checkpoint", err)
}

// checkEpochsUpTo compares the first and the last offset of each epoch in the log that ends with a
// batch. Compaction may have removed the beginning of an epoch from that log.
func (p *partition) checkEpochsUpTo(id int32, epochs oracle.Epochs) error {
	for from := max(p.start, p.cleaned.to); id >= 0 && p.batches[id].next > from; {
		last := &p.batches[id]
		first := &p.batches[p.epochLog(last.epoch).batches[0]]
		for _, offset := range [2]int64{max(first.base, from), last.next - 1} {
			if epoch := epochs.At(offset); epoch != last.epoch {
				return fmt.Errorf("has epoch %d for offset %d, but the batch there has epoch %d",
					epoch, offset, last.epoch)
			}
		}
		if first.parent >= id {
			return nil // I2 reports a leader that wrote an offset twice
		}
		id = first.parent
	}
	return nil
}
