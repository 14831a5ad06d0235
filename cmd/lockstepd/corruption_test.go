package main

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/verify"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// corruptFirstSegment flips a bit of a text in the first segment of a partition.
func corruptFirstSegment(t *testing.T, p *proc, partition, text string) (path string) {
	path = filepath.Join(p.data(), partition, "00000000000000000000.log")
	content, err := os.ReadFile(path)
	at := bytes.Index(content, []byte(text))
	if err != nil || at < 0 {
		t.Fatalf("%s has no %q: %v", path, text, err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err == nil {
		defer f.Close()
		_, err = f.WriteAt([]byte{text[0] ^ 1}, int64(at))
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func threeRecords(t *testing.T, settings ...string) *proc {
	// The journal's replay would repair what the tests corrupt.
	p, client := monitored(t, append([]string{"log.journal.max.bytes=0"}, settings...)...)
	createTopic(t, client, 1, 1, "1")
	for _, v := range []string{"first", "second", "third"} {
		if err := client.ProduceSync(deadline(t), kgo.StringRecord(v)).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	return p
}

func TestScrubberAndVerifyFindACorruptRecord(t *testing.T) {
	t.Parallel()
	p := threeRecords(t, "log.scrub.interval.ms=200")
	var out strings.Builder
	if code := run([]string{"verify", p.data()}, &out, &out); code != exitOK {
		t.Fatalf("exit code %d before the damage: %s", code, out.String())
	}
	path := corruptFirstSegment(t, p, topic+"-0", "second")
	p.awaitLog(topic + "-0 has corrupt records at offset 1: ")
	out.Reset()
	code := run([]string{"verify", p.data(), "--json"}, &out, os.Stderr)
	var r verify.Report
	if err := json.Unmarshal([]byte(out.String()), &r); err != nil || code != exitFailed ||
		len(r.Corrupt) != 1 || r.Corrupt[0].File != path || r.Corrupt[0].FirstOffset != 1 {
		t.Errorf("exit code %d, %v: %s", code, err, out.String())
	}
}

func TestOperatorStartsAScrubAndDeletesWhatHasNoGoodCopy(t *testing.T) {
	t.Parallel()
	p := threeRecords(t, "log.scrub.bytes.per.second=0")
	corruptFirstSegment(t, p, topic+"-0", "second")
	admin := kadm.NewClient(newClient(t, []string{p.addr()}))
	if _, err := admin.AlterBrokerConfigs(deadline(t), []kadm.AlterConfig{
		{Name: "log.scrub.bytes.per.second", Value: kadm.StringPtr("1000000")},
		{Name: "log.scrub.interval.ms", Value: kadm.StringPtr("1")},
	}); err != nil {
		t.Fatal(err)
	}
	p.awaitLog("Start the replicas that are down")
	var upTo kadm.Offsets
	upTo.AddOffset(topic, 0, 2, -1)
	if _, err := admin.DeleteRecords(deadline(t), upTo); err != nil {
		t.Fatal(err)
	}
	p.awaitLog("removed corrupt bytes before offset 2 from " + topic + "-0")
}

func TestVerifyExplainsWrongArguments(t *testing.T) {
	dir := t.TempDir()
	segment := filepath.Join(dir, "00000000000000000000.log")
	if err := os.WriteFile(segment, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{dir, "--rate", "0.5"}, exitOK, "Corrupt ranges: 0."},
		{[]string{dir, "--rate", "fast"}, 2, `--rate: "fast" is not a number of MiB per second`},
		{[]string{dir, "--rate", "-1"}, 2, `--rate: "-1" is not`},
		{[]string{segment}, 2, "is a file; verify takes its directory, " + dir},
	} {
		var out strings.Builder
		code := run(append([]string{"verify"}, c.args...), &out, &out)
		if code != c.code || !strings.Contains(out.String(), c.want) {
			t.Errorf("%q: exit code %d: %s", c.args, code, out.String())
		}
	}
}

func TestVerifyPrintsOneLineForAPartitionsMissingOffsets(t *testing.T) {
	gaps := []verify.Gap{{FirstOffset: 4, LastOffset: 4}, {FirstOffset: 29, LastOffset: 1052}}
	got := verifyText(&verify.Report{Missing: []verify.Missing{
		{Directory: "a-0", Offsets: 1025, Gaps: gaps, BeforeLastBatch: true},
	}})
	want := "missing offsets: a-0: 4, 29 to 1052 (1025 in all). That is normal only if the topic " +
		"is or was compacted, or after --cut. The log's last batch follows a gap, so its offset 1053 may be " +
		"corrupt\nFiles checked: 0 (0.0 MiB). Corrupt ranges: 0. Partitions with missing offsets: 1.\n"
	if got != want {
		t.Error(got)
	}
}

func TestVerifiedFetchEndsBeforeACorruptRecord(t *testing.T) {
	t.Parallel()
	p := threeRecords(t, "log.scrub.bytes.per.second=0", "log.fetch.verify.enable=true")
	corruptFirstSegment(t, p, topic+"-0", "second")
	consumer := newClient(t, []string{p.addr()}, kgo.ConsumeTopics(topic))
	if got := consumer.PollFetches(deadline(t)); got.NumRecords() != 1 || got.Err() != nil {
		t.Errorf("%d records, %v", got.NumRecords(), got.Err())
	}
	p.awaitLog(topic + "-0 has corrupt records at offset 1: ")
}

func TestNodeIsNotReadyWhileItsCoordinatorCannotLoad(t *testing.T) {
	t.Parallel()
	p, client := monitored(t, "log.scrub.bytes.per.second=0")
	createTopic(t, client, 1, 1, "1")
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, 0, -1)
	eventually(t, "the commit succeeds", func() bool {
		return kadm.NewClient(client).CommitAllOffsets(deadline(t), "payments", offsets) == nil
	})
	p.terminate()
	segments, _ := filepath.Glob(filepath.Join(p.data(), "__consumer_offsets-*", "*.log"))
	for _, path := range segments {
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			corruptFirstSegment(t, p, filepath.Base(filepath.Dir(path)), "payments")
		}
	}
	p.start()
	p.awaitReady()
	eventually(t, "/readyz names the partition", func() bool {
		status, body := get(t, httpOf(p)+"/readyz")
		return status == http.StatusServiceUnavailable &&
			strings.Contains(body, "cannot load __consumer_offsets-")
	})
}
