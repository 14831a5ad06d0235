package apprun

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func samplesOf(t *testing.T, text string) (Samples, error) {
	name := t.TempDir() + "/orders.txt"
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return ReadSamples(name)
}

func TestSamplesTakeTurnsAndTheirIdsAreFoundAgain(t *testing.T) {
	s, err := samplesOf(t, "\ufeffann\t{\"order\":\"{id}\"}\r\n\r\n{\"order\":{number}}\r\n")
	if err != nil {
		t.Fatal(err)
	}
	for n, want := range map[id]string{3: `ann {"order":"id-000003"}`, 4: `key-4 {"order":731000004}`} {
		key, value := s.record(n)
		if got := string(key) + " " + string(value); got != want || !slices.Equal(s.find(nil, value), []id{n}) {
			t.Errorf("%s has the ids %v, want %s", got, s.find(nil, value), want)
		}
	}
	const text = "at 1731000004123 id-000007 id-000007 id-000000 731000002"
	if got := s.find(nil, []byte(text)); !slices.Equal(got, []id{7, 2}) {
		t.Errorf("found %v", got)
	}
}

func TestSampleErrorsNameTheLine(t *testing.T) {
	for text, want := range map[string]string{
		"\n":                                  "has no record",
		"{\n  \"id\": \"{id}\"\n}":            ":1: the line has neither",
		"{id}\n{id} after id-000001":          ":2: id-000001 would be taken",
		"{id}" + strings.Repeat("x", 512<<10): "larger than 512 KiB",
	} {
		if _, err := samplesOf(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: %v, want %s", text, err, want)
		}
	}
}
