package core

// RemoteMeasure is a broker's tiered storage in numbers.
type RemoteMeasure struct {
	// StoreFailing says that the last request to the object store failed or timed out.
	StoreFailing bool
	// MetadataFailing says that the broker cannot read or write __remote_log_metadata.
	MetadataFailing bool
	PendingReads    int   // reads that wait for a reader or for memory
	CacheBytes      int64 // records and indexes in memory
	CacheLimit      int64
	Topics          []RemoteTopicMeasure // by name
}

// RemoteTopicMeasure is the tiered storage of one topic on one broker. Counters count from the
// broker's start. Gauges sum the partitions that the broker leads.
type RemoteTopicMeasure struct {
	Topic string

	CopyBytes, CopyRequests, CopyErrors    int64
	FetchBytes, FetchRequests, FetchErrors int64
	DeleteRequests, DeleteErrors           int64
	AuxStateRequests, AuxStateErrors       int64 // followers that start from a remote segment
	CorruptReads                           int64

	CopyLagBytes, CopyLagSegments     int64
	DeleteLagBytes, DeleteLagSegments int64
	SizeBytes, Segments               int64
}
