package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kerr"
	"pgregory.net/rapid"
)

// leastMemory is the workspace of a node with the smallest budget.
const leastMemory = 5 << 20

func useMemory(t *testing.T, bytes int64) {
	before := shared
	shared = newWorkspace(bytes)
	t.Cleanup(func() {
		if shared.quick.used != 0 || shared.slow.used != 0 {
			t.Errorf("%d and %d bytes are not returned", shared.quick.used, shared.slow.used)
		}
		shared = before
	})
}

func noise(n int) []byte {
	p := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(p)
	return p
}

// text is compressible, with matches of all lengths and distances.
func text(seed uint64, n int) []byte {
	r, p := rand.New(rand.NewPCG(seed, 0)), noise(100)
	for len(p) < n {
		from := len(p) - 1 - r.IntN(min(len(p), 1<<r.IntN(20)))
		for i := range r.IntN(1 << r.IntN(12)) {
			p = append(p, p[from+i])
		}
		for range r.IntN(1 << r.IntN(10)) {
			p = append(p, byte(r.Uint32()))
		}
	}
	return p[:n]
}

// streamed compresses as Java does: the frame asks for a window, and has no content size.
func streamed(src []byte, window int) []byte {
	var packed bytes.Buffer
	e, _ := zstd.NewWriter(&packed, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(window),
		zstd.WithEncoderLevel(zstd.SpeedBetterCompression))
	e.Write(src)
	e.Close()
	return packed.Bytes()
}

// repacked is an uncompressed batch with the payload that pack makes of its own.
func repacked(b Batch, c Codec, pack func([]byte) []byte) Batch {
	out := append(clone(b[:HeaderSize]), pack(b.Payload())...)
	out.seal(int16(c), b.BaseTimestamp(), b.MaxTimestamp(), b.Count())
	return out
}

func batchOf(values ...[]byte) Batch {
	w := NewBuilder(nil, BatchOptions{ProducerID: NoProducerID})
	for i, v := range values {
		w.Append(1, []byte{byte(i)}, v)
	}
	return w.Build()
}

// farBatch has a match that reaches so many MiB back.
func farBatch(mib int) Batch {
	return repacked(batchOf(noise(50_000), make([]byte, mib<<20), noise(50_000)), Zstd,
		func(p []byte) []byte { return streamed(p, 32<<20) })
}

func TestAWindowCostsOnlyWhatItsMatchesReach(t *testing.T) {
	useMemory(t, leastMemory)
	cases := []struct{ mib, window int }{{1, 2 << 20}, {7, 8 << 20}, {12, 16 << 20}, {20, 0}}
	for _, c := range cases {
		b, s, n := farBatch(c.mib), Scratch{}, 0
		err := ValidateProduce(b)
		isAccepted := c.mib < 8
		if isAccepted != (err == nil) || !isAccepted && !errors.Is(err, kerr.MessageTooLarge) ||
			!isAccepted && !strings.Contains(err.Error(), "the limit is 8388608") {
			t.Errorf("%d MiB: the producer gets %v", c.mib, err)
		}
		err = b.Skim(&s, 10, func(Record) error { n++; return nil })
		if c.window == 0 {
			if !errors.Is(err, ErrMemory) {
				t.Errorf("%d MiB: %v", c.mib, err)
			}
			continue
		}
		excess, _ := s.Excess()
		if err != nil || n != 3 || s.need.window != c.window || isAccepted != (excess == 0) {
			t.Errorf("%d MiB: %d records with a window of %d, %v", c.mib, n, s.need.window, err)
		}
	}
}

func TestRewriteWidensItsEncoderAndThenGivesUp(t *testing.T) {
	useMemory(t, leastMemory)
	far := append(noise(200_000), make([]byte, encoderWindow)...)
	var s Sieve
	for _, b := range []Batch{
		repacked(batchOf(nil, bytes.Repeat(far, 50)), Zstd,
			func(p []byte) []byte { return streamed(p, firstWindow) }),
		repacked(batchOf(nil, bytes.Repeat(noise(100_000), 120)), Snappy,
			func(p []byte) []byte { return s2.EncodeSnappyBetter(nil, p) }),
	} {
		codec := b.Codec()
		s.Skim(b, 10, func(r Record) bool { return r.Value != nil })
		out, err := s.Rewrite([]byte("x"), b, NoDeleteHorizon)
		if codec == Zstd && (err != nil || len(out) > 4*len(b) || Batch(out[1:]).Count() != 1) ||
			codec == Snappy && (!errors.Is(err, ErrMemory) || string(out) != "x") {
			t.Errorf("%v: %d bytes became %d, %v", codec, len(b), len(out), err)
		}
	}
}

func TestLargeBlocksDecompressAsInTheLibraries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		src := text(rapid.Uint64().Draw(t, "seed"), rapid.IntRange(1, 600_000).Draw(t, "size"))
		codec, packed := Snappy, []byte(nil)
		switch rapid.IntRange(0, 3).Draw(t, "encoder") {
		case 0:
			packed = s2.EncodeSnappy(nil, src)
		case 1:
			//lint:ignore SA1019 a client can send such a block
			packed = s2.Encode(nil, src)
		default:
			var buf bytes.Buffer
			w := lz4.NewWriter(&buf)
			size := rapid.SampledFrom([]lz4.BlockSize{lz4.Block64Kb, lz4.Block256Kb, lz4.Block4Mb})
			w.Apply(lz4.BlockSizeOption(size.Draw(t, "block")), lz4.SizeOption(uint64(len(src))),
				lz4.BlockChecksumOption(rapid.Bool().Draw(t, "sums")),
				lz4.ChecksumOption(rapid.Bool().Draw(t, "sum")))
			w.Write(src)
			w.Close()
			codec, packed = Lz4, buf.Bytes()
		}
		if rapid.Bool().Draw(t, "corrupt") {
			packed[rapid.IntRange(0, len(packed)-1).Draw(t, "at")] ^= rapid.Byte().Draw(t, "bits")
		}
		compareWithLibrary(t, codec, packed, rapid.Bool().Draw(t, "in pieces"))
	})
}

// compareWithLibrary decompresses with the smallest window, so that large blocks come in pieces.
func compareWithLibrary(t interface{ Fatalf(string, ...any) }, c Codec, packed []byte,
	inPieces bool) {
	var want, got []byte
	var err error
	if c == Lz4 {
		want, err = io.ReadAll(lz4.NewReader(bytes.NewReader(packed)))
	} else if _, _, _, ok := cutSnappyBlock(packed, false); ok {
		want, err = s2.Decode(nil, packed)
	} else {
		return
	}
	u := unpacker{who: trusted, need: need{window: leastWindow}, inPieces: inPieces}
	u.open(c, packed)
	defer u.close()
	for u.fill() {
		got = u.appendTo(got, len(u.piece))
	}
	if (err == nil) != (u.err == nil) || err == nil && !bytes.Equal(got, want) {
		t.Fatalf("%v: %d bytes, %v; the library has %d, %v", c, len(got), u.err, len(want), err)
	}
}

// librdkafka's frames may have matches that reach into the block before.
func TestLz4ReadsLinkedBlocksAndUnusualFrames(t *testing.T) {
	le := binary.LittleEndian
	frame := append(le.AppendUint32(nil, lz4Magic), lz4Version, 0x70)
	frame = append(frame, lz4Checksum(frame[lz4Flags:]))
	frame = append(le.AppendUint32(frame, 300_000|lz4Stored), noise(300_000)...)
	for _, length := range []int{0, 2000} {
		block := append([]byte{0x0f, 0xff, 0xff}, bytes.Repeat([]byte{255}, length)...)
		block = append(block, 0, 0xc0)
		block = append(block, "twelve bytes"...)
		frame = append(le.AppendUint32(frame, uint32(len(block))), block...)
	}
	frame = le.AppendUint32(frame, 0)
	frame = append(le.AppendUint32(le.AppendUint32(frame, lz4SkippableMagic|0x50), 1), 0)
	frame = append(le.AppendUint32(le.AppendUint32(frame, lz4OldMagic), 2), 0x10, 'x')
	if got, err := Lz4.Decompress(nil, frame, 1<<20); err != nil || len(got) < 800_000 {
		t.Fatalf("%d bytes, %v", len(got), err)
	}
	compareWithLibrary(t, Lz4, frame, false)
}

func TestAToolCostsWhatItAllocates(t *testing.T) {
	src := text(1, 3<<20)
	live := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the libraries' pools
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	for _, c := range compressing {
		packed := c.Compress(nil, src)
		kinds := []toolKind{decoderOf(c, packed)}
		for _, level := range []int{1, DefaultLevel, 8, 17} {
			kinds = append(kinds, encoderOf(c, level))
		}
		for _, k := range kinds {
			before, x := live(), tool{}
			if k.encodes {
				x.encoder = newEncoder(k)
				x.encoder.Reset(io.Discard)
				x.encoder.Write(src[:300_000])
			} else {
				x.decoder = newDecoder(k)
				x.decoder.reset(packed)
				for i := 0; i < 40; i++ {
					x.decoder.next()
				}
			}
			if took := live() - before; took > k.cost()+1024 {
				t.Errorf("%+v takes %d bytes, and is counted as %d", k, took, k.cost())
			}
			runtime.KeepAlive(x)
		}
		runtime.KeepAlive(packed)
	}
	runtime.KeepAlive(src)
}

func TestHighLevelsGiveWayToASmallWorkspace(t *testing.T) {
	if k := encoderOf(Zstd, 22); k.level != int(zstd.SpeedBestCompression) {
		t.Errorf("with much memory: %+v", k)
	}
	useMemory(t, leastMemory)
	if k := encoderOf(Zstd, 22); k != zstdEncoder {
		t.Errorf("with little memory: %+v", k)
	}
}

func TestSmallBatchesPassWhileLargeOnesWait(t *testing.T) {
	useMemory(t, leastMemory)
	running := shared.acquire(producer, true, toolKind{codec: Zstd, window: usualWindow}, toolKind{})
	var large sync.WaitGroup
	for _, c := range compressing {
		b := largeBatch(c, 3)
		large.Go(func() {
			if f, err := InspectProduce(b); err != nil || f.Latest != 102 {
				t.Errorf("%v: %+v, %v", c, f, err)
			}
		})
	}
	for waiting := 0; waiting < len(compressing); runtime.Gosched() {
		shared.mu.Lock()
		waiting = len(shared.slow.waiting[producer])
		shared.mu.Unlock()
	}
	for _, c := range compressing {
		if err := ValidateProduce(sample(c)); err != nil {
			t.Errorf("%v: %v", c, err)
		}
	}
	shared.release(&running)
	large.Wait()
}

func TestProducersAndWorkersTakeTurnsInALane(t *testing.T) {
	l := lane{limit: 10, used: 10}
	for _, who := range []caller{producer, producer, producer, worker} {
		x := &waiter{cost: 5}
		x.admitted.Add(1)
		l.waiting[who] = append(l.waiting[who], x)
	}
	l.leave(10)
	if l.used != 10 || len(l.waiting[worker]) != 0 || l.tryEnter(0) {
		t.Errorf("%+v", l)
	}
}

func TestIdleToolsGiveWayToNewOnes(t *testing.T) {
	useMemory(t, leastMemory)
	for level := 1; level <= 9; level++ {
		Gzip.CompressLevel(nil, nil, level)
		if shared.idleBytes == 0 || shared.idleBytes > leastMemory {
			t.Fatalf("idle tools have %d bytes", shared.idleBytes)
		}
	}
}

func TestSkimKeepsNullnessAndTheEqualityOfKeys(t *testing.T) {
	const limit = 100
	long := text(1, 100_000)
	other := append(clone(long[:len(long)-1]), ^long[len(long)-1])
	keys := [][]byte{nil, {}, long[:limit], long[:limit+1], long, other}
	w := NewBuilder(nil, BatchOptions{ProducerID: NoProducerID})
	values, headers := [][]byte{nil, {}, long}, make([]RecordHeader, 100)
	for i := range len(keys) * len(values) {
		w.Append(1, keys[i%len(keys)], values[i/len(keys)], headers...)
	}
	plain, seen := w.Build(), map[string]int{}
	for _, c := range allCodecs {
		b := repacked(plain, c, func(p []byte) []byte { return c.Compress(nil, p) })
		err := b.Skim(nil, limit, func(r Record) error {
			k, value := int(r.OffsetDelta)%len(keys), values[int(r.OffsetDelta)/len(keys)]
			before, is := seen[string(r.Key)]
			if is && before != k && k > 1 || len(r.Key) > limit+32 ||
				(r.Key == nil) != (k == 0) || (r.Value == nil) != (value == nil) ||
				len(r.Value) < min(len(value), limit+1) || len(r.Headers) > skimmedHeaders {
				t.Errorf("%v: record %d: %d and %d bytes", c, r.OffsetDelta, len(r.Key), len(r.Value))
			}
			seen[string(r.Key)] = k
			return nil
		})
		if err != nil || len(seen) != len(keys)-1 { // nil and empty are one string
			t.Errorf("%v: %d keys, %v", c, len(seen), err)
		}
	}
}

func TestAProducerGetsFewRecordErrorsForFewBytes(t *testing.T) {
	w := NewBuilder(nil, BatchOptions{ProducerID: NoProducerID, Codec: Zstd})
	for range 50_000 {
		w.Append(1, nil, nil)
	}
	b, r := w.Build(), ProduceRules{Compacted: true}
	_, wrong, err := r.Apply(b, ProduceFacts{}, 0, "t-0")
	if len(wrong) < 3 || len(wrong) > len(b)/100 || !strings.Contains(err.Error(), "50000 record") {
		t.Errorf("%d errors for %d bytes: %v", len(wrong), len(b), err)
	}
	binary.BigEndian.PutUint32(b[posLastOffsetDelta:], maxRecords)
	b.seal(b.Attributes(), 1, 1, maxRecords+1)
	if err := ValidateProduce(b); !errors.Is(err, kerr.MessageTooLarge) {
		t.Errorf("too many records: %v", err)
	}
}
