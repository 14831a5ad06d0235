package kafkatools

import (
	"bytes"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// formatter prints a record as Kafka's DefaultMessageFormatter does.
type formatter struct {
	columns []recordColumn

	keySeparator, lineSeparator, headersSeparator, nullLiteral []byte
	key, value, headerValue                                    deserializer
}

type recordColumn func(*kgo.Record) ([]byte, error)

func newFormatter(p *properties) (*formatter, error) {
	deserializerOf := func(key string) deserializer {
		return builtIn(p, key, p.word(key, "ByteArrayDeserializer"), deserializers())
	}
	f := &formatter{
		keySeparator:     []byte(p.text("key.separator", "\t")),
		lineSeparator:    []byte(p.text("line.separator", "\n")),
		headersSeparator: []byte(p.text("headers.separator", ",")),
		nullLiteral:      []byte(p.text("null.literal", "null")),
		key:              deserializerOf("key.deserializer"),
		value:            deserializerOf("value.deserializer"),
		headerValue:      deserializerOf("headers.deserializer"),
	}
	add := func(name string, column recordColumn) {
		if p.isTrue("print."+name, name == "value") {
			f.columns = append(f.columns, column)
		}
	}
	add("timestamp", plainColumn(formatTimestamp))
	add("partition", plainColumn(func(r *kgo.Record) string {
		return fmt.Sprint("Partition:", r.Partition)
	}))
	add("offset", plainColumn(func(r *kgo.Record) string { return fmt.Sprint("Offset:", r.Offset) }))
	add("delivery", plainColumn(func(*kgo.Record) string { return "Delivery:NOT_PRESENT" }))
	add("epoch", plainColumn(formatEpoch))
	add("headers", f.formatHeaders)
	add("key", func(r *kgo.Record) ([]byte, error) { return f.field("key", f.key, r.Key) })
	add("value", func(r *kgo.Record) ([]byte, error) { return f.field("value", f.value, r.Value) })
	return f, p.err
}

// format returns a whole line or an error, never a part of a line.
func (f *formatter) format(r *kgo.Record) (line []byte, err error) {
	for i, column := range f.columns {
		text, err := column(r)
		if err != nil {
			return nil, err
		}
		separator := f.keySeparator
		if i == len(f.columns)-1 {
			separator = f.lineSeparator
		}
		line = append(append(line, text...), separator...)
	}
	return line, nil
}

func (f *formatter) field(name string, deserialize deserializer, field []byte) ([]byte, error) {
	if field == nil {
		return f.nullLiteral, nil
	}
	text, err := deserialize(field)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

func (f *formatter) formatHeaders(r *kgo.Record) ([]byte, error) {
	if len(r.Headers) == 0 {
		return []byte("NO_HEADERS"), nil
	}
	var pairs [][]byte
	for _, h := range r.Headers {
		value, err := f.field("header "+h.Key, f.headerValue, h.Value)
		if err != nil {
			return nil, err
		}
		pairs = append(pairs, append([]byte(h.Key+":"), value...))
	}
	return bytes.Join(pairs, f.headersSeparator), nil
}

func plainColumn(format func(*kgo.Record) string) recordColumn {
	return func(r *kgo.Record) ([]byte, error) { return []byte(format(r)), nil }
}

func formatTimestamp(r *kgo.Record) string {
	switch r.Attrs.TimestampType() {
	case 0:
		return fmt.Sprint("CreateTime:", r.Timestamp.UnixMilli())
	case 1:
		return fmt.Sprint("LogAppendTime:", r.Timestamp.UnixMilli())
	}
	return "NO_TIMESTAMP"
}

func formatEpoch(r *kgo.Record) string {
	if r.LeaderEpoch < 0 {
		return "Epoch:NOT_PRESENT"
	}
	return fmt.Sprint("Epoch:", r.LeaderEpoch)
}
