package admin

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

func TestRebalanceCheckerNoticesEachBadResult(t *testing.T) {
	const list, rate = "follower.replication.throttled.replicas",
		"leader.replication.throttled.rate"
	for _, x := range []struct {
		replicas         []int32
		list, rate, want string
	}{
		{[]int32{1, 4, 3}, "0:1", "", ""},
		{[]int32{1, 4}, "0:1", "", "it needs 3"},
		{[]int32{1, 3, 5}, "0:1", "", "it spanned 2 racks, and now spans 1"},
		{[]int32{1, 2, 3}, "0:1", "", "were reported empty"},
		{[]int32{1, 4, 3}, "0:1,00:04", "", `is "0:1,00:04"`},
		{[]int32{1, 4, 3}, "", "", `the operator had set "0:1"`},
		{[]int32{1, 4, 3}, "0:1", "01000", rate},
	} {
		img, id := metadata.NewImage(), [16]byte{1}
		for _, r := range []metadata.Record{
			&metadata.TopicRecord{Name: "t", TopicID: id},
			&metadata.PartitionRecord{
				TopicID: id, Replicas: x.replicas, Isr: x.replicas, Leader: 1,
			},
			&metadata.ConfigRecord{
				ResourceType: metadata.ResourceTopic, ResourceName: "t", Name: list, Value: &x.list,
			},
			&metadata.ConfigRecord{
				ResourceType: metadata.ResourceBroker, Name: rate, Value: &x.rate,
			},
		} {
			if err := img.Apply(r); err != nil {
				t.Fatal(err)
			}
		}
		r := Rebalance{
			RackOf:    func(id int32) string { return []string{"even", "odd"}[id%2] },
			Before:    map[event.Partition][]int32{{Topic: "t"}: {1, 2}},
			Throttles: map[string]string{ThrottleKey("t", list): "0:1"},
			Emptied:   []int32{2}, Topic: "t", Factor: 3,
		}
		if got := r.Judge(img); !strings.Contains(got, x.want) || (got == "") != (x.want == "") {
			t.Errorf("%+v: %q", x, got)
		}
	}
}
