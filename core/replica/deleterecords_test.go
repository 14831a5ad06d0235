package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestDeleteRecordsThatWaitsGetsOneResponse(t *testing.T) {
	for name, x := range map[string]struct {
		event func(*cluster)
		want  DeleteRecordsResult
	}{
		"the follower follows": {func(*cluster) {}, DeleteRecordsResult{nil, 1}},
		"the follower is down": {
			func(c *cluster) { c.nodes[2].kill(false) }, DeleteRecordsResult{kerr.RequestTimedOut, 0}},
		"the leader changes": {
			func(c *cluster) { c.change(2); c.publish(1) },
			DeleteRecordsResult{kerr.NotLeaderForPartition, unknownOffset}},
	} {
		c := newCluster(t, 2, nil)
		c.mustProduce(c.nodes[1], acksAll, "m1", "m2")
		var got []DeleteRecordsResult
		c.nodes[1].m.DeleteRecords(tp, 1, 5*time.Second, func(r DeleteRecordsResult) {
			got = append(got, r)
		})
		x.event(c)
		if c.run(10 * time.Second); !slices.Equal(got, []DeleteRecordsResult{x.want}) {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}
