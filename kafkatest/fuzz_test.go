package kafkatest

import (
	"encoding/binary"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// initProducerID sends one request without any retry. It is a client with no randomness.
func initProducerID(t T, c *Cluster) error {
	conn, err := c.Dial(t.Context(), "tcp", c.Brokers()[0])
	if err != nil { // a broker may stay down
		conn, err = c.Dial(t.Context(), "tcp", c.Brokers()[1])
	}
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(3 * time.Second))
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID("app"))
	if _, err := conn.Write(formatter.AppendRequest(nil, kmsg.NewPtrInitProducerIDRequest(), 1)); err != nil {
		return err
	}
	var size int32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	_, err = io.CopyN(io.Discard, conn, int64(size))
	return err
}

func mustFuzz(t *testing.T, want appfuzz.Verdict, test func(T, *Cluster), opts ...Option) *appfuzz.Result {
	t.Helper()
	t.Setenv("LOCKSTEP_SEEDS", "")
	r, err := fuzz(t, test, append([]Option{InMemory(), RegressionDir(t.TempDir())}, opts...))
	if err != nil || r.Verdict != want {
		t.Fatalf("error %v, want %s: %v", err, want, r)
	}
	return r
}

func TestFuzzFindsAMissingRetryAndKeepsARegressionFile(t *testing.T) {
	buggy := func(t T, c *Cluster) {
		if err := initProducerID(t, c); err != nil {
			t.Fatalf("no retry: %v", err)
		}
	}
	dir := RegressionDir(t.TempDir())
	f := mustFuzz(t, appfuzz.Failed, buggy, dir, Workers(1)).Failure
	if len(f.Faults) != 1 || !strings.HasPrefix(f.Output, "fuzz_test.go:") {
		t.Errorf("%+v", f)
	}
	if again := mustFuzz(t, appfuzz.Failed, buggy, dir, Seeds(0)).Failure; again.File != f.File {
		t.Errorf("%+v", again)
	}
	Fuzz(t, func(t T, c *Cluster) {
		for initProducerID(t, c) != nil && t.Context().Err() == nil {
			time.Sleep(time.Second)
		}
	}, InMemory(), dir, Seeds(5), LongestFault(20*time.Second))
}

func TestFuzzReportsEveryWayToFail(t *testing.T) {
	for want, test := range map[string]func(T, *Cluster){
		"panic: boom":        func(T, *Cluster) { panic("boom") },
		"timed out after 5s": func(T, *Cluster) { select {} },
		"the test called":    func(t T, _ *Cluster) { t.FailNow() },
		"in a cleanup":       func(t T, _ *Cluster) { t.Cleanup(func() { t.Fatal("in a cleanup") }) },
		"kafkatest: ":        func(_ T, c *Cluster) { c.Kill("n9") },
		"Setenv affects":     func(t T, _ *Cluster) { t.Setenv("A", "b") },
	} {
		r := mustFuzz(t, appfuzz.FailsWithoutFaults, test, Timeout(5*time.Second), Workers(2))
		if !strings.HasPrefix(r.Failure.Reason, want) {
			t.Errorf("the reason is %q, want %q", r.Failure.Reason, want)
		}
	}
}

func TestFuzzCleansUpAfterEachRun(t *testing.T) {
	var cleaned atomic.Int32
	var dir string
	mustFuzz(t, appfuzz.Passed, func(t T, _ *Cluster) {
		dir = t.TempDir()
		t.Setenv("KAFKATEST_FUZZ", "1")
		t.Cleanup(func() {
			<-t.Context().Done()
			cleaned.Add(1)
		})
	}, Seeds(0), Workers(1))
	if _, err := os.Stat(dir); err == nil || cleaned.Load() != 2 || os.Getenv("KAFKATEST_FUZZ") != "" {
		t.Errorf("%d cleanups; the directory: %v", cleaned.Load(), err)
	}
}

func TestFuzzRejectsBadOptions(t *testing.T) {
	for _, bad := range []Option{Workers(-1), Speed(10), Brokers(0), Set("no.such.key", "1")} {
		if _, err := fuzz(t, func(T, *Cluster) { t.Error("the test ran") }, []Option{bad}); err == nil {
			t.Error("no error")
		}
	}
}

func regressionFile(t *testing.T, line string) Option {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/a.faults", []byte(line), 0o644); err != nil {
		t.Fatal(err)
	}
	return RegressionDir(dir)
}

func TestFuzzLetsAWaitOutlastTheFaults(t *testing.T) {
	r := mustFuzz(t, appfuzz.Passed, func(t T, c *Cluster) {
		_ = initProducerID(t, c)
		c.Wait(Condition{For: "well"})
	}, Seeds(0), regressionFile(t, "at InitProducerID 1 fault kind=kill target=receiver for=90s"))
	if r.Replayed != 1 || r.Outdated != nil {
		t.Errorf("%+v", r)
	}
}

func TestFuzzInjectsFaultsWithSockets(t *testing.T) {
	r, err := fuzz(t, func(t T, c *Cluster) {
		for i := 0; i < 5 && initProducerID(t, c) != nil; i++ {
			if c.State().Brokers[0].State == "down" {
				t.Fatal("n1 is down")
			}
		}
	}, []Option{regressionFile(t, "at InitProducerID 1 fault kind=kill target=receiver for=1h")})
	if err != nil || r.Verdict != appfuzz.Failed || r.Failure.Reason != "n1 is down" {
		t.Errorf("%v, %v", err, r)
	}
}
