package property

import (
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
	"pgregory.net/rapid"
)

// has draws whether a schedule has a feature. Most do not, and rapid shrinks towards "off".
func has(t *rapid.T, feature string) bool {
	return rapid.Bool().Draw(t, feature) && rapid.Bool().Draw(t, feature+" (confirmed)")
}

// pause draws the pause of an optional client; 0 if the schedule does not have the client.
func pause(t *rapid.T, client string, d time.Duration) time.Duration {
	if has(t, client) {
		return d
	}
	return 0
}

// oneOf draws one of the values if the schedule has the feature, and the zero value otherwise.
func oneOf[T any](t *rapid.T, feature string, values ...T) (none T) {
	if has(t, feature) {
		return rapid.SampledFrom(values).Draw(t, feature+" (value)")
	}
	return none
}

// drawFeatures adds the features that default seeds draw to options with one topic.
func drawFeatures(t *rapid.T, o *sim.Options) {
	o.Cluster.LogDirs = oneOf(t, "log.dirs", 2)
	o.Cluster.Login = pause(t, "login", 3*time.Second)
	o.Cluster.Probes = oneOf(t, "probes", 1)
	o.Consumers[0].Asks = pause(t, "asks", 100*time.Millisecond)
	drawGroups(t, o)
	drawTransactions(t, o)
	drawAccess(t, o)
	drawAdmin(t, o)
	drawFormats(t, o)
}

func drawGroups(t *rapid.T, o *sim.Options) {
	if has(t, "consumer group") {
		g := schedule.PlainGroup()
		g.Protocol = rapid.SampledFrom([]string{"", schedule.NativeProtocol, schedule.BothProtocols}).
			Draw(t, "protocol")
		g.Static, g.Churn = has(t, "static"), pause(t, "churn", time.Second)
		g.Revoke, g.Stale = pause(t, "revoke", 2*g.Rebalance), has(t, "stale")
		g.Cooperative = !g.Static && has(t, "cooperative")
		if g.HasNatives() {
			g.Assignors, g.Regex = oneOf(t, "assignors", "uniform", "range"), has(t, "regex")
			g.Resubscribe = g.Churn > 0 && rapid.Bool().Draw(t, "resubscribe")
			g.Migrate = g.Churn > 0 && g.Protocol == schedule.BothProtocols && rapid.Bool().Draw(t, "migrate")
		}
		o.Groups, o.Offsets = append(o.Groups, g), schedule.PlainOffsets()
		drawStreams(t, &o.Cluster)
	}
	if has(t, "share group") {
		o.Shares, o.Offsets = schedule.PlainShares(), schedule.PlainOffsets()
		if rapid.Bool().Draw(t, "dead letters") {
			o.Shares.Letters = schedule.PlainLetters()
		}
	}
	if len(o.Groups) > 0 || o.HasShares() {
		o.Cluster.GroupAdmin = pause(t, "group.admin", 100*time.Millisecond)
	}
}

func drawStreams(t *rapid.T, c *schedule.ClusterOptions) {
	if c.Threads = oneOf(t, "streams group", 2, 3); c.Threads > 0 {
		c.ThreadCommits = rapid.IntRange(0, 1).Draw(t, "streams commits")
		c.ThreadState = rapid.IntRange(0, 1).Draw(t, "standby tasks")
		c.StaticThreads = rapid.IntRange(0, c.Threads).Draw(t, "static streams members")
		c.ThreadRevoke = pause(t, "streams revoke", 2*time.Second)
		c.ThreadStale = rapid.IntRange(0, c.ThreadCommits).Draw(t, "stale streams commits")
	}
}

func drawTransactions(t *rapid.T, o *sim.Options) {
	if !has(t, "transactions") {
		return
	}
	o.Transactions, o.Txns = schedule.PlainTransactions(), []sim.TxnOptions{schedule.PlainTxn()}
	o.Consumers[0].Committed = true
	if len(o.Groups) > 0 && !o.HasNatives() && rapid.Bool().Draw(t, "exactly once") {
		o.Groups[0].Into, o.Groups[0].Timeout = o.Topics[0].Name, 3*time.Second
		o.Groups[0].Cooperative, o.Groups[0].Stale = false, false
	}
}

func drawAccess(t *rapid.T, o *sim.Options) {
	if !has(t, "authorizer") {
		return
	}
	c := &o.Cluster
	c.Guests = 1
	if rapid.Bool().Draw(t, "acls") {
		c.Admin.ACLs = 80 * time.Millisecond
	} else {
		c.Tokens = oneOf(t, "tokens", 1)
	}
	if rapid.Bool().Draw(t, "credentials") {
		c.Admin.Credentials = 200 * time.Millisecond
	}
}

func drawAdmin(t *rapid.T, o *sim.Options) {
	c := &o.Cluster
	c.Admin.DeleteRecords = pause(t, "delete.records", 300*time.Millisecond)
	c.Admin.Features = pause(t, "features", 200*time.Millisecond)
	c.Admin.Configs = pause(t, "configs", 100*time.Millisecond)
	if c.Admin == (schedule.AdminOptions{}) { // the sweep writes the same metadata
		c.Sweep = pause(t, "sweep", 20*time.Millisecond)
	}
}

func drawFormats(t *rapid.T, o *sim.Options) {
	for i := range o.Producers {
		p := &o.Producers[i]
		p.Codec = oneOf(t, "codec", schedule.Codecs()...)
		if has(t, "batches") {
			p.Records, p.Headers, p.Jitter = 4, 3, 50*time.Millisecond
		}
		p.Wrap = oneOf(t, "wrap", 1, 10)
	}
	topic := &o.Topics[0]
	topic.Compression = oneOf(t, "compression",
		append([]string{schedule.ProducerCodec, schedule.Uncompressed}, schedule.Codecs()...)...)
	topic.Timestamps = oneOf(t, "timestamps", schedule.CreateTime, schedule.LogAppendTime)
	topic.Compact, topic.Retention = has(t, "compact"), pause(t, "retention", time.Second)
	if topic.Compact || topic.Retention > 0 {
		topic.SegmentBytes = 4 << 10
		o.Cluster.CleanerBackoff, o.Cluster.RetentionCheck = 500*time.Millisecond, 500*time.Millisecond
	}
}
