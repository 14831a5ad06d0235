package check

import (
	"cmp"
	"maps"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// checkConsumers requires that each consumer and group has read each visible record of its topics.
// In a compacted topic, that is the last value of each key.
func (c *checker) checkConsumers() {
	type delivery struct{ consumer, id string }
	read := map[delivery]bool{}
	for _, e := range c.all(history.Read) {
		read[delivery{cmp.Or(e.Group, e.Client), e.ID}] = true
	}
	for _, r := range c.stored() {
		if c.stateOf(r) != visible || c.byName[r.Partition].superseded(r.key, r.offset) {
			continue
		}
		consumers := []string{history.Live, history.Late, history.Final}
		if r.Topic == history.Plain {
			consumers = append(consumers, history.Groups()...)
		}
		for _, name := range consumers {
			if !read[delivery{name, r.id}] {
				c.fail("skipped", "%s did not read %v", name, r.place)
			}
		}
	}
}

// checkOffsets requires that a query returns an offset that the group has committed, and none below
// the last one that was acknowledged before the query. Only the group's own request lowers that.
func (c *checker) checkOffsets() {
	type commit struct {
		stream
		offset int64
	}
	requested := map[commit]bool{}
	stored, queried := map[stream]int64{}, map[stream]int64{}
	for _, e := range c.all(history.Commit, history.Stored, history.Query, history.Fetched) {
		switch s := (stream{e.Group, e.Partition}); e.Kind {
		case history.Commit:
			requested[commit{s, e.Offset}] = true
			stored[s], queried[s] = min(stored[s], e.Offset), min(queried[s], e.Offset)
		case history.Stored:
			stored[s] = e.Offset
		case history.Query:
			queried = maps.Clone(stored)
		case history.Fetched:
			if max(e.Offset, 0) < queried[s] {
				c.fail("offsets", "%s is at %v, but committed %d", s.name, placeOf(e), queried[s])
			} else if e.Offset >= 0 && !requested[commit{s, e.Offset}] {
				c.fail("offsets", "%s is at %v, which it never committed", s.name, placeOf(e))
			} else if queried[s] > 0 {
				c.Counts[offsetsCompared]++
			}
		}
	}
}
