//go:build unix

package cli

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestApplicationInstance is an instance of the applications of the tests below.
func TestApplicationInstance(t *testing.T) {
	kind := os.Getenv("APPLICATION")
	if kind == "" {
		return // lockstep test has not started this process
	}
	ctx, stop := signal.NotifyContext(t.Context(), syscall.SIGTERM)
	defer stop()
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ClientID("app"), kgo.DefaultProduceTopic("out"), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(100 * time.Millisecond),
	}
	switch {
	case strings.HasSuffix(kind, "producer"):
		options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		produceLines(ctx, must(kgo.NewClient(options...)), kind)
		return
	case kind == "sleeper":
		produceAndSleep(ctx, must(kgo.NewClient(options...)))
		return
	case strings.HasSuffix(kind, "gateway"):
		serveOrders(ctx, must(kgo.NewClient(options...)), kind == "careless-gateway")
		return
	case kind == "join":
		join(ctx, must(kgo.NewClient(append(options, kgo.ConsumeTopics("a", "b"))...)))
		return
	}
	client := must(kgo.NewClient(append(options, kgo.ConsumeTopics("in"), kgo.ConsumerGroup(cmp.Or(os.Getenv("GROUP"), "g")),
		kgo.DisableAutoCommit(), kgo.SessionTimeout(time.Second), kgo.RebalanceTimeout(2*time.Second),
		kgo.HeartbeatInterval(100*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond))...))
	defer client.Close()
	if strings.HasPrefix(kind, "after-error-") {
		consumeUntilError(ctx, client, strings.TrimPrefix(kind, "after-error-"))
		return
	}
	for ctx.Err() == nil {
		for _, r := range client.PollRecords(ctx, 1).Records() {
			if kind == "commit-first" {
				_ = client.CommitRecords(ctx, r)
			}
			if kind == "consumer" {
				fmt.Printf("%s\n", r.Value)
			} else if err := client.ProduceSync(t.Context(), kgo.SliceRecord(r.Value)).FirstErr(); err != nil {
				panic(err)
			}
			if kind != "commit-first" {
				_ = client.CommitRecords(t.Context(), r)
			}
		}
	}
}

// produceLines is a producer. The broken one stays on a partition for 100 lines, and after an error
// refuses those of the last partition.
func produceLines(ctx context.Context, client *kgo.Client, kind string) {
	go func() {
		isBroken := false
		for lines, n := bufio.NewScanner(os.Stdin), 0; lines.Scan(); n++ {
			r := kgo.StringRecord(lines.Text())
			if r.Partition = int32((n + 297) / 100 % 3); isBroken && r.Partition == 2 {
				continue
			}
			err := client.ProduceSync(ctx, r).FirstErr()
			if err == nil || kind == "careless-producer" && ctx.Err() == nil {
				fmt.Println(lines.Text())
			} else {
				isBroken = kind == "broken-producer"
				fmt.Println("cannot send", lines.Text())
			}
		}
	}()
	<-ctx.Done()
}

func serveOrders(ctx context.Context, client *kgo.Client, isCareless bool) {
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /orders/{id}", func(w http.ResponseWriter, r *http.Request) {
		body := must(io.ReadAll(r.Body))
		if !strings.Contains(string(body), r.PathValue("id")) || r.Header.Get("Key") != r.PathValue("id") {
			http.Error(w, "the id is missing", http.StatusBadRequest)
		} else if err := client.ProduceSync(ctx, kgo.SliceRecord(body)).FirstErr(); err != nil && !isCareless {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	go http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), mux)
	<-ctx.Done()
}

// join reads both topics from their start, and writes each value that both have to two outputs.
func join(ctx context.Context, client *kgo.Client) {
	for seen := map[string]bool{}; ctx.Err() == nil; {
		for _, r := range client.PollFetches(ctx).Records() {
			if seen[string(r.Value)] {
				either := []string{"odd", "even"}[r.Offset%2]
				client.ProduceSync(ctx, kgo.SliceRecord(r.Value), &kgo.Record{Topic: either, Value: r.Value})
			}
			seen[string(r.Value)] = true
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// replayApp runs an application with some lines of a regression file.
func replayApp(t *testing.T, wantCode int, kind, flags, faults string, more ...string) appfuzz.Result {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/a.faults", []byte(faults), 0o644); err != nil {
		t.Fatal(err)
	}
	app := fmt.Sprintf("APPLICATION=%s '%s' -test.run=TestApplicationInstance", kind, os.Args[0])
	if !slices.Contains(more, "--app") {
		more = append(more, "--app", app)
	}
	return callTest(t, wantCode, slices.Concat([]string{
		"--records", "10", "--replay", dir + "/a.faults",
		"--set", "group.min.session.timeout.ms=100",
	}, strings.Fields(flags), more)...)
}

const killAtCommit = "at OffsetCommit 5 fault kind=kill-instance for=100ms\n"

func TestCorrectApplicationSurvivesEveryFaultOfAnInstance(t *testing.T) {
	r := replayApp(t, exitOK, "relay", "--instances 2 --input in --output out --ordered", `
		at Produce 2 fault kind=kill-instance for=100ms
		at Produce 4 fault kind=add-instance for=1s
		at Produce 6 fault kind=pause-instance for=1500ms
		at Produce 7 fault kind=broker-stays-down
		at Produce 8 fault kind=restart-instance
		at Produce 9 fault kind=more-partitions
		at Produce 10 fault kind=stop-instance for=100ms`)
	if r.Replayed != 1 || r.Restarts != 0 {
		t.Errorf("%+v", r)
	}
}

func TestKillAfterAnEarlyCommitLosesARecord(t *testing.T) {
	f := replayApp(t, 1, "commit-first", "--input in --output out --stuck-after 10s", killAtCommit).Failure
	fate := strings.Join(f.Fate.Strings(), "\n")
	if !strings.Contains(f.Reason, " is lost") || !strings.Contains(fate, "group g has committed in-") ||
		!strings.Contains(fate, "BEFORE ITS OUTPUT") {
		t.Errorf("%s\n%s", f.Reason, fate)
	}
	output := string(must(os.ReadFile(f.OutputFile)))
	for _, want := range []string{"fault: kill-instance 1", "gets SIGKILL", "fault ends: kill-instance"} {
		if !strings.Contains(output, want) {
			t.Errorf("the timeline lacks %q:\n%s", want, output)
		}
	}
	code, out, _ := call("explain", f.Recording)
	if code != exitOK || !strings.Contains(out, "kill-instance 1") || !strings.Contains(out, "the test failed: id-") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestKillBeforeACommitRepeatsARecord(t *testing.T) {
	const faults = "at Produce 5 fault kind=kill-instance for=100ms"
	f := replayApp(t, 1, "relay", "--input in --output out --expect exactly-once", faults).Failure
	if !strings.Contains(f.Reason, " is duplicated") {
		t.Errorf("%s", f.Reason)
	}
}

func TestProducerAloneMustNotAcknowledgeAFailedWrite(t *testing.T) {
	const faults = failedProduce
	replayApp(t, exitOK, "producer", "--input - --output out --expect exactly-once", faults)
	f := replayApp(t, 1, "careless-producer", "--input - --output out", faults).Failure
	if !strings.Contains(f.Reason, "is lost: instance-1 has acknowledged it") {
		t.Errorf("%s", f.Reason)
	}
}

const failedProduce = "at Produce 5 fault kind=fail-request client=sender error=INVALID_RECORD for=1m"

func TestProducerMustWorkFullyAfterTheLastFault(t *testing.T) {
	f := replayApp(t, 1, "broken-producer", "--input - --output out --stuck-after 5s", failedProduce).Failure
	if !strings.Contains(f.Reason, "no fault is active") || f.Refused < 8 {
		t.Errorf("%s; %d refused", f.Reason, f.Refused)
	}
}

func TestResponseOfAGatewayIsItsAcknowledgement(t *testing.T) {
	request := []string{"--input", "PUT /orders/{id}", "--header", "Key: {id}"}
	if r := replayApp(t, exitOK, "gateway", "--output out", failedProduce, request...); r.Refused == 0 {
		t.Errorf("%+v", r)
	}
	f := replayApp(t, 1, "careless-gateway", "--output out --stuck-after 5s", failedProduce, request...).Failure
	if !strings.Contains(f.Reason, "instance-1 has acknowledged it") {
		t.Errorf("%s", f.Reason)
	}
}

func TestJoinGetsEachIdInEveryInput(t *testing.T) {
	replayApp(t, exitOK, "join", "--input a --input b --join --output out --output odd|even",
		"at Produce 5 fault kind=kill-instance for=100ms",
		"--check", `cmp "$LOCKSTEP_INPUT.a" "$LOCKSTEP_INPUT.b"`)
}

func TestCommitsOfAnotherGroupLoseNoRecord(t *testing.T) {
	instance := fmt.Sprintf("'%s' -test.run=TestApplicationInstance", os.Args[0])
	replayApp(t, exitOK, "", "--input in --output out", "at Produce 1 fault kind=move-leaders", "--app",
		"GROUP=audit APPLICATION=consumer "+instance+" & sleep 12; APPLICATION=relay "+instance)
}

func TestConsumerAloneIsCheckedByItsLinesOrByACommand(t *testing.T) {
	replayApp(t, exitOK, "consumer", "--input in --output -", killAtCommit)
	const check = `test -d "$LOCKSTEP_RUN_DIR" && echo "<b>no row for $(head -1 "$LOCKSTEP_INPUT")"; exit 4`
	f := replayApp(t, 3, "consumer", "--input in", killAtCommit, "--check", check).Failure
	const want = `the check fails with exit status 4: <b>no row for {"id":"id-000001"}`
	page := string(must(os.ReadFile(f.Report)))
	input := string(must(os.ReadFile(f.Dir + "/lockstep-input.txt")))
	if f.Reason != want || !strings.Contains(input, "id-000001") || f.Fate == nil || !strings.Contains(page, "&lt;b&gt;no row") || strings.Contains(page, "<b>") {
		t.Errorf("%s\n%s", f.Reason, page)
	}
}

func TestInstanceStopsGracefullyBehindAShellThatHidesItsOutput(t *testing.T) {
	dir := t.TempDir()
	script := fmt.Sprintf(`trap 'sleep 0.3; touch "$LOCKSTEP_RUN_DIR/stopped"; exit' TERM
		APPLICATION=consumer '%s' -test.run=TestApplicationInstance & wait`, os.Args[0])
	if err := os.WriteFile(dir+"/run.sh", []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	replayApp(t, exitOK, "", "--input in", "at OffsetCommit 1000 fault kind=restart-instance",
		"--app", "sh "+dir+"/run.sh >/dev/null 2>&1; true", "--check", `cat; test -e "$LOCKSTEP_RUN_DIR/stopped"`)
}

func TestApplicationThatDoesNotWorkIsNamedSo(t *testing.T) {
	for app, want := range map[string]string{
		"sleep 3600": "is stuck: .*it has sent no request",
		"echo 'KeyError: BROKERS' >&2; exit 2": "exits before it has handled a record, with exit " +
			"status 2: KeyError: BROKERS",
	} {
		flags := []string{"--app", app, "--input", "in", "--output", "out", "--stuck-after", "20s"}
		if strings.HasPrefix(app, "sleep") {
			flags[len(flags)-1] = "3s"
		}
		reason := callTest(t, 3, flags...).Failure.Reason
		for part := range strings.SplitSeq(want, ".*") {
			if !strings.Contains(reason, part) {
				t.Errorf("%s: %s", app, reason)
			}
		}
	}
}

func TestFirstRunShowsWhatTheApplicationPrints(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	_, out, stderr := call("test", "--input", "in", "--output", "out", "--app", "echo no such host >&2; exit 7")
	if !strings.Contains(stderr, "instance-1: no such host") || !strings.Contains(out, "instance-1: exit status 7: no such host") {
		t.Errorf("%s%s", stderr, out)
	}
}

func TestApplicationFlagErrorsNameTheCause(t *testing.T) {
	keyed := t.TempDir() + "/keyed.txt"
	if err := os.WriteFile(keyed, []byte("{id}\tvalue"), 0o644); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"--input in true":                                   "--input needs --app",
		"--app python app.py":                               "put the whole command in quotes",
		"--app a":                                           "needs --input",
		"--app a --input in":                                "needs something to check",
		"--app a --input in --output in":                    "must differ",
		"--app a --input a,- --output c":                    "must be the only --input",
		"--app a --input /a --output c --sample " + keyed:   "no place for the id",
		"--app a --input a --join --output c":               "at least two",
		"--app a --input http://localhost/a --output c":     "a method and a path",
		"--app a --input a --header a:b --output c":         "needs a request",
		"--app a --input a --output c --sample b=/no/such":  "b is no --input",
		"--app a --input - --output -":                      "needs --output TOPIC",
		"--app a --input in --check true --ordered":         "need --output",
		"--app a --input in --output out --expect once":     "must be exactly-once",
		"--app a --input in --output out --instances 0":     "between 1 and 16",
		"--app a --input in:x --output out":                 "not a number of partitions",
		"--app a --input in --output out --sample /no/such": "--sample",
		"--app a --input in --output out --without kil":     "no fault \"kil\"",
		"--app /no/such/program --input in --output out":    "cannot run the application",
	} {
		code, _, stderr := call(strings.Fields("test " + args)...)
		if code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d, %s", args, code, stderr)
		}
	}
}
