package backup

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
)

// The backup reads the remote records of a tiered topic through the leader, as a consumer does.
//
// It leaves out the topic with the metadata of remote segments. Counter-example with that topic: a
// restored cluster shares the source's bucket and knows the source's segments. It deletes them
// when their retention ends, while the source still serves them.
const remoteMetadataTopic = config.RemoteLogMetadata

// errRemote is wrapped by the error of a read below the leader's local start offset.
var errRemote = errors.New("in the remote store")

// errNoRecords is the reason of a read that got only empty responses.
var errNoRecords = errors.New("empty responses: the store is slow, or the broker has reached " +
	"remote.log.manager.fetch.max.bytes.per.second")

// localStart returns the first offset on the leader's disk, or 0 if the leader is too old to have
// tiered storage.
func (c *cluster) localStart(lead leadership) (int64, error) {
	starts, err := c.listOffsets([]leadership{lead}, earliestLocal)
	if errors.Is(err, kerr.UnsupportedVersion) {
		return 0, nil
	}
	return starts[lead.partition].at, err
}

// checkLocal returns nil if an offset that the leader did not send is on its disk. Otherwise it
// returns an error with the reason of the failed read.
//
// Counter-example without it: the store is slow, so the leader responds without records. The backup
// takes that for a gap that compaction left, and skips all records up to the log end.
func (c *cluster) checkLocal(lead leadership, at int64, reason error) error {
	local, err := c.localStart(lead)
	if err != nil || local <= at {
		return err
	}
	return fmt.Errorf("offsets %d to %d are %w, and broker %d does not return them (%w). Check "+
		"that broker's log, or pass --skip-remote to copy only the local records",
		at, local-1, errRemote, lead.broker, reason)
}

// explain adds to the error of a fetch that the records are remote, if they are.
func (c *cluster) explain(lead leadership, at int64, failure error) error {
	var code *kerr.Error
	if seam.IsPermanent(failure) || !errors.As(failure, &code) {
		return failure
	}
	if err := c.checkLocal(lead, at, errors.New(code.Message)); errors.Is(err, errRemote) {
		return err
	}
	return failure
}

// skipRemote continues at the leader's local start offset, if the options say so.
func (b *backup) skipRemote(l *logCopy, lead leadership) error {
	if !b.o.SkipRemote || !l.isTiered {
		return nil
	}
	local, err := b.cluster.localStart(lead)
	if err != nil || local <= l.next {
		return err
	}
	l.skipsRemote = true
	return b.to.continueAt(l, lead, local)
}

// skippedNotes names the topics that lack their remote records.
func skippedNotes(topics []Topic) (notes []string) {
	for _, t := range topics {
		skipped := int64(0)
		for _, p := range t.Partitions {
			skipped += p.SkippedRemote
		}
		if skipped > 0 {
			notes = append(notes, fmt.Sprintf("topic %s is incomplete: --skip-remote left out %d "+
				"offsets that were only in the remote store", t.Name, skipped))
		}
	}
	return notes
}
