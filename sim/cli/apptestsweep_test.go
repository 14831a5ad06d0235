//go:build unix

package cli

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/twmb/franz-go/pkg/kgo"
)

// consumeUntilError is a correct consumer, until a commit fails.
func consumeUntilError(ctx context.Context, client *kgo.Client, bug string) {
	hasFailed, isWithheld := false, false
	for ctx.Err() == nil {
		records := client.PollFetches(ctx).Records()
		for _, r := range records {
			if bug == "withholds" && hasFailed && !isWithheld {
				isWithheld = true
				defer fmt.Printf("%s\n", r.Value)
				continue
			}
			fmt.Printf("%s\n", r.Value)
		}
		if hasFailed && bug == "stops-committing" || client.CommitRecords(ctx, records...) == nil ||
			ctx.Err() != nil {
			continue
		}
		switch hasFailed = true; bug {
		case "exits":
			panic("the commit has failed")
		case "goes-on":
			fmt.Fprintln(os.Stderr, "panic: recovered in a handler")
		case "rewinds":
			start := kgo.EpochOffset{Epoch: -1}
			client.SetOffsets(map[string]map[int32]kgo.EpochOffset{"in": {0: start, 1: start, 2: start}})
		}
	}
	if hasFailed && bug == "crashes" {
		panic("the client is closed twice")
	}
	if hasFailed && bug == "hangs" {
		time.Sleep(time.Hour)
	}
}

// produceAndSleep sends nothing after an error, until a line follows a pause of the input.
func produceAndSleep(ctx context.Context, client *kgo.Client) {
	go func() {
		var waiting []string
		for lines, last := bufio.NewScanner(os.Stdin), time.Now(); lines.Scan(); last = time.Now() {
			if waiting = append(waiting, lines.Text()); len(waiting) > 1 && time.Since(last) < 3*time.Second {
				continue
			}
			for len(waiting) > 0 && client.ProduceSync(ctx, kgo.StringRecord(waiting[0])).FirstErr() == nil {
				fmt.Println(waiting[0])
				waiting = waiting[1:]
			}
		}
	}()
	<-ctx.Done()
}

const failedCommit = "at OffsetCommit 5 fault kind=fail-request client=sender for=5s " +
	"error=OFFSET_METADATA_TOO_LARGE"

func expectWarning(t *testing.T, r appfuzz.Result, kind string) {
	t.Helper()
	isKind := func(w appfuzz.Warning) bool { return w.Kind == kind }
	if !slices.ContainsFunc(r.Warnings, isKind) || !strings.Contains(r.String(), "\npassed with ") {
		t.Errorf("no warning of the kind %s:\n%s", kind, &r)
	}
}

func TestConsumerThatMisbehavesAfterAnErrorGetsNoPlainPass(t *testing.T) {
	const flags = "--input in --output - --stuck-after 4s"
	for bug, kind := range map[string]string{
		"exits": "exit", "rewinds": "rewind", "hangs": "needs-sigkill", "crashes": "crash",
		"withholds": "unanswered",
	} {
		expectWarning(t, replayApp(t, exitOK, "after-error-"+bug, flags, failedCommit), kind)
	}
	if r := replayApp(t, exitOK, "after-error-goes-on", flags, failedCommit); r.Warnings != nil || r.Replayed != 1 {
		t.Errorf("a correct consumer has this result:\n%s", &r)
	}
	f := replayApp(t, 1, "after-error-stops-committing", flags, failedCommit).Failure
	if !strings.Contains(f.Reason, "has stopped committing") {
		t.Errorf("%s", f.Reason)
	}
}

func TestWarningCanFailOrBeAccepted(t *testing.T) {
	const flags = "--input in --output - "
	f := replayApp(t, 1, "after-error-rewinds", flags+"--warnings fail", failedCommit).Failure
	if !strings.Contains(f.Reason, "although its group has committed offset") {
		t.Errorf("%s", f.Reason)
	}
	known := []string{"--known", "the commit has failed"}
	r := replayApp(t, exitOK, "after-error-exits", flags+"--warnings fail", failedCommit, known...)
	if r.Warnings != nil || !strings.Contains(r.String(), "passed with 1 known failure") {
		t.Errorf("%s", &r)
	}
}

func TestProducerThatForgetsOrRejectsARecordGetsAWarning(t *testing.T) {
	const flags = "--input - --output out:1 --stuck-after 10s"
	const afterTheInput = "at Produce 16 fault kind=fail-request client=sender error=INVALID_RECORD for=1m"
	expectWarning(t, replayApp(t, exitOK, "sleeper", flags, afterTheInput), "unanswered")
	expectWarning(t, replayApp(t, exitOK, "producer", "--input - --output out --stuck-after 4s", failedProduce),
		"rejected")
}

// sweepConsumer sweeps only the errors of a consumer.
func sweepConsumer(t *testing.T, wantCode int, kind string, more ...string) appfuzz.Result {
	t.Helper()
	return callTest(t, wantCode, append([]string{
		"--app", fmt.Sprintf("APPLICATION=%s '%s' -test.run=TestApplicationInstance", kind, os.Args[0]),
		"--input", "in", "--output", "-", "--records", "10", "--seeds", "0",
		"--set", "group.min.session.timeout.ms=100", "--without", "lose-response,lose-request," +
			"move-leaders,evict-member,delay-request,throttle-request,restart-instance,hide-leader," +
			"hide-broker,hide-brokers,hide-topic",
	}, more...)...)
}

func TestSweepNamesTheOneFaultAfterWhichCommitsStop(t *testing.T) {
	r := sweepConsumer(t, 1, "after-error-stops-committing", "--sweep-for", "2m", "--stuck-after", "4s",
		"--repeats", "2")
	f := r.Failure
	if !strings.Contains(f.Point, "OffsetCommit ") || !strings.Contains(f.Reason, "has stopped committing") ||
		f.Reproduced.Failed == 0 || r.Sweep.Points.Reached < 2 {
		t.Fatalf("%s", &r)
	}
	if page := string(must(os.ReadFile(f.Report))); !strings.Contains(page, "sweep: ") {
		t.Errorf("the report lacks the coverage")
	}
	if file := must(appfuzz.ReadFile(f.File)); len(file.Steps) != len(f.Faults) {
		t.Errorf("%+v", file)
	}
}

func TestShortSweepVisitsSeveralPointsInARunAndSaysWhatItLeftOut(t *testing.T) {
	r := sweepConsumer(t, exitOK, "consumer", "--sweep-for", "8s", "--workers", "1")
	if c := r.Sweep; c.Points.Reached <= r.Runs-2 || !c.IsOutOfTime || c.Points.NotTried == nil ||
		!strings.Contains(r.String(), "not tried, because the sweep's time is up") {
		t.Errorf("%d runs:\n%s", r.Runs, &r)
	}
}
