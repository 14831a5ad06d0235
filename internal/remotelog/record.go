package remotelog

// RecordType is the type of a record of __remote_log_metadata.
type RecordType uint8

// The types, with Kafka's numbers. Brokers write only the first two.
const (
	SegmentRecord RecordType = iota
	UpdateRecord
	PartitionDeleteRecord
	SnapshotRecord
)

// Record is a record of __remote_log_metadata. An UpdateRecord has only these fields of Segment:
// Partition, ID, Broker, EventTime, Custom and State.
type Record struct {
	Type    RecordType
	Segment Segment
}

// Marshal returns the value of a SegmentRecord or an UpdateRecord. Its key is null.
func (r *Record) Marshal() []byte { panic("formats") }

// ParseRecord reads a value. Of the types that brokers do not write it returns only the Type. The
// result does not refer to value.
func ParseRecord(value []byte) (Record, error) { panic("formats") }

// MetadataPartition returns which of so many partitions of __remote_log_metadata has p's records.
func MetadataPartition(p Partition, partitions int) int32 { panic("formats") }
