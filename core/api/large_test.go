package api_test

import (
	"testing"

	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// One of the nodes is the active controller, and the others send it an Envelope.
func TestNoRequestOvertakesALargeOneOfItsConnection(t *testing.T) {
	c := start(t, 3)
	for _, n := range c.nodes {
		create := &kmsg.CreateTopicsRequest{Version: 7}
		for i := range 30 * yield.Slice { // invalid, but for the first
			create.Topics = append(create.Topics, kmsg.CreateTopicsRequestTopic{Topic: numbered("t", i)})
		}
		create.Topics[0].NumPartitions, create.Topics[0].ReplicationFactor = 1, 1
		remove := &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{"t0"}}
		x := c.dial(n.id, clientPort)
		x.send(create)
		x.send(remove)
		results := x.next(create, 0).(*kmsg.CreateTopicsResponse).Topics
		if len(results) != len(create.Topics) || len(results[0].Configs) == 0 {
			t.Fatalf("node %d: %d results, the first is %+v", n.id, len(results), results[0])
		}
		c.code("delete", x.next(remove, 1).(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode, nil)
	}
}
