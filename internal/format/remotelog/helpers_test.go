package remotelog

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"os"
	"strings"
	"testing"
)

// entry is a line of a file in testdata.
type entry struct {
	name  string
	bytes []byte
}

func entries(t testing.TB, file string) (all []entry) {
	t.Helper()
	text, err := os.ReadFile("testdata/" + file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); fields[0] != "#" {
			all = append(all, entry{fields[0], unhex(t, fields[1])})
		}
	}
	return all
}

func unhex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func id(text string) [16]byte {
	b, _ := base64.RawURLEncoding.DecodeString(text)
	return [16]byte(b)
}

// sample is the segment of local.txt and aiven.txt, with the values that Kafka prints for it.
func sample() *Segment {
	return &Segment{
		Partition: Partition{Topic: "tiered-0-2", TopicID: id("mufcCsiJRT2VwNim57ckkw")},
		ID:        id("buJsc9SlRhecwmLqOZpyJA"), Start: 402, End: 504, Broker: 1, Size: 1012548,
		MaxTimestamp: 1798273106168, EventTime: 1798273106282, Epochs: []Epoch{{0, 402}, {2, 445}},
	}
}

type store map[string][]byte

var errMissing = errors.New("no such object")

func storeOf(t testing.TB, file string) store {
	s := store{}
	for _, e := range entries(t, file) {
		s[e.name] = e.bytes
	}
	return s
}

func (s store) put(uploads []Upload) store {
	for _, u := range uploads {
		s[u.Key] = u.Bytes
	}
	return s
}

func (s store) read(t testing.TB, l Layout, segment *Segment) (x Indexes, err error) {
	t.Helper()
	get := func(key string, done func([]byte, error)) {
		if content, ok := s[key]; ok {
			done(content, nil)
		} else {
			done(nil, errMissing)
		}
	}
	calls := 0
	l.ReadIndexes(segment, get, func(got Indexes, e error) { x, err, calls = got, e, calls+1 })
	if calls != 1 {
		t.Fatalf("done ran %d times", calls)
	}
	return x, err
}

func sampleIndexes(t testing.TB) *Indexes {
	t.Helper()
	x, err := storeOf(t, "local.txt").read(t, LocalLayout(), sample())
	if err != nil {
		t.Fatal(err)
	}
	return &x
}
