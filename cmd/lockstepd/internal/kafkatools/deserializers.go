package kafkatools

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// deserializer returns the text that Kafka's class of that name prints for a field.
type deserializer func(field []byte) ([]byte, error)

func deserializers() map[string]deserializer {
	unchanged := func(field []byte) ([]byte, error) { return field, nil }
	return map[string]deserializer{
		"StringDeserializer":    unchanged,
		"ByteArrayDeserializer": unchanged,
		"UUIDDeserializer":      unchanged, // Kafka stores a UUID as text
		"BytesDeserializer":     escapeBytes,
		"BooleanDeserializer":   deserializeBoolean,
		"ShortDeserializer":     fixedSize(2, func(n uint64) any { return int16(n) }),
		"IntegerDeserializer":   fixedSize(4, func(n uint64) any { return int32(n) }),
		"LongDeserializer":      fixedSize(8, func(n uint64) any { return int64(n) }),
		"FloatDeserializer": fixedSize(4, func(n uint64) any {
			return formatJavaFloat(float64(math.Float32frombits(uint32(n))), 32)
		}),
		"DoubleDeserializer": fixedSize(8, func(n uint64) any {
			return formatDouble(math.Float64frombits(n))
		}),
	}
}

// fixedSize reads a big-endian number of up to 8 bytes.
func fixedSize(size int, convert func(uint64) any) deserializer {
	return func(field []byte) ([]byte, error) {
		if len(field) != size {
			return nil, fmt.Errorf("the deserializer takes %d bytes, but got %d", size, len(field))
		}
		var padded [8]byte
		copy(padded[8-size:], field)
		return fmt.Append(nil, convert(binary.BigEndian.Uint64(padded[:]))), nil
	}
}

func deserializeBoolean(field []byte) ([]byte, error) {
	if len(field) != 1 || field[0] > 1 {
		return nil, fmt.Errorf("a boolean is one byte with 0 or 1, but got %.20q", field)
	}
	return strconv.AppendBool(nil, field[0] == 1), nil
}

func escapeBytes(field []byte) (text []byte, err error) {
	for _, b := range field {
		if ' ' <= b && b <= '~' && b != '\\' {
			text = append(text, b)
		} else {
			text = fmt.Appendf(text, `\x%02X`, b)
		}
	}
	return text, nil
}

func formatDouble(v float64) string { return formatJavaFloat(v, 64) }

// formatJavaFloat is the toString of Java's Double or Float: 1024.0, 1.048576E7, 1.0E-4.
func formatJavaFloat(v float64, bits int) string {
	switch {
	case math.IsNaN(v):
		return "NaN"
	case math.IsInf(v, 1):
		return "Infinity"
	case math.IsInf(v, -1):
		return "-Infinity"
	}
	digits, exponent := strconv.FormatFloat(v, 'f', -1, bits), ""
	if size := math.Abs(v); size >= 1e7 || 0 < size && size < 1e-3 {
		digits, exponent, _ = strings.Cut(strconv.FormatFloat(v, 'E', -1, bits), "E")
		power, _ := strconv.Atoi(exponent)
		exponent = "E" + strconv.Itoa(power)
	}
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	return digits + exponent
}
