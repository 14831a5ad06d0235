package storage

import "testing"

func TestDeleteClosesTheSegmentsOfAbortedWork(t *testing.T) {
	for name, begin := range map[string]func(*Log){
		"truncation": func(l *Log) {
			l.TruncateTo(3, func(error) {}) // it keeps the next one waiting
			l.TruncateTo(1, func(error) {})
		},
		"retention": func(l *Log) {
			l.config.RetentionBytes = 0
			l.retention.dropOldest(l.segments.all()[:2])
		},
	} {
		n := newNode(t, 1)
		before := n.disk.OpenFiles()
		l := n.open(n.options(compactConfig()))
		for range 4 {
			n.put(l, put("a", "1"))
			n.roll(l)
		}
		begin(l)
		isDeleted := false
		l.Delete(func(error) { isDeleted = true })
		n.run("delete", &isDeleted)
		if left := n.disk.OpenFiles() - before; left != 0 {
			t.Errorf("%s: %d files are still open", name, left)
		}
	}
}
