package replica

import (
	"bytes"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// Broker 3 crashes with the batches a, b and c. The leader epochs 3, 4 and 5 have one each, and
// its leader continues in epoch 5.
func TestFollowerFetchesAnUnconfirmedBatchAgainOnlyIfItDiffers(t *testing.T) {
	const epochByte = 15
	for name, x := range map[string]struct {
		batch       int
		flip        byte
		truncations int
	}{
		"intact":                           {2, 0, 0},
		"the predecessor's epoch":          {1, 4 ^ 3, 1},
		"the successor's epoch":            {1, 4 ^ 5, 1},
		"a later epoch in the last batch":  {2, 5 ^ 6, 1},
		"a later epoch, and no checkpoint": {2, 5 ^ 6, 1},
		"an unused epoch, and two starts":  {2, 5 ^ 13, 1}, // only the leader's error shows it
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, nil)
			n := c.nodes[3]
			elect := func(leader int32, isr ...int32) *testNode {
				c.change(leader, isr...)
				c.publish(1, 2, 3)
				c.run(200 * time.Millisecond)
				return c.nodes[leader]
			}
			elect(2)
			c.mustProduce(elect(1), -1, "a")
			c.mustProduce(elect(2), -1, "b")
			c.mustProduce(elect(1), -1, "c")
			c.run(10 * time.Second)
			n.kill(false)
			if x.flip == 0 || name == "a later epoch, and no checkpoint" {
				n.disk.Lose("t-0/leader-epoch-checkpoint")
			}
			file := bytes.Clone(n.disk.Peek(firstSegment))
			file[x.batch*len(file)/3+epochByte] ^= x.flip
			n.disk.Overwrite(firstSegment, file)
			c.mustProduce(elect(2, 1, 2), -1, "d")
			if n.start(); name == "an unused epoch, and two starts" {
				c.run(10 * time.Second)
				n.kill(false)
				n.start()
			}
			c.publish(3)
			c.until("the follower has caught up", func() bool {
				return n.partition() != nil && n.partition().log != nil && n.leo() == 4
			})
			got, want := n.disk.Peek(firstSegment), c.nodes[2].disk.Peek(firstSegment)
			for _, name := range n.disk.NamesIn("t-0/") {
				if name > firstSegment && bytes.HasSuffix([]byte(name), []byte(".log")) {
					got = append(bytes.Clone(got), n.disk.Peek(name)...)
				}
			}
			if !bytes.Equal(got, want) || n.count(event.Truncated) != x.truncations {
				t.Errorf("after %d truncations the logs are equal: %t",
					n.count(event.Truncated), bytes.Equal(got, want))
			}
		})
	}
}

// A follower in the ISR must not wait to leave it: as an eligible leader it would wait for ever.
func TestFollowerFetchesAMixedLogAgainOnlyOutsideOfTheISR(t *testing.T) {
	for _, isr := range [][]int32{{1, 2}, {1, 2, 3}} {
		c := newCluster(t, 3, nil)
		n := c.nodes[3]
		c.mustProduce(c.leader(), -1, "a")
		n.kill(false)
		if err := n.disk.Put("t-0/mixed-files", []byte{}); err != nil {
			t.Fatal(err)
		}
		c.change(1, isr...)
		n.start()
		c.publish(1, 2, 3)
		c.mustProduce(c.leader(), 1, "b")
		c.run(2 * time.Second) // less than the lag time
		if n.leo() != 2 || n.partition().log.IsMixed() {
			t.Errorf("ISR %v: the follower is at offset %d", isr, n.leo())
		}
		if isEmptied := n.count(event.Truncated) > 0; isEmptied != (len(isr) == 2) {
			t.Errorf("ISR %v: the follower has emptied its log: %t", isr, isEmptied)
		}
	}
}
