package controller

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOneRequestChangesAPartitionOnlyOnce(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1, 2, 3)
	w.topic("a", 1, 2, 3)
	resp := w.alter("a", []int32{1, 2}, func(req *kmsg.AlterPartitionRequest) {
		again := req.Topics[0]
		again.Partitions = slices.Clone(again.Partitions)
		again.Partitions[0].NewEpochISR = again.Partitions[0].NewEpochISR[:1]
		req.Topics = append(req.Topics, again)
	})
	if code := resp.Topics[1].Partitions[0].ErrorCode; code != kerr.InvalidUpdateVersion.Code {
		t.Errorf("the second change got error %d", code)
	}
	w.expect("a", 1, []int32{1, 2}, nil)
}
