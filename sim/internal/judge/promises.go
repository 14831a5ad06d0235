package judge

// Promise is a guarantee that runs are checked for. A violation such as "P1 broken" names it.
type Promise struct {
	ID    string `json:"id"`
	With  string `json:"with"` // the configuration for which it is given
	Holds string `json:"holds"`
	// Limits are the wrong results that a client may see all the same. Each names its waiver.
	Limits string `json:"limits,omitempty"`
	// Unsafe is Limits for those results that need another setting than the Defaults.
	Unsafe string `json:"unsafe,omitempty"`
}

// Promises returns the table of promises.
func Promises() []Promise {
	return []Promise{
		{
			ID: "P1", With: "acks=all, min.insync.replicas of 2 or more, no unclean election",
			Holds: "an acknowledged record stays at its offset in every later leader's log, " +
				"through kills, partitions, pauses, and power losses within the budget",
			Limits: "A record is lost with the disks of all replicas that have it (`disks-lost`). " +
				"`retention` and `compaction` delete records.",
			Unsafe: "Records may be lost with `acks-0`, `acks-1` or an unclean election " +
				"(`unclean-election`, `leader-superseded`). Without fsync they may be lost in " +
				"power losses beyond the budget (`eligible-died`, `eligible-died-alone`, " +
				"`power-lost`).",
		},
		{
			ID: "P2", With: "flush.messages=1, the default",
			Holds: "durability: the same when all brokers lose power at once",
		},
		{
			ID: "P3", With: "any",
			Holds: "replicas agree below the high watermark; one leader per partition and " +
				"epoch; epochs and high watermarks never decrease; the ISR has eligible " +
				"replicas only; a response agrees with the node's log and metadata, and " +
				"each part of a request has its own result; a starting node does not deny " +
				"what exists",
			Unsafe: "After a loss, an offset may have another record (`records-lost`). With " +
				"Apache Kafka's rules, a replica that was away for longer than " +
				"delete.retention.ms may keep a deleted value (`tombstone-missed`).",
		},
		{
			ID: "P4", With: "any",
			Holds: "Raft: one leader per epoch, log matching, leader completeness; the " +
				"metadata at an offset is the same on every node",
			Limits: "If a majority of the voters lose their disks, committed metadata may be " +
				"lost (`disks-lost`, `metadata-forked`).",
		},
		{
			ID: "P5", With: "idempotent producer",
			Holds: "no duplicates and no reordering, per partition and session",
			Unsafe: "A retry after producer.id.expiration.ms may be appended twice, or follow " +
				"newer records (`producer-expired`). A coordinator that lost records may issue " +
				"an epoch twice (`epoch-forgotten`). With Apache Kafka's rules, a leader may " +
				"append a retry twice (`batch-repeated`) if the producer's records are deleted " +
				"(`producer-unknown`).",
			Limits: "While the state of clients fills a quarter of its limit, a replica that has " +
				"just started or caught up waits only 15 minutes for the retry of records whose " +
				"timestamps have expired.",
		},
		{
			ID: "P6", With: "transactions",
			Holds: "atomic across partitions; read_committed sees no aborted or open " +
				"transaction; zombies are fenced; consume-transform-produce is exactly once",
			Unsafe: "With transaction.version 1, a delayed request may change the next " +
				"transaction (`late-request`). A transaction that lost records or its decision " +
				"may be torn (`records-lost`, `decisions-lost`). Processing may repeat or skip " +
				"records after a commit outside of a transaction (`loose-commits`). With Apache " +
				"Kafka's rules it may do so after a stale offset (`member-misled`), and a replica " +
				"may miss an abort marker (`abort-marker-compacted`) or an open transaction " +
				"(`transaction-cut-off`, `transaction-compacted`).",
		},
		{
			ID: "P7", With: "groups",
			Holds: "one owner per partition and generation; committed offsets move only by a " +
				"live generation or a reset",
			Unsafe: "Commits may be lost with __consumer_offsets (`offsets-lost`). With Apache " +
				"Kafka's rules, a deposed coordinator may return an old offset or assignment " +
				"(`coordinator-deposed`), a loading one accepts every classic heartbeat " +
				"(`coordinator-loading`), and deleted offsets may return (`tombstone-missed`).",
		},
		{
			ID: "P8", With: "any",
			Holds: "recovery yields a prefix with every fsynced record; a broker repairs " +
				"corrupt records while another replica has them, replicates none, and serves " +
				"none that it has found",
			Limits: "Recovery truncates a replica " +
				"at corruption that looks like a torn write above the recovery point, or whose " +
				"offsets or leader epochs no checkpoint has yet.",
			Unsafe: "With `log.fetch.verify.enable=false`, consumers get the records of the last " +
				"30 s from the page cache unchecked. With Apache Kafka's defaults, a single " +
				"replica that rebuilds its producer state from corrupt batches may append a " +
				"retry twice, or return aborted records.",
		},
		{
			ID: "P9", With: "any, after all faults or where no fault has an effect",
			Holds: "liveness: every partition has a leader, full ISRs, every produce " +
				"acknowledged, consumers at the end, no open transaction, within the time " +
				"to settle (up to ten times that while a backlog shrinks); during " +
				"a fault, each reaction of the cluster comes within its bound",
			Limits: "A transaction that lost records or its decision may stay open " +
				"(`transaction-hangs`).",
		},
		{
			ID: "P10", With: "an authorizer",
			Holds: "no response reveals or changes what its principal may not see or change",
		},
		{
			ID: "P11", With: "share groups",
			Holds: "one member holds a record at a time; a finished record is not delivered " +
				"again, every other one is, at most up to the delivery limit; an archived " +
				"record has one dead letter",
			Limits: "A lost response uses up a delivery (`fetch-unanswered`). A new leader may " +
				"repeat a dead letter (`letter-repeated`).",
			Unsafe: "With Apache Kafka's rules, or after an unclean election, a deposed leader " +
				"may deliver a record again (`leader-deposed`).",
		},
		{
			ID: "P12", With: "unclean.recovery.rule=most-complete, the default",
			Holds: "while a reachable disk holds a committed record, no automatic or " +
				"documented step destroys it, in partitions and in the metadata log; " +
				"retention, compaction, deletion and an unclean election that the operator " +
				"chose are the exceptions",
			Limits: "After several lost disks, none may show which of two logs was committed " +
				"(`logs-diverged`). A " +
				"backup may have records that its source lost (`backup-source-lost`). " +
				"Copies of truncated records end at `log.truncated.max.bytes`, and are deleted " +
				"with their replica or after `retention.ms`.",
			Unsafe: "An election passes over a disk under Apache Kafka's rule " +
				"(`kafka-election`), or after an unclean.recovery.timeout.ms (`replica-absent`).",
		},
		{
			ID: "P13", With: "tiered storage",
			Holds: "every committed record within retention is readable from one tier or the " +
				"other; nothing local is deleted before its copy was read back; a healthy " +
				"cluster copies closed segments, applies both retentions and leaves no " +
				"unused object; unlike in Apache Kafka, a leader that lost its disk or was " +
				"elected uncleanly continues after the segments copied before its election",
			Limits: "Remote records may be unreadable if __remote_log_metadata has lost " +
				"records (`remote-metadata-lost`) or tiering was disabled " +
				"(`tier-disabled`). Objects of a topic that `lockstepd recover` lost stay " +
				"(`quorum-recovered`), and so may a late upload (`uploader-stopped`). " +
				"A new leader may reuse remote offsets if " +
				"`remote.log.resume.timeout.ms` is set, or if it has lost just a part of " +
				"its log and the controller knows of no unclean shutdown.",
		},
		{
			ID: "P14", With: "three replicas and voters, min.insync.replicas=2",
			Holds: "whatever happens by accident to the files or the wall clock of one node, " +
				"clients get right answers and the other nodes keep their records; the node " +
				"logs what it found and heals itself, or stops and names the file with its " +
				"identity if it has no copy or the file is still valid, or the unreadable one " +
				"with its votes. " +
				"A single replica rebuilds a corrupt derived file, and " +
				"reports a hole",
			Limits: "The limits of P8 apply. A node cannot notice a change of a file that no " +
				"manifest describes: it was changing, empty or seconds old at a crash, or a " +
				"broker without manifests, such as Apache Kafka, wrote it. " +
				"A clock error of up to twice " +
				"`clock.max.skew.ms` takes effect in the timestamps that brokers write, and in " +
				"the expiry of offsets, transactions and tokens.",
		},
		{
			ID: "P15", With: "three racks, each with a voter and a replica of every partition, " +
				"min.insync.replicas=2, lockstepd's defaults",
			Holds: "if one link, node or rack fails, in whole or in part, every operation " +
				"works again and keeps working: 1.5 s after a crash, 5 s after it falls silent " +
				"or connections are forgotten, and replica.lag.time.max.ms and one decision " +
				"after it degrades; OffsetFetch waits at most 5 s if its coordinator reaches " +
				"the active controller or all its followers",
		},
	}
}
