package kafkatest_test

import (
	"context"
	"errors"
	"io"
	"regexp"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep/lockstep/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// inBubble runs a test with three brokers that share the one partition of "orders". Its times are
// simulated ones.
func inBubble(t *testing.T, test func(*testing.T, *kafkatest.Cluster), opts ...kafkatest.Option) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		test(t, kafkatest.Start(t, append(opts, kafkatest.InMemory(), kafkatest.Topic("orders", 1))...))
	})
}

// leaderOf names the leader of orders/0, and counts its ISR.
func leaderOf(c *kafkatest.Cluster) (name string, isr int) {
	state := c.State()
	for _, topic := range state.Topics {
		if p := topic.Partitions[0]; topic.Name == "orders" && p.Leader > 0 {
			return state.Brokers[p.Leader-1].Name, len(p.ISR)
		}
	}
	return "", 0
}

func stateOf(c *kafkatest.Cluster, name string) string {
	for _, b := range c.State().Brokers {
		if b.Name == name {
			return b.State
		}
	}
	return ""
}

// tryProduce reports whether a record is acknowledged within two seconds.
func tryProduce(t *testing.T, client *kgo.Client) bool {
	acknowledged := make(chan bool, 1)
	client.Produce(t.Context(), &kgo.Record{Topic: "orders"}, func(_ *kgo.Record, err error) {
		acknowledged <- err == nil
	})
	select {
	case ok := <-acknowledged:
		return ok
	case <-time.After(2 * time.Second):
		return false
	}
}

func TestFrozenLeaderIsReplacedAndResumes(t *testing.T) {
	inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
		frozen := c.Freeze("leader:orders/0")
		c.Advance(10 * time.Second)
		if leader, _ := leaderOf(c); leader == frozen || leader == "" || stateOf(c, frozen) != "frozen" {
			t.Errorf("%s is %s, and %s leads", frozen, stateOf(c, frozen), leader)
		}
		if c.Heal(frozen); stateOf(c, frozen) != "ready" {
			t.Errorf("%s is %s after Heal", frozen, stateOf(c, frozen))
		}
	})
}

func TestIsolatedLeaderRunsButIsReplaced(t *testing.T) {
	inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
		isolated, _ := leaderOf(c)
		c.Isolate(isolated)
		c.Advance(10 * time.Second)
		if leader, isr := leaderOf(c); leader == isolated || isr != 2 || stateOf(c, isolated) == "down" {
			t.Errorf("%s is %s, and %s leads an ISR of %d", isolated, stateOf(c, isolated), leader, isr)
		}
	})
}

func TestCutOneWayDropsOneDirection(t *testing.T) {
	for name, test := range map[string]struct {
		from, to string
		written  int64
	}{
		"requests": {kafkatest.Clients, "leader:orders/0", 1}, "responses": {"leader:orders/0", kafkatest.Clients, 2},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
				client := connect(t, c)
				produce(t, client, "orders", "a")
				c.CutOneWay(test.from, test.to)
				acknowledged := tryProduce(t, client)
				if end := c.State().Topics[0].Partitions[0].HighWatermark; acknowledged || end != test.written {
					t.Errorf("acknowledged: %t; the log ends at %d", acknowledged, end)
				}
			})
		})
	}
}

func TestSlowDiskDelaysAcknowledgements(t *testing.T) {
	inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
		client := connect(t, c, kgo.ProducerLinger(0))
		took := func() time.Duration {
			began := c.State().Now
			produce(t, client, "orders", "a", "b", "c")
			return time.Duration(c.State().Now - began)
		}
		took()
		usual := took()
		c.SlowDisk("leader:orders/0", 100)
		if slow := took(); slow < 5*usual {
			t.Errorf("%s with a slow disk, and %s without", slow, usual)
		}
	}, kafkatest.Set("log.flush.interval.messages", "1"))
}

func TestFullDiskTakesNoRecordUntilHeal(t *testing.T) {
	inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
		client := connect(t, c)
		produce(t, client, "orders", "a")
		c.FillDisk("n1")
		if tryProduce(t, client) {
			t.Error("a full disk has taken a record")
		}
		c.Heal("")
		produce(t, connect(t, c), "orders", "b")
	}, kafkatest.Brokers(1))
}

func TestRestartClosesConnectionsAndKeepsRecords(t *testing.T) {
	inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
		produce(t, connect(t, c), "orders", "a")
		conn, err := c.Dial(t.Context(), "tcp", c.Bootstrap())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		time.Sleep(time.Second)
		c.Restart("n1")
		_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the old connection: %v", err)
		}
		c.Wait(kafkatest.Condition{For: "well"})
		if r := c.Records(); stateOf(c, "n1") != "ready" || r.Acknowledged != 1 || r.Lost != 0 {
			t.Errorf("n1 is %s; %+v", stateOf(c, "n1"), r)
		}
	}, kafkatest.Brokers(1))
}

func TestStrikeResolvesItsTargetAndEndsByItself(t *testing.T) {
	inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
		leader, _ := leaderOf(c)
		f := c.Strike(kafkatest.Fault{
			Kind: "kill", Target: "leader:orders/0", For: kafkatest.Duration(20 * time.Second),
		})
		if f.Target != leader || stateOf(c, leader) != "down" {
			t.Errorf("%+v; %s is %s", f, leader, stateOf(c, leader))
		}
		c.Wait(kafkatest.Condition{For: "isr", Partition: "orders/0", Count: 2})
		if _, isr := leaderOf(c); isr != 2 {
			t.Errorf("Wait has returned at an ISR of %d", isr)
		}
		if c.Advance(30 * time.Second); stateOf(c, leader) != "ready" {
			t.Errorf("%s is %s after the fault", leader, stateOf(c, leader))
		}
	})
}

func TestMoveLeaderChangesTheLeader(t *testing.T) {
	inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
		before, _ := leaderOf(c)
		c.MoveLeader("orders/0")
		if after, _ := leaderOf(c); after == before || after == "" {
			t.Errorf("%q leads after %s", after, before)
		}
	})
}

// It uses sockets, because a consumer of franz-go needs a build tag in a bubble.
func TestWaitsForAGroupReturnWhenItsStateHolds(t *testing.T) {
	t.Parallel()
	c := kafkatest.Start(t, kafkatest.Topic("orders", 1))
	member := func() *kgo.Client {
		return connect(t, c, kgo.ConsumerGroup("g"), kgo.ConsumeTopics("orders"),
			kgo.DisableAutoCommit(), kgo.HeartbeatInterval(100*time.Millisecond))
	}
	first := member()
	member()
	c.WaitForGroup("g", 2)
	if g := c.State().Groups[0]; g.Members != 2 {
		t.Errorf("%+v", g)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var committing sync.WaitGroup
	committing.Go(func() {
		for offset := int64(0); ctx.Err() == nil; offset++ {
			_ = first.CommitRecords(ctx, &kgo.Record{Topic: "orders", Offset: offset}) // the next one retries
		}
	})
	defer committing.Wait()
	defer cancel()
	c.WaitForCommit("g", "orders/0", 20)
	if g := c.State().Groups[0]; len(g.Committed) != 1 || g.Committed[0].Offset < 20 {
		t.Errorf("%+v", g)
	}
}

func TestSeedDecidesTheRun(t *testing.T) {
	digest := func(seed uint64) (line string) {
		synctest.Test(t, func(t *testing.T) {
			c := kafkatest.Start(t, kafkatest.InMemory(), kafkatest.Seed(seed), kafkatest.Speed(0))
			line = regexp.MustCompile(`(?m)^digest .*`).FindString(c.Recording())
		})
		return line
	}
	if a, again, b := digest(5), digest(5), digest(6); a != again || a == b {
		t.Errorf("seed 5: %s and %s; seed 6: %s", a, again, b)
	}
}

func TestSpeedScalesTheClustersTime(t *testing.T) {
	for speed, want := range map[float64]time.Duration{0: 0, 10: 10 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			c := kafkatest.Start(t, kafkatest.InMemory(), kafkatest.Brokers(1), kafkatest.Speed(speed))
			began := c.State().Now
			time.Sleep(time.Second)
			if passed := time.Duration(c.State().Now - began); passed.Round(time.Second) != want {
				t.Errorf("at speed %v, %s pass in a second", speed, passed)
			}
		})
	}
}

func TestHeldRequestsOfAClientArriveAtHeal(t *testing.T) {
	for name, hold := range map[string]func(*kafkatest.Cluster, string) string{
		"stall": (*kafkatest.Cluster).StallClient, "zombie": (*kafkatest.Cluster).ZombieClient,
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, c *kafkatest.Cluster) {
				held, other := connect(t, c, kgo.ClientID("held")), connect(t, c)
				produce(t, held, "orders", "a")
				label := hold(c, "held")
				if tryProduce(t, held) || !tryProduce(t, other) {
					t.Error("exactly one client must be held")
				}
				held.Close() // only a zombie's request outlives its connection
				time.Sleep(time.Second)
				c.Heal(label)
				time.Sleep(time.Second)
				want := map[string]int64{"stall": 2, "zombie": 3}[name]
				if end := c.State().Topics[0].Partitions[0].HighWatermark; end != want {
					t.Errorf("the log ends at %d", end)
				}
			})
		})
	}
}
