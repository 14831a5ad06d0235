package coordlog

// cursor reads the fields of a key or value. After a read past the end it is broken, and every
// read returns zero.
type cursor struct {
	rest   []byte
	broken bool
}

func (c *cursor) take(n int) []byte {
	if n < 0 || n > len(c.rest) {
		c.rest, c.broken = nil, true
		return nil
	}
	taken := c.rest[:n]
	c.rest = c.rest[n:]
	return taken
}

func (c *cursor) unsigned(size int) (v uint64) {
	for _, b := range c.take(size) {
		v = v<<8 | uint64(b)
	}
	return v
}

func (c *cursor) int8() int8   { return int8(c.unsigned(1)) }
func (c *cursor) int16() int16 { return int16(c.unsigned(2)) }
func (c *cursor) int32() int32 { return int32(c.unsigned(4)) }
func (c *cursor) int64() int64 { return int64(c.unsigned(8)) }

// uuid returns the 16 bytes as a string.
func (c *cursor) uuid() string { return string(c.take(16)) }

func (c *cursor) uvarint() (v int) {
	for shift := 0; shift < 32; shift += 7 {
		b := c.unsigned(1)
		if v |= int(b&0x7f) << shift; b < 0x80 {
			return v
		}
	}
	c.rest, c.broken = nil, true
	return 0
}

// fixedString reads a string with an int16 length. Null reads as empty.
func (c *cursor) fixedString() string { return string(c.take(max(int(c.int16()), 0))) }

// fixedBytes reads bytes with an int32 length.
func (c *cursor) fixedBytes() []byte { return c.take(max(int(c.int32()), 0)) }

// fixedArray calls element for each element of an array with an int32 length.
func (c *cursor) fixedArray(element func()) { c.repeat(int(c.int32()), element) }

// string reads a compact string. Null reads as empty.
func (c *cursor) string() string { return string(c.take(max(c.uvarint()-1, 0))) }

// array calls element for each element of a compact array.
func (c *cursor) array(element func()) { c.repeat(c.uvarint()-1, element) }

// structs is array for elements that end with tagged fields, which it skips.
func (c *cursor) structs(element func()) {
	c.array(func() {
		element()
		c.tags()
	})
}

func (c *cursor) repeat(n int, element func()) {
	for ; n > 0 && !c.broken; n-- {
		element()
	}
}

func (c *cursor) strings() (all []string) {
	c.array(func() { all = append(all, c.string()) })
	return all
}

// tags reads the tagged fields that end a structure.
func (c *cursor) tags() (fields map[int]*cursor) {
	c.repeat(c.uvarint(), func() {
		if fields == nil {
			fields = map[int]*cursor{}
		}
		tag := c.uvarint()
		fields[tag] = &cursor{rest: c.take(c.uvarint())}
	})
	return fields
}
