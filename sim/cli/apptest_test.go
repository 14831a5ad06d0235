//go:build unix

package cli

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/serve"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestApplicationUnderTest is the command of the tests below. It sends a request, and fails if a
// broker is down after that.
func TestApplicationUnderTest(t *testing.T) {
	if os.Getenv("LOCKSTEP_SEED") == "" {
		return // lockstep test has not started this process
	}
	first, _, _ := strings.Cut(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	conn, err := net.Dial("tcp", first)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, _ = conn.Write(new(kmsg.RequestFormatter).AppendRequest(nil, kmsg.NewPtrInitProducerIDRequest(), 1))
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		return
	}
	response, err := http.Get(os.Getenv("LOCKSTEP_CONTROL") + "/state")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var state serve.State
	err = json.NewDecoder(response.Body).Decode(&state)
	t.Fatalf("n1 is %s; %v", state.Brokers[0].State, err)
}

func callTest(t *testing.T, wantCode int, args ...string) (r appfuzz.Result) {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir())
	code, out, stderr := call(slices.Concat([]string{"test", "--json", "--dir", t.TempDir()}, args)...)
	if err := json.Unmarshal([]byte(out), &r); err != nil || code != wantCode {
		t.Fatalf("exit code %d, %v\n%s%s", code, err, out, stderr)
	}
	return r
}

func TestCommandRunsWithARegressionFile(t *testing.T) {
	file := t.TempDir() + "/a.faults"
	for number, code := range map[string]int{"1": 1, "2": exitOK} {
		line := "known\nat InitProducerID " + number + " fault kind=kill target=receiver for=1h"
		if err := os.WriteFile(file, []byte(line), 0o644); err != nil {
			t.Fatal(err)
		}
		r := callTest(t, code, "--replay", file, os.Args[0], "-test.run=TestApplicationUnderTest")
		if code == exitOK && len(r.Outdated) != 1 {
			t.Errorf("the fault never began, but there is no warning: %+v", r)
		}
		if f := r.Failure; code != exitOK && (!strings.Contains(f.Output, "n1 is down") || f.Recording == "") {
			t.Errorf("%+v", f)
		}
	}
}

func TestCommandThatFailsWithoutFaultsExitsWithThree(t *testing.T) {
	f := callTest(t, 3, "--", "sh", "-c", "seq 100000; exit 7").Failure
	if f.Reason != "exit status 7" || !strings.HasSuffix(f.Output, "\n100000\n") || len(f.Output) > 1000 {
		t.Errorf("%+v", f)
	}
	if f := callTest(t, 3, "--timeout", "10ms", "sleep", "3600").Failure; f.Reason != "timed out after 10ms" {
		t.Errorf("%+v", f)
	}
}

func TestCommandErrorsNameTheCause(t *testing.T) {
	for args, want := range map[string]string{
		"":                          "needs a command",
		"/no/such/program":          "cannot run the test",
		"true":                      "nothing to inject faults into",
		"--workers 0 true":          "--workers 0",
		"--seeds 0 true":            "no regression files",
		"--replay /no/such true":    "/no/such",
		"--replay a --seeds 1 true": "--replay cannot",
		"--set a=b true":            "no broker has the key a",
	} {
		code, _, stderr := call(strings.Fields("test " + args)...)
		if code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d, %s", args, code, stderr)
		}
	}
}
