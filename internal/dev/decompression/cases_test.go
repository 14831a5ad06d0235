//go:build memory && linux

package decompression

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/record/legacytest"
	"github.com/pierrec/lz4/v4"
)

// huge is more than the node's memory.
const huge = memoryCap + 4<<20

// A worstCase is a batch. Its first record has the key "a". Its last has the key "z", and is the
// only one with a timestamp after began.
type worstCase struct {
	name  string
	codec record.Codec
	fill  func(add adder)
	pack  func([]byte) []byte // nil: the codec's default

	fitsPlain bool // in message.max.bytes without compression
	copies    int  // that come at the same time; 0: a few

	isRejected   bool // by this node. An earlier release, or another leader, has accepted it
	isUnreadable bool // for this node
	isLegacy     bool
}

type adder func(key, value []byte, headers ...record.RecordHeader)

var began = time.Now().UnixMilli()

var worstCases = []*worstCase{
	{name: "gzip-value", codec: record.Gzip, fill: value(huge)},
	{name: "snappy-block", codec: record.Snappy, fill: value(60 << 20)},
	{name: "snappy-stream", codec: record.Snappy, fill: value(huge), pack: xerial},
	{name: "lz4-blocks", codec: record.Lz4, fill: value(huge), pack: lz4Blocks},
	{name: "zstd-value", codec: record.Zstd, fill: value(huge)},
	{name: "zstd-key", codec: record.Zstd, fill: func(add adder) { add(make([]byte, huge), key) }},
	{name: "zstd-headers", codec: record.Zstd, fill: headers},
	{name: "zstd-records", codec: record.Zstd, fill: tinyRecords},
	{name: "zstd-window", codec: record.Zstd, fill: value(huge), pack: window(128 << 20)},
	{name: "zstd-segment", codec: record.Zstd, fill: value(huge), pack: singleSegment},
	{name: "zstd-level-19", codec: record.Zstd, fill: far(7 << 20), pack: window(8 << 20),
		copies: 24},
	{name: "lz4-many", codec: record.Lz4, fill: value(1_000_000), pack: lz4Blocks,
		copies: 100, fitsPlain: true},
	{name: "zstd-far", codec: record.Zstd, fill: far(15 << 20), pack: window(128 << 20),
		isRejected: true},
	{name: "zstd-too-far", codec: record.Zstd, fill: far(huge), pack: window(128 << 20),
		isRejected: true, isUnreadable: true},
	{name: "gzip-legacy", codec: record.Gzip, fill: value(huge), isRejected: true, isLegacy: true},
}

var uncompressed = &worstCase{name: "none", fill: value(1_000_000), copies: 100}

var key = []byte("k")

func value(size int) func(adder) { return func(add adder) { add(key, make([]byte, size)) } }

func headers(add adder) { add(key, key, make([]record.RecordHeader, 3_000_000)...) }

func tinyRecords(add adder) {
	for range 1_000_000 {
		add(key, key)
	}
}

// far has a match that reaches over a gap.
func far(gap int) func(adder) {
	return func(add adder) {
		noise := make([]byte, 50_000)
		rand.NewChaCha8([32]byte{}).Read(noise)
		add(key, slices.Concat(noise, make([]byte, gap), noise))
	}
}

func stream(src []byte, open func(io.Writer) io.WriteCloser) []byte {
	var packed bytes.Buffer
	w := open(&packed)
	w.Write(src)
	w.Close()
	return packed.Bytes()
}

func lz4Blocks(src []byte) []byte {
	return stream(src, func(to io.Writer) io.WriteCloser { return lz4.NewWriter(to) })
}

func window(size int) func([]byte) []byte {
	return func(src []byte) []byte {
		return stream(src, func(to io.Writer) io.WriteCloser {
			w, _ := zstd.NewWriter(to, zstd.WithWindowSize(size))
			return w
		})
	}
}

func singleSegment(src []byte) []byte {
	w, _ := zstd.NewWriter(nil, zstd.WithSingleSegment(true))
	return w.EncodeAll(src, nil)
}

func xerial(src []byte) []byte {
	packed := []byte("\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01")
	for chunk := range slices.Chunk(src, 32<<10) {
		block := s2.EncodeSnappy(nil, chunk)
		packed = append(binary.BigEndian.AppendUint32(packed, uint32(len(block))), block...)
	}
	return packed
}

type variant struct {
	*worstCase
	isMisnumbered bool
}

var built = map[variant]record.Batch{}

func (c *worstCase) batch(isMisnumbered bool) record.Batch {
	v := variant{c, isMisnumbered}
	if built[v] == nil {
		built[v] = v.build()
	}
	return built[v]
}

func (v variant) build() record.Batch {
	if v.isLegacy {
		all := []legacytest.Message{{Timestamp: began, Key: []byte("a"), Value: key}}
		v.fill(func(key, value []byte, _ ...record.RecordHeader) {
			all = append(all,
				legacytest.Message{Offset: 1, Timestamp: began, Key: key, Value: value})
		})
		all = append(all, legacytest.Message{Offset: 2, Timestamp: began + 1, Key: []byte("z")})
		return legacytest.Set{Magic: 1, Codec: v.codec}.Append(nil, all...)
	}
	w := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
	w.Append(began, []byte("a"), key)
	v.fill(func(key, value []byte, h ...record.RecordHeader) { w.Append(began, key, value, h...) })
	w.Append(began+1, []byte("z"), key)
	plain := w.Build()
	if v.isMisnumbered {
		const firstOffsetDelta = 3
		plain.Payload()[firstOffsetDelta] = 2
	}
	b := slices.Clone(plain[:record.HeaderSize])
	if v.pack == nil {
		b = v.codec.Compress(b, plain.Payload())
	} else {
		b = append(b, v.pack(plain.Payload())...)
	}
	const length, crc, attributes = 8, 17, 21
	be := binary.BigEndian
	be.PutUint32(b[length:], uint32(len(b)-length-4))
	be.PutUint16(b[attributes:], uint16(v.codec))
	be.PutUint32(b[crc:], crc32.Checksum(b[attributes:], crc32.MakeTable(crc32.Castagnoli)))
	return b
}
