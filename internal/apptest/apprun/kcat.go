package apprun

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// kcat -J writes a line of JSON for each record. Its strings hold the record's bytes even if they
// are not UTF-8. Package json would replace those, so they pass it as runes of a private plane.
const privateBytes = 0x10ff00

func hideBytes(text string) string {
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		if r == utf8.RuneError && size == 1 || r >= privateBytes {
			r, size = privateBytes+rune(text[0]), 1
		}
		b.WriteRune(r)
		text = text[size:]
	}
	return b.String()
}

func showBytes(text string) string {
	var b []byte
	for _, r := range text {
		if r >= privateBytes {
			b = append(b, byte(r))
		} else {
			b = utf8.AppendRune(b, r)
		}
	}
	return string(b)
}

// kcatRecord has the fields that matter. A key or payload is a string or null.
type kcatRecord struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Headers   any    `json:"headers,omitempty"` // names and values in turn, or an object
	Key       any    `json:"key"`
	Payload   any    `json:"payload"`
}

// parseKcat reads a line of kcat -J, if it is one. The sample of a tombstone is nil.
func parseKcat(line string) (_ *sample, isKcat bool, _ error) {
	var fields map[string]any
	if json.Unmarshal([]byte(hideBytes(line)), &fields) != nil {
		return nil, false, nil
	}
	for _, name := range []string{"topic", "partition", "offset", "key", "payload"} {
		if _, has := fields[name]; !has {
			return nil, false, nil
		}
	}
	key, hasKey := fields["key"].(string)
	value, hasValue := fields["payload"].(string)
	switch {
	case fields["payload"] == nil:
		return nil, true, nil
	case !hasValue || !hasKey && fields["key"] != nil:
		return nil, true, errors.New("kcat has decoded this record; run it without -s, so that " +
			"the file has the record's bytes")
	}
	t := &sample{value: showBytes(value), headers: kcatHeaders(fields["headers"])}
	if t.topic, _ = fields["topic"].(string); hasKey {
		key = showBytes(key)
		t.key = &key
	}
	return t, true, nil
}

func kcatHeaders(field any) (headers []string) {
	list, _ := field.([]any)
	object, _ := field.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(object)) {
		list = append(list, name, object[name])
	}
	for _, x := range list[:len(list)&^1] {
		text, _ := x.(string) // a null value becomes an empty one
		headers = append(headers, showBytes(text))
	}
	return headers
}

func formatKcat(r *kgo.Record) string {
	k := kcatRecord{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset}
	k.Payload = hideBytes(string(r.Value))
	if r.Key != nil {
		k.Key = hideBytes(string(r.Key))
	}
	var headers []string
	for _, h := range r.Headers {
		headers = append(headers, hideBytes(h.Key), hideBytes(string(h.Value)))
		k.Headers = headers
	}
	line, _ := json.Marshal(k) // it has only strings
	return showBytes(string(line))
}
