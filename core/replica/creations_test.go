package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/metadata"
)

// createMany gives a new cluster's only broker one delta with a large topic.
func createMany(t *testing.T) (c *cluster, ids []event.Partition) {
	c = newCluster(t, 1, nil)
	id, one := [16]byte{2}, []int32{1}
	c.apply(&metadata.TopicRecord{Name: "many", TopicID: id})
	for i := range int32(yield.Slice + 1) {
		c.apply(&metadata.PartitionRecord{
			TopicID: id, PartitionID: i, Replicas: one, Isr: one, Leader: 1,
		})
		ids = append(ids, event.Partition{Topic: "many", Index: i})
	}
	n, img := c.nodes[1], c.image.Clone()
	n.loop.Post(func() { n.m.Apply(img, &metadata.Delta{Partitions: ids, Created: ids}) })
	return c, ids
}

func TestBrokerCreatesFewLogsAtATime(t *testing.T) {
	c, ids := createMany(t)
	n := c.nodes[1]
	for leads, end := 0, n.loop.Now().Add(time.Minute); leads < len(ids); {
		if !c.world.Step() || n.loop.Now() > end {
			t.Fatalf("the broker leads %d of %d partitions", leads, len(ids))
		}
		leads = 0
		for _, p := range n.m.partitions {
			if p.id.Topic == "many" && p.IsLeader() {
				leads++
			}
		}
		if begun := len(n.m.busy) - len(n.m.creationQueue.waiting); leads > 0 && begun > mostCreations {
			t.Fatalf("%d logs are under way", begun)
		}
	}
}

func TestTopicThatIsDeletedWhileItsLogsWaitLeavesNothing(t *testing.T) {
	c, ids := createMany(t)
	n := c.nodes[1]
	for len(n.m.creationQueue.waiting) == 0 && c.world.Step() {
	}
	c.apply(&metadata.RemoveTopicRecord{TopicID: [16]byte{2}})
	img := c.image.Clone()
	n.loop.Post(func() { n.m.Apply(img, &metadata.Delta{Partitions: ids}) })
	c.run(time.Minute)
	if q := n.m.creationQueue; len(n.m.busy)+len(q.waiting)+len(q.running) > 0 {
		t.Errorf("%d logs are busy, %d wait, %d run", len(n.m.busy), len(q.waiting), len(q.running))
	}
	for _, id := range ids {
		if n.logs.Get(id) != nil {
			t.Fatalf("%v has a log", id)
		}
	}
}

// The broker's other directories would take the waiting logs.
func TestCreationsThatHangDoNotKeepTheirPlaces(t *testing.T) {
	c, _ := createMany(t)
	n := c.nodes[1]
	n.disk.Freeze()
	c.run(creationPatience / 2)
	if len(n.m.creationQueue.waiting) == 0 {
		t.Fatal("no log waits")
	}
	c.run(time.Second)
	if waiting := len(n.m.creationQueue.waiting); waiting > 0 {
		t.Errorf("%d logs still wait", waiting)
	}
}
