// Package metrics publishes what a node measures to Prometheus. A metric that Apache Kafka also has
// is named as by jmx_exporter with Strimzi's rules, or as by kafka_exporter. The rules in
// monitoring/aliases.yml derive other naming schemes.
package metrics

import dto "github.com/prometheus/client_model/go"

// family is a metric with its help; its labels are those that its series come with.
type family struct {
	name, help string
	kind       dto.MetricType
}

func counter(name, help string) family   { return family{name, help, dto.MetricType_COUNTER} }
func gauge(name, help string) family     { return family{name, help, dto.MetricType_GAUGE} }
func histogram(name, help string) family { return family{name, help, dto.MetricType_HISTOGRAM} }

// Traffic of a broker, for each topic and in total.
var (
	messagesIn = counter("kafka_server_brokertopicmetrics_messagesin_total",
		"Records that producers appended.")
	bytesIn = counter("kafka_server_brokertopicmetrics_bytesin_total",
		"Bytes of records that producers appended.")
	bytesOut = counter("kafka_server_brokertopicmetrics_bytesout_total",
		"Bytes of records that consumers fetched.")
	produceRequests = counter("kafka_server_brokertopicmetrics_totalproducerequests_total",
		"Produce requests, counted once for each partition.")
	failedProduces = counter("kafka_server_brokertopicmetrics_failedproducerequests_total",
		"Failed produce requests, counted once for each partition.")
	fetchRequests = counter("kafka_server_brokertopicmetrics_totalfetchrequests_total",
		"Fetch requests of consumers, counted once for each partition.")
	failedFetches = counter("kafka_server_brokertopicmetrics_failedfetchrequests_total",
		"Failed fetch requests of consumers, counted once for each partition.")
)

// Replicas and log directories of a broker.
var (
	partitionCount = gauge("kafka_server_replicamanager_partitioncount",
		"Partitions with a replica on this broker.")
	leaderCount = gauge("kafka_server_replicamanager_leadercount",
		"Partitions that this broker leads.")
	underReplicated = gauge("kafka_server_replicamanager_underreplicatedpartitions",
		"Partitions led by this broker with a replica outside the ISR.")
	removalsWaiting = gauge("lockstep_partitions_keeping_tombstones",
		"Compacted partitions that this broker leads in which new tombstones and markers stay, "+
			"because a replica outside the ISR has not compacted past them.")
	underMinISRCount = gauge("kafka_server_replicamanager_underminisrpartitioncount",
		"Partitions led by this broker with an ISR smaller than min.insync.replicas.")
	atMinISRCount = gauge("kafka_server_replicamanager_atminisrpartitioncount",
		"Partitions led by this broker with an ISR of exactly min.insync.replicas.")
	lateTransactions = gauge(
		"kafka_server_replicamanager_partitionswithlatetransactionscount",
		"Partitions led by this broker whose oldest open transaction has been idle for 5 "+
			"minutes longer than transaction.max.timeout.ms.")
	isrShrinks = counter("kafka_server_replicamanager_isrshrinks_total",
		"Replicas removed from the ISR of partitions that this broker leads.")
	isrExpands = counter("kafka_server_replicamanager_isrexpands_total",
		"Replicas added to the ISR of partitions that this broker leads.")
	stalledFetches = counter("lockstep_replica_stalled_fetches_total",
		"Fetches of this broker's followers that timed out. The follower then connects again.")
	fetchWindow = gauge("lockstep_replica_fetch_window",
		"Most fetches that this broker keeps in flight to a leader. It is 1 unless both brokers "+
			"pipeline fetches and the leader has found that of use.")
	followerLag = gauge("kafka_server_fetcherlagmetrics_consumerlag",
		"Offsets by which this follower is behind the high watermark in the leader's last "+
			"response. It does not grow while the follower cannot reach the leader.")
	maxFollowerLag = gauge("kafka_server_replicafetchermanager_maxlag",
		"Largest lag of a follower on this broker, in offsets.")
	leaderRate = gauge("kafka_server_leaderreplication_byte_rate",
		"Bytes per second sent to followers for throttled replicas.")
	followerRate = gauge("kafka_server_followerreplication_byte_rate",
		"Bytes per second fetched from leaders for throttled replicas.")
	logDirsRate = gauge("kafka_server_alterlogdirsreplication_byte_rate",
		"Bytes per second copied between this broker's log directories.")
	partitionAtMinISR = gauge("kafka_cluster_partition_atminisr",
		"1 if the ISR has exactly min.insync.replicas members.")
	partitionUnder = gauge("kafka_cluster_partition_underminisr",
		"1 if the ISR is smaller than min.insync.replicas.")
	partitionReplicas = gauge("kafka_cluster_partition_replicascount",
		"Replicas of the partition.")
	lastStableOffsetLag = gauge("kafka_cluster_partition_laststableoffsetlag",
		"High watermark minus last stable offset: what open transactions hide from "+
			"read_committed consumers.")
	logSize = gauge("kafka_log_log_size",
		"Size of the partition's log on this broker, in bytes.")
	offlineLogDirs = gauge("kafka_log_logmanager_offlinelogdirectorycount",
		"Log directories of this broker that are offline.")
	logDirOffline = gauge("kafka_log_logmanager_logdirectoryoffline",
		"1 if the log directory is offline.")
	corruptOffsets = gauge("lockstep_log_corrupt_offsets",
		"Offsets whose records are corrupt on this broker and not repaired yet.")
	corruptRanges = counter("lockstep_log_corrupt_ranges_total",
		"Ranges of corrupt or unreadable records that this broker has found in its logs.")
	repairedRanges = counter("lockstep_log_repaired_ranges_total",
		"Corrupt ranges that this broker has replaced with another replica's copy.")
	stalledTxnDisconnects = counter("lockstep_transaction_stalled_disconnects_total",
		"Connections of producers that this broker closed after transaction.stalled.disconnect.ms.")
	rejectedFetches = counter("lockstep_replica_rejected_fetches_total",
		"Responses of leaders that this broker rejected because of a CRC, an offset or an epoch.")
	logDirFull = gauge("lockstep_log_directory_full",
		"1 if the log directory has no space for records.")
	scrubBytes = counter("lockstep_log_scrub_bytes_total",
		"Bytes that the scrubber has read in the log directory.")
	scrubAge = gauge("lockstep_log_scrub_age_seconds",
		"Time since the scrubber last completed a pass over the log directory, or began its first.")
	clockSkew = gauge("lockstep_clock_skew_seconds",
		"Time by which the machine's wall clock is ahead of the other nodes', to within a second. "+
			"0 if the node compares no clocks.")
	clockWrong = gauge("lockstep_clock_wrong",
		"1 while the machine's wall clock differs from the others by more than clock.max.skew.ms.")
	logDirHanging = gauge("lockstep_log_directory_hanging",
		"1 while a disk operation has held up a log for log.dir.hang.timeout.ms.")
	logDirStalled = counter("lockstep_log_directory_stalled_seconds_total",
		"Time in which the directory's oldest disk operation did not end. Operations shorter "+
			"than a sixteenth of log.dir.hang.timeout.ms do not count.")
)

// Tiered storage.
var (
	remoteCopyBytes = counter("kafka_server_brokertopicmetrics_remotecopybytes_total",
		"Bytes of segments copied to the object store.")
	remoteCopyRequests = counter("kafka_server_brokertopicmetrics_remotecopyrequests_total",
		"Attempts to copy a segment.")
	remoteCopyErrors = counter("kafka_server_brokertopicmetrics_remotecopyerrors_total",
		"Failed attempts to copy a segment.")
	remoteFetchBytes = counter("kafka_server_brokertopicmetrics_remotefetchbytes_total",
		"Bytes of records read from the object store.")
	remoteFetchRequests = counter("kafka_server_brokertopicmetrics_remotefetchrequests_total",
		"Reads of records from the object store.")
	remoteFetchErrors = counter("kafka_server_brokertopicmetrics_remotefetcherrors_total",
		"Failed reads of records from the object store.")
	remoteDeleteRequests = counter("kafka_server_brokertopicmetrics_remotedeleterequests_total",
		"Attempts to delete a remote segment.")
	remoteDeleteErrors = counter("kafka_server_brokertopicmetrics_remotedeleteerrors_total",
		"Failed attempts to delete a remote segment.")
	remoteAuxRequests = counter(
		"kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total",
		"Attempts of followers to restore epochs and producers from a remote segment.")
	remoteAuxErrors = counter(
		"kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total",
		"Failed attempts of followers to restore epochs and producers from a remote segment.")
	remoteCopyLagBytes = gauge("kafka_server_brokertopicmetrics_remotecopylagbytes",
		"Bytes of closed segments that are not copied yet.")
	remoteCopyLagSegments = gauge("kafka_server_brokertopicmetrics_remotecopylagsegments",
		"Closed segments that are not copied yet.")
	remoteDeleteLagBytes = gauge("kafka_server_brokertopicmetrics_remotedeletelagbytes",
		"Bytes of remote segments that wait for their deletion.")
	remoteDeleteLagSegments = gauge("kafka_server_brokertopicmetrics_remotedeletelagsegments",
		"Remote segments that wait for their deletion.")
	remoteSize = gauge("kafka_server_brokertopicmetrics_remotelogsizebytes",
		"Bytes of remote segments.")
	remoteSegments = gauge("kafka_server_brokertopicmetrics_remotelogmetadatacount",
		"Remote segments.")
	remoteReaderQueue = gauge(
		"kafka_log_remote_remotestoragethreadpool_remotelogreadertaskqueuesize",
		"Remote reads that wait for a reader or for memory.")
	remoteCorruptReads = counter("lockstep_remote_corrupt_reads_total",
		"Reads that found a remote segment corrupt, missing or in an unsupported form.")
	remoteStoreFailing = gauge("lockstep_remote_store_failing",
		"1 if the object store rejects this broker's requests, or has failed several in a row.")
	remoteStoreShared = gauge("lockstep_remote_store_shared",
		"1 if this broker deletes no remote segments, because a cluster's copy uses the store.")
	remoteMetadataFailing = gauge("lockstep_remote_metadata_failing",
		"1 if this broker cannot read or write __remote_log_metadata.")
	remoteCacheUsed = gauge("lockstep_remote_cache_used_bytes",
		"Bytes of remote records and indexes in memory.")
	remoteCacheLimit = gauge("lockstep_remote_cache_limit_bytes",
		"Size of the share of the memory budget for remote reads.")
)

// Share groups.
var (
	shareStartOffset = gauge("kafka_sharegroup_start_offset",
		"Share-partition start offset: the group has finished all earlier records.")
	shareLag = gauge("kafka_sharegroup_lag",
		"Offsets of the partition that the share group has not finished: its backlog.")
	shareAcks = counter("kafka_server_sharegroupmetrics_recordacknowledgements_total",
		"Records that share consumers acknowledged, by acknowledgement type.")
	deadLetters = counter("kafka_server_sharegroupmetrics_deadletterqueuerecordcount_count",
		"Records of the share group that were written to its dead-letter topic.")
	deadLetterProduces = counter(
		"kafka_server_sharegroupmetrics_deadletterqueuetotalproducerequests_total",
		"Produce requests to the share group's dead-letter topic.")
	failedDeadLetterProduces = counter(
		"kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total",
		"Failed produce requests to the dead-letter topic. The broker retries through an outage.")
)

// The controller and the metadata quorum.
var (
	activeController = gauge("kafka_controller_kafkacontroller_activecontrollercount",
		"1 if this node is the active controller.")
	offlinePartitions = gauge("kafka_controller_kafkacontroller_offlinepartitionscount",
		"Partitions without a leader. 0 on a standby controller.")
	activeBrokers = gauge("kafka_controller_kafkacontroller_activebrokercount",
		"Registered brokers that are not fenced. 0 on a standby controller.")
	fencedBrokers = gauge("kafka_controller_kafkacontroller_fencedbrokercount",
		"Registered brokers that are fenced. 0 on a standby controller.")
	uncleanElections = counter("kafka_controller_controllerstats_uncleanleaderelections_total",
		"Unclean leader elections, which can lose committed records.")
	earlyFences = counter("lockstep_controller_early_fences_total",
		"Brokers that this controller fenced before their session expired. The reason is rejected "+
			"(its address rejected connections), silent (it sent no metadata fetch and no "+
			"heartbeat) or restarted (a new process registered).")
	mistakenFences = counter("lockstep_controller_mistaken_fences_total",
		"Brokers that proved alive after this controller had fenced them early.")
	demotions = counter("lockstep_controller_demotions_total",
		"Brokers that this controller took out of their ISRs because a disk hung.")
	handOvers = counter("lockstep_controller_hand_overs_total",
		"Partitions whose live leader this controller replaced. The reason is "+
			"cut-off (the leader's links made no progress), corrupt-log or other.")
	raftState = gauge("kafka_server_raftmetrics_current_state",
		"Always 1. The label is this node's state in the metadata quorum.")
	raftLeader = gauge("kafka_server_raftmetrics_current_leader",
		"Node id of the quorum leader, or -1 if unknown.")
	raftVote = gauge("kafka_server_raftmetrics_current_vote",
		"Node id that this node voted for, or -1.")
	raftEpoch = gauge("kafka_server_raftmetrics_current_epoch",
		"Epoch of the metadata quorum.")
	raftHighWatermark = gauge("kafka_server_raftmetrics_high_watermark",
		"High watermark of the metadata log on this node.")
	raftLogEnd = gauge("kafka_server_raftmetrics_log_end_offset",
		"Log end offset of the metadata log on this node.")
	raftAppendRate = gauge("kafka_server_raftmetrics_append_records_rate",
		"Metadata records per second appended as leader, over the last minute.")
	raftFetchRate = gauge("kafka_server_raftmetrics_fetch_records_rate",
		"Metadata records per second fetched from the leader, over the last minute.")
	raftCommitLatency = gauge("kafka_server_raftmetrics_commit_latency_avg",
		"Average time from append to commit on the leader over the last minute, in ms.")
	raftBytesIn = counter("kafka_server_raftchannelmetrics_incoming_byte_total",
		"Bytes of responses from other controllers.")
	raftBytesOut = counter("kafka_server_raftchannelmetrics_outgoing_byte_total",
		"Bytes of requests to other controllers.")
	raftRequests = counter("kafka_server_raftchannelmetrics_request_total",
		"Requests sent to other controllers.")
	raftResponses = counter("kafka_server_raftchannelmetrics_response_total",
		"Responses received from other controllers.")
)

// Requests, connections and the process.
var (
	connectionCount = gauge("kafka_server_socket_server_metrics_connection_count",
		"Open connections from clients and other nodes.")
	failedAuthentications = counter(
		"kafka_server_socket_server_metrics_failed_authentication_total",
		"Connections that failed the TLS handshake or SASL authentication, or sent a request "+
			"before it.")
	certificateExpiry = gauge("lockstep_certificate_expiry_timestamp_seconds",
		"Unix time at which the first certificate in the listener's chain expires.")
	truststoreExpiry = gauge("lockstep_truststore_expiry_timestamp_seconds",
		"Unix time at which the next certificate in the listener's truststore expires.")
	denials = counter("lockstep_authorizer_denials_total",
		"Resources that the authorizer has denied to requests, whether or not the log has a line.")
	failedDials = gauge("lockstep_nodes_not_connectable",
		"Voters and unfenced brokers to which this node cannot open a new connection.")
	networkIdle = gauge("kafka_network_socketserver_networkprocessoravgidle_percent",
		"Idle fraction of the event loop over the last minute, from 0 to 1.")
	handlerIdle = gauge("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
		"Idle fraction of the event loop, which is also the request handler.")
	diskRead = gauge("kafka_server_kafkaserver_linux_disk_read_bytes",
		"Bytes that the process has read from disks.")
	diskWritten = gauge("kafka_server_kafkaserver_linux_disk_write_bytes",
		"Bytes that the process has written to disks.")
	requestTime = histogram("kafka_network_requestmetrics_totaltimems",
		"Time from the arrival of a request to its response, in ms.")
	requestErrors = counter("kafka_network_requestmetrics_errors_total",
		"Error codes other than NONE in responses, counted once for each partition or other "+
			"element. Failed partitions of produce requests with acks=0 count too.")
	throttleTime = counter("lockstep_request_throttle_seconds_total",
		"Time for which quotas have throttled clients. The node's log names the clients.")
	idleTime = counter("lockstep_event_loop_idle_seconds_total",
		"Time in which the event loop was idle.")
	brokerState = gauge("kafka_server_kafkaserver_brokerstate",
		"1 while the broker starts, 3 while it runs, 6 in a controlled shutdown, 7 while it stops.")
	buildInfo = gauge("lockstep_build_info",
		"Always 1. The label is the version that lockstepd --version prints.")
	responsive = gauge("lockstep_node_responsive",
		"1 if the event loop responded to this scrape. If 0, the node's other metrics are "+
			"missing.")
	omitted = gauge("lockstep_metrics_omitted",
		"Groups, topics or partitions without series because of metrics.max.group.partitions or "+
			"metrics.max.partitions.")
)

// The memory budget.
var (
	memoryBudget = gauge("lockstep_memory_budget_bytes",
		"The node's memory budget.")
	memoryUsed = gauge("lockstep_memory_share_used_bytes",
		"Bytes in use of a share of the memory budget.")
	memoryLimit = gauge("lockstep_memory_share_limit_bytes",
		"Size of a share of the memory budget.")
	memoryWaiting = gauge("lockstep_memory_share_waiting_connections",
		"Connections that the node does not read until the share has room.")
	memoryClosed = counter("lockstep_memory_share_closed_connections_total",
		"Connections that the node closed because of the share's limit.")
	stateUsed = gauge("lockstep_memory_state_used_bytes",
		"Estimated memory of a kind of state that clients have created.")
	stateLimit = gauge("lockstep_memory_state_limit_bytes",
		"memory.state.max.bytes: the limit for all kinds together.")
	stateRejections = counter("lockstep_memory_state_rejections_total",
		"Times that the node had no room for a client's state.")
	stateHolder = gauge("lockstep_memory_state_largest_holder_bytes",
		"Estimated bytes of the client that has created most state on this node. "+
			"An anonymous client has its host as the principal.")
)

// As in kafka_exporter. One node reports each series, so sums over all nodes are right.
var (
	brokers = gauge("kafka_brokers",
		"Brokers that are not fenced. Only the active controller reports it. Without one, a rule "+
			"in alerts.yml counts the brokers that respond to scrapes.")
	brokerInfo = gauge("kafka_broker_info",
		"Always 1. Each unfenced broker reports itself, with its first advertised listener.")
	topicPartitions = gauge("kafka_topic_partitions",
		"Partitions of the topic.")
	currentOffset = gauge("kafka_topic_partition_current_offset",
		"High watermark of the partition.")
	oldestOffset = gauge("kafka_topic_partition_oldest_offset",
		"Log start offset of the partition.")
	exporterLeader = gauge("kafka_topic_partition_leader",
		"Node id of the partition's leader, or -1.")
	exporterReplicas = gauge("kafka_topic_partition_replicas",
		"Replicas of the partition.")
	exporterInSync = gauge("kafka_topic_partition_in_sync_replica",
		"In-sync replicas of the partition.")
	exporterPreferred = gauge("kafka_topic_partition_leader_is_preferred",
		"1 if the preferred replica is the leader.")
	exporterUnder = gauge("kafka_topic_partition_under_replicated_partition",
		"1 if a replica is outside the ISR.")
	groupMembers = gauge("kafka_consumergroup_members",
		"Members of the group.")
	groupCurrentOffset = gauge("kafka_consumergroup_current_offset",
		"Committed offset of the group.")
	groupLag = gauge("kafka_consumergroup_lag",
		"High watermark of the partition minus the group's committed offset.")
	groupCurrentOffsetSum = gauge("kafka_consumergroup_current_offset_sum",
		"Sum of the group's committed offsets in the topic.")
	groupLagSum = gauge("kafka_consumergroup_lag_sum",
		"Sum of the group's lag in the topic, without partitions whose high watermark is unknown.")
)
