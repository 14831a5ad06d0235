// Package segment parses Kafka's segment files. It shares no code with the broker.
package segment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Positions in a batch.
const (
	lengthEnd = 12 // the length counts the bytes from here
	CRCEnd    = 21 // the CRC covers the bytes from here
)

// Bits of a batch's attributes.
const (
	codecMask     = 0x07
	Transactional = 0x10
	Control       = 0x20
	deleteHorizon = 0x40
)

// Batch is a batch with a valid CRC.
type Batch struct {
	kmsg.RecordBatch
	Bytes   []byte
	Decoded []kmsg.Record
}

// End returns the offset after the batch.
func (b *Batch) End() int64 { return b.FirstOffset + int64(b.LastOffsetDelta) + 1 }

// Rewritten reports whether compaction has changed the batch.
func (b *Batch) Rewritten() bool {
	return b.NumRecords != b.LastOffsetDelta+1 || b.Attributes&deleteHorizon != 0
}

// Files returns the segments below dir whose directory matches pattern, in the order of their
// offsets. A directory that cannot be read has none.
func Files(dir, pattern string) []string {
	files, _ := fs.Glob(os.DirFS(dir), pattern+"/*.log") // fails only for a malformed pattern
	for i := range files {
		files[i] = filepath.Join(dir, files[i])
	}
	return files
}

// Read parses a file as Parse does.
func Read(path string) ([]Batch, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Parse(data)
}

// Parse returns the batches up to the first invalid one, and an error if there is such a batch.
func Parse(data []byte) ([]Batch, error) {
	var batches []Batch
	decompressor := kgo.DefaultDecompressor()
	for position := 0; position < len(data); {
		b := Batch{}
		if err := b.parse(data[position:], decompressor); err != nil {
			return batches, fmt.Errorf("batch at position %d: %w", position, err)
		}
		batches = append(batches, b)
		position += len(b.Bytes)
	}
	return batches, nil
}

func (b *Batch) parse(data []byte, decompressor kgo.Decompressor) error {
	if err := b.ReadFrom(data); err != nil || b.Magic != 2 {
		return errors.New("incomplete, or not of version 2")
	}
	b.Bytes = data[:lengthEnd+int(b.Length)]
	if crc32.Checksum(b.Bytes[CRCEnd:], crc32.MakeTable(crc32.Castagnoli)) != uint32(b.CRC) {
		return errors.New("wrong CRC")
	}
	if b.NumRecords == 0 {
		return nil
	}
	codec := kgo.CompressionCodecType(b.Attributes & codecMask)
	records, err := decompressor.Decompress(b.Records, codec)
	if err != nil {
		return err
	}
	return b.decode(records)
}

func (b *Batch) decode(data []byte) error {
	for len(data) > 0 {
		var r kmsg.Record
		size, n := binary.Varint(data)
		if n <= 0 || size < 0 || size > int64(len(data)-n) || r.ReadFrom(data) != nil {
			return errors.New("malformed record")
		}
		b.Decoded = append(b.Decoded, r)
		data = data[n+int(size):]
	}
	if len(b.Decoded) != int(b.NumRecords) {
		return fmt.Errorf("%d records, but the header has %d", len(b.Decoded), b.NumRecords)
	}
	return nil
}
