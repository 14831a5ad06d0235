package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// bookmark commits one offset for each of many groups. A group with members soon overwrites a
// commit that was lost; these commits must last to the end of the run.
func (c *client) bookmark() error {
	admin, err := kadm.NewOptClient(c.options()...)
	if err != nil {
		return err
	}
	defer admin.Close()
	for c.wait(2*tick) && !c.draining.Load() {
		n := c.bookmarks.Add(1)
		group, r := bookmarkGroup(n), kgo.Record{Topic: history.Plain, Offset: n, LeaderEpoch: -1}
		c.recordOffsets(history.Commit, group, []*kgo.Record{&r})
		if err := admin.CommitAllOffsets(c.ctx, group, kadm.OffsetsFromRecords(r)); err != nil {
			return err
		}
		c.recordOffsets(history.Stored, group, []*kgo.Record{&r})
		c.succeed(c.name)
	}
	return nil
}

func bookmarkGroup(n int64) string { return fmt.Sprint("bookmark-", n) }

// Bookmarks returns the groups that have committed at most one offset.
func (w *Clients) Bookmarks() []string {
	var groups []string
	for n := range w.bookmarks.Load() {
		groups = append(groups, bookmarkGroup(n+1))
	}
	return groups
}

// recordOffsets adds the offset after the records of each partition to the history.
func (c *client) recordOffsets(kind history.Kind, group string, records []*kgo.Record) {
	next := map[history.Partition]int64{}
	for _, r := range records {
		next[partitionOf(r)] = r.Offset + 1
	}
	for p, to := range next { // order: the check takes each partition by itself
		c.history.Add(history.Event{
			Kind: kind, Client: c.name, Group: group, Partition: p, Offset: to,
		})
	}
}
