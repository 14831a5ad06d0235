package backup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkSight makes sure that the client sees every topic, and returns the size of all records.
// Metadata responses silently omit the topics that a client may not describe.
func (b *backup) checkSight() (size int64, err error) {
	for tries := 1; ; tries++ {
		var found map[string]int64
		err := b.cluster.persist("describing the log directories", func() (err error) {
			found, err = b.cluster.sizes()
			return err
		})
		if err != nil {
			return 0, err
		}
		var unseen []string
		size = 0
		for _, name := range slices.Sorted(maps.Keys(found)) {
			if size += found[name]; b.cluster.view.topics[name] == nil {
				unseen = append(unseen, name)
			}
		}
		if len(unseen) == 0 {
			return size, nil
		}
		if tries > 10 { // before that, they may have been created or deleted just now
			return 0, fmt.Errorf("the cluster has topics that this client is not authorized to "+
				"see: %s. It needs Describe, DescribeConfigs and Read on all topics", strings.Join(unseen, ", "))
		}
		if err := b.o.Host.Sleep(retryAfter); err != nil {
			return 0, err
		}
		if err := b.cluster.update(); err != nil {
			return 0, err
		}
	}
}

// sizes are those of the topics' records, each partition counted once, by what all brokers have on
// their disks.
func (c *cluster) sizes() (map[string]int64, error) {
	largest := map[event.Partition]int64{}
	for _, id := range c.view.brokers {
		req := kmsg.NewPtrDescribeLogDirsRequest() // nil topics: all
		r, err := request[*kmsg.DescribeLogDirsResponse](c, id, req)
		if err != nil {
			return nil, fmt.Errorf("broker %d: %w", id, err)
		}
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
			return nil, fmt.Errorf("broker %d, which requires Describe on the cluster: %w", id, err)
		}
		for _, d := range r.Dirs {
			for _, t := range d.Topics {
				for _, p := range t.Partitions {
					at := event.Partition{Topic: t.Topic, Index: p.Partition}
					largest[at] = max(largest[at], p.Size)
				}
			}
		}
	}
	byTopic := map[string]int64{}
	for p, size := range largest { // order: a sum
		byTopic[p.Topic] += size
	}
	delete(byTopic, remoteMetadataTopic)
	return byTopic, nil
}

// checkRoom says so at once if a directory has no space for what is to be copied there.
func checkRoom(dir seam.Dir, need int64) error {
	free, err := dir.Free()
	if err == nil && free < need {
		err = fmt.Errorf("%s has %d MB free, and the records take %d MB", dir.Path(), free>>20,
			(need+1<<20-1)>>20)
	}
	return err
}
