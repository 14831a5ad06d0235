package storage

import "slices"

// restoreUnlinked looks for segments whose files were removed under the running broker. Their open
// descriptors still read all batches, so it writes the first of them again from there.
func (l *Log) restoreUnlinked() {
	j, layout := newJob(l, nil, steadyLog), l.layout
	isQuiet := func() bool { return !j.isStale() && !l.IsRewriting() && l.layout == layout }
	named := slices.DeleteFunc(l.segments.all(), func(g *segment) bool {
		return !g.named || g.size == 0 || len(g.corrupt) > 0
	})
	if !isQuiet() || len(named) == 0 {
		return
	}
	l.env.Disk.List(l.dir, func(names []string, err error) {
		for _, g := range named {
			_, found := slices.BinarySearch(names, fileName(g.base, logSuffix))
			if err == nil && !found && !g.removed && isQuiet() && !l.isFull() {
				l.reportFile(l.pathOf(g.base, logSuffix), errMissing)
				newRepair(l, g, nil).run(func(err error) {
					if err == nil {
						l.restoreUnlinked()
					}
				})
			}
		}
	})
}
