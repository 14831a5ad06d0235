package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/verify"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// smallLog starts a node whose topic has three segments, each with aborted transactions.
func smallLog(t *testing.T) *proc {
	p, client := monitored(t, "log.scrub.bytes.per.second=0",
		"metadata.log.max.record.bytes.between.snapshots=1000")
	configs := map[string]*string{"segment.bytes": new("1024"), "index.interval.bytes": new("100")}
	_, err := kadm.NewClient(client).CreateTopic(deadline(t), 1, 1, configs, topic)
	mustSucceed(t, err)
	producer := newClient(t, []string{p.addr()}, kgo.TransactionalID("shop"),
		kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	for i := range 9 {
		mustSucceed(t, producer.BeginTransaction())
		r := kgo.StringRecord(fmt.Sprintf("value %d%150s", i, ""))
		mustSucceed(t, producer.ProduceSync(deadline(t), r).FirstErr())
		mustSucceed(t, producer.EndTransaction(deadline(t), i%2 == 0))
	}
	return p
}

func filesIn(t *testing.T, root string) map[string][]byte {
	files := map[string][]byte{}
	mustSucceed(t, fs.WalkDir(os.DirFS(root), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files[name], err = os.ReadFile(filepath.Join(root, name))
		}
		return err
	}))
	return files
}

// verifyUnchanged runs verify, which must change no file.
func verifyUnchanged(t *testing.T, dir string) (code int, r verify.Report) {
	t.Helper()
	var out bytes.Buffer
	before := filesIn(t, dir)
	code = run([]string{"verify", dir, "--json"}, &out, os.Stderr)
	mustSucceed(t, json.Unmarshal(out.Bytes(), &r))
	if !maps.EqualFunc(before, filesIn(t, dir), bytes.Equal) {
		t.Error("verify has changed a file")
	}
	return code, r
}

func expectNoFinding(t *testing.T, dir string) {
	t.Helper()
	if code, r := verifyUnchanged(t, dir); code != exitOK || len(r.NotStarted) > 0 {
		t.Fatalf("exit code %d: %+v", code, r)
	}
}

var corruptionLine = regexp.MustCompile(
	`.*(rebuilds the file|has corrupt records|valid records out of the log|rejected this).*`)

// complaintOfStart starts a node and reads its topic. It returns the first line about corruption,
// or the log of a node that has stopped.
func complaintOfStart(t *testing.T, p *proc) string {
	p.start()
	defer p.kill()
	complaint := func() string {
		if !p.running() {
			return p.logged()
		}
		return corruptionLine.FindString(p.logged())
	}
	eventually(t, "the node is ready or complains", func() bool {
		return complaint() != "" || readyLine.MatchString(p.logged())
	})
	if complaint() == "" {
		client := newClient(t, []string{p.addr()}, kgo.ConsumeTopics(topic))
		defer client.Close()
		for ctx, n := deadline(t), 0; n < 9 && ctx.Err() == nil && complaint() == ""; {
			poll, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
			n += client.PollFetches(poll).NumRecords()
			cancel()
		}
	}
	return complaint()
}

func TestVerifyFindsWhatAStartFinds(t *testing.T) {
	t.Parallel()
	whole := smallLog(t)
	whole.terminate()
	expectNoFinding(t, whole.data())
	for name, content := range filesIn(t, whole.data()) {
		// The other log has the topic's kinds of file, and dozens of empty files reserve inodes.
		if strings.HasPrefix(name, "__transaction_state") || strings.Contains(name, "reserve.") {
			continue
		}
		damages := map[string][]byte{"removed": nil}
		if half := len(content) / 2; half > 0 {
			damages["cut"], damages["bit"] = content[:half], slices.Clone(content)
			damages["bit"][half] ^= 1
		}
		for damage, after := range damages {
			t.Run(name+" "+damage, func(t *testing.T) {
				t.Parallel()
				p := newProc(t, "damaged", whole.args...)
				mustSucceed(t, os.CopyFS(p.data(), os.DirFS(whole.data())))
				path := filepath.Join(p.data(), name)
				if mustSucceed(t, os.Remove(path)); after != nil {
					write(t, path, string(after))
				}
				code, r := verifyUnchanged(t, p.data())
				complaint := complaintOfStart(t, p)
				if complaint != "" && code != exitFailed || complaint == "" && len(r.AtStart) > 0 {
					t.Errorf("a start logs %q; verify has exit code %d: %+v", complaint, code, r)
				}
			})
		}
	}
}

func TestVerifyAcceptsRunningAndKilledNodes(t *testing.T) {
	t.Parallel()
	p := smallLog(t)
	expectRun(t, exitOK, "a broker may be running", "verify", p.data())
	p.kill()
	expectNoFinding(t, p.data())
	segments, _ := filepath.Glob(filepath.Join(p.data(), topic+"-0", "*.log"))
	last := segments[len(segments)-1]
	content, err := os.ReadFile(last)
	mustSucceed(t, err)
	write(t, last, string(content)+string(content[:70])) // a torn write
	expectNoFinding(t, p.data())
	const forecast = topic + "-0 (crash, torn-write): a start truncates 70 bytes"
	expectRun(t, exitOK, forecast, "verify", p.data())
	f, _ := checked(t, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs="+p.data())
	if !strings.Contains(strings.Join(f.Warnings, "\n"), forecast) {
		t.Errorf("check says %+v", f)
	}
}

func TestOperatorAcceptsTheLossOfASegment(t *testing.T) {
	t.Parallel()
	p := smallLog(t)
	p.terminate()
	dir, _ := filepath.EvalSymlinks(filepath.Join(p.data(), topic+"-0"))
	segments, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	mustSucceed(t, os.Remove(segments[1]))
	manifest := filepath.Join(dir, storage.ManifestFile)
	expectRun(t, exitFailed, segments[1]+": the file is missing", "verify", dir)
	expectRun(t, exitFailed, "or remove "+manifest, "verify", p.data(), "--cut")
	expectNoFinding(t, filepath.Join(p.data(), "__transaction_state-0"))
	mustSucceed(t, os.Remove(manifest))
	expectNoFinding(t, p.data())
}

func TestAnEmptiedSegmentIsPatchedOrCut(t *testing.T) {
	t.Parallel()
	p, backup := smallLog(t), t.TempDir()
	p.terminate()
	mustSucceed(t, os.CopyFS(backup, os.DirFS(p.data())))
	segments, _ := filepath.Glob(filepath.Join(p.data(), topic+"-0", "*.log"))
	want, _ := os.ReadFile(segments[1])
	write(t, segments[1], "")
	expectRun(t, exitFailed, "LOSE", "verify", p.data(), "--cut")
	expectRun(t, exitOK, "repaired: ", "verify", p.data(), "--patch-from", backup)
	if got, _ := os.ReadFile(segments[1]); string(got) != string(want) {
		t.Errorf("the segment has %d bytes, and had %d", len(got), len(want))
	}
	expectNoFinding(t, p.data())
}

func TestAStartAcceptsEachSegmentAfterACut(t *testing.T) {
	t.Parallel()
	whole := smallLog(t)
	whole.terminate()
	segments, _ := filepath.Glob(filepath.Join(whole.data(), topic+"-0", "*.log"))
	for _, segment := range segments {
		p := newProc(t, "cut", whole.args...)
		mustSucceed(t, os.CopyFS(p.data(), os.DirFS(whole.data())))
		path := filepath.Join(p.data(), topic+"-0", filepath.Base(segment))
		content, err := os.ReadFile(path)
		mustSucceed(t, err)
		write(t, path, strings.Replace(string(content), "value", "VALUE", 1))
		out := expectRun(t, exitFailed, "LOSE", "verify", p.data(), "--cut")
		code := regexp.MustCompile(`--confirm (\w+)`).FindStringSubmatch(out)[1]
		expectRun(t, exitOK, "repaired: ", "verify", p.data(), "--cut", "--confirm", code)
		expectNoFinding(t, p.data())
	}
}

func TestVerifyReportsASecondDirectoryWithoutMetaProperties(t *testing.T) {
	t.Parallel()
	p, second := smallLog(t), t.TempDir()
	p.terminate()
	expectRun(t, exitOK, "only records checked", "verify", copyLog(t, p, t.TempDir()))
	copyLog(t, p, second)
	expectRun(t, exitFailed, "a start leaves its replicas offline", "verify", second)
}

// copyLog copies the topic's log to another directory, and returns the path of the copy.
func copyLog(t *testing.T, p *proc, root string) string {
	to := filepath.Join(root, topic+"-0")
	mustSucceed(t, os.CopyFS(to, os.DirFS(filepath.Join(p.data(), topic+"-0"))))
	return to
}
