package verify

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/record/legacytest"
)

// missing checks a directory without corrupt ranges, and returns its missing offsets as text.
func missing(t *testing.T, dir string) (text string) {
	t.Helper()
	r, err := Check([]string{dir}, func(read, total int64) {})
	if err != nil || len(r.Errors)+len(r.Corrupt) > 0 {
		t.Fatalf("%+v, %v", r, err)
	}
	for _, m := range r.Missing {
		text += fmt.Sprint(m.Offsets, m.Gaps, m.BeforeLastBatch)
	}
	return text
}

func TestMissingOffsetsAreReportedForEachPartition(t *testing.T) {
	first, last := segment(0, 2), segment(30, 2)
	size := len(first) / 10
	without := func(s []byte, i int) []byte { return slices.Concat(s[:i*size], s[(i+1)*size:]) }
	flipped := slices.Clone(last)
	flipped[9*size+6] ^= 4
	for _, c := range []struct {
		name        string
		first, last []byte
		want        string
	}{
		{"nothing", first, last, ""},
		{"an empty segment", nil, last, "30 [{0 29}] false"},
		{"holes", without(first, 4), without(last, 2), "6 [{12 14} {36 38}] false"},
		{"a gap across segments", without(first, 9), without(last, 0), "6 [{27 32}] false"},
		{"a later segment confirms", without(first, 8), last, "3 [{24 26}] false"},
		{"the last batch's offset", first, flipped, "1024 [{57 1080}] true"},
		{"the same before a roll", without(first, 8), nil, "3 [{24 26}] true"},
	} {
		if got := missing(t, logDir(t, c.first, c.last, 0)); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDeletedSegmentIsMissing(t *testing.T) {
	dir := filepath.Join(logDir(t, segment(0, 2), segment(60, 2), 0), "orders-0")
	err := os.Rename(filepath.Join(dir, "00000000000000000030.log"),
		filepath.Join(dir, "00000000000000000060.log"))
	if got := missing(t, dir); err != nil || got != "30 [{30 59}] false" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestCompactedAndDeletedOffsetsAreNotMissing(t *testing.T) {
	for _, c := range []struct{ checkpoint, entry, want string }{
		{"cleaner-offset-checkpoint", "orders 0 30", ""},
		{"cleaner-offset-checkpoint", "orders 1 30", "30 [{0 29}] false"},
		{"log-start-offset-checkpoint", "orders 0 30", ""},
		{"log-start-offset-checkpoint", "orders 0 20", "10 [{20 29}] false"},
	} {
		dir := logDir(t, nil, segment(30, 2), 0)
		err := os.WriteFile(filepath.Join(dir, c.checkpoint), []byte("0\n1\n"+c.entry+"\n"), 0o644)
		if got := missing(t, dir); err != nil || got != c.want {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
	dir := logDir(t, nil, segment(30, 2), 0)
	err := os.Rename(filepath.Join(dir, "orders-0"), filepath.Join(dir, "__consumer_offsets-7"))
	if got := missing(t, dir); err != nil || got != "" {
		t.Errorf("__consumer_offsets: %q, %v", got, err)
	}
}

func TestCompressedMessageSetsLeaveNoGaps(t *testing.T) {
	var sets [6][]byte
	for i := range sets {
		all := make([]legacytest.Message, 5)
		for j := range all {
			all[j] = legacytest.Message{Offset: int64(5*i + j), Value: []byte("x")}
		}
		sets[i] = legacytest.Set{Magic: 1, Codec: record.Gzip}.Append(nil, all...)
	}
	if got := missing(t, logDir(t, slices.Concat(sets[:]...), segment(30, 2), 0)); got != "" {
		t.Errorf("missing: %s", got)
	}
	sets[1][7] ^= 16 // its offset 9 becomes 25
	got := check(t, logDir(t, slices.Concat(sets[:]...), segment(30, 2), 0))
	if len(got) != 1 {
		t.Errorf("corrupt: %+v, want one range", got)
	}
}
