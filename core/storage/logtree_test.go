package storage

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

func TestEmptiestDirectoryFollowsCreationsAndDeletions(t *testing.T) {
	n := newTwoDirs(t)
	n.mustOpen()
	want := func(when string, dir int) {
		t.Helper()
		if got := n.m.Emptiest(); got != n.dirs[dir] {
			t.Errorf("%s: the emptiest directory is %s", when, got.Path)
		}
	}
	n.create(n.dirs[0], testPartition, 1)
	want("after a creation", 1)
	n.must("delete", func(done func(error)) { n.m.Delete(testPartition, done) })
	want("after the deletion", 0)
	n.m.Create(n.dirs[0], event.Partition{Topic: "u"}, [16]byte{2}, smallConfig(), func(*Log, error) {})
	want("during a creation", 1)
}
