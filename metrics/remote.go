package metrics

import "github.com/lockstep/lockstep/core"

// remote writes the metrics of tiered storage. The totals count omitted and deleted topics too.
func (w *writer) remote() {
	r := w.Remote
	if r == nil {
		return
	}
	w.flag(remoteStoreFailing, r.StoreFailing, nil)
	w.flag(remoteStoreShared, r.StoreShared, nil)
	w.flag(remoteMetadataFailing, r.MetadataFailing, nil)
	w.count(remoteReaderQueue, int64(r.PendingReads), nil)
	w.count(remoteCacheUsed, r.CacheBytes, nil)
	w.count(remoteCacheLimit, r.CacheLimit, nil)
	totals := remoteValues(&r.Deleted)
	for i := range r.Topics {
		for j, v := range remoteValues(&r.Topics[i]) {
			totals[j].value += v.value
		}
	}
	w.remoteTopic(totals, nil)
	for i := range min(len(r.Topics), w.limits.Partitions) {
		w.remoteTopic(remoteValues(&r.Topics[i]), w.label("topic", r.Topics[i].Topic))
	}
}

type remoteValue struct {
	family family
	value  int64
}

func (w *writer) remoteTopic(values []remoteValue, of labels) {
	for _, v := range values {
		w.count(v.family, v.value, of)
	}
}

func remoteValues(t *core.RemoteTopicMeasure) []remoteValue {
	return []remoteValue{
		{remoteCopyBytes, t.CopyBytes},
		{remoteCopyRequests, t.CopyRequests},
		{remoteCopyErrors, t.CopyErrors},
		{remoteFetchBytes, t.FetchBytes},
		{remoteFetchRequests, t.FetchRequests},
		{remoteFetchErrors, t.FetchErrors},
		{remoteDeleteRequests, t.DeleteRequests},
		{remoteDeleteErrors, t.DeleteErrors},
		{remoteAuxRequests, t.AuxStateRequests},
		{remoteAuxErrors, t.AuxStateErrors},
		{remoteCorruptReads, t.CorruptReads},
		{remoteCopyLagBytes, t.CopyLagBytes},
		{remoteCopyLagSegments, t.CopyLagSegments},
		{remoteDeleteLagBytes, t.DeleteLagBytes},
		{remoteDeleteLagSegments, t.DeleteLagSegments},
		{remoteSize, t.SizeBytes},
		{remoteSegments, t.Segments},
	}
}
