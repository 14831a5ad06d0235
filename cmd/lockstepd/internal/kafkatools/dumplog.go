package kafkatools

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/base/terminal"
)

type dumpTool struct {
	*tool
	files string
	out   *bufio.Writer
}

// runDumpLog is "kafka-dump-log.sh", for the .log files of a log directory or a remote store.
func runDumpLog(args []string, stdout, stderr io.Writer) int {
	t := &dumpTool{tool: newOfflineTool("kafka-dump-log.sh", "--files FILE.log,...", stdout, stderr)}
	t.flags.StringVar(&t.files, "files", "", "segments: `FILE.log,...`")
	terminal.JoinWithCommas(t.flags, "files")
	t.flags.Bool("deep-iteration", false, "also list the records of each batch")
	t.flags.Bool("print-data-log", false, "also print the records' keys and values")
	t.flags.Bool("skip-record-metadata", false, "leave out the records' offsets, times and sizes")
	t.flags.Bool("remote-log-metadata-decoder", false,
		"print the values as records of __remote_log_metadata")
	return t.parseAndRun(args, t.run)
}

func (t *dumpTool) run() (err error) {
	names := config.SplitList(t.files)
	switch {
	case t.flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q: separate the names in --files with commas",
			t.flags.Arg(0))
	case names == nil:
		return errors.New("--files is required")
	}
	for _, name := range names {
		if filepath.Ext(name) != ".log" {
			return fmt.Errorf("%s is not a .log file: use Apache Kafka's tool for other files", name)
		}
	}
	t.out = bufio.NewWriter(t.stdout)
	for _, name := range names {
		if err = t.dump(name); err != nil {
			break
		}
	}
	return errors.Join(err, t.out.Flush())
}

func (t *dumpTool) dump(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	printf(t.out, "Dumping %s\n", name)
	base := filepath.Base(name)
	if start, err := strconv.ParseInt(base[:strings.IndexAny(base, ".-")], 10, 64); err == nil {
		printf(t.out, "Log starting offset: %d\n", start)
	}
	in, b := bufio.NewReader(f), record.Batch(nil)
	for position := int64(0); position < info.Size(); position += int64(len(b)) {
		left := info.Size() - position
		head, err := in.Peek(int(min(left, record.HeaderSize)))
		if err != nil {
			return err
		}
		h, err := record.ParseHeader(head)
		if err != nil || int64(h.Size) > left {
			printf(t.out, "Found %d invalid bytes at the end of %s\n", left, base)
			return nil
		}
		b = slices.Grow(b[:0], h.Size)[:h.Size]
		if _, err = io.ReadFull(in, b); err == nil {
			err = t.printBatch(b, position)
		}
		if err != nil {
			return fmt.Errorf("%s: the batch at position %d: %w", name, position, err)
		}
	}
	return nil
}

func (t *dumpTool) printBatch(b record.Batch, position int64) error {
	if b.IsLegacy() {
		return fmt.Errorf("message format %d requires Apache Kafka's tool", b.Header().Magic)
	}
	horizon := "OptionalLong.empty"
	if b.HasDeleteHorizon() {
		horizon = fmt.Sprintf("OptionalLong[%d]", b.DeleteHorizon())
	}
	fmt.Fprintf(t.out, "baseOffset: %d lastOffset: %d count: %d baseSequence: %d lastSequence: %d "+
		"producerId: %d producerEpoch: %d partitionLeaderEpoch: %d isTransactional: %t "+
		"isControl: %t deleteHorizonMs: %s position: %d %s: %d size: %d magic: 2 "+
		"compresscodec: %s crc: %d isvalid: %t\n",
		b.BaseOffset(), b.LastOffset(), b.Count(), b.BaseSequence(), b.LastSequence(),
		b.ProducerID(), b.ProducerEpoch(), b.LeaderEpoch(), b.IsTransactional(),
		b.IsControl(), horizon, position, timestampType(b), b.MaxTimestamp(), len(b),
		b.Codec(), b.CRC(), b.CheckCRC())
	printsData := t.has("print-data-log", "remote-log-metadata-decoder")
	if !printsData && !t.has("deep-iteration") {
		return nil
	}
	return t.printRecords(b, printsData && !b.IsControl())
}

// printRecords holds no record, which may have gigabytes. A line has the sizes and the headers
// before the key, so two readers go through the batch.
func (t *dumpTool) printRecords(b record.Batch, printsData bool) error {
	metadata, data := record.NewReader(b), record.NewReader(b)
	for r, ok := metadata.Next(); ok; r, ok = metadata.Next() {
		t.out.WriteByte('|')
		if !t.has("skip-record-metadata") {
			t.printRecordMetadata(b, r, metadata)
		}
		if printsData {
			data.Next()
			t.printData(b.BaseOffset()+int64(r.OffsetDelta), data)
		}
		t.out.WriteByte('\n')
	}
	return cmp.Or(metadata.Close(), data.Close())
}

func timestampType(b record.Batch) string {
	if b.IsLogAppendTime() {
		return "LogAppendTime"
	}
	return "CreateTime"
}

func (t *dumpTool) printRecordMetadata(b record.Batch, r record.Record, fields *record.Reader) {
	timestamp, sequence := b.BaseTimestamp()+r.TimestampDelta, int64(b.BaseSequence())
	if b.IsLogAppendTime() {
		timestamp = b.MaxTimestamp()
	}
	if sequence >= 0 {
		sequence = (sequence + int64(r.OffsetDelta)) & math.MaxInt32
	}
	printf(t.out, " offset: %d %s: %d keySize: %d valueSize: %d sequence: %d headerKeys: [",
		b.BaseOffset()+int64(r.OffsetDelta), timestampType(b), timestamp,
		fields.CopyField(io.Discard), fields.CopyField(io.Discard), sequence)
	for i := range fields.Headers() {
		if i > 0 {
			t.out.WriteByte(',')
		}
		fields.CopyField(t.out)
		fields.CopyField(io.Discard)
	}
	t.out.WriteByte(']')
	if !b.IsControl() {
		return
	}
	if m, ok := record.ParseMarker(b); ok {
		kind := map[bool]string{true: "COMMIT", false: "ABORT"}[m.Commit]
		printf(t.out, " endTxnMarker: %s coordinatorEpoch: %d", kind, m.CoordinatorEpoch)
	}
}

func (t *dumpTool) printData(offset int64, fields *record.Reader) {
	if t.has("remote-log-metadata-decoder") {
		var value bytes.Buffer
		fields.CopyField(io.Discard)
		fields.CopyField(&value)
		printf(t.out, " payload: %s", describeRemoteRecord(offset, value.Bytes()))
		return
	}
	for _, label := range []string{" key: ", " payload: "} {
		if !fields.IsNull() {
			t.out.WriteString(label)
		}
		fields.CopyField(t.out)
	}
}
