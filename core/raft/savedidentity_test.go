package raft

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/storage"
)

func markOf(dir byte, isOwn bool) []byte {
	cfg := Config{NodeID: 7, ClusterID: "my cluster", DirectoryID: [16]byte{dir},
		IsOwnDirectory: func() bool { return isOwn }}
	mark := committedMark{n: &Node{cfg: cfg}, known: SnapshotID{5, 2}}
	return mark.content()
}

func TestSavedIdentityIsReadBackWholeOrNotAtAll(t *testing.T) {
	want := storage.MetaProperties{
		Version: 1, ClusterID: "my cluster", NodeID: 7, DirectoryID: [16]byte{1},
	}
	b := markOf(1, true)
	if got, _ := SavedIdentity(b, 7); got != want || parseKnown(b, want.DirectoryID).EndOffset != 5 {
		t.Errorf("read back %+v from %q", got, b)
	}
	for bit := range 8 * len(b) {
		flipped := slices.Clone(b)
		flipped[bit/8] ^= 1 << (bit % 8)
		if got, ok := SavedIdentity(flipped, 7); ok && got != want {
			t.Errorf("bit %d gives %+v", bit, got)
		}
	}
	if _, ok := SavedIdentity(b, 8); ok {
		t.Error("a node takes the identity of another node's volume")
	}
	if _, ok := SavedIdentity(markOf(1, false), 7); ok {
		t.Error("a directory that the cluster has not taken has a saved identity")
	}
	copy(b, markOf(2, false)) // as an older release writes after the directory was formatted again
	if got, ok := SavedIdentity(b, 7); ok {
		t.Errorf("an outdated line gives %+v", got)
	}
}
