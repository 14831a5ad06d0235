package journal

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"strconv"
	"strings"
)

// A frame has its generation (8 bytes), the length of its entries (4), their CRC-32C (4), and the
// entries. An entry has the length of a file's name (2), the name, a position in the file (8), a
// length (4), and so many bytes. Numbers are big-endian.
//
// A label precedes the first entry of a member in a file. It is an entry with labelSuffix after the
// name, the journal's serial as its position, and the member's Owner as its bytes. Release 1.5.0
// writes none, and skips one as the entry of a missing file.
const (
	frameHeaderSize = 16
	entryHeaderSize = 14  // without the name
	longestName     = 288 // a directory's and a segment's
	labelSuffix     = "+"
	labelSize       = entryHeaderSize + len(labelSuffix) + len(Owner{}) // without the name
)

// Owner tells a file from another one of the same name. It is zero if it is not known.
type Owner = [16]byte

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entry is an append that waits for its frame.
type entry struct {
	member *member
	pos    int64
	bytes  []byte
	done   func(error)

	hasLabel bool
}

func (e *entry) size() int64 {
	size := entryHeaderSize + len(e.member.name) + len(e.bytes)
	if e.hasLabel {
		size += labelSize + len(e.member.name)
	}
	return int64(size)
}

// frame is the bytes of some entries. It refers to their buffers, and its memory is used again.
type frame struct {
	entries []entry
	size    int64
	headers []byte
	bufs    [][]byte
}

// build lays out the entries. It leaves the CRC to seal.
func (f *frame) build(generation uint64, serial int64) {
	f.headers = binary.BigEndian.AppendUint64(f.headers[:0], generation)
	f.headers = binary.BigEndian.AppendUint32(f.headers, uint32(f.size-frameHeaderSize))
	f.headers = binary.BigEndian.AppendUint32(f.headers, 0)
	f.bufs = append(f.bufs[:0], f.headers)
	for i := range f.entries {
		e, start := &f.entries[i], len(f.headers)
		if e.hasLabel {
			f.addHeader(e.member.name+labelSuffix, serial, len(e.member.owner))
			f.headers = append(f.headers, e.member.owner[:]...)
		}
		f.addHeader(e.member.name, e.pos, len(e.bytes))
		f.bufs = append(f.bufs, f.headers[start:], e.bytes)
	}
}

func (f *frame) addHeader(name string, pos int64, length int) {
	f.headers = binary.BigEndian.AppendUint16(f.headers, uint16(len(name)))
	f.headers = append(f.headers, name...)
	f.headers = binary.BigEndian.AppendUint64(f.headers, uint64(pos))
	f.headers = binary.BigEndian.AppendUint32(f.headers, uint32(length))
}

// seal may run off the loop.
func (f *frame) seal() {
	var sum uint32
	for _, b := range f.bufs[1:] {
		sum = crc32.Update(sum, castagnoli, b)
	}
	binary.BigEndian.PutUint32(f.bufs[0][frameHeaderSize-4:], sum)
}

// write is an entry that was read back.
type write struct {
	name  string
	pos   int64
	bytes []byte
}

func (w *write) end() int64 { return w.pos + int64(len(w.bytes)) }

// labelled returns the name of the file that w is the label of.
func (w *write) labelled() (name string, isLabel bool) {
	name, isLabel = strings.CutSuffix(w.name, labelSuffix)
	return name, isLabel && len(w.bytes) == len(Owner{})
}

// Visit calls f for each entry of a journal file that has a base name.
func Visit(name string, content []byte, f func(file string, pos int64, b []byte)) {
	if generation, err := strconv.ParseUint(name, 10, 64); err == nil {
		all, _ := parse(content, generation)
		for _, w := range all {
			if _, isLabel := w.labelled(); !isLabel {
				f(w.name, w.pos, w.bytes)
			}
		}
	}
}

// parse returns the entries of the valid frames in a journal file. A crash can tear only the last
// frame, so the file is corrupt if other bytes precede a valid one.
func parse(content []byte, generation uint64) (all []write, isCorrupt bool) {
	mark, hasSkipped := binary.BigEndian.AppendUint64(nil, generation), false
	for {
		at := bytes.Index(content, mark)
		if at < 0 {
			return all, isCorrupt
		}
		body, isValid := parseFrame(content[at:])
		if !isValid {
			content, hasSkipped = content[at+1:], true
			continue
		}
		var isWhole bool
		all, isWhole = parseEntries(all, body)
		isCorrupt = isCorrupt || hasSkipped || at > 0 || !isWhole
		content = content[at+frameHeaderSize+len(body):]
	}
}

func parseFrame(b []byte) (body []byte, isValid bool) {
	if len(b) < frameHeaderSize {
		return nil, false
	}
	length, sum := int64(binary.BigEndian.Uint32(b[8:])), binary.BigEndian.Uint32(b[12:])
	if body = b[frameHeaderSize:]; length == 0 || length > int64(len(body)) {
		return nil, false
	}
	return body[:length], crc32.Checksum(body[:length], castagnoli) == sum
}

func parseEntries(all []write, b []byte) (_ []write, isWhole bool) {
	for len(b) >= entryHeaderSize {
		n := int(binary.BigEndian.Uint16(b))
		if len(b) < entryHeaderSize+n {
			break
		}
		pos := int64(binary.BigEndian.Uint64(b[2+n:]))
		length, rest := int64(binary.BigEndian.Uint32(b[10+n:])), b[entryHeaderSize+n:]
		if pos < 0 || length > int64(len(rest)) {
			break
		}
		all, b = append(all, write{string(b[2 : 2+n]), pos, rest[:length]}), rest[length:]
	}
	return all, len(b) == 0
}
