package kafkatest

import (
	"context"
	"time"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
)

// What follows is of lockstep serve, too.
type (
	// Fault is a fault with all that can be said of it. `lockstep faults` lists the kinds.
	Fault = serve.Fault
	// Condition is something that a test can wait for.
	Condition = serve.Condition
	// State is how the cluster is at a moment.
	State = serve.State
	// Records is what the cluster told clients of their records, and which of those it still has.
	Records = serve.Records
	// Duration is a time.Duration in a Fault or a Condition.
	Duration = serve.Duration
)

// Clients is the host of all clients, for Cut and others that are about two hosts.
const Clients = schedule.Clients

// Strike has a fault begin. The verbs below are faults that tests need most.
//
// A node is named n1, n2 and so on, or by what it does at the moment: controller, leader:orders/0,
// follower:orders/0.
func (c *Cluster) Strike(f Fault) Fault {
	c.t.Helper()
	begun, err := c.server.Strike(f)
	c.must(err)
	return begun
}

func (c *Cluster) strike(k schedule.Kind, target, peer string, size int64) string {
	c.t.Helper()
	return c.Strike(Fault{Kind: k.String(), Target: target, Peer: peer, Size: size}).Target
}

// Kill ends a broker's process. What it had written survives, and Heal starts it again at the same
// address. It returns the broker's name.
func (c *Cluster) Kill(node string) string {
	c.t.Helper()
	return c.strike(schedule.Kill, node, "", 0)
}

// LosePower is Kill of the whole machine: what was not synced is lost.
func (c *Cluster) LosePower(node string) string {
	c.t.Helper()
	return c.strike(schedule.PowerLoss, node, "", 1)
}

// Freeze has a broker's process stand still, as in a long garbage collection, until Heal.
func (c *Cluster) Freeze(node string) string {
	c.t.Helper()
	return c.strike(schedule.Pause, node, "", 0)
}

// Cut loses what two hosts send to each other, until Heal. Clients is a host, too.
func (c *Cluster) Cut(a, b string) {
	c.t.Helper()
	c.strike(schedule.PartitionTwo, a, b, 0)
}

// Isolate cuts a host off from all others, until Heal. With Clients no client reaches the cluster.
func (c *Cluster) Isolate(host string) {
	c.t.Helper()
	c.strike(schedule.Isolate, host, "", 0)
}

// CutOneWay loses what goes from one host to another, until Heal.
func (c *Cluster) CutOneWay(from, to string) {
	c.t.Helper()
	c.strike(schedule.PartitionOne, from, to, 0)
}

// SlowDisk makes a broker's disk so many times slower, until Heal.
func (c *Cluster) SlowDisk(node string, times int) {
	c.t.Helper()
	c.strike(schedule.SlowDisk, node, "", int64(times))
}

// FillDisk leaves a broker's disk no space, until Heal.
func (c *Cluster) FillDisk(node string) {
	c.t.Helper()
	c.strike(schedule.FullDisk, node, "", 0)
}

// FailStore has the object store of tiered storage fail for all brokers, until Heal. Strike has the
// other faults of the store.
func (c *Cluster) FailStore() {
	c.t.Helper()
	c.strike(schedule.StoreDown, schedule.AllBrokers, "", schedule.StoreUnavailable)
}

// Heal ends the faults of a host, a client id or a label, or all if what is empty. It returns when
// every broker is ready and every ISR full, unless other faults last.
func (c *Cluster) Heal(what string) {
	c.t.Helper()
	_, err := c.server.Heal(what)
	c.must(err)
	if len(c.State().Faults) == 0 {
		c.Wait(Condition{For: "well"})
	}
}

// Restart kills a broker and has it start at once, at the same address.
func (c *Cluster) Restart(node string) {
	c.t.Helper()
	c.must(c.server.Restart(node))
}

// MoveLeader has another broker lead a partition, such as "orders/0".
func (c *Cluster) MoveLeader(partition string) {
	c.t.Helper()
	c.must(c.server.MoveLeader(context.Background(), partition))
}

// Advance has time pass at once. Timeouts strike, also those of clients that could not send
// anything meanwhile.
func (c *Cluster) Advance(d time.Duration) {
	c.t.Helper()
	c.must(c.server.Advance(context.Background(), d))
}

// Jump moves the wall clocks of all brokers: records expire, and what lasts for days. Timeouts do
// not notice.
func (c *Cluster) Jump(d time.Duration) {
	c.t.Helper()
	c.must(c.server.Jump(d))
}

// Wait waits until a condition holds.
func (c *Cluster) Wait(for_ Condition) {
	c.t.Helper()
	c.must(c.server.Wait(context.Background(), for_))
}

// WaitForLeader waits until a living broker leads each partition of a topic, or one partition, as
// in "orders/0". An election takes some milliseconds.
func (c *Cluster) WaitForLeader(of string) {
	c.t.Helper()
	c.Wait(Condition{For: "leader", Partition: of})
}

// WaitForGroup waits until a consumer group is stable with so many members.
func (c *Cluster) WaitForGroup(group string, members int) {
	c.t.Helper()
	c.Wait(Condition{For: "group", Group: group, Count: members})
}

// WaitForCommit waits until a group has committed an offset in a partition, or a later one.
func (c *Cluster) WaitForCommit(group, partition string, offset int64) {
	c.t.Helper()
	c.Wait(Condition{For: "committed", Group: group, Partition: partition, Offset: offset})
}

// State looks at the cluster.
func (c *Cluster) State() *State {
	c.t.Helper()
	s, err := c.server.State()
	c.must(err)
	return s
}

// Records compares what clients were told with what the leaders have. Of a partition without a leader
// nobody can tell: use WaitForLeader first.
func (c *Cluster) Records() *Records {
	c.t.Helper()
	r, err := c.server.Records()
	c.must(err)
	return r
}

// Recording is the run so far, which lockstep replay runs again without the test.
func (c *Cluster) Recording() string {
	c.t.Helper()
	r, err := c.server.Recording()
	c.must(err)
	return r.String()
}
