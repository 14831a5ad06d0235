package oracle

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A codec decodes one value of Kafka's flexible encoding to text, which is compared and printed.
type codec func(*reader) string

const null = "null"

func integer(size int) codec {
	return func(r *reader) string { return strconv.FormatInt(r.int(size), 10) }
}

var i8, i16, i32, i64 = integer(1), integer(2), integer(4), integer(8)

func uuid(r *reader) string { return hex.EncodeToString(r.take(16)) }

// text decodes a compact string or compact bytes.
func text(r *reader) string {
	n := int(r.uvarint())
	if n == 0 {
		return null
	}
	return strconv.Quote(string(r.take(n - 1)))
}

func elements(r *reader, element codec) (all []string, isNull bool) {
	n := r.uvarint()
	for i := uint64(1); i < n && !r.failed; i++ {
		all = append(all, element(r))
	}
	return all, n == 0
}

func list(element codec) codec {
	return func(r *reader) string {
		all, isNull := elements(r, element)
		if isNull {
			return null
		}
		return "[" + strings.Join(all, " ") + "]"
	}
}

// set is a list whose order has no meaning.
func set(element codec) codec {
	return func(r *reader) string {
		all, _ := elements(r, element)
		slices.Sort(all)
		return "[" + strings.Join(all, " ") + "]"
	}
}

func structure(members ...codec) codec {
	return func(r *reader) string {
		all := make([]string, len(members))
		for i, member := range members {
			all[i] = member(r)
		}
		for n := r.uvarint(); n > 0 && !r.failed; n-- { // no tagged field is defined
			r.uvarint()
			r.take(int(r.uvarint()))
		}
		return "{" + strings.Join(all, " ") + "}"
	}
}

// field is one field of a metadata record.
type field struct {
	name   string
	codec  codec
	since  uint64 // the first version that has it
	tag    int    // -1: not a tagged field
	absent string // its value if a record does not have it
}

func plain(name string, c codec) field { return field{name, c, 0, -1, ""} }

func since(version uint64, name string, c codec, absent string) field {
	return field{name, c, version, -1, absent}
}

func tagged(tag int, name string, c codec, absent string) field {
	return field{name, c, 0, tag, absent}
}

// schema describes one type of metadata record.
type schema struct {
	// object names the kind of object that the record creates, changes or removes. The values of
	// the fields at the indexes in key identify the object.
	object string
	key    []int
	effect effect
	fields []field
}

// entry is a decoded record. It is immutable.
type entry struct {
	*schema
	id     string // the object's kind and key
	values []string
}

func (s *schema) index(name string) int {
	return slices.IndexFunc(s.fields, func(f field) bool { return f.name == name })
}

func (e *entry) get(name string) string { return e.values[e.index(name)] }

// set may be called only while the entry is being made.
func (e *entry) set(name, value string) { e.values[e.index(name)] = value }

func (e *entry) clone() *entry { return &entry{e.schema, e.id, slices.Clone(e.values)} }

// decode decodes the value of a record of the metadata log.
func decode(value []byte) (*entry, error) {
	in := reader{rest: value}
	frame, key, version := in.uvarint(), in.uvarint(), in.uvarint()
	s := schemas[key]
	if frame != 1 || s == nil {
		return nil, fmt.Errorf("unknown metadata record: frame version %d, type %d", frame, key)
	}
	e := &entry{schema: s, id: s.object, values: make([]string, len(s.fields))}
	for i, f := range s.fields {
		if e.values[i] = f.absent; f.tag < 0 && version >= f.since {
			e.values[i] = f.codec(&in)
		}
	}
	for n := in.uvarint(); n > 0 && !in.failed; n-- {
		tag := int(in.uvarint())
		body := reader{rest: in.take(int(in.uvarint()))}
		if i := slices.IndexFunc(s.fields, func(f field) bool { return f.tag == tag }); i >= 0 {
			e.values[i] = s.fields[i].codec(&body)
		}
		in.failed = in.failed || body.failed
	}
	if in.failed || len(in.rest) > 0 {
		return nil, fmt.Errorf("metadata record of type %d, version %d: %w", key, version, errMalformed)
	}
	for _, i := range s.key {
		e.id += " " + e.values[i]
	}
	if s.effect == creates {
		normalize(e)
	}
	return e, nil
}
