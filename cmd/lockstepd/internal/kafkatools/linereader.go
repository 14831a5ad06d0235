package kafkatools

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/twmb/franz-go/pkg/kgo"
)

var errLineTooLong = errors.New("the line is too long")

// lineReader splits its input as Java does: LF, CRLF and a lone CR each end a line.
type lineReader struct {
	input   *bufio.Reader
	limit   int  // of a line, in bytes
	afterCR bool // the last line ended with CR, so an LF that follows belongs to it
}

// next returns a line without its end, or io.EOF. It skips a line above the limit without storing
// it, and returns errLineTooLong.
func (r *lineReader) next() ([]byte, error) {
	line, size := []byte{}, 0
	for ended := false; !ended; {
		if _, err := r.input.Peek(1); err == io.EOF && size > 0 {
			break
		} else if err != nil {
			return nil, err
		}
		var part []byte
		part, ended = r.takeBuffered()
		if size += len(part); size <= r.limit {
			line = append(line, part...)
		}
	}
	if size > r.limit {
		return nil, errLineTooLong
	}
	return line, nil
}

// takeBuffered returns the buffered bytes of the current line. The buffer must not be empty.
func (r *lineReader) takeBuffered() (part []byte, ended bool) {
	part, _ = r.input.Peek(r.input.Buffered())
	taken := len(part)
	switch end := bytes.IndexAny(part, "\r\n"); {
	case r.afterCR && part[0] == '\n':
		part, taken, r.afterCR = nil, 1, false
	case end >= 0:
		part, taken, ended, r.afterCR = part[:end], end+1, true, part[end] == '\r'
	default:
		r.afterCR = false
	}
	_, _ = r.input.Discard(taken) // they are buffered
	return part, ended
}

// lineParser makes a record of a line, as Kafka's LineMessageReader does: HEADERS, KEY, VALUE.
type lineParser struct {
	parseKey, parseHeaders, ignoreError bool

	keySeparator, headersDelimiter, headersKeySeparator string
	headersSeparator                                    *regexp.Regexp

	nullMarker *string
}

func newLineParser(p *properties) (*lineParser, error) {
	separators := map[string]string{
		"key.separator":         p.text("key.separator", "\t"),
		"headers.delimiter":     p.text("headers.delimiter", "\t"),
		"headers.separator":     p.text("headers.separator", ","),
		"headers.key.separator": p.text("headers.key.separator", ":"),
	}
	l := &lineParser{
		parseKey:            p.isTrue("parse.key", false),
		parseHeaders:        p.isTrue("parse.headers", false),
		ignoreError:         p.isTrue("ignore.error", false),
		keySeparator:        separators["key.separator"],
		headersDelimiter:    separators["headers.delimiter"],
		headersKeySeparator: separators["headers.key.separator"],
	}
	if marker := p.text("null.marker", ""); p.has("null.marker") {
		l.nullMarker, separators["null.marker"] = &marker, marker
	}
	requireDistinct(p, separators, "null.marker", "key.separator")
	requireDistinct(p, separators,
		"null.marker", "headers.delimiter", "headers.separator", "headers.key.separator")
	var err error
	if l.headersSeparator, err = regexp.Compile(separators["headers.separator"]); err != nil {
		p.fail("headers.separator is a regular expression: %w", err)
	}
	return l, p.err
}

func requireDistinct(p *properties, values map[string]string, keys ...string) {
	keyOf := map[string]string{}
	for _, key := range keys {
		value, isSet := values[key]
		if !isSet {
			continue
		}
		if other, found := keyOf[value]; found {
			p.fail("%s and %s must differ, but both are %q", other, key, value)
		}
		keyOf[value] = key
	}
}

func (l *lineParser) parse(line []byte) (r *kgo.Record, err error) {
	r = &kgo.Record{}
	var headers []byte
	if l.parseHeaders {
		if headers, line, err = l.cut(line, l.headersDelimiter, "headers delimiter"); err != nil {
			return nil, err
		}
	}
	if l.parseKey {
		if r.Key, line, err = l.cut(line, l.keySeparator, "key separator"); err != nil {
			return nil, err
		}
	}
	r.Value = l.orNull(line)
	if headers != nil {
		r.Headers, err = l.splitHeaders(string(headers))
	}
	return r, err
}

// cut returns the field before the separator. With ignore.error, a missing field is null.
func (l *lineParser) cut(line []byte, separator, name string) (field, rest []byte, err error) {
	field, rest, found := bytes.Cut(line, []byte(separator))
	switch {
	case found:
		return l.orNull(field), rest, nil
	case l.ignoreError:
		return nil, line, nil
	}
	return nil, nil, fmt.Errorf("no %s %q found in %.80q", name, separator, line)
}

func (l *lineParser) splitHeaders(text string) (headers []kgo.RecordHeader, err error) {
	pairs := l.headersSeparator.Split(text, -1)
	for text != "" && len(pairs) > 0 && pairs[len(pairs)-1] == "" { // as Java's split
		pairs = pairs[:len(pairs)-1]
	}
	for _, pair := range pairs {
		key, value, found := bytes.Cut([]byte(pair), []byte(l.headersKeySeparator))
		switch {
		case !found && !l.ignoreError:
			return nil, fmt.Errorf("no header key separator %q found in %.80q",
				l.headersKeySeparator, pair)
		case found && l.isNull(key):
			return nil, fmt.Errorf("a header's key cannot be the null marker %q", key)
		}
		headers = append(headers, kgo.RecordHeader{Key: string(key), Value: l.orNull(value)})
	}
	return headers, nil
}

func (l *lineParser) isNull(field []byte) bool {
	return l.nullMarker != nil && string(field) == *l.nullMarker
}

func (l *lineParser) orNull(field []byte) []byte {
	if l.isNull(field) {
		return nil
	}
	return field
}
