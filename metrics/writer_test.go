package metrics

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/dlq"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/share"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
)

var (
	unlimited = Limits{Partitions: math.MaxInt, GroupPartitions: math.MaxInt}
	orders    = event.Partition{Topic: "orders"}
	scrub     = storage.ScrubMeter{Enabled: true, Bytes: 4096, AgeMs: 90_500}
)

// fullSample is a node that has some of everything.
func fullSample() *Sample {
	return &Sample{Measure: &core.Measure{
		IsBroker: true, IsController: true, IsActive: true, State: "leader",
		Node: 2, BrokerState: 3, ActiveBrokers: 3, Denials: 8,
		Endpoint:              metadata.Endpoint{Name: "SSL", Host: "::1", Port: 9092},
		Errors:                []api.ErrorCount{{API: "Produce", Code: 6, Count: 2}},
		TruststoreExpiry:      map[string]int64{"SSL": 172_800_999},
		Connections:           map[string]int{"SSL": 1},
		FailedAuthentications: map[string]int64{"SSL": 3},
		CertificateExpiry:     map[string]int64{"SSL": 86_400_999},
		HandOvers:             map[string]int64{"cut-off": 1},
		FetchWindows:          map[int32]int{2: 16},
		Disks:                 []core.DiskMeasure{{Path: "/a", IsHanging: true}},
		ClientState: core.StateUsage{
			Limit: 9, Kinds: []core.StateKindUsage{{Name: "groups"}},
			Origin: "User:a", ClientID: "b", Held: 7,
		},
		APIs:    []api.Meter{{API: "Produce", Requests: 1, Throttled: time.Minute}},
		LogDirs: []core.LogDirMeasure{{Path: "/a", Full: true, Scrub: scrub}, {Path: "/b", Offline: true}},
		Partitions: []core.PartitionMeasure{{
			ID: orders, InTopic: 1, Leads: true, Replicas: 2, ISR: 1, MinISR: 1, HighWatermark: 20,
			LastStableOffsetLag: 4, HasLateTransaction: true,
		}, {ID: event.Partition{Topic: "orders", Index: 9}, Lag: 11}},
		Groups:      []group.Progress{{Group: "readers", Offsets: []group.Committed{{Partition: orders}}}},
		ShareGroups: []sharestate.Progress{{Group: "workers", Partition: orders, Start: 10, Complete: 3}},
		Shares:      share.Meter{DeadLetters: []dlq.Meter{{Group: "workers"}}},
		Remote:      remoteSample(),
	}, MemoryBudget: 512, MemoryShares: []MemoryShare{{"buffers", 5, 64, 2, 1}},
		NotConnectable: 1, Version: "v1.2.3", Rates: Rates{IdleTime: time.Hour}}
}

// expectSeries checks the text of a scrape. A line that starts with "!" must not begin any line.
func expectSeries(t *testing.T, s *Sample, limits Limits, lines ...string) {
	t.Helper()
	var text strings.Builder
	for _, f := range s.Families(limits) {
		if _, err := expfmt.MetricFamilyToText(&text, f); err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range lines {
		if prefix, absent := strings.CutPrefix(line, "!"); absent {
			if strings.Contains(text.String(), "\n"+prefix) {
				t.Errorf("%s is served", prefix)
			}
		} else if !strings.Contains(text.String(), "\n"+line+"\n") {
			t.Errorf("%s is missing", line)
		}
	}
}

func TestMetricsForAlertsHaveTheMeasuredValues(t *testing.T) {
	expectSeries(t, fullSample(), unlimited,
		`kafka_log_logmanager_offlinelogdirectorycount 1`,
		`kafka_log_logmanager_logdirectoryoffline{logDirectory="/b"} 1`,
		`lockstep_log_directory_full{logDirectory="/a"} 1`,
		`lockstep_log_scrub_bytes_total{logDirectory="/a"} 4096`,
		`lockstep_log_scrub_age_seconds{logDirectory="/a"} 90`,
		`lockstep_certificate_expiry_timestamp_seconds{listener="SSL"} 86400`,
		`kafka_server_socket_server_metrics_failed_authentication_total{listener="SSL"} 3`,
		`kafka_server_replicamanager_partitionswithlatetransactionscount 1`,
		`kafka_cluster_partition_laststableoffsetlag{partition="0",topic="orders"} 4`,
		`kafka_sharegroup_lag{group="workers",partition="0",topic="orders"} 7`,
		`lockstep_memory_state_largest_holder_bytes{client_id="b",principal="User:a"} 7`,
		`lockstep_memory_share_used_bytes{share="buffers"} 5`,
		`lockstep_memory_share_waiting_connections{share="buffers"} 2`,
		`lockstep_truststore_expiry_timestamp_seconds{listener="SSL"} 172800`,
		`lockstep_authorizer_denials_total 8`,
		`lockstep_nodes_not_connectable 1`,
		`lockstep_request_throttle_seconds_total{request="Produce"} 60`,
		`lockstep_event_loop_idle_seconds_total 3600`,
		`lockstep_build_info{version="v1.2.3"} 1`,
		`kafka_server_fetcherlagmetrics_consumerlag{partition="9",topic="orders"} 11`,
		`!kafka_server_fetcherlagmetrics_consumerlag{partition="0"`,
		`lockstep_node_responsive 1`)
	expectSeries(t, nil, unlimited, `lockstep_node_responsive 0`, `!kafka_`)
}

func TestLimitsOmitSeriesButNotTotals(t *testing.T) {
	s := fullSample()
	second := s.Partitions[0]
	second.ID.Topic = "payments"
	s.Partitions = append(s.Partitions, second)
	s.Leaderless = []core.PartitionMeasure{{ID: event.Partition{Topic: "offline"}}}
	s.OmittedGroups, s.OmittedShareGroups = 5, 6
	expectSeries(t, s, Limits{Partitions: 1},
		`kafka_topic_partition_current_offset{partition="0",topic="orders"} 20`,
		`!kafka_topic_partition_current_offset{partition="0",topic="payments"}`,
		`!kafka_server_brokertopicmetrics_bytesin_total{topic="payments"}`,
		`!kafka_topic_partitions{topic="offline"}`,
		`!kafka_server_sharegroupmetrics_deadletter`,
		`kafka_server_replicamanager_underreplicatedpartitions 2`,
		`kafka_controller_kafkacontroller_offlinepartitionscount 1`,
		`kafka_server_replicafetchermanager_maxlag{clientId="Replica"} 11`,
		`lockstep_metrics_omitted{kind="partitions"} 3`,
		`lockstep_metrics_omitted{kind="topics"} 1`,
		`lockstep_metrics_omitted{kind="consumer_groups"} 5`,
		`lockstep_metrics_omitted{kind="share_groups"} 6`,
		`lockstep_metrics_omitted{kind="dead_letter_groups"} 1`)
}

func TestOneNodeReportsEachSeriesOfTheExporter(t *testing.T) {
	s := fullSample()
	s.Leaderless = []core.PartitionMeasure{{ID: event.Partition{Topic: "offline"}}}
	expectSeries(t, s, unlimited, `kafka_brokers 3`,
		`kafka_broker_info{address="[::1]:9092",id="2"} 1`,
		`kafka_topic_partition_leader{partition="0",topic="orders"} 2`,
		`kafka_topic_partition_leader{partition="0",topic="offline"} -1`,
		`!kafka_topic_partition_leader{partition="9"`)
	s.IsActive, s.Endpoint = false, metadata.Endpoint{}
	expectSeries(t, s, unlimited, `!kafka_broker`)
}

func TestSumsOfAGroupAreByTopicAndOutlastAnOfflinePartition(t *testing.T) {
	s := fullSample()
	at := func(topic string, index int32, offset int64) group.Committed {
		id := event.Partition{Topic: topic, Index: index}
		return group.Committed{Partition: id, Offset: offset}
	}
	s.Groups[0].Offsets = []group.Committed{
		at("offline", 0, 1), at("orders", 0, 5), at("orders", 1, 7), at("orders", 2, 100),
	}
	s.Ends = []core.EndOffset{{Partition: event.Partition{Topic: "orders", Index: 1}, Offset: 10}}
	expectSeries(t, s, unlimited,
		`kafka_consumergroup_current_offset_sum{consumergroup="readers",topic="offline"} 1`,
		`kafka_consumergroup_current_offset_sum{consumergroup="readers",topic="orders"} 112`,
		`!kafka_consumergroup_lag_sum{consumergroup="readers",topic="offline"}`,
		`kafka_consumergroup_lag_sum{consumergroup="readers",topic="orders"} 18`)
}

func TestErrorsHaveKafkasNames(t *testing.T) {
	s := fullSample()
	for _, code := range []int16{-1, 999} {
		s.Errors = append(s.Errors, api.ErrorCount{API: "Fetch", Code: code, Count: 1})
	}
	const name = "kafka_network_requestmetrics_errors_total"
	expectSeries(t, s, unlimited, name+`{error="NOT_LEADER_OR_FOLLOWER",request="Produce"} 2`,
		name+`{error="UNKNOWN_SERVER_ERROR",request="Fetch"} 1`,
		name+`{error="999",request="Fetch"} 1`)
}

func TestLagOfShareGroupsUsesEndOffsetsOfOtherBrokers(t *testing.T) {
	s, remote := fullSample(), event.Partition{Topic: "remote"}
	s.ShareGroups[0].Partition = remote
	if got := Unknown(s.Measure); !slices.Equal(got, []event.Partition{remote}) {
		t.Errorf("unknown end offsets: %v", got)
	}
	expectSeries(t, s, unlimited, `!kafka_sharegroup_lag`)
	s.Ends = []core.EndOffset{{Partition: remote, Offset: 15}}
	expectSeries(t, s, unlimited, `kafka_sharegroup_lag{group="workers",partition="0",topic="remote"} 2`)
}

// gatherStrictly fails for a label that is not UTF-8, and for a series that appears twice.
func gatherStrictly(t *testing.T, s *Sample) {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(Collector{func() *Sample { return s }})
	if _, err := registry.Gather(); err != nil {
		t.Error(err)
	}
}

func TestNoSeriesAppearsTwice(t *testing.T) {
	s := fullSample()
	s.Leaderless = s.Partitions
	s.Groups = slices.Repeat(s.Groups, 2)
	s.ShareGroups = slices.Repeat(s.ShareGroups, 2)
	gatherStrictly(t, s)
}

func TestOrdinaryNamesAreTheirOwnLabels(t *testing.T) {
	for _, name := range []string{"", "a b", "bücher", "a\"b\\c\nd", "\ufffd", strings.Repeat("x", 255)} {
		if got := labelValue(name); got != name {
			t.Errorf("%q became %q", name, got)
		}
	}
}

func FuzzAnyGroupNamesGiveDistinctValidSeries(f *testing.F) {
	long := strings.Repeat("ü", 16000)
	f.Add("b\xfccher", "b\xfdcher")
	f.Add("b\xfccher", `b\xfccher`)
	f.Add(long+"a", long+"b")
	f.Add("\x1b[2J", "")
	f.Fuzz(func(t *testing.T, a, b string) {
		names := []string{a, b, labelValue(a), labelValue(b)}
		slices.Sort(names)
		s := fullSample()
		s.Groups, s.ShareGroups, s.Shares.DeadLetters = nil, nil, nil
		for _, name := range slices.Compact(names) {
			value := labelValue(name)
			if len(value) > maxLabelBytes || !utf8.ValidString(value) || strings.Contains(value, "\x1b") {
				t.Errorf("%q became %q", name, value)
			}
			offsets := []group.Committed{{Partition: orders}}
			s.Groups = append(s.Groups, group.Progress{Group: name, Offsets: offsets})
			s.ShareGroups = append(s.ShareGroups, sharestate.Progress{Group: name, Partition: orders})
			s.Shares.DeadLetters = append(s.Shares.DeadLetters, dlq.Meter{Group: name})
		}
		gatherStrictly(t, s)
	})
}
