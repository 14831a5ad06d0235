package remotelog

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kbin"
)

func layouts() []Layout { return []Layout{LocalLayout(), AivenLayout("p/", 0)} }

func TestLocalLayoutIsLocalTieredStorages(t *testing.T) {
	x := sampleIndexes(t)
	sizes := []int{len(x.Offsets), len(x.Times), len(x.Producers), len(x.Epochs), len(x.Transactions)}
	if want := []int{160, 240, 148, 14, 34}; !slices.Equal(sizes, want) {
		t.Errorf("the indexes have %v bytes, want %v", sizes, want)
	}
	got := store{}.put(LocalLayout().Uploads(sample(), x))
	if want := storeOf(t, "local.txt"); !maps.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("the uploads are %x, Kafka wrote %x", got, want)
	}
	const log = "kafka-tiered-storage/tiered-0-2-0-mufcCsiJRT2VwNim57ckkw/" +
		"00000000000000000402-buJsc9SlRhecwmLqOZpyJA.log"
	if got := LocalLayout().LogKey(sample()); got != log {
		t.Errorf("the log's key is %s, want %s", got, log)
	}
}

func TestAivenLayoutWritesThePluginsBytes(t *testing.T) {
	plugin := storeOf(t, "aiven.txt")
	uploads := AivenLayout("old/", 262144).Uploads(sample(), sampleIndexes(t))
	if len(uploads) != 2 || !strings.HasSuffix(uploads[1].Key, manifestSuffix) {
		t.Fatalf("the uploads are %q, want the indexes and then the manifest", uploads)
	}
	for _, u := range uploads {
		if !bytes.Equal(u.Bytes, plugin[u.Key]) {
			t.Errorf("%s is %q, the plugin wrote %q", u.Key, u.Bytes, plugin[u.Key])
		}
	}
}

func TestAivenLayoutFindsASegmentUnderItsRecordedPrefix(t *testing.T) {
	plugin, l, s := storeOf(t, "aiven.txt"), AivenLayout("new/", 0), sample()
	if _, err := plugin.read(t, l, s); !errors.Is(err, errMissing) {
		t.Fatalf("without custom metadata: got %v, want a missing object", err)
	}
	finished, err := ParseRecord(plugin["finished"])
	if err != nil {
		t.Fatal(err)
	}
	s.Custom, s.Partition.Topic = finished.Segment.Custom, "not-in-the-recorded-key"
	x, err := plugin.read(t, l, s)
	if err != nil || !reflect.DeepEqual(&x, sampleIndexes(t)) || CheckIndexes(s, &x) != nil {
		t.Errorf("got %x, %v", x, err)
	}
	for _, key := range append(l.Keys(s), l.LogKey(s)) {
		if !strings.HasPrefix(key, "old/tiered-0-2-") {
			t.Errorf("%s is not the recorded key", key)
		}
	}
}

func TestRecordedKeyCannotLeaveTheStoreOrNameAnotherSegment(t *testing.T) {
	l, own := AivenLayout("p/", 0), stem(402, sample().ID)
	for value, tag := range map[string]uint32{
		"../": objectPrefixTag, "a/../../": objectPrefixTag, `..\`: objectPrefixTag,
		"a\x00": objectPrefixTag, "../../" + own: objectKeyTag,
		"t/0/" + stem(402, [16]byte{1}): objectKeyTag,
	} {
		s := sample()
		s.Custom = appendOneTag(nil, tag, kbin.AppendCompactString(nil, value))
		if got, want := l.LogKey(s), l.LogKey(sample()); got != want {
			t.Errorf("%q leads to %q, want %q", value, got, want)
		}
	}
}

func TestKeyPrefixesThatPeopleWriteAreAccepted(t *testing.T) {
	for _, prefix := range []string{"", "prod/", "prod-", "a/b.c/..d/", "über uns/", "a/."} {
		if err := CheckKeyPrefix(prefix); err != nil {
			t.Errorf("%q: %v", prefix, err)
		}
	}
}

func TestMissingObjectIsAnError(t *testing.T) {
	for _, l := range layouts() {
		uploads := l.Uploads(sample(), sampleIndexes(t))
		for _, lost := range uploads {
			objects := store{}.put(uploads)
			delete(objects, lost.Key)
			if _, err := objects.read(t, l, sample()); !errors.Is(err, errMissing) {
				t.Errorf("without %s: got %v", lost.Key, err)
			}
		}
	}
}

func TestSegmentWithoutAbortsHasNoTransactionIndex(t *testing.T) {
	s, x := sample(), sampleIndexes(t)
	x.Transactions = nil
	s.NoTxnIndex, s.Custom = true, Checksums(x)
	for _, l := range layouts() {
		objects := store{}.put(l.Uploads(s, x))
		got, err := objects.read(t, l, s)
		if err != nil || !reflect.DeepEqual(&got, x) || CheckIndexes(s, &got) != nil {
			t.Errorf("%T: got %x, %v", l, got, err)
		}
		for key, content := range objects {
			if strings.HasSuffix(key, ".txnindex") || strings.HasSuffix(key, manifestSuffix) &&
				!bytes.Contains(content, []byte(`"transaction":null}`)) {
				t.Errorf("%s is %q", key, content)
			}
		}
	}
}

func TestChecksumsDetectAChangeOfEachIndex(t *testing.T) {
	s := sample()
	s.Custom = Checksums(sampleIndexes(t))
	if err := CheckIndexes(s, sampleIndexes(t)); err != nil || len(s.Custom) > 128 {
		t.Fatalf("%d bytes of custom metadata: %v", len(s.Custom), err)
	}
	for i := range indexCount {
		x := sampleIndexes(t)
		f := x.files()[i]
		(*f.content)[3] ^= 1
		err := CheckIndexes(s, x)
		if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), f.name) {
			t.Errorf("a changed %s: got %v", f.name, err)
		}
	}
	s.NoTxnIndex = true
	if err := CheckIndexes(s, sampleIndexes(t)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a transaction index that the metadata denies: got %v", err)
	}
}

// Stored segments have these bytes, so the encoding must not change.
func TestChecksumsHaveAFixedEncoding(t *testing.T) {
	got := Checksums(&Indexes{Times: []byte("123456789")})
	want := unhex(t, "01d3980114"+"00000000e3069283000000000000000000000000")
	if !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

func TestForeignCustomMetadataPasses(t *testing.T) {
	for _, custom := range [][]byte{nil, {}, {0}, []byte(`{"bucket":"b"}`), {255, 255, 255}} {
		s := sample()
		s.Custom = custom
		if err := CheckIndexes(s, sampleIndexes(t)); err != nil {
			t.Errorf("%q: %v", custom, err)
		}
	}
}

func TestWrongManifestIsRejectedWithTheCause(t *testing.T) {
	l := AivenLayout("old/", 0)
	key := l.Keys(sample())[2]
	plain, compressed := string(storeOf(t, "aiven.txt")[key]), storeOf(t, "aiven.txt")["compressed"]
	for _, c := range []struct {
		old, new string
		want     error
		names    string
	}{
		{plain, string(compressed), ErrUnsupported, "compression"},
		{`false,`, `false,"encryption":{"aad":"AA=="},`, ErrUnsupported, "encryption"},
		{`"fixed"`, `"variable"`, ErrUnsupported, `"variable"`},
		{`"1","chunkIndex":`, `"2","chunkIndex":[],"old":`, ErrUnsupported, `version "2"`},
		{plain, plain[:100], ErrCorrupt, "not valid"},
		{plain, "null", ErrCorrupt, "lacks version"},
		{":1012548", ":1012547", ErrCorrupt, "1012547"},
		{":226116", ":226144", ErrCorrupt, "226144"},
		{`"originalChunkSize":262144`, `"originalChunkSize":0`, ErrCorrupt, "chunks of 0"},
		{`"leaderEpoch"`, `"other"`, ErrCorrupt, "lacks the leader epoch"},
		{`"size":34`, `"size":35`, ErrCorrupt, "transaction index"},
		{`"size":34`, `"size":-1`, ErrCorrupt, "not valid"},
		{`"position":160`, `"position":0`, ErrCorrupt, "time index"},
		{`{"position":562,"size":34}`, "null", ErrCorrupt, "lists 562"},
	} {
		objects := storeOf(t, "aiven.txt")
		objects[key] = []byte(strings.Replace(plain, c.old, c.new, 1))
		_, err := objects.read(t, l, sample())
		if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.names) {
			t.Errorf("%.60s: got %v, want %v with %q", c.new, err, c.want, c.names)
		}
	}
}

func TestLastChunkIsNeverEmpty(t *testing.T) {
	for size, want := range map[int32]int32{1: 1, 9: 9, 10: 10, 11: 1, 20: 10} {
		if got := finalChunkSize(size, 10); got != want {
			t.Errorf("%d bytes end in a chunk of %d, want %d", size, got, want)
		}
	}
}

func TestOtherNamesAreNoSegments(t *testing.T) {
	good := stem(402, sample().ID)
	for _, l := range layouts() {
		for _, name := range []string{
			"", good, good + ".log.tmp", good + ".log/x", "x" + good + ".log", "+" + good[1:] + ".log",
			"9" + good[1:] + ".log", good[:stemLength-1] + "!.log",
			strings.Replace(good, "-", "_", 1) + ".log",
		} {
			if _, _, ok := l.ParseKey("d/" + name); ok {
				t.Errorf("%T accepts %q", l, name)
			}
		}
	}
}

// FuzzKeys checks that any topic name gives clean keys below the prefix of only its partition.
func FuzzKeys(f *testing.F) {
	long := strings.Repeat("x", 249)
	for _, topic := range []string{"t", "..", "../../x", "/", `a\b"`, "\x00\xff", long} {
		f.Add(topic, uint32(1), uint64(7))
	}
	f.Fuzz(func(t *testing.T, topic string, index uint32, offset uint64) {
		s := sample()
		s.Partition.Topic, s.Partition.Index, s.Start = topic, int32(index>>8), int64(offset>>1)
		other := s.Partition
		other.Index = other.Index*10 + 1
		for _, l := range layouts() {
			for _, key := range l.Keys(s) {
				start, id, ok := l.ParseKey(key)
				if !ok || start != s.Start || id != s.ID || !fs.ValidPath(key) ||
					CheckKeyPrefix(key) != nil || !strings.HasPrefix(key, l.Prefix(s.Partition)) ||
					strings.HasPrefix(key, l.Prefix(other)) {
					t.Errorf("%q parses as %d, %x, %t", key, start, id, ok)
				}
			}
		}
		if path := strings.Split(LocalLayout().LogKey(s), "/"); len(path) != 3 || len(path[1]) > 255 {
			t.Errorf("the log's path is %q", path)
		}
	})
}

// FuzzAivenObjects checks that the indexes of an accepted manifest are exactly the object's bytes.
func FuzzAivenObjects(f *testing.F) {
	l, plugin := AivenLayout("old/", 0), storeOf(f, "aiven.txt")
	keys := l.Keys(sample())
	finished, _ := ParseRecord(plugin["finished"])
	f.Add(plugin[keys[1]], plugin[keys[2]], finished.Segment.Custom)
	f.Add(plugin[keys[1]], plugin["compressed"], Checksums(sampleIndexes(f)))
	f.Fuzz(func(t *testing.T, joined, manifest, custom []byte) {
		s := sample()
		s.Custom = custom
		keys := l.Keys(s)
		if _, id, _ := l.ParseKey(keys[0]); id != s.ID || CheckKeyPrefix(keys[0]) != nil {
			t.Errorf("custom metadata %q leads to %q", custom, keys[0])
		}
		x, err := store{keys[1]: joined, keys[2]: manifest}.read(t, l, s)
		if err == nil && !bytes.Equal(l.Uploads(s, &x)[0].Bytes, joined) {
			t.Errorf("%x is split into %x", joined, x)
		}
		if err == nil {
			err = CheckIndexes(s, &x)
		}
		if err != nil && !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrUnsupported) {
			t.Errorf("the error %v has no class", err)
		}
	})
}
