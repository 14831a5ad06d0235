// Example is lockstep with one custom checker, which docs/checkers.md explains.
package main

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/cli"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var freshEnd = sim.Checker{Name: "fresh-end", Start: func(c *sim.Check) {
	var committed int64 // the highest high watermark of t0-0 on any broker
	c.OnEvent(func(_ int32, e *event.Event) {
		if e.Kind == event.HighWatermark && e.Partition == (event.Partition{Topic: "t0"}) {
			committed = max(committed, e.Offset)
		}
	})
	c.Go(func(w *sim.Workload) {
		req := kmsg.NewPtrListOffsetsRequest()
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "t0",
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1}}}} // the latest
		for w.Sleep(50 * time.Millisecond) {
			before, broker := committed, w.AnyBroker()
			if resp, err := w.Request(broker, req); err == nil && !c.HasLostRecords() {
				if p := resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]; p.ErrorCode == 0 {
					c.Expect(p.Offset >= before, "broker %d omitted t0-0@%d", broker, p.Offset)
				}
			}
		}
	})
}}

func main() { cli.Main(freshEnd) }
