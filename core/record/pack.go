package record

import "encoding/binary"

// packer compresses records that come in pieces, and appends them to a slice.
type packer struct {
	out     appender
	encoder encoder // nil for no compression
	limit   int     // of the length of out; 0: none
	head    [4*binary.MaxVarintLen64 + 1]byte

	fields, record []byte        // of a message, before and after its conversion
	valueSizes     map[int64]int // of the large messages, by the position of their end
}

// appender is an io.Writer onto a slice.
type appender struct{ b []byte }

func (a *appender) Write(p []byte) (int, error) {
	a.b = append(a.b, p...)
	return len(p), nil
}

func newPacker(dst []byte, e encoder) *packer {
	p := &packer{out: appender{dst}, encoder: e}
	if e != nil {
		e.Reset(&p.out)
	}
	return p
}

func (p *packer) fits() bool { return p.limit == 0 || len(p.out.b) <= p.limit }

// write reports whether the output is still within its limit.
func (p *packer) write(piece []byte) bool {
	if p.encoder == nil {
		p.out.Write(piece)
	} else {
		p.encoder.Write(piece) // cannot fail: an appender does not
	}
	return p.fits()
}

// end returns all that is compressed, after what out began with.
func (p *packer) end() []byte {
	if p.encoder != nil {
		p.encoder.Close()
	}
	out := p.out.b
	p.out.b = nil // an idle encoder must not keep it alive
	return out
}

// writeHead begins a record whose key, value and headers take size bytes.
func (p *packer) writeHead(h head, size int) {
	size += 1 + varlongSize(h.timestampDelta) + varintSize(h.offsetDelta)
	dst := append(appendVarint(p.head[:0], int32(size)), 0)
	p.write(appendVarint(appendVarlong(dst, h.timestampDelta), h.offsetDelta))
}

// copyRecord writes the record of b that u is at, with the deltas of h. It fails with ErrTooLarge
// if the output exceeds its limit.
func (p *packer) copyRecord(b Batch, u *unpacker, h head) error {
	switch {
	case !b.IsLegacy():
		p.writeHead(h, u.left(h))
		return p.copyBytes(u, u.left(h))
	case u.left(h) > wholeMessage:
		return p.copyMessage(u, h)
	}
	r := h.record()
	p.fields = u.appendTo(p.fields[:0], u.left(h))
	r.Key, r.Value, _ = parseLegacyFields(p.fields) // the first pass has checked them
	if p.record = appendRecord(p.record[:0], &r); !p.write(p.record) {
		return ErrTooLarge
	}
	return u.err
}

// wholeMessage is the size up to which a message of version 0 or 1 is converted in one piece.
const wholeMessage = 256 << 10

// measureMessages reads the sizes of the large messages' values, and rewinds u. A record begins
// with its size, and that of a message may include unused bytes after the value.
func (p *packer) measureMessages(u *unpacker) {
	p.valueSizes = map[int64]int{}
	for u.fill() {
		var h head
		if _, _, h.end = u.messageHead(); u.left(h) > wholeMessage {
			u.skip(u.legacyFieldSize())
			p.valueSizes[h.end] = u.legacyFieldSize()
		}
		u.endRecord(h)
	}
	if u.err == nil {
		u.rewind()
	}
}

// copyMessage is copyRecord of a larger message.
func (p *packer) copyMessage(u *unpacker, h head) error {
	const sizeField, noHeaders = 4, 1
	keySize, valueSize := u.legacyFieldSize(), p.valueSizes[h.end]
	sizes := varintSize(int32(keySize)) + varintSize(int32(valueSize))
	p.writeHead(h, sizes+max(keySize, 0)+max(valueSize, 0)+noHeaders)
	p.write(appendVarint(p.head[:0], int32(keySize)))
	if err := p.copyBytes(u, keySize); err != nil {
		return err
	}
	u.skip(sizeField)
	p.write(appendVarint(p.head[:0], int32(valueSize)))
	err := p.copyBytes(u, valueSize)
	p.write(appendVarint(p.head[:0], 0))
	return err
}

func (p *packer) copyBytes(u *unpacker, n int) error {
	if u.feed(n, p.write); !p.fits() {
		return ErrTooLarge
	}
	return u.err
}

// repack appends to dst what copy writes of the batch's records. n is what a first pass over them
// has needed. limit bounds the length of the result; 0 is none.
func (b Batch) repack(dst []byte, n need, to toolKind, limit int,
	copy func(*unpacker, *packer) error) ([]byte, error) {
	u := unpacker{who: worker, need: n, encoder: to}
	b.openRecords(&u)
	defer u.close()
	p := newPacker(dst, u.lease.encoder.encoder)
	p.limit = limit
	if b.IsLegacy() {
		p.measureMessages(&u)
	}
	err := copy(&u, p)
	return p.end(), err
}
