package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/s3server"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

func TestConsumerRejectsAnyOtherRecordThanTheNext(t *testing.T) {
	written, expected := newNumbered(kib), newNumbered(kib)
	for name, c := range map[string]struct {
		record kgo.Record
		valid  bool
	}{
		"the next":           {kgo.Record{Offset: 300, Value: written.value(300)}, true},
		"after a gap":        {kgo.Record{Offset: 301, Value: written.value(301)}, false},
		"with another value": {kgo.Record{Offset: 300, Value: written.value(44)}, false},
		"cut short":          {kgo.Record{Offset: 300, Value: written.value(300)[:kib-1]}, false},
	} {
		if err := expected.check(&c.record, 300); (err == nil) != c.valid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// nodeWith is a node that has segments of 1,000 bytes with these names.
func nodeWith(t *testing.T, segments ...string) *node {
	n := &node{Node: &harness.Node{DataDir: t.TempDir()}}
	writeSegments(t, filepath.Join(n.DataDir, topic+"-0"), segments)
	return n
}

func writeSegments(t *testing.T, dir string, names []string) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		err := os.WriteFile(filepath.Join(dir, name+logSuffix), make([]byte, 1000), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestNewReplicaMustHaveTheTailAndNoMore(t *testing.T) {
	tail, err := nodeWith(t, "20", "30").localLog()
	if err != nil {
		t.Fatal(err)
	}
	for segments, valid := range map[string]bool{
		"20 30": true, "10 20 30": false, "10 20": false, "30": false, "": false,
	} {
		if err := nodeWith(t, strings.Fields(segments)...).checkHas(tail); (err == nil) != valid {
			t.Errorf("with the segments %q: %v", segments, err)
		}
	}
}

func TestCatchUpReadsOnlyRecordsThatAreInTheStoreAlone(t *testing.T) {
	for _, c := range []struct{ local, remote, want string }{
		{"20", "00-a 10-b", ""},
		{"10 20", "00-a 10-b", "the local log begins at offset 10"},
		{"20", "00-a", "the store has 1000 bytes"},
		{"20", "00-a 10-b 10-c", "the store has 3000 bytes"},
	} {
		dir := t.TempDir()
		writeSegments(t, filepath.Join(dir, "kafka-tiered-storage", topic+"-0-id"),
			strings.Fields(c.remote))
		read := trial{row: &row{Size: 95}, filled: 20, cluster: &cluster{remote: directory(dir)}}
		_, err := read.remoteOnly(t.Context(), nodeWith(t, strings.Fields(c.local)...))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestRowsOnS3AreSkippedWithAMessageWithoutTheServer(t *testing.T) {
	t.Setenv(s3server.Variable, "")
	r, printed, err := bench(t, resultsFile(t), "--rows", ", S3")
	if err != nil || len(r.Complete) > 0 || strings.Count(printed, "skipped: S3_SERVER") != 2 {
		t.Errorf("%v, %+v\n%s", err, r, printed)
	}
}
