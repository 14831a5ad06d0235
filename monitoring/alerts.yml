# Prometheus rules for Lockstep. Each alert has an action. "make alerts-test" tests them.
groups:
  - name: lockstep
    rules:
      # "up" of the targets that are nodes: those whose job name contains "lockstep", and those
      # that have served the metrics of a node or of a standby's follower. The last term remembers
      # such a target while it is down.
      - record: lockstep:node_up
        expr: >-
          up{job=~".*lockstep.*"}
          or (up and kafka_server_raftmetrics_current_epoch)
          or (up and lockstep_standby_cut_age_seconds)
          or (up and last_over_time(lockstep:node_up[1h]))

      # Only the active controller reports kafka_brokers. Without this rule, an alert such as
      # "kafka_brokers < 3" would end when a second node fails and the quorum is lost.
      - record: kafka_brokers
        expr: >-
          count by (job, namespace) (kafka_server_replicamanager_leadercount)
          unless on (namespace) kafka_brokers{instance!=""}

      - alert: NodeDown
        expr: lockstep:node_up < 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          action: Start the node. If it is running, check http.listeners and the network.
      - alert: ClusterDown
        expr: max by (job) (lockstep:node_up) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "All nodes of job {{ $labels.job }} are down"
          action: Start the controllers, then the brokers. The other alerts are blind until then.
      # Service discovery drops stopped pods, and then there is no "up" that could be 0.
      - alert: NoNodeDiscovered
        expr: absent(lockstep:node_up)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Prometheus has no node to scrape
          action: Start the cluster, or correct the scrape configuration.
      - alert: NodeUnresponsive
        expr: lockstep_node_responsive < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The event loop of {{ $labels.instance }} does not respond"
          action: Check the node's CPU, memory and log. Restart it if /livez fails.
      - alert: NodesNotConnectable
        expr: lockstep_nodes_not_connectable > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot open new connections to {{ $value }} nodes"
          action: >-
            The node's log names the cause, such as a stopped voter, a certificate, a password or
            DNS. Until this ends, restart a node only to correct its own configuration: open
            connections may still work, but a restarted node needs new ones.
      - alert: BrokerFenced
        expr: max(kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers are fenced"
          action: >-
            kafka-cluster.sh list-endpoints --include-fenced-brokers names them. Start them, or
            unregister those that were removed permanently.
      - alert: LiveBrokerFencedEarly
        expr: increase(lockstep_controller_mistaken_fences_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fenced a broker early that proved alive"
          action: >-
            The controller's log names the broker and the evidence. Look for a stalled machine or a
            firewall. Raise broker.silence.timeout.ms if such stalls are normal.
      - alert: BrokersGoSilent
        expr: sum(increase(lockstep_controller_early_fences_total{reason="silent"}[1h])) > 2.5
        labels: {severity: warning}
        annotations:
          summary: Brokers went silent three times or more within an hour
          action: The controller's log names them. Check their machines and the network.
      - alert: ReplicaFetchesStall
        expr: increase(lockstep_replica_stalled_fetches_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Fetches of the followers on {{ $labels.instance }} keep timing out"
          action: >-
            The broker's log names the leader's address. Check the network between the two, and the
            leader's disks.
      # One fail-over causes disconnects for at most 15 minutes, so it does not alert.
      - alert: TransactionsKeepStalling
        expr: sum(increase(lockstep_transaction_stalled_disconnects_total[10m])) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Coordinators keep disconnecting producers whose transactions stall
          action: >-
            Find out why brokers keep leaving or joining. The brokers' logs name the transactional
            ids: restart a producer that no longer commits, and raise
            transaction.stalled.disconnect.ms if they are only slow.
      - alert: PartitionsWithoutLeader
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader, so clients cannot produce or consume"
          action: >-
            Start the brokers that have their replicas.
            kafka-topics.sh --describe --unavailable-partitions names the partitions.
      - alert: NoActiveController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No controller is active, so no leader is elected and no topic is created
          action: Start controllers until a majority runs.
      - alert: PartitionsBelowMinISR
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions reject producers with acks=all"
          action: Start the brokers that are down, or find out why their replicas are out of sync.
      - alert: UnderReplicatedPartitions
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
          action: Look for a broker that is down, slow or out of disk space.
      - alert: UncleanLeaderElection
        expr: sum(increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: A leader was elected that may lack records
          action: Acknowledged records may be lost. unclean.leader.election.enable=false prevents it.
      - alert: LogDirectoryOffline
        expr: kafka_log_logmanager_logdirectoryoffline > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} is offline"
          action: The node's log has the I/O error. Repair or replace the disk, then restart the node.
      - alert: LogDirectoryFull
        expr: lockstep_log_directory_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} is full"
          action: Enlarge the volume, shorten the retention, or delete topics.
      - alert: CorruptRecordsNotRepaired
        expr: lockstep_log_corrupt_offsets > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has corrupt records that no other replica has supplied"
          action: The node's log names the partition. Start its other replicas, or restore a backup.
      - alert: CorruptRecordsFound
        expr: increase(lockstep_log_corrupt_ranges_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found corrupt records on its disk"
          action: The broker repairs them itself. Check the disk, and replace it if this repeats.
      - alert: CorruptRecordsFetched
        expr: increase(lockstep_replica_rejected_fetches_total[10m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives corrupt records from a leader"
          action: The node's log names the leader. Move the leadership away, and check that disk.
      - alert: ScrubOverdue
        expr: lockstep_log_scrub_age_seconds > 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} was not fully scrubbed for 30 days"
          action: Corrupt records may go unnoticed. Raise log.scrub.bytes.per.second.
      - alert: TombstonesWaitForReplica
        expr: lockstep_partitions_keeping_tombstones > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps tombstones for a replica that is away"
          action: Start that broker, or reassign its replicas. Deleted keys take space until then.
      - alert: ClockWrong
        expr: lockstep_clock_wrong > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The wall clock of {{ $labels.instance }} differs from the other nodes'"
          action: Synchronize it, for example with NTP. lockstep_clock_skew_seconds has the difference.
      - alert: LogDirectoryHanging
        expr: lockstep_log_directory_hanging > 0
        labels: {severity: critical}
        annotations:
          summary: "A write or fsync hangs in {{ $labels.logDirectory }} on {{ $labels.instance }}"
          action: The node's log names the operation. Check the device or the storage system.
      - alert: LogDirectorySlow
        expr: rate(lockstep_log_directory_stalled_seconds_total[5m]) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.logDirectory }} on {{ $labels.instance }} is slow"
          action: >-
            Check the device and its load. The broker keeps its partitions, so reassign them if
            producers suffer.
      # Also covers a hang that ended between two scrapes, or that stopped the event loop.
      - alert: BrokerDemoted
        expr: sum(increase(lockstep_controller_demotions_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: A broker left its ISRs because its disk hung
          action: The controller's log names the broker and the operation. Check that disk.
      - alert: LeaderCutOff
        expr: sum(increase(lockstep_controller_hand_overs_total{reason="cut-off"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: A leader was replaced because its links make no progress
          action: The controller's log names the broker and the links. Check their loss, MTU and bandwidth.
      - alert: CertificateExpiresSoon
        expr: (lockstep_certificate_expiry_timestamp_seconds - time()) / 86400 < 14
        labels: {severity: warning}
        annotations:
          summary: >-
            The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} expires in
            {{ $value | printf "%.0f" }} days
          action: Replace the keystore file. No restart is needed.
      - alert: CertificateExpired
        expr: lockstep_certificate_expiry_timestamp_seconds < time()
        labels: {severity: critical}
        annotations:
          summary: "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} has expired"
          action: Replace the keystore file. No restart is needed.
      # Every node and client must trust the successor first, so this warns earlier.
      - alert: TruststoreCertificateExpires
        expr: lockstep_truststore_expiry_timestamp_seconds < time() + 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            A certificate in the truststore of listener {{ $labels.listener }} on
            {{ $labels.instance }} is valid only until {{ $value | humanizeTimestamp }}
          action: >-
            The node's log names it. Add its successor to all truststores, then replace the
            certificates that it signed, then remove it.
      - alert: TruststoreCertificateExpired
        expr: lockstep_truststore_expiry_timestamp_seconds < time()
        labels: {severity: critical}
        annotations:
          summary: >-
            A CA in the truststore of listener {{ $labels.listener }} on {{ $labels.instance }} has
            expired, and new connections with its certificates fail
          action: >-
            Add a new CA to all truststores, replace the certificates that the old one signed, and
            remove it. No restart is needed.
      - alert: AuthorizationDenials
        expr: increase(lockstep_authorizer_denials_total[5m]) > 10
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps denying requests"
          action: The node's log names the principal, the operation and the resource. Check the ACLs.
      - alert: AuthenticationFailures
        expr: increase(kafka_server_socket_server_metrics_failed_authentication_total[5m]) > 10
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients keep failing to authenticate on listener {{ $labels.listener }} of {{ $labels.instance }}"
          action: The node's log has their addresses and the reasons.
      - alert: LateTransactions
        expr: sum(kafka_server_replicamanager_partitionswithlatetransactionscount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hanging transactions block read_committed consumers of {{ $value }} partitions"
          action: >-
            kafka_cluster_partition_laststableoffsetlag shows the partitions. Use find-hanging and
            abort of Apache Kafka's kafka-transactions.sh.
      # A store that fails only some requests makes the gauge alternate.
      - alert: RemoteStoreFailing
        expr: avg_over_time(lockstep_remote_store_failing[4m]) > 0.5
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Requests of {{ $labels.instance }} to the object store fail"
          action: >-
            Run lockstepd check with the node's configuration, which names the cause. Until the
            store works, remote records are unreadable and the local disk fills.
      - alert: RemoteStoreShared
        expr: lockstep_remote_store_shared > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} shares its remote segments with a copy of the cluster"
          action: >-
            Stop the copy, or give it a store of its own. Then delete the claims that the node's
            log names. Until then, no remote segment is deleted.
      - alert: RemoteMetadataFailing
        expr: avg_over_time(lockstep_remote_metadata_failing[4m]) > 0.5
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use __remote_log_metadata"
          action: >-
            The node's log has the cause. Each partition of that topic needs a leader and
            min.insync.replicas. Until then no segment is copied, and the local disk fills.
      # The lag never returned to zero, and even its low points rise.
      - alert: RemoteCopyLagGrows
        expr: >-
          min_over_time(kafka_server_brokertopicmetrics_remotecopylagbytes{topic!=""}[15m])
          > min_over_time(kafka_server_brokertopicmetrics_remotecopylagbytes[15m] offset 15m)
          and kafka_server_brokertopicmetrics_remotecopylagsegments > 2
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} copies {{ $labels.topic }} to the object store more slowly than
            producers write it
          action: >-
            Check the store's throughput, remote.log.manager.copy.max.bytes.per.second and open
            transactions. A new topic with remote.copy.lag.ms also lags until that time is reached.
      - alert: RemoteSegmentCorrupt
        expr: increase(lockstep_remote_corrupt_reads_total{topic!=""}[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found a corrupt or missing remote segment of {{ $labels.topic }}"
          action: >-
            The node's log names the segment and its offsets. Restore its objects, or move the
            consumers past those offsets.
      - alert: ConsumerLagGrows
        expr: >-
          sum by (consumergroup, topic) (deriv(kafka_consumergroup_lag[15m])) > 0
          and sum by (consumergroup, topic) (kafka_consumergroup_lag) > 10000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            The lag of {{ $labels.consumergroup }} on {{ $labels.topic }} grows by
            {{ $value | humanize }} records per second
          action: Start more consumers, or find out what slows them.
      - alert: ShareGroupBacklogGrows
        expr: >-
          sum by (group, topic) (deriv(kafka_sharegroup_lag[15m])) > 0
          and sum by (group, topic) (kafka_sharegroup_lag) > 10000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            The backlog of share group {{ $labels.group }} on {{ $labels.topic }} grows by
            {{ $value | humanize }} records per second
          action: Start more share consumers, or find out what slows them.
      - alert: BrokerBusy
        expr: kafka_network_socketserver_networkprocessoravgidle_percent < 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has little idle time"
          action: Move partitions to other brokers, or add a broker.
      - alert: MemoryBudgetExhausted
        expr: >-
          lockstep_memory_share_waiting_connections > 0
          or increase(lockstep_memory_share_closed_connections_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} delays or closes connections for lack of memory in {{ $labels.share }}"
          action: Find the client in the node's log, or give the node more memory. See docs/limits.md.
      - alert: ClientStateNearLimit
        # The holder's labels are added if the node knows one.
        expr: >-
          (sum without (kind) (lockstep_memory_state_used_bytes) / lockstep_memory_state_limit_bytes > 0.5)
          * on (job, instance) group_left (principal, client_id)
          (lockstep_memory_state_largest_holder_bytes ^ 0
          or on (job, instance) lockstep_memory_state_limit_bytes ^ 0)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clients' state fills {{ $value | humanizePercentage }} of its memory on {{ $labels.instance }}{{ if $labels.principal }}, most for client {{ $labels.client_id }} of {{ $labels.principal }}{{ end }}"
          action: Fix the client, or give the node more memory. It rejects new state from 75 % on. See docs/limits.md.
      - alert: MetricsOmitted
        expr: lockstep_metrics_omitted > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} omits the metrics of {{ $value }} {{ $labels.kind }}"
          action: >-
            Delete unused groups or topics, or increase metrics.max.group.partitions or
            metrics.max.partitions.
      # The age is +Inf without a cut, so this also fires during a long first copy.
      - alert: StandbyCutOld
        expr: max by (job) (lockstep_standby_cut_age_seconds) > 60
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The cut of standby {{ $labels.job }} is {{ $value | humanizeDuration }} old"
          action: >-
            A promotion would lose all newer writes, and is impossible at +Inf. lockstepd standby
            status names the cause. If the source is lost, promote the standby: see docs/standby.md.
      - alert: StandbyConflict
        expr: lockstep_standby_conflict > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} stopped following: the source contradicts its cut"
          action: >-
            lockstepd standby status names the partition. Promote the standby to keep the records of
            the cut, or drop the cut with lockstepd standby resume.
      - alert: StandbyOvertaken
        expr: increase(lockstep_standby_overtaken_offsets_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The source deleted records before {{ $labels.instance }} had copied them"
          action: >-
            The follower's log names the partition. Find out why the standby lags, or raise the
            topic's retention.
      # Some warnings last, such as that of a secret config, so only an additional one alerts.
      - alert: StandbyHasNewWarning
        expr: lockstep_standby_warnings > lockstep_standby_warnings offset 6h
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a new warning about a promotion of the standby"
          action: lockstepd standby status prints what a promotion would lack, or why it would fail.
