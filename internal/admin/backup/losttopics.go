package backup

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Compare tells deleted topics from lost ones, and sets MetadataEnd in a new cut. It returns why
// the new cut must not replace the previous one, or nothing. The previous cut may be nil.
//
// Counter-example without it: the source loses all its volumes, and starts again with its cluster
// id. The follower takes that for deletions, and deletes the only copy of each topic.
func (f *Follower) Compare(previous, next *Cut) (conflict string, err error) {
	if previous == nil {
		previous = &Cut{}
	}
	missing := previous.topicsNotIn(next)
	next.MetadataEnd = previous.MetadataEnd
	for _, name := range missing {
		if config.IsInternal(name) {
			return fmt.Sprintf("topic %s: the source has lost this internal topic", name), nil
		}
	}
	if missing == nil && next.topicsNotIn(previous) == nil {
		return "", nil
	}
	end, err := f.cluster.metadataEnd()
	switch {
	case err != nil && missing != nil && previous.MetadataEnd > 0:
		return "", fmt.Errorf("confirming the deletion of topic %s: %w", missing[0], err)
	case err != nil: // cuts go on without a controller, and some hosted clusters hide their quorum
	case missing != nil && end < previous.MetadataEnd:
		return fmt.Sprintf("topic %s: the source has lost it. Its metadata log ends at offset %d, "+
			"and had %d", missing[0], end, previous.MetadataEnd), nil
	default:
		next.MetadataEnd = end
	}
	return "", nil
}

func (c *Cut) topicsNotIn(other *Cut) (names []string) {
	isInOther := make(map[string]bool, len(other.Topics))
	for _, t := range other.Topics {
		isInOther[t.ID] = true
	}
	for _, t := range c.Topics {
		if !isInOther[t.ID] {
			names = append(names, t.Name)
		}
	}
	return names
}

// metadataEnd is the high watermark of the metadata log.
func (c *cluster) metadataEnd() (int64, error) {
	resp, err := request[*kmsg.DescribeQuorumResponse](c, seam.AnyBroker, seam.QuorumRequest())
	if err != nil {
		return 0, err
	}
	q, err := seam.QuorumOf(resp, nil)
	if err != nil {
		return 0, err
	}
	if q.HighWatermark > 0 {
		return q.HighWatermark, nil
	}
	return 0, errors.New("the controller does not know the high watermark of the metadata log yet")
}
