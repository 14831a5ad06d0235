package judge

// Promise is a guarantee that runs are checked for. A violation such as "P1 broken" names it.
type Promise struct {
	ID    string `json:"id"`
	With  string `json:"with"` // the configuration for which it is given
	Holds string `json:"holds"`
}

// Promises returns the table of promises.
func Promises() []Promise {
	return []Promise{
		{"P1", "acks=all, min.insync.replicas of 2 or more, no unclean election",
			"an acknowledged record stays at its offset in every later leader's log, through " +
				"kills, partitions, pauses, and power losses within the budget"},
		{"P2", "flush.messages=1",
			"durability: the same when all brokers lose power at once"},
		{"P3", "any",
			"replicas agree below the high watermark; one leader per partition and epoch; " +
				"epochs and high watermarks never decrease; the ISR has eligible replicas only; a " +
				"response agrees with the node's log and metadata, and each part of a request has " +
				"its own result; a starting node does not deny what exists"},
		{"P4", "any",
			"Raft: one leader per epoch, log matching, leader completeness; the metadata at an " +
				"offset is the same on every node"},
		{"P5", "idempotent producer",
			"no duplicates and no reordering, per partition and session"},
		{"P6", "transactions",
			"atomic across partitions; read_committed sees no aborted or open transaction; " +
				"zombies are fenced; consume-transform-produce is exactly once"},
		{"P7", "groups",
			"one owner per partition and generation; committed offsets move only by a live " +
				"generation or a reset"},
		{"P8", "any",
			"recovery yields a prefix with every fsynced record; no bytes with a bad CRC are " +
				"served"},
		{"P9", "any, after all faults or where no fault has an effect",
			"liveness: every partition has a leader, full ISRs, every produce acknowledged, " +
				"consumers at the end, no open transaction, within the time to settle; during a " +
				"fault, each reaction of the cluster comes within its bound"},
		{"P10", "an authorizer",
			"no response reveals or changes what its principal may not see or change"},
		{"P11", "share groups",
			"one member holds a record at a time; a finished record is not delivered again, " +
				"every other one is, at most up to the delivery limit; an archived record has one " +
				"dead letter"},
		{"P12", "unclean.recovery.rule=most-complete, the default",
			"while a reachable disk holds a committed record, no automatic or documented step " +
				"destroys it, in partitions and in the metadata log; retention, compaction, " +
				"deletion and an unclean election that the operator chose are the exceptions"},
		{"P13", "tiered storage",
			"every committed record within retention is readable from one tier or the other; " +
				"nothing local is deleted before its copy is durable; a healthy cluster copies " +
				"closed segments, applies both retentions and leaves no unused object"},
	}
}
