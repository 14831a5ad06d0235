package metrics

import (
	"testing"

	"github.com/lockstep/lockstep/core"
)

func remoteSample() *core.RemoteMeasure {
	return &core.RemoteMeasure{
		StoreFailing: true, PendingReads: 20, CacheBytes: 21, CacheLimit: 22,
		Topics: []core.RemoteTopicMeasure{{
			Topic: "orders", CopyBytes: 1, CopyRequests: 2, CopyErrors: 3,
			FetchBytes: 4, FetchRequests: 5, FetchErrors: 6, DeleteRequests: 7, DeleteErrors: 8,
			AuxStateRequests: 9, AuxStateErrors: 10, CorruptReads: 11,
			CopyLagBytes: 12, CopyLagSegments: 13, DeleteLagBytes: 14, DeleteLagSegments: 15,
			SizeBytes: 16, Segments: 17,
		}, {Topic: "views", CopyLagBytes: 100}},
		Deleted: core.RemoteTopicMeasure{CopyBytes: 1000},
	}
}

func TestTieredStorageHasKafkasNames(t *testing.T) {
	const kafka, orders = "kafka_server_brokertopicmetrics_", `{topic="orders"} `
	expectSeries(t, fullSample(), unlimited,
		kafka+"remotecopybytes_total"+orders+"1",
		kafka+"remotecopyrequests_total"+orders+"2",
		kafka+"remotecopyerrors_total"+orders+"3",
		kafka+"remotefetchbytes_total"+orders+"4",
		kafka+"remotefetchrequests_total"+orders+"5",
		kafka+"remotefetcherrors_total"+orders+"6",
		kafka+"remotedeleterequests_total"+orders+"7",
		kafka+"remotedeleteerrors_total"+orders+"8",
		kafka+"buildremotelogauxstaterequests_total"+orders+"9",
		kafka+"buildremotelogauxstateerrors_total"+orders+"10",
		"lockstep_remote_corrupt_reads_total"+orders+"11",
		kafka+"remotecopylagbytes"+orders+"12",
		kafka+"remotecopylagsegments"+orders+"13",
		kafka+"remotedeletelagbytes"+orders+"14",
		kafka+"remotedeletelagsegments"+orders+"15",
		kafka+"remotelogsizebytes"+orders+"16",
		kafka+"remotelogmetadatacount"+orders+"17",
		"kafka_log_remote_remotestoragethreadpool_remotelogreadertaskqueuesize 20",
		"lockstep_remote_cache_used_bytes 21",
		"lockstep_remote_cache_limit_bytes 22",
		"lockstep_remote_store_failing 1",
		"lockstep_remote_metadata_failing 0",
	)
}

func TestRemoteTotalsCountOmittedAndDeletedTopics(t *testing.T) {
	const lag = "kafka_server_brokertopicmetrics_remotecopylagbytes"
	expectSeries(t, fullSample(), Limits{Partitions: 1}, lag+" 112", "!"+lag+`{topic="views"}`,
		"kafka_server_brokertopicmetrics_remotecopybytes_total 1001")
}

func TestBrokerWithoutTieredStorageHasNoRemoteMetrics(t *testing.T) {
	s := fullSample()
	s.Remote = nil
	expectSeries(t, s, unlimited, "!lockstep_remote_", "!kafka_server_brokertopicmetrics_remote")
}
