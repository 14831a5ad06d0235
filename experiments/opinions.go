package experiments

// opinions are what people say of Kafka, in the order in which they come up.
func opinions() []opinion {
	const (
		wait  = "writes wait (s)"
		crash = "crashes, session timeout 9 s"
	)
	return []opinion{{
		claim: "Kafka is a CA system.",
		cells: []cellName{
			{"cap", leaderAlone + ap, capLost}, {"cap", leaderAlone + ap, writesA},
			{"cap", leaderAlone + cp, capLost}, {"cap", leaderAlone + cp, writesA},
			{"cap", leaderAlone + cp, writesB},
		},
		parts: func(n []float64) []bool {
			return []bool{n[0] == 0 && n[1] > 95 || n[2] == 0 && n[3] > 95}
		},
		because: "No system can opt out of network partitions, so each topic and producer choose " +
			"what to sacrifice during one. A partition isolates the leader and its clients for " +
			"60 s. AP (acks=1, min.insync.replicas=1, unclean election) acknowledges %[2]s %% of " +
			"that side's writes within 1 s. Acknowledged records lost: %[1]s. CP (acks=all, " +
			"min.insync.replicas=2, clean election) acknowledges %[4]s of that side's writes, " +
			"and %[5]s %% of the other side's. Acknowledged records lost: %[3]s.",
	}, {
		claim: "With three replicas a broker's failure causes no downtime.",
		cells: []cellName{{"failover", crash, wait}, {"failover", "stops cleanly", wait}},
		parts: func(n []float64) []bool { return []bool{n[0] < 0.5, n[1] < 0.5} },
		because: "After a crash, writes stop until the controller detects it: %s s with the " +
			"default session timeout. A controlled shutdown costs %s s.",
	}, {
		claim: "Two brokers, min.insync.replicas=2: when one is lost, no client can work.",
		cells: []cellName{
			{"min-insync", "2 of 2", "acks=all waits (s)"},
			{"min-insync", "2 of 2", "acks=1 waits (s)"},
		},
		parts: func(n []float64) []bool { return []bool{n[0] > 20, n[1] > 20} },
		because: "Producers with acks=all stop, for %s s. Producers with acks=1 continue; their " +
			"longest wait is %s s. Consumers can read up to the high watermark, which does not " +
			"advance.",
	}, {
		claim: "The number of brokers should be odd.",
		cells: []cellName{
			{"controller-quorum", "2 of 4, and the leader dies", wait},
			{"controller-quorum", "2 of 3, and the leader dies", wait},
			{"failover", fourBrokers, wait}, {"failover", crash, wait},
		},
		parts: func(n []float64) []bool { return []bool{n[0] > n[1]-3, n[2] > n[3]+1.5} },
		because: "That holds for controllers. With two of four down, a failed leader is not " +
			"replaced until they return: %s s, as with two of three: %s s. Brokers do not vote: " +
			"four fail over in %s s, and three in %s s.",
	}, {
		claim: "Below min.insync.replicas a leader accepts no writes.",
		cells: []cellName{
			{"ambiguous-error", "too few replicas are in sync", "records that were there"},
			{"min-insync", "2 of 2", "acks=all waits (s)"},
			{"min-insync", "2 of 2", "acks=1 waits (s)"},
		},
		parts: func(n []float64) []bool { return []bool{n[1] > 20, n[2] > 20} },
		because: "It rejects writes with acks=all for as long as the ISR is too small (%[2]s s), " +
			"and %[1]s rejected records per run are in the log anyway. It accepts writes with " +
			"acks=1: their longest wait is %[3]s s.",
	}, {
		claim: "A record is committed when a majority of the in-sync replicas has it.",
		cells: []cellName{
			{"slowest-or-majority", "is up to 100 ms away", "p50 (ms)"},
			{"slowest-or-majority", "is as near as the other", "p50 (ms)"},
		},
		parts: func(n []float64) []bool { return []bool{n[0] < 2*n[1]} },
		because: "It is committed when the whole ISR has it. With one of two followers far away, " +
			"a write takes %s ms, although the leader and the near follower are a majority. With " +
			"both near, it takes %s ms.",
	}, {
		claim: "Electing leaders takes 5 ms each, so a broker that led 1,000 partitions costs 5 s.",
		cells: []cellName{
			{"many-leaders", "1000", "then all have leaders after (ms)"},
			{"many-leaders", "1000", "detected after (s)"},
		},
		parts: func(n []float64) []bool { return []bool{n[0] > 1000} },
		because: "The controller elects them in one batch, %s ms after it detects the failure, " +
			"not counting CPU time. Detection takes %s s.",
	}, {
		claim: "Moving a partition back to its preferred leader may lose messages.",
		cells: []cellName{
			{"preferred-leader", "1", "lost of 13 moves"},
			{"preferred-leader", "all", "lost of 13 moves"},
		},
		parts: func(n []float64) []bool { return []bool{n[0] > 0, n[1] > 0} },
		because: "Only with acks=0 or acks=1. Records lost in 13 elections with acks=1: %s. With " +
			"acks=all: %s.",
	}, {
		claim: "A broker that is back leads its partitions again within five minutes.",
		cells: []cellName{
			{"auto-rebalance", "300 (default)", leadsAfter},
			{"auto-rebalance", "300 (default)", leadsLate},
			{"auto-rebalance", slightImbalance, leadsAfter},
		},
		parts: func(n []float64) []bool { return []bool{n[1] == 0} },
		because: "It takes %[1]s s in the median. Every 300 s by default, the controller elects " +
			"each preferred leader that is in the ISR, so a broker that needs longer to catch up " +
			"also waits longer. KRaft has no imbalance threshold " +
			"(leader.imbalance.per.broker.percentage applied only to ZooKeeper): a broker that " +
			"lacks 1 of its 20 partitions leads it after %[3]s s.",
	}, {
		claim: "A new broker takes its share of the load by itself.",
		cells: []cellName{
			{"scale-out", "is started, and partitions are moved to it",
				"its share of what brokers write (%)"},
			{"scale-out", "is started", "its share of what brokers write (%)"},
		},
		parts: func(n []float64) []bool { return []bool{n[1] > 0} },
		because: "An operator has to reassign partitions to it. It then handles %s %% of the " +
			"writes to replicas. Without a reassignment: %s.",
	}, {
		claim: "Records without a key go to the partitions in turn.",
		because: "A producer stays with a partition until a batch is full, so of 600 short lines " +
			"all may be in one. The client's sticky partitioner decides that.",
		command: "seq 600 | kafka-console-producer.sh --bootstrap-server localhost:9092 --topic " +
			"t\nkafka-get-offsets.sh --bootstrap-server localhost:9092 --topic t",
	}, {
		claim: "Consumers can lag behind as far as they like and lose nothing.",
		cells: []cellName{
			{"lag-and-retention", "40 s", "records it never saw (%)"},
			{"lag-and-retention", "8 s", "records it never saw (%)"},
		},
		parts: func(n []float64) []bool { return []bool{n[0] == 0, n[1] == 0} },
		because: "Only until retention deletes the records. With a retention of 10 s, a consumer " +
			"that is disconnected for 40 s misses %s %% of the records of a run. One that is " +
			"disconnected for 8 s misses %s.",
	}, {
		claim: "A broker that is cut off cannot serve old data.",
		cells: []cellName{{"cap", leaderAlone + cp, staleOnA}},
		parts: func(n []float64) []bool { return []bool{n[0] < 1} },
		because: "An isolated leader does not learn that it was replaced, and keeps serving " +
			"fetches. Even with acks=all and min.insync.replicas=2, %s %% of its responses " +
			"during a partition of 60 s lack records that the new leader has acknowledged.",
	}, {
		claim: "A write acknowledged with acks=all survives the leader's failure.",
		cells: []cellName{{"power-loss", "all replicas", "lost"},
			{"power-loss", "the leader", "lost"}},
		parts: func(n []float64) []bool { return []bool{n[1] == 0} },
		because: "Acknowledged records lost when the leader loses power: %[2]s. That durability " +
			"comes from replication, not from fsync: when all replicas lose power at once, %[1]s " +
			"records per run are lost, unless flush.messages=1 is set.",
	}, {
		claim: "An idempotent producer means exactly-once.",
		cells: []cellName{
			{"exactly-once", "read_uncommitted", "copies it reads of 100 records"},
			{"exactly-once", "read_committed", "copies it reads of 100 records"},
			{"retries", "is idempotent", "duplicates"},
		},
		parts: func(n []float64) []bool { return []bool{n[0] == 100, n[2] == 0} },
		because: "Idempotence removes the duplicates of retries within one producer session and " +
			"partition, and leaves %[3]s. An application that crashes writes its output again in " +
			"a new session: the log has %[1]s output records per 100 input records. Transactions " +
			"and read_committed reduce that to %[2]s.",
	}, {
		claim: "replication.factor, controller.log.dirs and metadata.log.retention.ms configure " +
			"a broker.",
		because: "Kafka has none of these keys, nor metadata.log.retention.bytes, " +
			"controller.heartbeat.interval.ms or controller.metrics.sample.window.ms. lockstepd " +
			"does not start with a key that looks like a misspelling of a real one.",
		command: "echo replication.factor=3 >a.properties\nlockstepd check a.properties",
	}, {
		claim: "controller.quorum.voters names the ZooKeeper servers, as in 1@zk1:2181.",
		because: "It names controllers, each with its node.id. A broker treats that host as a " +
			"controller, and waits for it.",
		command: "echo controller.quorum.voters=1@zk1:2181 >a.properties\nlockstepd check " +
			"a.properties",
	}, {
		claim: "A broker handles a little more than 1 MB/s.",
		because: "On two cores a broker accepts 80 MB/s with acks=all, at a median latency below " +
			"two milliseconds: see [figures](figures.md).",
		command: "cd bench && go run . --acknowledgements",
	}, {
		claim: "Many partitions make a producer's memory grow without end.",
		because: "buffer.memory bounds it, whatever the number of partitions: buffer-total-bytes " +
			"is what was configured.",
		command: "kafka-topics.sh --bootstrap-server localhost:9092 --create --topic many " +
			"--partitions 1000\nkafka-producer-perf-test.sh --topic many --num-records 300000 " +
			"--record-size 1000 \\\n  --throughput -1 --print-metrics \\\n  --producer-props " +
			"bootstrap.servers=localhost:9092 buffer.memory=8388608",
	}, {
		claim: "Three replicas in three zones with min.insync.replicas=2 tolerate the loss of a " +
			"zone.",
		cells: []cellName{
			{"racks", "three racks", wait}, {"racks", "three racks", "lost"},
			{"racks", "two racks, two in the one that fails", wait},
		},
		parts: func(n []float64) []bool { return []bool{n[0] < 18 && n[1] == 0} },
		because: "With acks=all and a controller in each zone, writes resume after %s s. " +
			"Acknowledged records lost: %s. With two replicas in the failed zone, writes stop " +
			"until it returns: %s s.",
	}, {
		claim: "With tiered storage, a replaced broker copies only the local tail and is always " +
			"back in sync sooner.",
		cells: []cellName{
			{"tiered-recovery", tieredCase(largestLog), rejoins},
			{"tiered-recovery", plainCase(largestLog), rejoins},
			{"tiered-recovery", storeDownCase, rejoins},
		},
		parts: func(n []float64) []bool { return []bool{n[0] < n[1]/2, n[2] < n[1]} },
		because: "It is back after %s s instead of %s s while the remote store works. It needs " +
			"the store for the state of the older records, so it takes %s s if the store is down " +
			"for 20 s.",
	}}
}
