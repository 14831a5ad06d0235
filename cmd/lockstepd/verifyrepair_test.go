package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// expectRun runs a command in this process, and returns its output.
func expectRun(t *testing.T, code int, want string, args ...string) string {
	t.Helper()
	var out strings.Builder
	if got := run(args, &out, &out); got != code || !strings.Contains(out.String(), want) {
		t.Fatalf("%q: exit code %d, want %d and %q: %s", args, got, code, want, out.String())
	}
	return out.String()
}

// expectValues restarts a node, and reads its topic up to the value "third".
func expectValues(t *testing.T, p *proc, want string) {
	t.Helper()
	p.start()
	p.awaitReady()
	client, got := newClient(t, []string{p.addr()}, kgo.ConsumeTopics(topic)), ""
	for ctx := deadline(t); !strings.HasSuffix(got, "third") && ctx.Err() == nil; {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got += " " + string(r.Value) })
	}
	if got != want {
		t.Fatalf("a consumer reads %q, want %q", got, want)
	}
}

func TestVerifyPatchesTheOnlyReplicaFromABackup(t *testing.T) {
	t.Parallel()
	p, backup := threeRecords(t), filepath.Join(t.TempDir(), "backup")
	expectRun(t, exitOK, "", "backup", "--bootstrap-server", p.addr(), "--out", backup)
	corruptFirstSegment(t, p, topic+"-0", "second")
	patch := []string{"verify", p.data(), "--patch-from", backup}
	expectRun(t, exitFailed, "need a stopped broker", patch...)
	link := filepath.Join(t.TempDir(), topic+"-0")
	if err := os.Symlink(filepath.Join(p.data(), topic+"-0"), link); err != nil {
		t.Fatal(err)
	}
	expectRun(t, exitFailed, "need a stopped broker", "verify", link, "--patch-from", backup)
	expectRun(t, exitFailed, "Corrupt ranges: 1.", "verify", p.data(), p.data()+"/"+topic+"-0")
	expectRun(t, 2, `"" is not a directory`, "verify", p.data(), "--patch-from=", "--cut")
	expectRun(t, exitFailed, "patch offset 1; lose nothing", append(patch, "--dry-run")...)
	p.terminate()
	expectRun(t, exitOK, "the original is "+filepath.Join(p.data(), topic+"-0", "corrupt"), patch...)
	expectRun(t, exitOK, "Corrupt ranges: 0.", "verify", p.data())
	expectValues(t, p, " first second third")
}

func TestAFlippedBitAndAKillCostOneRecordOnceTheOperatorConfirmsIt(t *testing.T) {
	t.Parallel()
	p := threeRecords(t)
	p.kill()
	corruptFirstSegment(t, p, topic+"-0", "second")
	expectRun(t, exitFailed, "needs a clean shutdown", "verify", p.data(), "--cut")
	p.start()
	p.awaitLog(topic + "-0 has corrupt records at offset 1: ")
	p.awaitReady()
	p.terminate()
	out := expectRun(t, exitFailed, "LOSE offset 1\n", "verify", p.data(), "--cut")
	code := regexp.MustCompile(`--confirm (\w+)`).FindStringSubmatch(out)[1]
	expectRun(t, exitFailed, "Nothing was changed", "verify", p.data(), "--cut", "--confirm", "0")
	expectRun(t, exitOK, "repaired: ", "verify", p.data(), "--cut", "--confirm", code)
	expectValues(t, p, " first third")
}

func TestVerifyLeavesASegmentToItsJournal(t *testing.T) {
	t.Parallel()
	p := threeRecords(t, "log.journal.max.bytes=67108864")
	client := newClient(t, []string{p.addr()}, kgo.DefaultProduceTopic(topic))
	for isJournaled := false; !isJournaled; { // the first appends get their own fsyncs
		if err := client.ProduceSync(deadline(t), kgo.StringRecord("later")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		files, _ := filepath.Glob(filepath.Join(p.data(), "*journal*", "[1-9]*"))
		for _, name := range files {
			content, _ := os.ReadFile(name)
			isJournaled = isJournaled || strings.Contains(string(content), "later")
		}
	}
	p.kill()
	expectRun(t, exitOK, "Corrupt ranges: 0.", "verify", p.data())
	corruptFirstSegment(t, p, topic+"-0", "first")
	expectRun(t, exitFailed, "the journal has records of this segment", "verify", p.data(), "--cut")
	expectRun(t, exitFailed, "the next start replays records to this file", "verify", p.data())
}
