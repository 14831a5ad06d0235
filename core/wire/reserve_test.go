package wire

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOnlyTheUsualProduceReservesNothing(t *testing.T) {
	long := strings.Repeat("x", 5000)
	for _, c := range []struct {
		id                 *string
		topic              string
		topics, partitions int
		isFree             bool
	}{
		{nil, "t", 1, 1, true},
		{kmsg.StringPtr("txn"), "orders", 1, 1, true},
		{nil, "t", 1, 2, false},
		{nil, "t", 2, 1, false},
		{nil, "t", 1, 257, false},
		{&long, "t", 1, 1, false},
	} {
		for version := int16(3); version <= 13; version++ {
			req := &kmsg.ProduceRequest{Version: version, TransactionID: c.id}
			for range c.topics {
				partitions := make([]kmsg.ProduceRequestTopicPartition, c.partitions)
				topic := kmsg.ProduceRequestTopic{Topic: c.topic, Partitions: partitions}
				req.Topics = append(req.Topics, topic)
			}
			frame := AppendRequest(nil, req, 1, "client")
			want := RequestCost(frame)
			if c.isFree {
				want = 0
			}
			if got := CostToReserve(frame); got != want || !c.isFree && got == 0 {
				t.Errorf("version %d, %d topics of %d partitions: %d, want %d",
					version, c.topics, c.partitions, got, want)
			}
			for n := range min(len(frame), 100) {
				CostToReserve(frame[:n:n]) // must not panic
			}
		}
	}
}
