package judge

// ID identifies a built-in checker. Only its row's name is stable: JSON and mutants use it.
type ID uint8

// The checkers, in the order of the table.
const (
	I1 ID = iota
	I2
	I3
	I4
	I5
	I6
	I7
	I8
	I9
	I10
	I11
	I12
	I13
	I14
	I15
	I16
	I17
	I18
	I19
	I20
	I21
	I22
	I23
	I24
	I25
	I26
	I27
	I28
	I29
	I30
	I31
	I32
	I33
	I34
	I35
	I36
	I37
	I38
	I39
	I40
	I41
	I42
	I43
	I44
	I45
	I46
	I47
	I48
	I49
	I50
	I51

	H1
	H3
	ExactlyOnce
	Client

	LV
	A1
	A2
	A3
	A4
	A5
	A6
	A7
	A8
	A9
	A10
	A11
	A12
	A13
	A14
	A15
	A16
	A17
	A18

	numCheckers
)

// Row describes a checker.
type Row struct {
	Name     string `json:"name"`     // as a violation reports it
	Promises string `json:"promises"` // the promises that it guards
	Title    string `json:"title"`    // the invariant in a few words
	Compares string `json:"compares"`
}

var table = [numCheckers]Row{
	I1: {"I1", "P1 P2 P3", "committed records stay in every later leader's log",
		"records below a high watermark, or acknowledged with acks=all, with every later leader's " +
			"log"},
	I2: {"I2", "P3", "replicas have the same batch at the same offset and epoch",
		"two replicas that have a batch of the same epoch at the same offset"},
	I3: {"I3", "P3", "each leader epoch has one leader",
		"leaders with their epochs: one leader per epoch, and no epoch goes back"},
	I4: {"I4", "P3", "the leader epoch cache matches the log",
		"a log's epochs with its epoch cache"},
	I5: {"I5", "P1 P3", "replicas agree below the high watermark",
		"a high watermark with the logs of all members of the ISR"},
	I6: {"I6", "P1 P3", "only eligible replicas lead or join the ISR",
		"elections with the replicas that were eligible (KIP-966); the end of a reassignment with " +
			"the ISR"},
	I7: {"I7", "P6", "the last stable offset stops at open transactions",
		"the last stable offset with the open transactions"},
	I8: {"I8", "P5", "producer sequences have no gap or repeat",
		"the sequence numbers of idempotent producers, in each log"},
	I9: {"I9", "P6", "transactions are atomic",
		"a transaction's records and markers, in all partitions, with the responses to its " +
			"producer; each end, fence and expiry with the requests and timeouts"},
	I10: {"I10", "P4", "the quorum follows Raft",
		"votes, voters and commits of the quorum; the active controller with the quorum's leader"},
	I11: {"I11", "P1 P3 P5 P6", "compaction keeps the last record of each key",
		"a compacted log with the log before compaction"},
	I12: {"I12", "P7", "a partition has one owner in its group",
		"the members of a group, their partitions and their committed offsets"},
	I13: {"I13", "P2 P8", "a restart keeps what was written or fsynced",
		"a log after a restart with the bytes that were written and fsynced; a shortened log with " +
			"its checkpoints; removed segments with the durable files that replace them; a " +
			"leader's segments with segment.bytes and segment.ms"},
	I14: {"I14", "P1 P3", "only retention moves the log start offset",
		"the log start offset with retention and snapshots; deleted copies with retention"},
	I15: {"I15", "P4", "all nodes have the same metadata",
		"the metadata at one offset on all nodes"},
	I16: {"I16", "P10", "responses respect the ACLs",
		"the responses to a client with few permissions with the ACLs of the node that decided"},
	I17: {"I17", "P9", "throttles spare in-sync replicas",
		"throttled replicas with the ISR"},
	I18: {"I18", "P11", "a share group delivers a record to one member at a time",
		"the records delivered to a share group with its earlier acknowledgements; " +
			"rejected and accepted acknowledgements with the lock duration"},
	I19: {"I19", "P10", "delegation tokens work only while they are valid",
		"each use of a delegation token with the deciding node's metadata; " +
			"its lifetime and its removal with the settings"},
	I20: {"I20", "P11", "an archived record has one dead letter",
		"a share group's dead-letter topic with the records that it archived"},
	I21: {"I21", "P12", "the last copy of a committed record survives",
		"a new leader's log with the disks of all replicas; a truncation below a high watermark " +
			"with its copy"},
	I22: {"I22", "P4 P12", "the last copy of committed metadata survives",
		"the metadata log after a lost disk or `lockstepd recover` with the surviving disks; " +
			"the replicas that the recovered metadata lacks with the logs that are set aside"},
	I23: {"I23", "P12", "a restored or promoted cluster has what was committed before its cut",
		"a restored cluster or a promoted standby with the records, transactions, offsets and share " +
			"state that were committed before its backup or cut began"},
	I24: {"I24", "P3", "a starting node does not deny what exists",
		"the responses of a starting node or loading coordinator with the topics, features and " +
			"partitions that existed all the time"},
	I25: {"I25", "P3 P6", "indexes match their segments",
		"offset, time and transaction indexes, in memory and on disk, and the leader epoch " +
			"checkpoint with an independent reading of the segments"},
	I26: {"I26", "P5", "producer state matches the log",
		"producer state and producer snapshots with an independent replay of the log"},
	I27: {"I27", "P4", "the metadata image matches the metadata log",
		"the metadata image and metadata snapshots with an independent replay of the metadata log"},
	I28: {"I28", "P7", "a group's records are consistent",
		"a group's committed records with its earlier ones: epochs, owners, the assignor's " +
			"promises, deletions; expired offsets and groups with their retention; the offsets " +
			"of added partitions with the topics"},
	I29: {"I29", "P11", "share state never goes back",
		"a share-partition's committed state with its earlier state and with the acknowledgements " +
			"that succeeded"},
	I30: {"I30", "P6 P7 P8 P11", "a coordinator's state matches its log",
		"a coordinator's state, after loading and at the end, with an independent replay of its " +
			"log; that log with all committed records"},
	I31: {"I31", "P7", "group coordinators respond from committed state",
		"the epochs, assignments, offsets and deletions in a group coordinator's responses with " +
			"its committed records; its errors and lists with its own log and the requests"},
	I32: {"I32", "P3", "each part of a request has one result",
		"a request of any API and version with its response: it decodes, and each part has one " +
			"result, which an invalid part does not spoil; a valid request gets only errors " +
			"that have a cause"},
	I33: {"I33", "P3", "describe responses match the metadata",
		"describe responses with the node's metadata; the metadata with changes that were " +
			"acknowledged, rejected or only validated"},
	I34: {"I34", "P3 P8", "consumers read what producers wrote",
		"each consumed record's key, value, headers, timestamp and codec with what was produced " +
			"and with the topic's config; log append times with the leader's clock"},
	I35: {"I35", "P1 P3", "DeleteRecords deletes exactly what it names",
		"the log start offsets of all replicas with the DeleteRecords requests"},
	I36: {"I36", "P10", "ACLs and authentication follow Kafka's rules",
		"ACL changes, filters and decisions with a model of Kafka's rules; SCRAM and OAuth " +
			"authentication with the broker's credentials and rules"},
	I37: {"I37", "P4", "features, configs and mutation quotas take effect",
		"feature updates with a model of Kafka's rules; config changes with DescribeConfigs and " +
			"with the batches that a leader accepts and stores; mutation quotas"},
	I38: {"I38", "P3", "a rebalance reaches its goal and keeps racks and throttles",
		"the replicas, racks, throttles and cordons after `lockstepd rebalance` or `decommission` with " +
			"those before, and with the command's goal"},
	I39: {"I39", "P13", "a record leaves the disk only after its remote copy",
		"the records that a tiered log lacks on disk with the finished remote segments, and with " +
			"what the broker has read back; its start offsets after a restart or an election with " +
			"those before"},
	I40: {"I40", "P13", "remote segments match the log",
		"each remote segment with the last stable offset; its objects with the leaders' batches, " +
			"and with the indexes, producers and epochs that follow from those; each finished copy " +
			"with what its broker has read back, and with the copy quota"},
	I41: {"I41", "P13", "remote segments stay while the log needs them",
		"each deletion in the remote tier with the segment's state and with the checkpointed log " +
			"start offsets"},
	I42: {"I42", "P13", "fetches return the log from both tiers",
		"a Fetch response for a tiered partition with the leader's log in both tiers: batches, " +
			"aborted transactions, range of offsets, size limits"},
	I43: {"I43", "P13", "a healthy cluster finishes its remote copies and deletions",
		"both tiers of a healthy cluster with the topics' configs: segments are copied, retention " +
			"is applied, no object stays without a use; each repeated transfer with its cause"},
	I44: {"I44", "P6", "transaction coordinators respond from committed state",
		"the producer ids, epochs, partitions and outcomes that a transaction coordinator confirms " +
			"with its committed records; its errors and lists with its own log"},
	I45: {"I45", "P4", "the controller responds from committed metadata",
		"the ISR changes, producer ids and admin changes that the controller confirms with the " +
			"committed metadata"},
	I46: {"I46", "P9", "no periodic task has stopped",
		"the periodic tasks of each node at the end of a run with the timers that are armed"},
	I47: {"I47", "P8 P14", "brokers repair corrupt records",
		"corrupt batches on a disk with the time since the last fault, while another replica has a " +
			"good copy; the corruption that a broker or its follower reports with the faults of its disk"},
	I48: {"I48", "P9", "coordinators disconnect only stalled producers",
		"each disconnect after transaction.stalled.disconnect.ms with the requests that the producer " +
			"has sent, and with its earlier disconnects"},
	I49: {"I49", "P13", "a new leader continues after the remote segments",
		"the log of a leader that lost its disk or was elected uncleanly with the segments that " +
			"were copied before its election"},
	I50: {"I50", "P9", "an incremental fetch response omits no news",
		"each partition that a fetch session skips as idle with a full fetch of it; the eviction " +
			"of a session with its causes"},
	I51: {"I51", "P5 P9", "state that exists keeps working at the memory limit",
		"the response to a repeated write, commit or InitProducerId of the client that fills " +
			"memory.state.max.bytes with the first response"},
	H1: {"H1", "P1 P3 P5 P6", "clients' histories match the final logs",
		"the responses to clients with the final logs"},
	H3: {"H3", "P3", "a leader's responses match its log",
		"a leader's responses with its log: offsets of acks=1 writes, start and end offsets of " +
			"both tiers, lookups by timestamp, errors"},
	ExactlyOnce: {"P6", "P6", "consume-transform-produce is exactly once",
		"the output of a consume-transform-produce group with its input: the record at each " +
			"input offset appears once"},
	Client: {"client", "P3 P6 P7 P8 P9", "responses follow the protocol",
		"each response with what the protocol allows in the client's state: error codes, " +
			"checksums, throttle times"},
	LV: {"LV", "P9", "operations that no fault affects make progress",
		"the progress of each operation with the faults that are active; an idle node's calls, " +
			"work, buffers and files with its earlier ones, and its directories with the metadata"},
	A1: {"A1", "P9", "brokers are fenced and unfenced in time",
		"the time until a dead broker is fenced, and a healthy one unfenced, with its bound"},
	A2: {"A2", "P9", "the quorum elects a controller in time",
		"the time until the quorum has a controller that all nodes know with its bound"},
	A3: {"A3", "P9", "partitions get a leader in time",
		"the time until a partition has a leader that all brokers know with its bound"},
	A4: {"A4", "P9", "lagging followers leave the ISR in time",
		"the time until a lagging follower leaves the ISR with its bound"},
	A5: {"A5", "P9", "a healthy ISR acknowledges writes in time",
		"the time until a healthy ISR acknowledges a write with its bound"},
	A6: {"A6", "P9", "groups load, expire members and rebalance in time",
		"the times until a group is loaded, a dead member expires and a rebalance ends with their " +
			"bounds"},
	A7: {"A7", "P9", "abandoned transactions are aborted in time",
		"the time until an abandoned transaction is aborted with its bound"},
	A8: {"A8", "P9", "elections, fences and ISR shrinks have a cause",
		"each election, fencing and ISR shrink with the faults: none lacks a cause, and no follower " +
			"that keeps up leaves the ISR (KIP-16)"},
	A9: {"A9", "P9", "rebalances and expiries have a cause",
		"each rebalance and expiry with the group's members: none lacks a cause; " +
			"each removal of a member with the requests and its timeouts"},
	A10: {"A10", "P9", "clients move bytes at their quota",
		"the bytes that a client moves with its quota, from above and from below"},
	A11: {"A11", "P9", "throttled replicas copy at their throttle",
		"the bytes that a new replica copies with its replication throttle, likewise"},
	A12: {"A12", "P9", "fast fail-over is quick and does no harm",
		"each early fence with the network's rejections, the fences before it and the elections " +
			"after it; the time until a killed broker leaves its ISRs with its bound"},
	A13: {"A13", "P9", "tiered reads are served in time",
		"the time in which a tiered cluster serves a consumer with its bound, and each " +
			"KAFKA_STORAGE_ERROR with its cause"},
	A14: {"A14", "P9", "a broker that is half alive loses its partitions in time",
		"the time until a broker whose disk hangs leaves its ISRs, and until a leader that no " +
			"follower reaches or that has found corrupt records is replaced, with their bounds"},
	A15: {"A15", "P9", "demotions and hand-overs have a cause and do no harm",
		"each demotion, stalled link and hand-over of a leader with the faults, with those " +
			"before it, and with the elections after it"},
	A16: {"A16", "P9", "a silent broker leaves its ISRs soon",
		"the time until a frozen or cut-off broker leaves its ISRs with broker.silence.timeout.ms"},
	A17: {"A17", "P9", "followers do not wait in dead connections",
		"the time in which a partition commits, after a fault that broke connections or a " +
			"network partition that healed, with its bound"},
	A18: {"A18", "P15", "every operation works again after one failure, and keeps working",
		"each wait of a client that reacts at once, while a link, a node or a rack fails, with " +
			"the goal for that failure"},
}

// Rows returns the table. The index of a row is its ID.
func Rows() []Row { return append([]Row(nil), table[:]...) }

// String returns the checker's name.
func (id ID) String() string { return table[id].Name }

// Title names a built-in checker in words. It is empty for any other name.
func Title(name string) string {
	for i := range table {
		if table[i].Name == name {
			return table[i].Title
		}
	}
	return ""
}

// Describe names a checker in words, followed by its name in brackets. The name of a custom
// checker stays as it is.
func Describe(name string) string {
	if title := Title(name); title != "" {
		return title + " (" + name + ")"
	}
	return name
}
