package tiered

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I40, copies (P13): a broker copies only records below the last stable offset, and writes objects
// only after COPY_SEGMENT_STARTED. At COPY_SEGMENT_FINISHED all objects are in the bucket, they
// have the bytes that leaders wrote and the state that follows from those, and they do not change
// any more.

func (c *Checker) onCopyStarted(g *logmodel.RemoteSegment) {
	p := g.Source
	g.Uploader = c.Node(g.Broker).Incarnation
	if r := c.Find(g.Broker, p); r != nil {
		c.SampleStable(r)
	}
	check := c.ledger.Compare(judge.I40)
	switch cause := c.Did(g.Broker, "began the copy"); {
	case g.State != oracle.CopyStarted:
		fail(check, p, cause, "the first record of %s has the state %s", g, g.State)
	case g.End > p.Tier.StableTo && !check.Waives(judge.TopicDeleted, p.Deleted):
		fail(check, p, cause, "%s ends at %d, beyond the last stable offset %d",
			g, g.End, p.Tier.StableTo)
	}
}

// ObjectWritten says that a node's Put has taken effect. The content must not change afterwards.
func (c *Checker) ObjectWritten(node int32, key string, content []byte, now scheduler.Instant) {
	c.Now = now
	c.followRemoteMetadata()
	if oracle.IsMarker(key, content) || oracle.IsClaim(key) {
		return
	}
	k, _ := oracle.ParseObjectKey(key)
	g := c.remote.segments[k.ID]
	check := c.ledger.Compare(judge.I40)
	if g == nil || k.Start != g.Start || !k.IsOf(g.Topic, g.TopicID, g.Partition) {
		if !c.HasLostRemoteMetadata(judge.I40) {
			check.Fail("P13", c.Did(node, "wrote it"), "broker %d wrote object %s, which "+
				"belongs to no segment in %s", node, key, logmodel.RemoteMetadataTopic)
		}
		return
	}
	if g.State == oracle.CopyFinished && !bytes.Equal(content, g.Objects[k.Suffix]) {
		fail(check, g.Source, c.Did(node, "wrote it"),
			"the .%s object of %s changed after the copy had finished", k.Suffix, g)
	}
	g.Objects[k.Suffix] = content
	if g.State >= oracle.DeleteStarted && now.Sub(g.DeleteBegan) > 2*c.Promises.StoreTimeout {
		g.Late = append(g.Late, k.Suffix)
	}
}

func (c *Checker) onCopyFinished(g *logmodel.RemoteSegment) {
	if g.IsForfeited {
		g.Source.Tier.Forfeit(g)
	}
	files, err := oracle.ReadRemoteFiles(g.Objects)
	if err == nil {
		err = takeBatches(g, files.Log)
	}
	if err == nil {
		err = cmp.Or(checkIndexes(g, &files), checkEpochs(g, &files), c.checkRemoteState(g, &files))
	}
	if check := c.ledger.Compare(judge.I40); err != nil {
		fail(check, g.Source, c.Did(g.Broker, "finished the copy"), "%s %v", g, err)
		return
	}
	c.checkCopyWasRead(g)
	c.checkCopyQuota(g)
}

// takeBatches finds the batches of the log object in the model, and counts them as copied.
func takeBatches(g *logmodel.RemoteSegment, log []byte) error {
	p := g.Source
	if int64(len(log)) != g.Size {
		return fmt.Errorf("has %d bytes, but %d in its metadata", len(log), g.Size)
	}
	if (oracle.Segment{Bytes: log}).IsCorrupt() {
		return errors.New("has a corrupt batch")
	}
	next, id := g.Start, int32(none)
	for _, b := range oracle.Batches(log) {
		base := b.BaseOffset()
		id = p.Lookup(id, b.LeaderEpoch(), base)
		if id < 0 ||
			!p.Batches[id].HasForm(logmodel.Form{CRC: record.Batch(b).CRC(), Size: int32(len(b))}) {
			return fmt.Errorf("has a batch at offset %d that no leader wrote", base)
		}
		if !p.Continues(next, base) {
			return fmt.Errorf("continues at offset %d, not at %d", base, next)
		}
		c := p.Tier.CopyOf(id)
		if c.Last == nil && p.Tier.IsOff() {
			c.LateAfter = p.Tier.OnAt
		}
		c.Live, c.Last, c.Bytes = c.Live+1, g, b
		g.Batches, next = append(g.Batches, id), b.LastOffset()+1
	}
	if !p.Continues(next, g.End) {
		return fmt.Errorf("ends at offset %d, but at %d in its metadata", next, g.End)
	}
	return nil
}

func checkIndexes(g *logmodel.RemoteSegment, files *oracle.RemoteFiles) error {
	log := oracle.Segment{BaseOffset: g.Start, Bytes: files.Log}
	if latest := log.MaxTimestamp(); latest >= 0 && latest != g.MaxTimestamp {
		return fmt.Errorf("has the latest timestamp %d, but %d in its metadata", latest,
			g.MaxTimestamp)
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
func checkEpochs(g *logmodel.RemoteSegment, files *oracle.RemoteFiles) error {
	p, log := g.Source, []oracle.Segment{{Bytes: files.Log}}
	if err := g.Epochs.Check(log, p.Start); err != nil {
		return inFile("metadata", err)
	}
	epochs, err := oracle.ParseEpochCheckpoint(files.Epochs)
	if n := len(epochs); err == nil && n > 0 && epochs[n-1].Start > g.End {
		err = fmt.Errorf("has an epoch at offset %d, beyond the segment", epochs[n-1].Start)
	}
	if n := len(g.Batches); err == nil && n > 0 {
		err = checkEpochsUpTo(p, g.Batches[n-1], epochs)
	}
	return inFile("a leader epoch checkpoint", err)
}

// checkEpochsUpTo compares the first and the last offset of each epoch in the log that ends with a
// batch. Compaction may have removed the beginning of an epoch from that log.
func checkEpochsUpTo(p *logmodel.Partition, id int32, epochs oracle.Epochs) error {
	for from := max(p.Start, p.Cleaned.To); id >= 0 && p.Batches[id].Next > from; {
		last := &p.Batches[id]
		first := &p.Batches[p.EpochLog(last.Epoch).Batches[0]]
		for _, offset := range [2]int64{max(first.Base, from), last.Next - 1} {
			if epoch := epochs.At(offset); epoch != last.Epoch {
				return fmt.Errorf("has epoch %d for offset %d, but the batch there has epoch %d",
					epoch, offset, last.Epoch)
			}
		}
		if first.Parent >= id {
			return nil // I2 reports a leader that wrote an offset twice
		}
		id = first.Parent
	}
	return nil
}
