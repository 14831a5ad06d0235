package storage

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/record/legacytest"
)

// put2017 is when the messages of oldLog were written; one comes each millisecond.
const put2017 = 1_500_000_000_000

// write makes a file with some content.
func (n *node) write(name string, content []byte) {
	n.t.Helper()
	n.must("write "+name, func(done func(error)) { rewriteFile(n.disk, name, content, done) })
}

// message is the one of oldLog at an offset.
func message(at int64) legacytest.Message {
	return legacytest.Message{Offset: at, Timestamp: put2017 + at, Key: fmt.Appendf(nil, "k%d", at%10), Value: fmt.Appendf(nil, "old %d", at)}
}

func messages(from, to int64) (all []legacytest.Message) {
	for at := from; at < to; at++ {
		all = append(all, message(at))
	}
	return all
}

// oldLog writes what a topic of 2016 has on its disk: messages of version 0 up to offset 40, of version 1 up to 100, plain and
// compressed, and batches of version 2 up to 110. It returns them, by file.
func (n *node) oldLog() map[int64][]byte {
	n.t.Helper()
	zero := legacytest.Set{Magic: 0}.Append(nil, messages(0, 10)...)
	for i, codec := range []record.Codec{record.Gzip, record.Snappy, record.Lz4} {
		zero = legacytest.Set{Magic: 0, Codec: codec}.Append(zero, messages(10+10*int64(i), 20+10*int64(i))...)
	}
	one := legacytest.Set{Magic: 1}.Append(nil, messages(40, 70)...)
	for i, codec := range []record.Codec{record.Gzip, record.Snappy, record.Lz4} {
		one = legacytest.Set{Magic: 1, Codec: codec}.Append(one, messages(70+10*int64(i), 80+10*int64(i))...)
	}
	b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: 100, LeaderEpoch: 3, ProducerID: -1})
	for at := int64(100); at < 110; at++ {
		m := message(at)
		b.Append(m.Timestamp, m.Key, m.Value)
	}
	files := map[int64][]byte{0: zero, 40: one, 100: b.Build()}
	n.must("mkdir", func(done func(error)) { n.disk.Mkdir("t-0", done) })
	for base, content := range files { // order: independent files
		n.write("t-0/"+fileName(base, logSuffix), content)
	}
	n.write("t-0/"+epochFile, marshalEpochs([]EpochEntry{{3, 100}}))
	return files
}

// openOld opens the log with an end that was synced.
func (n *node) openOld(clean bool, point int64) *Log {
	n.t.Helper()
	o := n.options(smallConfig())
	o.Clean, o.RecoveryPoint = clean, point
	return n.open(o)
}

// expectOld checks that a log has the messages of oldLog at these offsets, and was not cut.
func (n *node) expectOld(l *Log, offsets ...int64) {
	n.t.Helper()
	var got, want []string
	for _, r := range n.records(l) {
		got = append(got, r.String())
	}
	for _, at := range offsets {
		m := message(at)
		want = append(want, fmt.Sprintf("%d:%s=%s", at, m.Key, m.Value))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) || l.LogEndOffset() != offsets[len(offsets)-1]+1 {
		n.t.Fatalf("log that ends at %d has %d records, want %d up to %d:\n%v", l.LogEndOffset(), len(got), len(want), offsets[len(offsets)-1], got)
	}
	for _, e := range n.events {
		if e.Kind == event.RecordsSetAside || e.Kind == event.Recovered && e.Len > 0 {
			n.t.Fatalf("%v", e)
		}
	}
}

func upTo(end int64) (all []int64) {
	for at := range end {
		all = append(all, at)
	}
	return all
}

func TestALogOfOldFormatsOpensWhole(t *testing.T) {
	for _, how := range []struct {
		name  string
		clean bool
		point int64
		lost  string // a file that is not there
	}{
		{"closed properly", true, 110, ""},
		{"after a crash", false, 110, ""},
		{"after a crash before the first checkpoint", false, 0, ""},
		{"without epochs", true, 110, epochFile},
	} {
		t.Run(how.name, func(t *testing.T) {
			n := newNode(t, 1)
			n.oldLog()
			if how.lost != "" {
				n.must("remove", func(done func(error)) { n.disk.Remove("t-0/"+how.lost, done) })
			}
			l := n.openOld(how.clean, how.point)
			n.expectOld(l, upTo(110)...)
			if got := l.Epochs(); len(got) != 1 || got[0] != (EpochEntry{3, 100}) {
				t.Errorf("epochs %v", got)
			}
			n.must("close", l.Close)
			n.expectOld(n.openOld(true, 110), upTo(110)...)
		})
	}
}

func TestOldFormatsAreFoundByTheirTimestamps(t *testing.T) {
	n := newNode(t, 1)
	n.oldLog()
	l := n.openOld(true, 110)
	for _, c := range []struct{ at, want int64 }{{0, 40}, {55, 55}, {76, 76}, {95, 95}, {105, 105}, {200, -1}} {
		got := int64(-2)
		n.must("look up", func(done func(error)) {
			l.OffsetForTimestamp(put2017+c.at, l.LogEndOffset(), func(offset, _ int64, _ int32, err error) { got = offset; done(err) })
		})
		if got != c.want {
			t.Errorf("timestamp of offset %d: found %d, want %d", c.at, got, c.want)
		}
	}
}

func TestAFollowerCopiesOldFormatsToTheByte(t *testing.T) {
	leader, follower := newNode(t, 1), newNode(t, 2)
	files := leader.oldLog()
	l, f := leader.openOld(true, 110), follower.openOld(true, 0)
	l.SetHighWatermark(110)
	for f.LogEndOffset() < l.LogEndOffset() {
		b, err := leader.read(l, ReadRequest{Offset: f.LogEndOffset(), MaxBytes: 700, UpTo: math.MaxInt64, MinOneBatch: true})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := follower.follow(f, split(t, b)...); err != nil {
			t.Fatalf("at %d: %v", f.LogEndOffset(), err)
		}
	}
	follower.expectOld(f, upTo(110)...)
	var got []byte
	for _, b := range follower.content(f) {
		got = append(got, b...)
	}
	if want := bytes.Join([][]byte{files[0], files[40], files[100]}, nil); !bytes.Equal(got, want) {
		t.Errorf("%d bytes differ from the leader's %d", len(got), len(want))
	}
}

func TestCompactionKeepsTheLastOfAnOldFormatsKeys(t *testing.T) {
	n := newNode(t, 1)
	n.oldLog()
	o := n.options(compactConfig())
	o.Clean = true
	l := n.open(o)
	n.append(l, keyed(record.BatchOptions{ProducerID: -1}, n.loop.UnixMilli(), put("new", "1")), 3)
	l.SetHighWatermark(111)
	n.roll(l)
	n.clean(l)
	if l.rewriter.isUncleanable || l.cleaned != 111 {
		t.Fatalf("cleaned up to %d", l.cleaned)
	}
	got := n.records(l)
	for i, r := range got[:10] {
		if m := message(100 + int64(i)); r.offset != m.Offset || r.value != string(m.Value) {
			t.Errorf("record %d is %v", i, r)
		}
	}
	if len(got) != 11 || l.LogEndOffset() != 111 {
		t.Errorf("%d records, log ends at %d", len(got), l.LogEndOffset())
	}
}

// What compaction makes of old messages has no epoch either, and is no reason to read the whole log at each start.
func TestAStartTrustsALogWhoseOldMessagesWereCompacted(t *testing.T) {
	n := newNode(t, 1)
	n.oldLog()
	n.must("remove", func(done func(error)) { n.disk.Remove("t-0/"+fileName(40, logSuffix), done) })
	n.write("t-0/"+fileName(0, logSuffix), batch(0, -1, 10, 5, put2017))
	n.write("t-0/"+fileName(110, snapshotSuffix), marshalSnapshot(nil))
	l := n.openOld(true, 110)
	if got := l.Epochs(); !l.settled || len(got) != 1 || got[0] != (EpochEntry{3, 100}) {
		t.Errorf("recovered: %t; epochs %v", !l.settled, got)
	}
}

// TestGapsBetweenSegmentsAreNoDamage: Kafka's compaction leaves them, and its recovery point may be older.
func TestGapsBetweenSegmentsAreNoDamage(t *testing.T) {
	for _, point := range []int64{0, 40, 110} {
		n := newNode(t, 1)
		n.oldLog()
		n.must("remove", func(done func(error)) { n.disk.Remove("t-0/"+fileName(40, logSuffix), done) })
		n.write("t-0/"+fileName(100, snapshotSuffix), marshalSnapshot(nil))
		l := n.openOld(false, point)
		n.expectOld(l, append(upTo(40), 100, 101, 102, 103, 104, 105, 106, 107, 108, 109)...)
	}
}

func (n *node) list(dir string) string {
	n.t.Helper()
	var all []string
	n.must("list", func(done func(error)) {
		n.disk.List(dir, func(names []string, err error) { all = names; done(err) })
	})
	return strings.Join(all, " ")
}

// aside returns the event that tells of what was set aside, if there is just one.
func (n *node) aside() (found event.Event) {
	n.t.Helper()
	for _, e := range n.events {
		if e.Kind == event.RecordsSetAside {
			if found.Kind != 0 {
				n.t.Fatalf("%v, and %v", found, e)
			}
			found = e
		}
	}
	return found
}

func TestWhatRecoveryCutsOffIsKept(t *testing.T) {
	n := newNode(t, 1)
	files := n.oldLog()
	second, _, _ := record.Parse(files[40])
	clear(files[40][len(second):sectorSize]) // a write that a power loss has taken
	n.write("t-0/"+fileName(40, logSuffix), files[40])
	l := n.openOld(false, 0)
	if l.LogEndOffset() != 41 {
		t.Fatalf("log ends at %d", l.LogEndOffset())
	}
	if e := n.aside(); e.Offset != 41 || e.Len != 57 || !strings.Contains(e.Note, "00000000000000000040.log is corrupt at byte") || !strings.HasSuffix(e.Note, "t-0/damaged-1") {
		t.Errorf("%v", e)
	}
	want := "00000000000000000041.damaged 00000000000000000053.log 00000000000000000100.log"
	if got := n.list("t-0/damaged-1"); got != want {
		t.Errorf("set aside %s, want %s", got, want)
	}
	var kept []byte
	for _, name := range strings.Fields(want) {
		n.must("read", func(done func(error)) {
			ReadFile(n.disk, "t-0/damaged-1/"+name, func(b []byte, err error) { kept = append(kept, b...); done(err) })
		})
	}
	if cut := append(files[40][len(second):], files[100]...); !bytes.Equal(kept, cut) {
		t.Errorf("%d bytes kept of %d", len(kept), len(cut))
	}
	n.put(l, put("a", "b"))
	n.must("close", l.Close)
	n.events = nil
	if l = n.openOld(true, 0); l.LogEndOffset() != 42 || n.aside().Kind != 0 {
		t.Errorf("log ends at %d; %v", l.LogEndOffset(), n.aside())
	}
	n.write("t-0/"+fileName(40, logSuffix), files[40][len(second):3*len(second)])
	n.loop.Kill()
	n.disk.Kill()
	if l = n.openOld(false, 40); l.LogEndOffset() != 40 || !strings.HasSuffix(n.aside().Note, "damaged-2") {
		t.Errorf("log ends at %d; %v", l.LogEndOffset(), n.aside())
	}
}

func TestNothingIsKeptOfATornTail(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(smallConfig()))
	for range 3 {
		n.append(l, batch(0, 0, 1, 300, 1), 0)
	}
	n.loop.Kill()
	n.disk.Kill()
	n.loseSector("t-0/"+fileName(0, logSuffix), l.Size()-3)
	if l = n.openOld(false, 0); l.LogEndOffset() != 2 || n.aside().Kind != 0 || strings.Contains(n.list("t-0"), "damaged") {
		t.Errorf("log ends at %d; %v; %s", l.LogEndOffset(), n.aside(), n.list("t-0"))
	}
}

func TestBatchesOfANewerVersionAreKept(t *testing.T) {
	n := newNode(t, 1)
	files := n.oldLog()
	newer := bytes.Clone(files[100])
	newer[16] = 3
	n.write("t-0/"+fileName(100, logSuffix), newer)
	l := n.openOld(true, 110)
	if e := n.aside(); l.LogEndOffset() != 100 || !strings.Contains(e.Note, "format version 3") {
		t.Fatalf("log ends at %d; %v", l.LogEndOffset(), e)
	}
	if got := n.list("t-0/damaged-1"); got != "00000000000000000100.damaged" {
		t.Errorf("set aside %s", got)
	}
}

// TestAWrongLogStartCostsNoRecord: the checkpoint of a log that was closed properly names an offset that it never had.
func TestAWrongLogStartCostsNoRecord(t *testing.T) {
	n := newNode(t, 1)
	n.oldLog()
	o := n.options(smallConfig())
	o.Clean, o.RecoveryPoint, o.LogStartOffset = true, 110, 900
	l := n.open(o)
	if e := n.aside(); l.LogEndOffset() != 900 || e.Len != 110 || !strings.Contains(e.Note, "ends at offset 110") {
		t.Fatalf("log ends at %d; %v", l.LogEndOffset(), e)
	}
	if got := n.list("t-0/damaged-1"); strings.Count(got, logSuffix) != 3 {
		t.Errorf("set aside %s", got)
	}
}

// TestHalfASplitIsUndone: Kafka splits a segment whose offsets are too far apart, and was stopped when one part had its name.
func TestHalfASplitIsUndone(t *testing.T) {
	n := newNode(t, 1)
	files := n.oldLog()
	first, rest, _ := record.Parse(files[0])
	n.write("t-0/"+fileName(0, logSuffix+cleanedSuffix), first)
	n.write("t-0/"+fileName(1, logSuffix+swapSuffix), rest[:100])
	n.expectOld(n.openOld(true, 110), upTo(110)...)
	if got := n.list("t-0"); strings.Contains(got, swapSuffix) || strings.Contains(got, cleanedSuffix) {
		t.Errorf("left behind: %s", got)
	}
}
