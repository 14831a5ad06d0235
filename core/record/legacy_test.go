package record_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"testing"

	. "github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/record/legacytest"
	"pgregory.net/rapid"
)

// writtenByKafka are the records of fromKafka as Apache Kafka 4.4's MemoryRecordsBuilder writes them in the old versions.
var writtenByKafka = []struct {
	magic         int8
	codec         Codec
	logAppendTime bool
	hex           string
}{
	{0, None, false, "00000000000000320000001400ace3eb0000000000016b00000005666972737400000000000000330000003c7598b7480000" +
		"ffffffff0000002e612076616c75652074686174206973206c6f6e6765722c206c6f6e6765722c206c6f6e6765722c206c6f" +
		"6e67657200000000000000350000000f908204f60000000000016bffffffff"},
	{0, Gzip, false, "000000000000003500000071bd127de10001ffffffff000000631f8b08000000000000ff636000032320166158f3f83598c7" +
		"980d2458d3328b8a4b20d20cc6406c533a63bb0703c37f2000f2f41215ca12734a53154a32124b14328b1572f2f3d2538b74" +
		"70d050734c81987f4213cb37a83d20c3004bc2336f83000000"},
	{0, Snappy, false, "00000000000000350000008dbc1c016b0002ffffffff0000007f82534e415050590000000001000000010000006b83010000" +
		"090124320000001400ace3eb00010128016b000000056669727374010fb0000000330000003c7598b7480000ffffffff0000" +
		"002e612076616c75652074686174206973206c6f6e6765722c5a0800000009014c350000000f908204f60000000000016bff" +
		"ffffff"},
	{0, Lz4, false, "00000000000000350000008694cd3a980003ffffffff0000007804224d1860401a690000001200010091320000001400ace3" +
		"eb0f00b1016b0000000566697273741000ff1d0000330000003c7598b7480000ffffffff0000002e612076616c7565207468" +
		"6174206973206c6f6e6765722c08000412000100f005350000000f908204f60000000000016bffffffff00000000"},
	{1, None, false, "00000000000000320000001c9f5eb8b601000000015d3ef79800000000016b00000005666972737400000000000000330000" +
		"00446c6a096801000000015d3ef79802ffffffff0000002e612076616c75652074686174206973206c6f6e6765722c206c6f" +
		"6e6765722c206c6f6e6765722c206c6f6e6765720000000000000035000000179e79012801000000015d3ef7980100000001" +
		"6bffffffff"},
	{1, None, true, "00000000000000320000001c21a9bb0501080000015d3ef7bf0f000000016b00000005666972737400000000000000330000" +
		"0044b1a8b99d01080000015d3ef7bf0fffffffff0000002e612076616c75652074686174206973206c6f6e6765722c206c6f" +
		"6e6765722c206c6f6e6765722c206c6f6e676572000000000000003500000017384605c301080000015d3ef7bf0f00000001" +
		"6bffffffff"},
	{1, Gzip, false, "0000000000000035000000818089f6f101010000015d3ef79802ffffffff0000006b1f8b08000000000000ff6360800399f9" +
		"713bb63102198cb176df67804418b381046b5a66517109540d48da25278b3303ae8ee93f1000397a890a658939a5a90a2519" +
		"89250a99c50a39f979e9a9453a3868a879cc402c3eaf9251036e1e98910d321400f7d894f49b000000"},
	{1, Gzip, true, "0000000000000035000000818739654801090000015d3ef7bf0fffffffff0000006b1f8b08000000000000ff6360800319c5" +
		"95bb59193918181863edbeefe7078a30660309d6b4cca2e212a81a462076d9b862e75c84baff400014d54b54284bcc294d55" +
		"28c9482c51c82c56c8c9cf4b4f2dd2c14143cd630662710b37d6c368f6820c050017b9cd5a9b000000"},
	{1, Snappy, false, "00000000000000350000009f6f46dae401020000015d3ef79802ffffffff0000008982534e41505059000000000100000001" +
		"000000759b0100001901341c9f5eb8b601000000015d3ef798011828016b000000056669727374010f08000000011f10446c" +
		"6a0968010905287c02ffffffff0000002e612076616c75652074686174206973206c6f6e6765722c5a0800014d2c00000003" +
		"000000179e79012815502401000000016bffffffff"},
	{1, Snappy, true, "000000000000003500000096d068ec46010a0000015d3ef7bf0fffffffff0000008082534e41505059000000000100000001" +
		"0000006c9b0100001901701c21a9bb0501080000015d3ef7bf0f000000016b0000000566697273740d27200100000044b1a8" +
		"b99d192878ffffffff0000002e612076616c75652074686174206973206c6f6e6765722c5a08000000090124030000001738" +
		"4605c3013678000cffffffff"},
	{1, Lz4, false, "000000000000003500000096a9440b1401030000015d3ef79802ffffffff0000008004224d186040827100000016000100e0" +
		"1c9f5eb8b601000000015d3ef7981800b0016b0000000566697273740f00001b0085000000446c6a09682800ff1102ffffff" +
		"ff0000002e612076616c75652074686174206973206c6f6e6765722c080004120001009503000000179e7901285000a00100" +
		"0000016bffffffff00000000"},
	{1, Lz4, true, "000000000000003500000094a37bfb61010b0000015d3ef7bf0fffffffff0000007e04224d186040826f00000016000100f3" +
		"0e1c21a9bb0501080000015d3ef7bf0f000000016b0000000566697273742700960100000044b1a8b99d2800ff10ffffffff" +
		"0000002e612076616c75652074686174206973206c6f6e6765722c08000412000100960300000017384605c3500090000000" +
		"016bffffffff00000000"},
}

const appendTime = 1500000009999

var fromKafka = []legacytest.Message{
	{Offset: 50, Timestamp: 1500000000000, Key: []byte("k"), Value: []byte("first")},
	{Offset: 51, Timestamp: 1500000000002, Value: []byte("a value that is longer, longer, longer, longer")},
	{Offset: 53, Timestamp: 1500000000001, Key: []byte("k")},
}

// messages reads all records of b as what they were written from.
func messages(t interface{ Fatalf(string, ...any) }, b []byte) (all []legacytest.Message) {
	for len(b) > 0 {
		batch, rest, err := Parse(b)
		if err != nil || !batch.CheckCRC() {
			t.Fatalf("%x: %v", b, err)
		}
		err = batch.Each(nil, func(r Record) error {
			m := legacytest.Message{Offset: batch.BaseOffset() + int64(r.OffsetDelta), Timestamp: batch.BaseTimestamp() + r.TimestampDelta,
				Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value)}
			if batch.IsLogAppendTime() {
				m.Timestamp = batch.MaxTimestamp()
			}
			all = append(all, m)
			return nil
		})
		if err != nil {
			t.Fatalf("batch at %d: %v", batch.BaseOffset(), err)
		}
		b = rest
	}
	return all
}

// asStored is what messages look like once a set has them.
func asStored(s legacytest.Set, all []legacytest.Message) []legacytest.Message {
	all = slices.Clone(all)
	for i := range all {
		if s.Magic == 0 {
			all[i].Timestamp = -1
		}
	}
	return all
}

func TestMessageSetsOfKafkaAreRead(t *testing.T) {
	for _, w := range writtenByKafka {
		name := fmt.Sprintf("version %d, %s, log append time %t", w.magic, w.codec, w.logAppendTime)
		b, err := hex.DecodeString(w.hex)
		if err != nil {
			t.Fatal(err)
		}
		want := asStored(legacytest.Set{Magic: w.magic}, fromKafka)
		for i := range want {
			if w.logAppendTime {
				want[i].Timestamp = appendTime
			}
		}
		if got := messages(t, b); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s:\n%v, want\n%v", name, got, want)
		}
		if w.codec == None && !w.logAppendTime {
			if own := (legacytest.Set{Magic: w.magic}).Append(nil, fromKafka...); !bytes.Equal(own, b) {
				t.Errorf("%s: legacytest writes\n%x, Kafka\n%x", name, own, b)
			}
		}
	}
}

// drawSet draws messages as a log has them, compacted perhaps, and how they are written.
func drawSet(t *rapid.T) (legacytest.Set, []legacytest.Message) {
	s := legacytest.Set{
		Magic: rapid.Int8Range(0, 1).Draw(t, "magic"), Codec: rapid.SampledFrom([]Codec{None, Gzip, Snappy, Lz4}).Draw(t, "codec"),
	}
	at := rapid.Int64Range(0, 1<<40).Draw(t, "offset")
	var all []legacytest.Message
	for range rapid.IntRange(1, 10).Draw(t, "messages") {
		field := rapid.SliceOfN(rapid.Byte(), 0, 50)
		m := legacytest.Message{Offset: at, Timestamp: rapid.Int64Range(0, 1<<50).Draw(t, "timestamp"), Key: field.Draw(t, "key"), Value: field.Draw(t, "value")}
		if rapid.Bool().Draw(t, "tombstone") {
			m.Value = nil
		}
		all = append(all, m)
		at += rapid.Int64Range(1, 3).Draw(t, "gap")
	}
	return s, all
}

func TestMessageSetsTellTheirRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, all := drawSet(t)
		b := s.Append(nil, all...)
		if got, want := messages(t, b), asStored(s, all); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("%v, want %v", got, want)
		}
		last, _, _ := Parse(b)
		for _, rest, _ := Parse(b); len(rest) > 0; {
			last, rest, _ = Parse(rest)
		}
		if last.NextOffset() != all[len(all)-1].Offset+1 || last.LeaderEpoch() != -1 || last.ProducerID() != NoProducerID {
			t.Fatalf("%+v of %v", last.Header(), all)
		}
	})
}

func TestCompactionMakesMessageSetsBatchesOfVersion2(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, all := drawSet(t)
		keep := rapid.SliceOfN(rapid.Bool(), len(all), len(all)).Draw(t, "keep")
		var want []legacytest.Message
		var out []byte
		i, end := 0, int64(0)
		for b := s.Append(nil, all...); len(b) > 0; {
			batch, rest, _ := Parse(b)
			var sieve Sieve
			kept, tombstones, err := sieve.Sift(batch, func(Record) bool { i++; return keep[i-1] })
			if err != nil {
				t.Fatal(err)
			}
			horizon := int64(NoDeleteHorizon)
			if tombstones {
				horizon = 1 << 51
			}
			if kept > 0 {
				out = sieve.AppendKept(out, batch, horizon)
			} else {
				out = AppendEmpty(out, batch)
			}
			b, end = rest, batch.NextOffset()
		}
		for i, m := range asStored(s, all) {
			if keep[i] {
				want = append(want, m)
			}
		}
		if got := messages(t, out); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("%v, want %v", got, want)
		}
		for rest := out; len(rest) > 0; {
			var b Batch
			if b, rest, _ = Parse(rest); b.IsLegacy() || len(rest) == 0 && b.NextOffset() != end || b.LeaderEpoch() != -1 || b.ProducerID() != -1 {
				t.Fatalf("%+v ends a set that ended at %d", b.Header(), end)
			}
		}
	})
}

// TestMessageSetsThatLieAreRefused: no size that a set claims is believed, and what it holds must be what it may.
func TestMessageSetsThatLieAreRefused(t *testing.T) {
	one := legacytest.Message{Offset: 7, Timestamp: 5, Key: []byte("key"), Value: []byte("value")}
	two := legacytest.Message{Offset: 8, Timestamp: 6, Key: []byte("key"), Value: []byte("other")}
	plain, gzipped := legacytest.Set{Magic: 1}, legacytest.Set{Magic: 1, Codec: Gzip}
	wrap := func(codec Codec, value []byte, offset int64) []byte {
		b := plain.Append(nil, legacytest.Message{Offset: offset, Value: value})
		b[17] |= byte(codec)
		return b
	}
	const keySize = 26
	for name, b := range map[string][]byte{ // order: independent cases
		"a key of 2 GiB":           sized(plain.Append(nil, one), keySize, math.MaxInt32),
		"a key of -2 bytes":        sized(plain.Append(nil, one), keySize, -2),
		"a value beyond the end":   sized(plain.Append(nil, one), keySize+4+3, 6),
		"a set without a value":    wrap(Gzip, nil, 7),
		"a set of nothing":         wrap(Gzip, Gzip.Compress(nil, nil), 7),
		"a set of half a message":  wrap(Gzip, Gzip.Compress(nil, plain.Append(nil, one)[:20]), 7),
		"a set of sets":            wrap(Gzip, Gzip.Compress(nil, gzipped.Append(nil, one)), 7),
		"offsets that fall":        wrap(Gzip, Gzip.Compress(nil, plain.Append(nil, two, one)), 8),
		"offsets beyond the set's": wrap(Gzip, Gzip.Compress(nil, plain.Append(nil, two)), 7),
		"a codec of later days":    wrap(Zstd, Zstd.Compress(nil, plain.Append(nil, one)), 7),
		"no codec at all":          wrap(7, plain.Append(nil, one), 7),
		"lz4 of one byte":          wrap(Lz4, []byte{4}, 7),
	} {
		batch, _, err := Parse(b)
		if err != nil {
			t.Errorf("%s: not parsed: %v", name, err)
			continue
		}
		if err := batch.Each(nil, func(Record) error { return nil }); err == nil {
			t.Errorf("%s is taken for good", name)
		}
	}
}

func sized(b []byte, at int, size int32) []byte {
	binary.BigEndian.PutUint32(b[at:], uint32(size))
	return b
}

// FuzzMessageSets: whatever the bytes are, they are refused or read without more memory than they make up for.
func FuzzMessageSets(f *testing.F) {
	for _, w := range writtenByKafka {
		b, _ := hex.DecodeString(w.hex)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for {
			if h, err := ParseHeader(b); err == nil && h.NextOffset() != h.LastOffset()+1 {
				t.Fatalf("%+v", h)
			}
			batch, rest, err := Parse(b)
			if err != nil {
				return
			}
			var sieve Sieve
			last := int64(math.MinInt64)
			kept, _, err := sieve.Sift(batch, func(r Record) bool {
				at := batch.BaseOffset() + int64(r.OffsetDelta)
				if batch.IsLegacy() && (at <= last || at > batch.LastOffset()) {
					t.Fatalf("offset %d after %d in a set that ends at %d", at, last, batch.LastOffset())
				}
				last = at
				return r.Key != nil
			})
			if err == nil && kept > 0 && batch.IsLegacy() {
				made, more, err := Parse(sieve.AppendKept(nil, batch, NoDeleteHorizon))
				if err != nil || len(more) > 0 || !made.CheckCRC() || made.NextOffset() != batch.NextOffset() || int(made.Count()) != kept {
					t.Fatalf("%d records became %+v, %v", kept, made, err)
				}
			}
			b = rest
		}
	})
}

func TestCompactionDropsTheBytesAfterALargeMessagesValue(t *testing.T) {
	const unused, posAttributes = 300 << 10, 17
	set := legacytest.Set{Magic: 1}
	for _, value := range [][]byte{nil, {}, bytes.Repeat([]byte("v"), 300<<10)} {
		plain := set.Append(nil, legacytest.Message{Key: []byte("k"), Value: value})
		plain = sized(append(plain, make([]byte, unused)...), 8, int32(len(plain)+unused-12))
		packed := set.Append(nil, legacytest.Message{Value: Gzip.Compress(nil, plain)})
		packed[posAttributes] = byte(Gzip)
		for _, b := range []Batch{plain, packed} {
			var s Sieve
			if _, _, err := s.Skim(b, 10, func(Record) bool { return true }); err != nil {
				t.Fatal(err)
			}
			out, err := s.Rewrite(nil, b, NoDeleteHorizon)
			if err != nil {
				t.Fatalf("%v, a value of %d bytes: %v", b.Codec(), len(value), err)
			}
			got := messages(t, out)[0].Value
			if !bytes.Equal(got, value) || (got == nil) != (value == nil) {
				t.Errorf("%v: a value of %d bytes has changed", b.Codec(), len(value))
			}
		}
	}
}
