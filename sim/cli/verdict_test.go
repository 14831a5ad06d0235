package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/verdict"
)

func TestVerdictOfAFileThatNotepadSaved(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.properties")
	text := "\ufeffbroker.id=0\r\nzookeeper.connect=zk.example.com:2181\r\nssl.key.password hunter2\r\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, stderr := call("verdict", file, "--seeds", "1", "--links", "--model", "kafka")
	if code != exitOK || stderr != "" {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	if !strings.HasPrefix(out, "Model: Apache Kafka") {
		t.Errorf("the model is not named first in\n%s", out)
	}
	for _, want := range []string{"1 broker", "a machine loses power", "What would help most", "lockstep replay lockstep.html#s="} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
	for _, secret := range []string{"hunter2", "example.com", filepath.Dir(file)} {
		if strings.Contains(out, secret) {
			t.Errorf("%q in\n%s", secret, out)
		}
	}
}

func TestSameQuestionHasTheSameAnswer(t *testing.T) {
	producer := filepath.Join(t.TempDir(), "producer.properties")
	if err := os.WriteFile(producer, []byte("request.timeout.ms=9000"), 0o600); err != nil { // less to try
		t.Fatal(err)
	}
	args := []string{"verdict", producer, "--brokers", "1", "--seeds", "1", "--json", "--workers"}
	code, out, stderr := call(append(args, "1")...)
	_, again, _ := call(append(args, "3")...)
	var r verdict.Report
	if err := json.Unmarshal([]byte(out), &r); code != exitOK || err != nil || len(r.Rows) != 5 {
		t.Fatalf("exit code %d, %v: %s%s", code, err, out, stderr)
	}
	if out != again {
		t.Errorf("%s\nis not\n%s", out, again)
	}
}

func TestVerdictJoinsItsRackFlags(t *testing.T) {
	code, _, stderr := call("verdict", "--racks", "3", "--rack-rtt", "r1:r2=2ms",
		"--rack-rtt", "60ms", "--client-rack", "r4")
	if want := `--client-rack: no rack "r4"`; code == exitOK || !strings.Contains(stderr, want) {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestVerdictOfAPlainFileNamesItsModelAndKeepsThePromise(t *testing.T) {
	const node = "node.id=1\nprocess.roles=broker,controller\ncontroller.quorum.voters=1@a:9093"
	for name, row := range map[string]struct {
		file  string
		flags []string
		model string
		lossy []verdict.Trouble
	}{
		"one node":    {node, nil, "lockstepd", []verdict.Trouble{verdict.Disk}},
		"three nodes": {node + ",2@b:9093,3@c:9093", nil, "lockstepd", nil},
		"Apache Kafka": {node, []string{"--model", "kafka"}, "kafka",
			[]verdict.Trouble{verdict.Host, verdict.Disk, verdict.Power}},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "server.properties")
			if err := os.WriteFile(file, []byte(row.file), 0o600); err != nil {
				t.Fatal(err)
			}
			args := append([]string{"verdict", file, "--seeds", "2", "--json"}, row.flags...)
			code, out, stderr := call(args...)
			var r verdict.Report
			if err := json.Unmarshal([]byte(out), &r); code != exitOK || err != nil {
				t.Fatalf("exit code %d, %v: %s%s", code, err, out, stderr)
			}
			var lossy []verdict.Trouble
			for _, trouble := range r.Rows {
				if trouble.Loss.Seen > 0 {
					lossy = append(lossy, trouble.Trouble)
				}
			}
			if r.Model != row.model || !slices.Equal(lossy, row.lossy) {
				t.Errorf("model %s loses in %v, want %s and %v", r.Model, lossy, row.model, row.lossy)
			}
		})
	}
}
