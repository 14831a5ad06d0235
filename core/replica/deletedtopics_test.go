package replica

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
)

// The reassignment that brought the log to this broker was lost with the quorum's majority.
func TestALogThatRecoveredMetadataAssignsElsewhereIsSetAside(t *testing.T) {
	c, n := oneWritten(t)
	c.image = metadata.NewImage()
	c.apply(&metadata.TopicRecord{Name: tp.Topic, TopicID: topicID})
	c.apply(&metadata.PartitionRecord{TopicID: topicID, Replicas: []int32{2}, Isr: []int32{2}, Leader: 2,
		LeaderEpoch: metadata.RecoveryEpochs})
	c.learn(n, &metadata.Delta{Snapshot: true})
	if file := n.fileOf(); !strings.Contains(file, "-stray/") {
		t.Fatalf("the log is in %q", file)
	}
}
