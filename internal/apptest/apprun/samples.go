package apprun

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Samples are the templates of the input records. The zero value makes {"id":"id-000001"} and so on.
type Samples struct {
	byTopic   map[string][]sample // "" has those for any input
	hasNumber bool
	// Notes tell the user where the ids are in records that had no placeholder.
	Notes []string
}

// sample is the template of a record. Its strings have any bytes.
type sample struct {
	key     *string // nil: a line gets a generated key, and kcat's record none
	value   string
	headers []string // names and values in turn

	line  string // as the file has it; empty for kcat's record
	topic string // of kcat's record
}

func (t *sample) text() string {
	parts := append([]string{t.value}, t.headers...)
	if t.key != nil {
		parts = append(parts, *t.key)
	}
	return strings.Join(parts, "\n")
}

// maxSample keeps a record below the default of message.max.bytes.
const maxSample = 512 << 10

// Read adds a file with one record in each line. The argument is FILE, or TOPIC=FILE for one of the
// inputs. A record of kcat is for the topic that it names, if that is an input.
func (s *Samples) Read(argument string, inputs []string) error {
	topic, name, _ := strings.Cut(argument, "=")
	if _, err := os.Stat(argument); err == nil || name == "" {
		topic, name = "", argument
	} else if !slices.Contains(inputs, topic) {
		return fmt.Errorf("%s is no file, and %s is no --input", argument, topic)
	}
	all, err := readSampleFile(name)
	if err != nil {
		return err
	}
	if places := placeIDs(all); places != nil {
		s.Notes = append(s.Notes, fmt.Sprintf("%s has no %s, so the id goes into %s. As a "+
			"number, %s is %s", name, idPlaceholder, strings.Join(places, ", "), id(1),
			id(1).fill(numberPlaceholder)))
	}
	if s.byTopic == nil {
		s.byTopic = map[string][]sample{}
	}
	for _, t := range all {
		to := topic
		if to == "" && slices.Contains(inputs, t.topic) {
			to = t.topic
		}
		s.byTopic[to] = append(s.byTopic[to], t)
		s.hasNumber = s.hasNumber || strings.Contains(t.text(), numberPlaceholder)
	}
	return nil
}

func readSampleFile(name string) (all []sample, _ error) {
	raw, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	text := textfile.Decode(raw)
	isUTF16 := bytes.HasPrefix(raw, []byte("\xff\xfe")) || bytes.HasPrefix(raw, []byte("\xfe\xff"))
	if !isUTF16 && (bytes.Contains(raw, []byte(`"payload"`)) || bytes.IndexByte(raw, 0) >= 0) {
		text = strings.TrimPrefix(string(raw), "\ufeff") // its other bytes are no characters
	}
	for i, line := range strings.Split(text, "\n") {
		t, err := parseSample(strings.TrimSuffix(line, "\r"))
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
		if t != nil {
			all = append(all, *t)
		}
	}
	if all == nil {
		return nil, fmt.Errorf("%s has no record with a value", name)
	}
	return all, nil
}

// parseSample returns nil for an empty line and for a tombstone.
func parseSample(line string) (t *sample, err error) {
	const prefixSize = 5 // of Schema Registry
	if strings.TrimSpace(line) == "" {
		return nil, nil
	}
	t, isKcat, err := parseKcat(line)
	if !isKcat {
		t = &sample{value: unescape(line), line: line}
		if key, value, ok := strings.Cut(line, "\t"); ok {
			key = unescape(key)
			t.key, t.value = &key, unescape(value)
		}
	}
	switch {
	case t == nil || err != nil:
		return nil, err
	case line[0] == 0 && (len(line) < prefixSize || strings.Contains(line[:prefixSize], "\t")):
		return nil, errors.New(`a tab or a line break cuts this binary record; write its bytes ` +
			`as \x00, \x09, \x0a and so on`)
	case !isKcat && !hasPlaceholder(line):
		return nil, fmt.Errorf("the line has neither %s, %s nor %s; each line is one whole record, "+
			"and needs one of them unless kcat -J wrote it", idPlaceholder, numberPlaceholder,
			uuidPlaceholder)
	case idText.MatchString(t.text()) && hasPlaceholder(t.text()):
		return nil, fmt.Errorf("%s would be taken for the id of another record",
			idText.FindString(t.text()))
	case len(t.text()) > maxSample:
		return nil, fmt.Errorf("the record is larger than %d KiB", maxSample>>10)
	}
	return t, nil
}

var escape = regexp.MustCompile(`\\\\|\\x[0-9a-fA-F]{2}`)

// unescape replaces \xNN with its byte. JSON has no such escape, and its own stay as they are.
func unescape(text string) string {
	return escape.ReplaceAllStringFunc(text, func(e string) string {
		if b, err := strconv.ParseUint(e[2:], 16, 8); err == nil {
			return string([]byte{byte(b)})
		}
		return e
	})
}

func (s *Samples) validate(o *Options) error {
	for _, topic := range o.Inputs {
		if s.of(topic) == nil && s.byTopic != nil {
			return fmt.Errorf("no --sample has a record for %s; add --sample %s=FILE", topic, topic)
		}
	}
	for _, t := range s.of(Standard) {
		switch {
		case o.readsLines() && strings.Contains(t.sentLine(), "\n"):
			return errors.New("--sample: a value has a line break, so it cannot be a line of input")
		case o.readsLines() && !hasPlaceholder(t.sentLine()),
			o.Request != nil && !hasPlaceholder(fmt.Sprint(t.value, *o.Request)):
			return fmt.Errorf("--sample: the application gets only the value of a record, and one "+
				"has no place for the id: write %s into it", idPlaceholder)
		}
	}
	return nil
}

func (s *Samples) of(topic string) []sample {
	if own := s.byTopic[topic]; own != nil {
		return own
	}
	return s.byTopic[""]
}

// template returns the sample of a record. The samples take turns.
func (s *Samples) template(topic string, it *item) *sample {
	all := s.of(topic)
	if all == nil {
		const line = `{"id":"` + idPlaceholder + `"}`
		return &sample{value: line, line: line}
	}
	return &all[it.turn%len(all)]
}

// line returns a record as a line of the standard input.
func (s *Samples) line(it *item) string {
	return it.id.fill(s.template(Standard, it).sentLine())
}

// sentLine is the whole line of the file, or the value of kcat's record.
func (t *sample) sentLine() string {
	if t.line == "" {
		return t.value
	}
	return unescape(t.line)
}

// record returns a record for a topic. Lines without a key share some keys, as an application's do.
func (s *Samples) record(topic string, it *item) *kgo.Record {
	const keys = 64
	t, n := s.template(topic, it), it.id
	r := &kgo.Record{Topic: topic, Value: []byte(n.fill(t.value))}
	if t.key != nil {
		r.Key = []byte(n.fill(*t.key))
	} else if t.line != "" {
		r.Key = fmt.Appendf(nil, "key-%d", (it.turn+1)%keys)
	}
	for pair := range slices.Chunk(t.headers, 2) {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: pair[0], Value: []byte(n.fill(pair[1]))})
	}
	return r
}

// format returns a record as its sample file would have it.
func (s *Samples) format(p place, it *item) string {
	if t := s.template(p.Topic, it); t.line != "" {
		return it.id.fill(t.line)
	}
	r := s.record(p.Topic, it)
	r.Partition, r.Offset = p.Index, p.offset
	return formatKcat(r)
}
