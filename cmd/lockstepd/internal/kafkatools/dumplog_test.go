package kafkatools

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// dumpedSegment has a batch of __remote_log_metadata, a transaction, and an incomplete batch.
func dumpedSegment() []byte {
	r := remotelog.Record{Segment: remotelog.Segment{
		Partition: remotelog.Partition{Topic: "orders", TopicID: [16]byte{1}, Index: 2},
		ID:        [16]byte{3}, Start: 10, End: 19, Broker: 4, MaxTimestamp: 5, EventTime: 6, Size: 7,
		Epochs: []remotelog.Epoch{{Epoch: 0, Start: 10}, {Epoch: 3, Start: 15}}, NoTxnIndex: true,
	}}
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
	b.Append(1000, nil, r.Marshal())
	r.Type, r.Segment.State, r.Segment.Custom = remotelog.UpdateRecord, 1, []byte("abc")
	b.Append(1001, nil, r.Marshal())
	metadata := b.Build()
	b = record.NewBuilder(nil, record.BatchOptions{
		BaseOffset: 2, LeaderEpoch: 1, ProducerID: 9, BaseSequence: 5, Transactional: true,
	})
	b.Append(1002, []byte("key"), []byte("value"), record.RecordHeader{Key: []byte("trace")})
	b.Append(1003, nil, nil)
	marker := record.BuildMarker(9, 0, record.Marker{Commit: true, CoordinatorEpoch: 8}, 1004)
	marker.SetBaseOffset(4)
	return slices.Concat(metadata, b.Build(), marker, metadata[:30])
}

func dump(t *testing.T, segment []byte, args ...string) string {
	t.Helper()
	t.Chdir(t.TempDir())
	const name = "00000000000000000000.log"
	if err := os.WriteFile(name, segment, 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if runDumpLog(append(args, "--files", name), &out, &out) != terminal.ExitOK {
		t.Fatal(&out)
	}
	return out.String()
}

// The files in testdata are the output of Apache Kafka 4.4's tool for the same bytes.
func TestDumpIsThatOfApacheKafka(t *testing.T) {
	segment := dumpedSegment()
	first, rest, _ := record.Parse(segment)
	for flag, bytes := range map[string][]byte{ // order: each alone
		"deep-iteration": segment, "print-data-log": rest, "remote-log-metadata-decoder": first,
	} {
		t.Run(flag, func(t *testing.T) {
			want, err := os.ReadFile("testdata/dump-" + flag + ".txt")
			if got := dump(t, bytes, "--"+flag); got != string(want) {
				t.Errorf("got\n%s\nwant\n%s%v", got, want, err)
			}
		})
	}
}

func TestDumpContinuesAfterAValueThatIsNoRemoteMetadata(t *testing.T) {
	got := dump(t, dumpedSegment(), "--remote-log-metadata-decoder", "--skip-record-metadata")
	if !strings.Contains(got, "| payload: Error at offset 2, skipping.") ||
		!strings.Contains(got, "baseOffset: 4 ") {
		t.Error(got)
	}
}
