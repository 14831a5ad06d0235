package backup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// Retention counts from the timestamps of records, so it has run on while they lay in a backup or a
// stopped standby. A topic therefore gets that time added to its retention.ms.
//
// The default retention also counts from a segment's write, which a retention.ms would end. A
// restore writes the segments again, so only a standby that has been stopped for long needs more.

const (
	// A copy counts as fresh for a hundredth of a topic's retention, and at least for a minute.
	freshPart    = 100
	freshAtLeast = time.Minute
	// leastLife is how long the oldest records stay at least, unless the retention is shorter.
	leastLife = 24 * time.Hour
)

// extendRetention returns the topic configs that keep the records of an old copy. dirs have its
// logs, or some of them. written is when the node's segments were last written.
func (r *restore) extendRetention(node *nodeConfig, now, written time.Time, dirs []seam.Dir) (
	records []metadata.Record, err error,
) {
	age := now.Sub(r.from.Taken).Milliseconds()
	if node.file.HasKafkaDefaults() || age < freshAtLeast.Milliseconds() {
		return nil, nil
	}
	for i := range r.from.Topics {
		t := &r.from.Topics[i]
		cfg := node.topic(t.Name)
		ms := cfg.Long("retention.ms")
		deletes := slices.Contains(config.SplitList(cfg.Value("cleanup.policy")), "delete")
		hasRecords := slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.Start < p.End })
		if !deletes || !hasRecords || ms < 0 || age < ms/freshPart {
			continue
		}
		if cfg.RetainsFromWrite() && now.Sub(written) < leastLife {
			continue
		}
		oldest, err := oldestSegmentTime(dirs, t)
		if err != nil {
			return nil, err
		}
		// The source may have kept records that it got long after their timestamps.
		longer := max(ms+age, now.UnixMilli()-oldest+min(ms, leastLife.Milliseconds()))
		records = append(records, &metadata.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: t.Name, Name: "retention.ms",
			Value: new(strconv.FormatInt(roundUp(longer), 10)),
		})
	}
	return records, nil
}

// roundUp gives topics with like retentions the same value: whole hours, or minutes below a day.
func roundUp(ms int64) int64 {
	unit := time.Hour.Milliseconds()
	if ms < leastLife.Milliseconds() {
		unit = time.Minute.Milliseconds()
	}
	return (ms + unit - 1) / unit * unit
}

// oldestSegmentTime returns the lowest timestamp by which retention would judge a segment of a
// topic: the last entry of its time index. It is math.MaxInt64 if no segment has one.
func oldestSegmentTime(dirs []seam.Dir, t *Topic) (oldest int64, err error) {
	const entrySize = 12
	oldest = math.MaxInt64
	for _, dir := range dirs {
		for _, p := range t.Partitions {
			logDir := fmt.Sprintf("%s-%d", t.Name, p.Index)
			names, err := dir.List(logDir)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return 0, err
			}
			for _, name := range names {
				if path.Ext(name) != ".timeindex" {
					continue
				}
				index, err := seam.ReadFile(dir, path.Join(logDir, name))
				if err != nil {
					return 0, err
				}
				if last := (len(index)/entrySize - 1) * entrySize; last >= 0 {
					if at := int64(binary.BigEndian.Uint64(index[last:])); at > 0 {
						oldest = min(oldest, at)
					}
				}
			}
		}
	}
	return oldest, nil
}

// extensionWarnings reports what extendRetention has returned.
func (r *restore) extensionWarnings(extended []metadata.Record, now time.Time) []string {
	if extended == nil {
		return nil
	}
	return []string{fmt.Sprintf("the records are as of %s ago, so their retention was extended: "+
		"%s. When they have been processed, set retention.ms back with lockstepd kafka-configs.sh, "+
		"or the topics keep needing more disk space", now.Sub(r.from.Taken).Round(time.Minute),
		strings.Join(describeOverrides(extended), "; "))}
}
