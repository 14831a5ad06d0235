package experiments

// All are the experiments, in the order of the documentation.
func All() []*Experiment {
	return []*Experiment{
		capPoints(), durability(), lossTable(),

		// Replication.
		rf1Outage(), failover(), replicationFactor(), minInsync(), ambiguousError(), isrLag(),
		acksLevels(), slowestOrMajority(), manyLeaders(), controllerQuorum(), preferredLeader(),
		autoRebalance(), racks(), sites(), outageTable(),

		// Partitions, power and clocks.
		splitBrain(), oneWayCuts(), powerLoss(), syncCost(), pacelc(), clocks(),
		lastReplicaStanding(), uncleanElection(), electionRules(),

		// Clients.
		lagAndRetention(), retries(), commitOrder(), commitInterval(), exactlyOnce(),
		rebalanceStorm(), compaction(),

		// Operation.
		scaleOut(), tieredRecovery(), badDisk(), oneBadNode(), rollingRestart(),
	}
}
