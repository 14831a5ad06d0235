package verify

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

// segment returns ten batches of three records each from base on, in leader epoch 2.
func segment(base int64, valueSize int) (all []byte) {
	for i := range int64(10) {
		b := record.NewBuilder(nil, record.BatchOptions{
			BaseOffset: base + 3*i, LeaderEpoch: 2, ProducerID: record.NoProducerID,
		})
		for range 3 {
			b.Append(1000, nil, bytes.Repeat([]byte("v"), valueSize))
		}
		all = append(all, b.Build()...)
	}
	return all
}

// logDir returns a log directory whose partition has two segments, and a recovery point.
func logDir(t *testing.T, first, last []byte, recoveryPoint int) string {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "orders-0"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{
		"orders-0/00000000000000000000.log": first,
		"orders-0/00000000000000000030.log": last,
		"orders-0/leader-epoch-checkpoint":  []byte("0\n1\n2 0\n"),
		"recovery-point-offset-checkpoint":  fmt.Appendf(nil, "0\n1\norders 0 %d\n", recoveryPoint),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func check(t *testing.T, dir string) []Range {
	t.Helper()
	r, err := Check([]string{dir}, func(read, total int64) {})
	if err != nil || len(r.Errors) > 0 || r.Files != 2 || len(r.Missing) > 0 {
		t.Fatalf("%+v, %v", r, err)
	}
	return r.Corrupt
}

func TestEachFlippedBitIsReportedWithItsBatch(t *testing.T) {
	good := segment(0, 2)
	size := len(good) / 10
	for bit := range 8 * size {
		if bit >= 8*17 && bit%13 != 0 { // the CRC covers these alike
			continue
		}
		bad := bytes.Clone(good)
		bad[4*size+bit/8] ^= 1 << (bit % 8)
		got := check(t, logDir(t, bad, segment(30, 2), 60))
		if len(got) != 1 || got[0].Position != int64(4*size) || got[0].Length != int64(size) ||
			got[0].FirstOffset != 12 || got[0].LastOffset != 14 {
			t.Fatalf("bit %d of byte %d of the batch at %d: %+v", bit%8, bit/8, 4*size, got)
		}
	}
}

func TestLastSegmentMayHaveLaterEpochsUntilACleanShutdown(t *testing.T) {
	const epochByte = 15
	last := segment(30, 2)
	size := len(last) / 10
	last[8*size+epochByte], last[9*size+epochByte] = 3, 4
	dir := logDir(t, segment(0, 2), last, 30)
	if got := check(t, dir); len(got) != 0 {
		t.Errorf("while the broker runs: %+v", got)
	}
	if err := os.WriteFile(filepath.Join(dir, ".kafka_cleanshutdown"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if got := check(t, dir); len(got) == 0 {
		t.Error("nothing is reported after a clean shutdown")
	}
	last[4*size+epochByte] = 6
	got := check(t, logDir(t, segment(0, 2), last, 30))
	if len(got) != 1 || got[0].FirstOffset != 42 || got[0].LastOffset != 44 {
		t.Errorf("with an epoch that the next batch contradicts: %+v", got)
	}
}

func TestTwoRangesAmongLargeBatchesAreBothReported(t *testing.T) {
	bad := segment(0, 400_000)
	size := len(bad) / 10
	bad[size+100]++
	clear(bad[7*size-10 : 8*size+10])
	got := check(t, logDir(t, bad, segment(30, 2), 60))
	if len(got) != 2 || got[0].FirstOffset != 3 || got[0].LastOffset != 5 ||
		got[1].FirstOffset != 18 || got[1].LastOffset != 26 {
		t.Errorf("%+v", got)
	}
}

func TestIncompleteLastBatchIsCorruptOnlyIfItWasSynced(t *testing.T) {
	last := segment(30, 2)
	last = last[:len(last)-5]
	if got := check(t, logDir(t, segment(0, 2), last, 57)); len(got) != 0 {
		t.Errorf("above the recovery point: %+v", got)
	}
	got := check(t, logDir(t, segment(0, 2), last, 60))
	if len(got) != 1 || got[0].FirstOffset != 57 || got[0].LastOffset != -1 {
		t.Errorf("below the recovery point: %+v", got)
	}
}

func TestUnreadableBlockIsReportedAndTheRestIsChecked(t *testing.T) {
	const blockSize = 4 << 10
	content := segment(0, 3000)
	read := func(p []byte, pos int64) (int, error) {
		if pos < 4*blockSize && pos+int64(len(p)) > 3*blockSize {
			return 0, syscall.EIO
		}
		return copy(p, content[pos:]), nil
	}
	got := file{end: 30, size: int64(len(content))}.examine(read, func(int) {}).corrupt
	if len(got) != 1 || got[0].FirstOffset != 3 || got[0].LastOffset != 5 ||
		!strings.Contains(got[0].Problem, "cannot be read") {
		t.Errorf("%+v", got)
	}
}

func TestDirectoryWithoutLogsIsAnError(t *testing.T) {
	if r, err := Check([]string{t.TempDir()}, nil); err == nil {
		t.Errorf("%+v", r)
	}
}
