package verify

import (
	"path/filepath"
)

// mostGaps bounds the gaps that a report lists for one partition.
const mostGaps = 100

// Missing is the offsets that a partition's valid batches skip. Compaction leaves such gaps, and so
// do a lost segment and a wrong base offset. A directory cannot prove that it was never compacted.
type Missing struct {
	Directory string `json:"directory"`
	Offsets   int64  `json:"offsets"` // in all gaps
	Gaps      []Gap  `json:"gaps"`    // the first 99, and the last
	// BeforeLastBatch: only the log's last batch follows the last gap. The CRC does not cover that
	// batch's offset, and no successor confirms it.
	BeforeLastBatch bool `json:"beforeLastBatch"`
}

// Gap is a run of missing offsets.
type Gap struct {
	FirstOffset int64 `json:"firstOffset"`
	LastOffset  int64 `json:"lastOffset"`
}

// isCompacted reports whether the directory shows that the file's log is or was compacted.
func (f file) isCompacted() bool {
	name := filepath.Base(f.dir())
	if m := partitionName.FindStringSubmatch(name); m != nil &&
		(m[1] == "__consumer_offsets" || m[1] == "__transaction_state") {
		return true
	}
	_, isCleaned := f.checkpointed("cleaner-offset-checkpoint")
	return isCleaned
}

// noteMissing adds the gaps of a segment to its partition's. Segments come in order.
func (c *checker) noteMissing(f file, found findings) {
	if all := c.report.Missing; len(all) > 0 && found.hasBatches {
		if m := &all[len(all)-1]; m.Directory == filepath.Dir(f.path) {
			m.BeforeLastBatch = false
		}
	}
	if len(found.gaps) == 0 {
		return
	}
	start, _ := f.checkpointed("log-start-offset-checkpoint")
	for i, g := range found.gaps {
		if g.FirstOffset = max(g.FirstOffset, start); g.FirstOffset <= g.LastOffset {
			m := c.missingIn(filepath.Dir(f.path))
			m.add(g)
			m.BeforeLastBatch = found.endsAfterGap && i == len(found.gaps)-1
		}
	}
}

func (c *checker) missingIn(dir string) *Missing {
	r := c.report
	if n := len(r.Missing); n == 0 || r.Missing[n-1].Directory != dir {
		r.Missing = append(r.Missing, Missing{Directory: dir})
	}
	return &r.Missing[len(r.Missing)-1]
}

func (m *Missing) add(g Gap) {
	m.Offsets += g.LastOffset - g.FirstOffset + 1
	if n := len(m.Gaps); n > 0 && m.Gaps[n-1].LastOffset+1 == g.FirstOffset {
		m.Gaps[n-1].LastOffset = g.LastOffset
		return
	}
	m.Gaps = append(m.Gaps[:min(len(m.Gaps), mostGaps-1)], g)
}
