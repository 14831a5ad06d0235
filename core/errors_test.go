package core

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/storage"
)

func TestABrokerWithACopiedDirectoryIsToldWhoseItIs(t *testing.T) {
	original := startVoters(t, 1).nodes[0]
	img, id := original.Image(), original.cfg.NodeID
	dirs := []*storage.LogDir{
		{Path: "/own", ID: [16]byte{9, 9}}, {Path: "/copy", ID: original.dirs[0].ID},
	}
	got := copiedDirectories(img, id+1, dirs)
	want := "/copy has directory.id " + storage.JoinIDs([][16]byte{dirs[1].ID})
	if !strings.Contains(got, want) || strings.Contains(got, "/own") {
		t.Errorf("the copy is told %q, want %q", got, want)
	}
	if got := copiedDirectories(img, id, dirs); got != "" {
		t.Errorf("the original is told %q", got)
	}
}
