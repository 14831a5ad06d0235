package schedule

import "math/rand/v2"

// rows are the kinds of fault. Target is a fault's field, as are Peer, Size and For.
var rows = [NumKinds]Row{
	// The network.
	Delay: {
		Name: "delay", On: Hosts, weight: 3, traits: HoldsMessages, draw: oneOf(5_000, 50_000, 400_000, 2_000_000),
		Does: "all messages from and to Target are delayed", Size: "the longest delay in µs",
	},
	Reset: {
		Name: "reset", On: Hosts, Peer: true, weight: 2, traits: HoldsMessages,
		Does: "the connections between Target and Peer are closed",
	},
	PartitionOne: {
		Name: "partition-one-way", On: Hosts, Peer: true, weight: 3, traits: LeavesOthers,
		Does: "messages from Target to Peer are dropped",
	},
	PartitionTwo: {
		Name: "partition", On: Hosts, Peer: true, weight: 5, traits: LeavesOthers,
		Does: "messages between Target and Peer are dropped, both ways",
	},
	Isolate: {
		Name: "isolate", On: Hosts, weight: 6,
		Does: "Target is partitioned from all nodes and clients",
	},
	IsolateNodes: {
		Name: "isolate-from-nodes", On: Hosts, weight: 5,
		Does: "Target is partitioned from the other nodes; clients still reach it",
	},
	Split: {
		Name: "split", On: Hosts, weight: 2, draw: below(1 << 12),
		Does: "a network partition between two sets of nodes; clients reach all, unless Side lists the nodes and clients of one side", Size: "the set of nodes on one side, a bit for each",
	},
	Bridge: {
		Name: "bridge", weight: 2, draw: below(1 << 12),
		Does: "as split, but both sides still reach Target", Size: "the set of nodes on one side, a bit for each but Target",
	},
	HalfOpen: {
		Name: "half-open", On: Hosts, Peer: true, weight: 2, traits: LeavesOthers,
		Does: "the connections between Target and Peer silently drop messages, and are reset at the end; new ones work",
	},
	SlowLink: {
		Name: "slow-link", On: Hosts, Peer: true, weight: 2, traits: LeavesOthers | HoldsMessages, draw: oneOf(1<<10, 10<<10, 100<<10),
		Does: "the link between Target and Peer is slow, both ways", Size: "bytes per second",
	},
	Clog: {
		Name: "clog", On: Hosts, Peer: true, weight: 2, traits: LeavesOthers | HoldsMessages,
		Does: "messages from Target to Peer are held, and delivered at the end",
	},
	DropLargeFrames: {
		Name: "drop-large-frames", On: Hosts, Peer: true, traits: LeavesOthers | HoldsMessages,
		beside: degradedLink(128, 200, 400, 1400), // heartbeats pass; a batch has 61 bytes and more
		Does: "an MTU black hole: large frames from Target to Peer are dropped, and later frames " +
			"of their connection wait; dials and other connections work",
		Size: "the bytes of the largest frame that arrives",
	},
	LossyLink: {
		Name: "lossy-link", On: Hosts, Peer: true, traits: LeavesOthers | HoldsMessages,
		beside: degradedLink(5, 20, 40, 70),
		Does: "packets between Target and Peer are lost, both ways; TCP repeats them after " +
			"200 ms, and doubles that pause",
		Size: "the percentage of packets",
	},
	DelayedLink: {
		Name: "delayed-link", On: Hosts, Peer: true, traits: LeavesOthers | HoldsMessages,
		beside: degradedLink(50_000, 400_000, 2_000_000),
		Does:   "messages between Target and Peer are delayed, both ways",
		Size:   "the longest delay in µs",
	},
	HoldMessage: {
		Name: "hold-message", On: Hosts, Peer: true, traits: LeavesOthers | HoldsMessages,
		beside: messageFaults(3),
		Does:   "one message from Target to Peer is held until the end, with those behind it on its connection",
	},
	LoseMessage: {
		Name: "lose-message", On: Hosts, Peer: true, traits: HoldsMessages, beside: messageFaults(5),
		Does: "one message from Target to Peer is lost, and its connection is reset",
	},
	RejectingFirewall: {
		Name: "rejecting-firewall", On: Hosts, Peer: true, traits: LeavesOthers,
		beside: falseAlarm(func(r *rand.Rand) int64 { return r.Int64N(numRejections) }),
		Does:   "the connections between Target and Peer are reset, and new ones are rejected",
		Size:   "0: both ways, 1: only those to Target, 2: between Target and all nodes",
	},
	ResettingProxy: {
		Name: "resetting-proxy", On: Hosts, Peer: true, traits: LeavesOthers,
		beside: falseAlarm(func(r *rand.Rand) int64 { return pick[int64](r, 5, 40, 300) }),
		Does:   "the connections between Target and Peer are reset again and again; new ones are accepted",
		Size:   "ms between resets",
	},

	// Processes and machines. At the end they start again.
	Kill: {
		Name: "kill", weight: 7, traits: LeavesOthers,
		Does: "the process of a node or a group member dies; its written data survives",
	},
	PowerLoss: {
		Name: "power-loss", weight: 9, traits: LeavesOthers, draw: below(2),
		Does: "the machine dies; data that was not fsynced may be lost", Size: "1: all such data is lost",
	},
	Blackout: {
		Name: "blackout", weight: 2, draw: below(2),
		Does: "all nodes lose power at once", Size: "1: all data that was not fsynced is lost",
	},
	RenameNotDurable: {
		Name: "rename-not-durable", weight: 2, traits: LeavesOthers,
		Does: "the machine dies; files keep their bytes, but creations, renames and deletions since the last fsync are undone",
	},
	WipedDisk: {
		Name: "wiped-disk", On: Brokers, weight: 2, traits: LeavesOthers | SpoilsDisk | TakesDisk,
		Does: "the machine dies and comes back with an empty disk, under a new directory id",
	},
	BitRot: {
		Name: "bit-rot", On: Brokers, weight: 1, traits: LeavesOthers | SpoilsDisk | TakesDisk,
		Does: "the machine dies; a bit in its records is corrupted, fsynced or not",
	},
	CorruptSegment: {
		Name: "corrupt-segment", On: Brokers, traits: SpoilsDisk | TakesDisk, beside: corruptSegment(),
		Does: "a committed batch in any segment of a running broker is corrupt until the broker " +
			"repairs it; clients get a new batch unchecked unless `log.fetch.verify.enable` is true",
		Size: "0: any bit flips, 1: a bit of its offset or epoch, 2: a sector is unreadable; " +
			"plus 3: also another batch on a second replica; plus 6: the page cache hides it " +
			"for some seconds",
	},
	MisdirectedWrite: {
		Name: "misdirected-write", On: Brokers, weight: 1, traits: LeavesOthers | SpoilsDisk | TakesDisk,
		Does: "the machine dies; a sector of its records was written to the wrong place",
	},
	Pause: {
		Name: "pause", weight: 4, traits: LeavesOthers | StopsTime, draw: below(2),
		Does: "the process is paused, and resumes at the end", Size: "1: its timers then fire before it reads its sockets",
	},
	OverloadedBroker: {
		Name: "overloaded-broker", traits: StopsTime,
		beside: falseAlarm(func(r *rand.Rand) int64 { return pick[int64](r, 50, 200, 800) }),
		Does:   "the process stalls again and again, rejects new connections, and drops those to the controller",
		Size:   "the length of a stall in ms",
	},
	CleanRestart: {
		Name: "clean-restart", weight: 4,
		Does: "a controlled shutdown, and a start at the end",
	},
	RollingRestart: {
		Name: "rolling-restart", weight: 1,
		Does: "a clean restart of every node, one after the other",
	},
	RestartStorm: {
		Name: "restart-storm", weight: 2, draw: from(2, 5),
		Does: "the process is killed and started again and again", Size: "how often",
	},
	UnregisterBroker: {
		Name: "unregister-broker", On: Brokers, weight: 1,
		Does: "the process is killed, and an operator unregisters the broker; it registers again at the end",
	},

	// Disks.
	SlowDisk: {
		Name: "slow-disk", weight: 2, traits: LeavesOthers | SlowsDisk, draw: oneOf(10, 100, 1000),
		Does: "the disk is slower", Size: "the factor",
	},
	FrozenDisk: {
		Name: "frozen-disk", weight: 2, traits: LeavesOthers | SlowsDisk,
		Does: "no read, write or fsync completes until the end",
	},
	FailingDisk: {
		Name: "failing-disk", weight: 4, traits: SpoilsDisk, draw: drawFailure,
		Does: "operations fail; the process is restarted with the disk repaired. After a failed " +
			"fsync the page cache keeps bytes that the device lacks, if the topics tolerate that loss",
		Size: "0: writes, 1: fsyncs, 2: one write, 3: one fsync, 4: one fsync, and only with " +
			"that loss, 5 to 11: one write to a kind of file other than segments, 12 to 18: one fsync of it",
	},
	FullDisk: {
		Name: "full-disk", weight: 1, traits: FillsDisk,
		Does: "the disk has no space",
	},

	// Wall clocks. Timers do not follow them.
	ClockOffset: {
		Name: "clock-offset", weight: 4, traits: LeavesOthers | BendsClock, draw: clockError,
		Does: "the wall clock is wrong", Size: "by how many ms", beside: farClock(),
	},
	ClockDrift: {
		Name: "clock-drift", weight: 1, traits: LeavesOthers | BendsClock, draw: oneOf(-100_000, -1000, 1000, 100_000),
		Does: "the wall clock drifts; if it is slow, timers fire late", Size: "parts per million",
	},
	ClockJump: {
		Name: "clock-jump", weight: 1, traits: BendsClock, draw: clockError,
		Does: "the wall clock jumps forward or back repeatedly", Size: "by how many ms",
		beside: farClock(),
	},
	ClockFreeze: {
		Name: "clock-freeze", weight: 1, traits: LeavesOthers | BendsClock,
		Does: "the wall clock stops",
	},

	// What operators do.
	Reassign: {
		Name: "reassign", On: Partitions, weight: 5, draw: below(256),
		Does: "a replica of the partition moves", Size: "which one, and where",
	},
	ElectLeader: {
		Name: "elect-leader", On: Partitions, weight: 3, draw: below(2),
		Does: "another replica becomes the partition's preferred leader, and is elected",
		Size: "1: uncleanly, 2: another replica in sync is preferred if that one cannot lead",
	},
	AlterConfig: {
		Name: "alter-config", On: Partitions, weight: 5, draw: below(256),
		Does: "a config of the topic is changed, and restored at the end", Size: "which one",
	},
	AddPartitions: {
		Name: "add-partitions", On: Partitions, weight: 2, draw: from(1, 3),
		Does: "the topic gets more partitions", Size: "how many",
	},
	RecreateTopic: {
		Name: "recreate-topic", On: Cluster, weight: 3, draw: from(1, 3),
		Does: "the operator creates a topic, writes to it and deletes it", Size: "how often",
	},
	UpdateFeatures: {
		Name: "update-features", On: Cluster, weight: 4,
		Does: "eligible leader replicas are turned off, and on again at the end",
	},
	AddVoter: {
		Name: "add-voter", On: Controllers,
		Does: "a controller becomes a voter, if the quorum is dynamic", Size: "1: the request goes to the quorum's leader, not to a broker",
	},
	RemoveVoter: {
		Name: "remove-voter", On: Controllers,
		Does: "a voter is removed, if the quorum is dynamic", Size: "1: the request goes to the quorum's leader, not to a broker",
	},
	ClonedVoter: {
		Name: "cloned-voter", On: Controllers, traits: LeavesOthers,
		Does: "a copy of a voter's machine fetches the metadata log with that voter's ids",
	},
	MoveLogDir: {
		Name: "move-log-dir", On: Partitions,
		Does: "a replica of the partition moves to its broker's other log directory", Size: "which one",
	},

	// What some seeds have beside the faults of their plan.
	MissingVolume: {
		Name: "missing-volume", traits: LeavesOthers | SpoilsDisk | TakesDisk | TakesMetadata, beside: missingVolume(),
		Does: "the process dies, and starts without the volume of a log directory, which returns at the end", Size: "twice the directory's number, and 1 if the machine dies with the process",
	},
	SwappedVolumes: {
		Name: "swapped-volumes", Peer: true, traits: LeavesOthers, beside: swappedVolumes(),
		Does: "Target and Peer are killed, and start with each other's volume until the end", Size: "1: the two volumes of Target are swapped",
	},
	DiskStaysFull: {
		Name: "disk-stays-full", traits: LeavesOthers | FillsDisk, beside: diskStaysFull(),
		Does: "the disk stays full for long, and a producer knows only this broker", Size: "1: the node is killed meanwhile, 2: it is shut down; it starts on the full disk",
	},
	DamagedMetadata: {
		Name: "damaged-metadata", traits: LeavesOthers | SpoilsDisk | TakesMetadata, beside: damagedMetadata(),
		Does: "the process dies, and its metadata is corrupted; if the node then does not start, the files are restored at the end",
		Size: "a bit flips in 0: the log, 1: the snapshot, 2: quorum-state; lost are 3: the log, 4: the snapshot, 5: quorum-state, 6: all",
	},
	UpgradeCluster: {
		Name: "upgrade-cluster", On: Partitions, beside: upgradeCluster(),
		Does: "metadata.version is upgraded, in a cluster that began at an old one", Size: "the new level",
	},
	CreateWhileStopped: {
		Name: "create-while-stopped", traits: LeavesOthers, beside: createWhileStopped(),
		Does: "a controlled shutdown; while the broker is down a topic with a replica for it is created",
	},
	UseNewTopics: {
		Name: "use-new-topics", On: Partitions, traits: LeavesOthers, beside: useNewTopics(),
		Does: "topics and partitions are created, and used at once without a retry",
	},
	FewFiles: {
		Name: "few-files", traits: LeavesOthers, beside: fewFiles(),
		Does: "the process is at its limit of open files", Size: "1: it is killed meanwhile, and starts with that limit",
	},
	HangingFollower: {
		Name: "hanging-follower", On: Brokers, traits: LeavesOthers, beside: hangingFollower(),
		Does: "a follower hangs while its leader receives many large records and serves other topics",
	}, ThrottledReassign: {
		Name: "throttled-reassign", On: Partitions, beside: throttledReassign(),
		Does: "a replica of the partition moves, with a very low replication throttle until the end", Size: "which one, and where, and 256 times the bytes per second",
	},
	Resize: {
		Name: "resize", On: Partitions, beside: resize(),
		Does: "the partition gets one more replica, and loses one at the end",
		Size: "which one it loses, and where the new one is",
	},
	Rebalance: {
		Name: "rebalance", On: Partitions, beside: rebalance(),
		Does: "the operator runs `lockstepd rebalance` or `lockstepd decommission` until it succeeds",
		Size: "0: rebalance; 1: decommission the preferred leader, and use it again; 2: raise the " +
			"topic's replication factor; plus 3: the command is killed a few times",
	},

	// The procedures of disaster recovery.
	OutageAndDisk: {
		Name: "outage-and-disk", traits: SpoilsDisk | TakesDisk, beside: outageAndDisk(),
		Does: "all nodes die at once, and the operator replaces the disks of Target; the nodes return one by one",
		Size: "the others are 0: killed, 1: without power, 2: without power, and lose all data that was not fsynced; " +
			"plus 3: Target returns first, plus 6: last",
	},
	ReplacedDisk: {
		Name: "replaced-disk", traits: SpoilsDisk | TakesDisk, beside: replacedDisk(),
		Does: "the machine dies, and the operator replaces and formats one disk; a dynamic voter is removed and added again",
		Size: "the number of the log directory; 0 has the metadata log",
	},
	ReplacedMajority: {
		Name: "replaced-majority", traits: SpoilsDisk | TakesDisk, beside: replacedMajority(),
		Does: "the operator replaces and formats the disks of all static voters but Target",
		Size: "Target 0: runs meanwhile, 1: is down until the end, 2: likewise, and the others are formatted as a new cluster by mistake" +
			", in which the operator may set quotas",
	},
	LostMajority: {
		Name: "lost-majority", traits: SpoilsDisk | TakesDisk, beside: lostMajority(),
		Does: "all voters but Target lose their disks; the operator stops all nodes, runs lockstepd recover on Target, and adds the others again",
		Size: "1: crashes interrupt the command; plus 2: Target loses its disks too, if a broker's disk is left",
	},
	NeedlessRecover: {
		Name: "needless-recover", beside: needlessRecover(),
		Does: "the operator stops a controller and runs lockstepd recover on it while the quorum is alive; the command must fail",
	},
	NewAddresses: {
		Name: "new-addresses", beside: newAddresses(),
		Does: "all nodes stop, and all controllers get new addresses; with dynamic voters the operator runs lockstepd recover",
		Size: "1: crashes interrupt the command",
	},
	GrowQuorum: {
		Name: "grow-quorum", beside: growQuorum(),
		Does: "the cluster begins with one of its static voters; all nodes stop, and start again with all voters",
		Size: "new machines 0: are formatted, 1: start as containers do",
	},

	LostPartitionLog: {
		Name: "lost-log", On: Brokers, traits: SpoilsDisk | TakesDisk, beside: lostPartitionLog(),
		Does: "all replicas of a partition shut down cleanly; Target loses its log of the partition and returns first",
		Size: "0: the log's directory is deleted, 1: the second half of its last segment",
	},
	DamagedFile: {
		Name: "damaged-file", traits: SpoilsDisk | TakesDisk | TakesMetadata,
		Does: "one file of a node is corrupted, removed or brought back, or a stale copy replaces " +
			"its files; the node then starts and leads all its " +
			"partitions, and consumers read everything again. It needs the scrubber, " +
			"and on a running node `log.fetch.verify.enable=true`",
		Size: "which bit flips, where the zeros or the cut begin, which older, foreign or " +
			"returned file it is, or how many µs earlier the copy began",
	},
	Restore: {
		Name: "restore", On: Cluster, traits: LeavesOthers, beside: restore(),
		Does: "the operator makes a backup, and after the run restores it on new nodes", Size: "the round trip of its ListOffsets requests in ms",
	},
	Standby: {
		Name: "standby", On: Cluster, traits: LeavesOthers, beside: standby(),
		Does: "a second site follows the cluster, while its nodes crash and fill their disks; after " +
			"the run the operator promotes it",
		Size: "even: it loses the source when the fault ends, odd: it follows to the end; half of it " +
			"is the round trip of its ListOffsets requests in ms",
	},

	// Tiered storage. Tiered seeds draw these kinds in drawtierfaults.go.
	StoreDown: {
		Name: "store-down", On: Store, traits: ofStore, draw: below(numStoreOutages),
		Does: "every call of the object store fails",
		Size: "0: with 503, 1: the credentials are rejected, 2: without a response",
	},
	StoreHangs: storeRow("store-hangs", "calls of the object store hang, without effect"),
	StoreTimesOut: storeRow("store-times-out",
		"calls of the object store succeed, and their responses are lost"),
	StoreWritesLate: storeRow("store-writes-late",
		"puts and deletes hang, and take effect within one request timeout after the broker cancels them"),
	StoreThrottles: storeRow("store-throttles", "the object store responds with 503"),
	StoreCutsBody:  storeRow("store-cuts-body", "uploads and downloads end early"),
	StoreFlipsBits: storeRow("store-flips-bits",
		"a bit flips in a download; the object stays intact"),
	StoreTrickles: {
		Name: "store-trickles", On: Store, traits: ofStore, draw: oneOf(200, 1000, 5000),
		Does: "uploads and downloads are slow but steady", Size: "the bytes per second of each",
	},
	StoreSlow: {
		Name: "store-slow", On: Store, traits: ofStore, draw: oneOf(100, 400, 1500),
		Does: "calls of the object store take longer", Size: "the longest delay in ms",
	},
	CorruptObjects: objectsRow("corrupt-objects", "have a flipped bit"),
	RemoveObjects:  objectsRow("remove-objects", "are missing"),
	ArchiveObjects: objectsRow("archive-objects", "are archived, and cannot be read"),
	StoreUnmounted: {
		Name: "store-unmounted", On: Store, traits: ofStore,
		Does: "the broker finds an empty store, which vanishes at the end; no effect before the " +
			"cluster's first copy",
	},
	ClonedCluster: {
		Name: "cloned-cluster", On: Cluster, traits: LeavesOthers,
		Does: "a copy of all disks runs on the same object store, and deletes its tiered topics; " +
			"it ends early if no broker of the original reaches the store",
	},
	EnableTiering: {
		Name: "enable-tiering", On: Partitions,
		Does: "the topic becomes tiered and stays so; a compacted topic gets cleanup.policy=delete",
	},
	DisableCopy: {
		Name: "disable-copy", On: Partitions,
		Does: "a tiered topic has remote.log.copy.disable=true until the end",
	},
	DisableTiering: {
		Name: "disable-tiering", On: Partitions,
		Does: "tiering is disabled, which deletes the topic's remote segments, and enabled at the end",
	},
	AlterRetention: {
		Name: "alter-retention", On: Partitions, draw: below(numRetentionChanges),
		Does: "the retention of a tiered topic is changed, and restored at the end",
		Size: "0: to 1.5 s, 1: to 2 KiB, 2: to no limit, 3: the local retention to the total one",
	},
}

const ofStore = LeavesOthers | FailsStore

// storeRow is a fault of the object store that affects a share of the calls.
func storeRow(name, does string) Row {
	return Row{
		Name: name, On: Store, traits: ofStore, draw: oneOf(0, 10, 30, 60),
		Does: does, Size: "the percentage of calls; 0: all",
	}
}

// objectsRow is a fault of a share of the stored objects.
func objectsRow(name, harm string) Row {
	return Row{
		Name: name, On: Store, traits: ofStore | SpoilsObjects, draw: oneOf(0, 10, 30),
		Does: "for all brokers, old and new objects " + harm + "; they are restored at the end",
		Size: "the percentage of objects; 0: all",
	}
}

// oneOf draws one of some sizes, each as often.
func oneOf(sizes ...int64) func(*rand.Rand, []int64) int64 {
	return func(r *rand.Rand, _ []int64) int64 { return pick(r, sizes...) }
}

// from draws one of n sizes that follow each other.
func from(first, n int64) func(*rand.Rand, []int64) int64 {
	return func(r *rand.Rand, _ []int64) int64 { return first + r.Int64N(n) }
}

// below draws a size from 0 up to the one before n.
func below(n int64) func(*rand.Rand, []int64) int64 { return from(0, n) }

// week is longer than log.retention.hours, in milliseconds.
const week = 200 * 3_600_000

// clockError draws how wrong a clock is, in ms. Kafka refuses records of more than an hour ahead.
var clockError = oneOf(-3_000_000, -60_000, -1000, 60_000, 3_000_000, week, week)

// drawFailure draws what fails of a disk: half are single writes of the kinds of files given, each as
// often.
func drawFailure(r *rand.Rand, files []int64) int64 {
	size, aside := r.Int64N(2*FailedAside), pick(r, files...)
	switch {
	case size >= 2*FailedAside-2:
		return FailedAsideSync + aside
	case size >= FailedAside:
		return FailedAside + aside
	}
	return size
}
