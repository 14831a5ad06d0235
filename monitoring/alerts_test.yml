# Tests of alerts.yml for "promtool test rules". Each case lists all alerts that fire at a time.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: one node is down for longer than any lookback, and returns; other targets do not count
    interval: 1m
    input_series:
      - {series: 'up{job="kafka",instance="a"}', values: '1x200'}
      - {series: 'kafka_server_raftmetrics_current_epoch{job="kafka",instance="a"}', values: '1x200'}
      - {series: 'up{job="kafka",instance="b"}', values: '1 1 0x150 1x50'}
      - {series: 'kafka_server_raftmetrics_current_epoch{job="kafka",instance="b"}', values: '1 1 stale'}
      - {series: 'up{job="kafka",instance="not-a-node"}', values: '0x200'}
    promql_expr_test:
      - eval_time: 3m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="NodeDown"}', value: 1}
      - eval_time: 150m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="NodeDown"}', value: 1}
      - eval_time: 160m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: one silent broker does not alert; a mistake, repeated silence and lasting stalls do
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x150'}
      - {series: 'lockstep_controller_early_fences_total{job="lockstep",instance="a",reason="silent"}', values: '0x4 1x24 2x4 3x115'}
      - {series: 'lockstep_controller_mistaken_fences_total{job="lockstep",instance="a"}', values: '0x34 1x115'}
      - {series: 'lockstep_replica_stalled_fetches_total{job="lockstep",instance="a"}', values: '0x4 1x14 2+1x25 27x100'}
    promql_expr_test:
      - eval_time: 25m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="BrokersGoSilent"}', value: 1}
          - {labels: '{alertname="LiveBrokerFencedEarly"}', value: 1}
          - {labels: '{alertname="ReplicaFetchesStall"}', value: 1}
      - eval_time: 120m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: the disconnects after one fail-over do not alert; lasting ones do
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x150'}
      - {series: 'lockstep_transaction_stalled_disconnects_total{job="lockstep",instance="a"}', values: '0x4 1+1x15 16x39 17+1x40 57x50'}
    promql_expr_test:
      - eval_time: 28m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 36m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 95m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="TransactionsKeepStalling"}', value: 1}
      - eval_time: 120m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: all nodes are down
    interval: 1m
    input_series:
      - {series: 'up{job="kafka",instance="a"}', values: '1 1 0x60'}
      - {series: 'kafka_server_raftmetrics_current_epoch{job="kafka",instance="a"}', values: '1 1 stale'}
      - {series: 'up{job="kafka",instance="b"}', values: '1 1 0x60'}
      - {series: 'kafka_server_raftmetrics_current_epoch{job="kafka",instance="b"}', values: '1 1 stale'}
    promql_expr_test:
      - eval_time: 1m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="ClusterDown"}', value: 1}
          - {labels: '{alertname="NodeDown"}', value: 2}
  - name: the nodes of a job named lockstep never started
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '0x10'}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="ClusterDown"}', value: 1}
          - {labels: '{alertname="NodeDown"}', value: 1}
  - name: service discovery has dropped all nodes
    interval: 1m
    input_series:
      - {series: 'up{job="kafka",instance="a"}', values: '1 1 stale'}
      - {series: 'kafka_server_raftmetrics_current_epoch{job="kafka",instance="a"}', values: '1 1 stale'}
    promql_expr_test:
      - eval_time: 1m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 10m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="NoNodeDiscovered"}', value: 1}
  - name: the event loop stalls
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_node_responsive{job="lockstep",instance="a"}', values: '1x9 0x20'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="NodeUnresponsive"}', value: 1}
  - name: brokers and controllers fail
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{job="lockstep",instance="a"}', values: '0x9 1x30'}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="lockstep",instance="a"}', values: '0x9 2x30'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="lockstep",instance="a"}', values: '1x9 0x30'}
      - {series: 'kafka_server_replicamanager_underminisrpartitioncount{job="lockstep",instance="a"}', values: '0x9 2x30'}
      - {series: 'kafka_server_replicamanager_underreplicatedpartitions{job="lockstep",instance="a"}', values: '0x9 2x30'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 25m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="BrokerFenced"}', value: 1}
          - {labels: '{alertname="PartitionsWithoutLeader"}', value: 1}
          - {labels: '{alertname="NoActiveController"}', value: 1}
          - {labels: '{alertname="PartitionsBelowMinISR"}', value: 1}
          - {labels: '{alertname="UnderReplicatedPartitions"}', value: 1}
  - name: an unclean election
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="lockstep",instance="a"}', values: '0x9 1x30'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 11m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="UncleanLeaderElection"}', value: 1}
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: one log directory fails and another fills up
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'kafka_log_logmanager_logdirectoryoffline{job="lockstep",instance="a",logDirectory="/a"}', values: '0x9 1x9'}
      - {series: 'lockstep_log_directory_full{job="lockstep",instance="a",logDirectory="/b"}', values: '0x9 1x9'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="LogDirectoryOffline"}', value: 1}
          - {labels: '{alertname="LogDirectoryFull"}', value: 1}
  - name: one broker repairs its corrupt records, one cannot, and a follower rejects a leader's
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_log_corrupt_ranges_total{job="lockstep",instance="a"}', values: '0x9 1x80'}
      - {series: 'lockstep_log_corrupt_offsets{job="lockstep",instance="a"}', values: '0x9 3 0x79'}
      - {series: 'lockstep_log_corrupt_offsets{job="lockstep",instance="b"}', values: '0x19 3x70'}
      - {series: 'lockstep_replica_rejected_fetches_total{job="lockstep",instance="c"}', values: '0x19 0+60x70'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 18m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="CorruptRecordsFound"}', value: 1}
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="CorruptRecordsNotRepaired"}', value: 1}
          - {labels: '{alertname="CorruptRecordsFetched"}', value: 1}
  - name: the last complete scrub of a log directory becomes 30 days old
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_log_scrub_age_seconds{job="lockstep",instance="a",logDirectory="/a"}', values: '2591400+60x90'}
    promql_expr_test:
      - eval_time: 60m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="ScrubOverdue"}', value: 1}
  - name: one disk hangs, one is slow, one stalls now and then, and a leader is cut off
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_log_directory_hanging{job="lockstep",instance="a",logDirectory="/a"}', values: '0x9 1x3 0x30'}
      - {series: 'lockstep_clock_wrong{job="lockstep",instance="a"}', values: '0x9 1x3 0x30'}
      - {series: 'lockstep_controller_demotions_total{job="lockstep",instance="a"}', values: '0x9 1x30'}
      - {series: 'lockstep_controller_hand_overs_total{job="lockstep",instance="a",reason="cut-off"}', values: '0x9 3x30'}
      - {series: 'lockstep_log_directory_stalled_seconds_total{job="lockstep",instance="a",logDirectory="/b"}', values: '0x9 0+50x30'}
      - {series: 'lockstep_log_directory_stalled_seconds_total{job="lockstep",instance="a",logDirectory="/c"}', values: '0+5x40'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="LogDirectoryHanging"}', value: 1}
          - {labels: '{alertname="ClockWrong"}', value: 1}
          - {labels: '{alertname="BrokerDemoted"}', value: 1}
          - {labels: '{alertname="LeaderCutOff"}', value: 1}
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="LogDirectorySlow"}', value: 1}
  - name: a replica of a compacted topic is away for seven hours
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x480'}
      - {series: 'lockstep_partitions_keeping_tombstones{job="lockstep",instance="a"}', values: '3x420 0x60'}
    promql_expr_test:
      - eval_time: 5h
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 390m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="TombstonesWaitForReplica"}', value: 1}
  - name: one certificate expires in 14 days and 10 minutes, and another is replaced by an expired one
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_certificate_expiry_timestamp_seconds{job="lockstep",instance="a",listener="A"}', values: '1210200x30'}
      - {series: 'lockstep_certificate_expiry_timestamp_seconds{job="lockstep",instance="a",listener="B"}', values: '9999999x19 60x10'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="CertificateExpiresSoon"}', value: 1}
      - eval_time: 22m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="CertificateExpiresSoon"}', value: 2}
          - {labels: '{alertname="CertificateExpired"}', value: 1}
  - name: a truststore's certificate expires in 30 days and 10 minutes, and is replaced
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_truststore_expiry_timestamp_seconds{job="lockstep",instance="a",listener="A"}', values: '2592600x19 9999999x10'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="TruststoreCertificateExpires"}', value: 1}
      - eval_time: 22m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: a truststore's certificate has expired
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_truststore_expiry_timestamp_seconds{job="lockstep",instance="a",listener="A"}', values: '300x20'}
    promql_expr_test:
      - eval_time: 4m
        expr: count by (alertname) (ALERTS{alertstate="firing",severity="critical"})
        exp_samples: []
      - eval_time: 7m
        expr: count by (alertname) (ALERTS{alertstate="firing",severity="critical"})
        exp_samples:
          - {labels: '{alertname="TruststoreCertificateExpired"}', value: 1}
  - name: new connections fail during a short restart, and later for long
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_nodes_not_connectable{job="lockstep",instance="a"}', values: '0 1x3 0x4 2x20'}
    promql_expr_test:
      - eval_time: 4m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 14m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 16m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="NodesNotConnectable"}', value: 1}
  - name: a burst of denials does not alert; lasting ones do
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_authorizer_denials_total{job="lockstep",instance="a"}', values: '0 0 50x27 55+5x30'}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 13m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 45m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="AuthorizationDenials"}', value: 1}
  - name: kafka_brokers has one series while a broker fails, the quorum is lost, and both return
    interval: 1m
    input_series:
      - {series: 'kafka_server_replicamanager_leadercount{job="lockstep",instance="a"}', values: '1x20'}
      - {series: 'kafka_server_replicamanager_leadercount{job="lockstep",instance="b"}', values: '1x9 stale _x4 1x5'}
      - {series: 'kafka_server_replicamanager_leadercount{job="lockstep",instance="c"}', values: '1x4 stale _x9 1x5'}
      - {series: 'kafka_brokers{job="lockstep",instance="a"}', values: '3x4 2x4 stale _x4 3x5'}
    promql_expr_test:
      - eval_time: 3m
        expr: kafka_brokers
        exp_samples:
          - {labels: 'kafka_brokers{job="lockstep",instance="a"}', value: 3}
      - eval_time: 7m
        expr: kafka_brokers
        exp_samples:
          - {labels: 'kafka_brokers{job="lockstep",instance="a"}', value: 2}
      - eval_time: 13m
        expr: kafka_brokers
        exp_samples:
          - {labels: 'kafka_brokers{job="lockstep"}', value: 1}
      - eval_time: 17m
        expr: kafka_brokers
        exp_samples:
          - {labels: 'kafka_brokers{job="lockstep",instance="a"}', value: 3}
  - name: lasting authentication failures alert, a short burst does not
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'kafka_server_socket_server_metrics_failed_authentication_total{job="lockstep",instance="a",listener="A"}', values: '0+5x30'}
      - {series: 'kafka_server_socket_server_metrics_failed_authentication_total{job="lockstep",instance="a",listener="B"}', values: '0x11 50x20'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="AuthenticationFailures"}', value: 1}
  - name: a transaction hangs
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{job="lockstep",instance="a"}', values: '0x9 1x20'}
    promql_expr_test:
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 16m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="LateTransactions"}', value: 1}
  - name: a growing lag alerts, a constant one does not
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'kafka_consumergroup_lag{job="lockstep",instance="a",consumergroup="slow",topic="t"}', values: '20000+600x60'}
      - {series: 'kafka_consumergroup_lag{job="lockstep",instance="a",consumergroup="steady",topic="t"}', values: '20000x60'}
      - {series: 'kafka_sharegroup_lag{job="lockstep",instance="a",group="slow",topic="t"}', values: '20000+600x60'}
      - {series: 'kafka_sharegroup_lag{job="lockstep",instance="a",group="steady",topic="t"}', values: '20000x60'}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="ConsumerLagGrows"}', value: 1}
          - {labels: '{alertname="ShareGroupBacklogGrows"}', value: 1}
  - name: a busy broker with too many groups
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'kafka_network_socketserver_networkprocessoravgidle_percent{job="lockstep",instance="a"}', values: '0.9x9 0.1x30'}
      - {series: 'lockstep_metrics_omitted{job="lockstep",instance="a",kind="consumer_groups"}', values: '0x9 7x30'}
    promql_expr_test:
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="BrokerBusy"}', value: 1}
          - {labels: '{alertname="MetricsOmitted"}', value: 1}
  - name: connections keep waiting for memory or being closed; a single closed one does not alert
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x90'}
      - {series: 'lockstep_memory_share_waiting_connections{job="lockstep",instance="a",share="a"}', values: '0x9 3x20'}
      - {series: 'lockstep_memory_share_closed_connections_total{job="lockstep",instance="a",share="b"}', values: '0x9 1+1x20'}
      - {series: 'lockstep_memory_share_closed_connections_total{job="lockstep",instance="a",share="c"}', values: '0x9 1x20'}
    promql_expr_test:
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 16m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="MemoryBudgetExhausted"}', value: 2}
  - name: the state of clients passes half of its room, with and without a known holder
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x30'}
      - {series: 'lockstep_memory_state_limit_bytes{job="lockstep",instance="a"}', values: '100x30'}
      - {series: 'lockstep_memory_state_used_bytes{job="lockstep",instance="a",kind="producers"}', values: '10x9 30x20'}
      - {series: 'lockstep_memory_state_used_bytes{job="lockstep",instance="a",kind="groups"}', values: '30x30'}
      - {series: 'lockstep_memory_state_largest_holder_bytes{job="lockstep",instance="a",principal="User:app",client_id="producer-*"}', values: '30x30'}
      - {series: 'lockstep_memory_state_limit_bytes{job="lockstep",instance="b"}', values: '100x30'}
      - {series: 'lockstep_memory_state_used_bytes{job="lockstep",instance="b",kind="groups"}', values: '40x9 60x20'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 13m
        expr: count by (alertname, instance, client_id) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="ClientStateNearLimit",instance="a",client_id="producer-*"}', value: 1}
          - {labels: '{alertname="ClientStateNearLimit",instance="b"}', value: 1}
  - name: the object store and its metadata fail and recover; a single failure does not alert
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x120'}
      - {series: 'lockstep_remote_store_failing{job="lockstep",instance="a"}', values: '0x9 1x15 0x20'}
      - {series: 'lockstep_remote_store_failing{job="lockstep",instance="b"}', values: '0x9 1 0x30'}
      - {series: 'lockstep_remote_store_failing{job="lockstep",instance="c"}', values: '0x9 1 1 1 0 1 1 1 0 1 1 1 0 1 1 1 0 0x20'}
      - {series: 'lockstep_remote_store_shared{job="lockstep",instance="a"}', values: '0x9 1x15 0x20'}
      - {series: 'lockstep_remote_metadata_failing{job="lockstep",instance="a"}', values: '0x9 1x15 0x20'}
    promql_expr_test:
      - eval_time: 11m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 16m
        expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="RemoteStoreFailing",instance="a"}', value: 1}
          - {labels: '{alertname="RemoteStoreFailing",instance="c"}', value: 1}
          - {labels: '{alertname="RemoteStoreShared",instance="a"}', value: 1}
          - {labels: '{alertname="RemoteMetadataFailing",instance="a"}', value: 1}
      - eval_time: 32m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: copies fall behind; a constant or shrinking lag does not alert
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x120'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagbytes{job="lockstep",instance="a",topic="slow"}', values: '0+1000x90'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="lockstep",instance="a",topic="slow"}', values: '0+1x90'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagbytes{job="lockstep",instance="a"}', values: '0+1000x90'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="lockstep",instance="a"}', values: '0+1x90'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagbytes{job="lockstep",instance="a",topic="delayed"}', values: '9000x90'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="lockstep",instance="a",topic="delayed"}', values: '9x90'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagbytes{job="lockstep",instance="a",topic="enabled"}', values: '0x9 90000-1000x80'}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="lockstep",instance="a",topic="enabled"}', values: '0x9 90-1x80'}
    promql_expr_test:
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 60m
        expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="RemoteCopyLagGrows",topic="slow"}', value: 1}
  - name: a read finds a corrupt remote segment
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="a"}', values: '1x120'}
      - {series: 'lockstep_remote_corrupt_reads_total{job="lockstep",instance="a",topic="t"}', values: '0x9 1x40'}
      - {series: 'lockstep_remote_corrupt_reads_total{job="lockstep",instance="a"}', values: '0x9 1x40'}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 11m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="RemoteSegmentCorrupt"}', value: 1}
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: healthy followers raise no alert of a cluster, and a stopped one is a node that is down
    interval: 1m
    input_series:
      - {series: 'up{job="dr",instance="a"}', values: '1x60'}
      - {series: 'lockstep_standby_cut_age_seconds{job="dr",instance="a"}', values: '1x30 60+60x29'}
      - {series: 'up{job="dr",instance="b"}', values: '1x30 0x29'}
      - {series: 'lockstep_standby_cut_age_seconds{job="dr",instance="b"}', values: '1x30 stale'}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="NodeDown"}', value: 1}
          - {labels: '{alertname="StandbyCutOld"}', value: 1}
  - name: a follower's restart does not alert; a standby without a cut does
    interval: 1m
    input_series:
      - {series: 'up{job="dr",instance="a"}', values: '1x60'}
      - series: 'lockstep_standby_cut_age_seconds{job="dr",instance="a"}'
        values: '1x4 +Inf 1x4 +Inf +Inf +Inf +Inf 1x20'
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 8m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 14m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="StandbyCutOld"}', value: 1}
      - eval_time: 16m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: the source contradicts a standby, and overtakes it after a resume
    interval: 1m
    input_series:
      - {series: 'up{job="dr",instance="a"}', values: '1x120'}
      - series: 'lockstep_standby_cut_age_seconds{job="dr",instance="a"}'
        values: '1x9 60+60x9 1x100'
      - {series: 'lockstep_standby_conflict{job="dr",instance="a"}', values: '0x9 1x9 0x100'}
      - series: 'lockstep_standby_overtaken_offsets_total{job="dr",instance="a"}'
        values: '7x19 500x100'
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="StandbyConflict"}', value: 1}
          - {labels: '{alertname="StandbyCutOld"}', value: 1}
      - eval_time: 25m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="StandbyOvertaken"}', value: 1}
      - eval_time: 90m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
  - name: a standby's lasting warning does not alert, nor does a restart; an additional one does
    interval: 1m
    input_series:
      - {series: 'up{job="dr",instance="a"}', values: '1x900'}
      - {series: 'lockstep_standby_cut_age_seconds{job="dr",instance="a"}', values: '1x900'}
      - {series: 'lockstep_standby_warnings{job="dr",instance="a"}', values: '1x9 0 1x400 2x500'}
    promql_expr_test:
      - eval_time: 370m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 420m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="StandbyHasNewWarning"}', value: 1}
      - eval_time: 800m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
