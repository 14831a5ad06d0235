package cli

import (
	"encoding/base64"
	"encoding/csv"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/testkit/marked"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The simulator's half of the test; cmd/lockstepd has the daemon's.
func TestSecretsStaySecretAndTextStaysText(t *testing.T) {
	t.Run("a served cluster and its recording", markedRecording)
	t.Run("arguments and files", markedArguments)
	t.Run("a class", markedClass)
}

// callChecked runs a command and checks what it prints, also inside links.
func callChecked(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	code, out, stderr := call(args...)
	marked.Check(t, args[0], out+stderr)
	for _, link := range regexp.MustCompile(`#s=[\w-]+`).FindAllString(out, -1) {
		text, err := schedule.LinkedText(link)
		if err != nil {
			t.Errorf("%s: %v", args[0], err)
		}
		checkSchedule(t, "the link of "+args[0], text)
	}
	return code, out
}

func checkSchedule(t *testing.T, name, text string) {
	t.Helper()
	marked.Check(t, name, text)
	for _, field := range regexp.MustCompile(`frame=(\S+)`).FindAllStringSubmatch(text, -1) {
		frame, _ := base64.RawStdEncoding.DecodeString(field[1])
		if strings.Contains(string(frame), marked.Secret) {
			t.Errorf("%s has the secret in a request: %q", name, frame)
		}
	}
}

func markedSettings() (settings []string) {
	for _, key := range config.DescribedBrokerKeys() {
		if key.Sensitive() {
			settings = append(settings, key.Name+"="+marked.Secret)
		}
	}
	return append(settings, "listener.name.a.ssl.key.password="+marked.Secret,
		"sasl.oauthbearer.jwks.endpoint.url="+marked.URL("127.0.0.1:1"))
}

func markedRecording(t *testing.T) {
	file := filepath.Join(t.TempDir(), "recording.txt")
	args := []string{"--brokers", "1", "--topic", "orders", "--record", file,
		"--set", "broker.rack=" + marked.Text}
	for _, setting := range markedSettings() {
		args = append(args, "--set", setting)
	}
	s := startServing(t, args...)
	client, err := kgo.NewClient(kgo.SeedBrokers(s.notice.Brokers), kgo.ClientID(marked.Text))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin, secret := kadm.NewClient(client), marked.Secret
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 0, -1)
	if err := admin.CommitAllOffsets(t.Context(), marked.Text, offsets); err != nil {
		t.Fatal(err)
	}
	change := []kadm.AlterConfig{{Name: "listener.name.live.ssl.key.password", Value: &secret}}
	if _, err := admin.AlterBrokerConfigs(t.Context(), change, 1); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.AlterBrokerConfigsState(t.Context(), change, 1); err != nil {
		t.Fatal(err)
	}
	for _, label := range []string{marked.Text, "0", "false"} {
		marked.Check(t, "ctl", s.ctl("pause", "n1", "--label", label))
		for _, verb := range [][]string{{"state"}, {"state", "--json"}, {"heal"}} {
			marked.Check(t, "ctl", s.ctl(verb...))
		}
	}
	s.ctl("stop")
	s.end()
	recording, _ := os.ReadFile(file)
	checkSchedule(t, "the recording", string(recording))
	for _, command := range [][]string{
		{"replay", "--links"}, {"replay", "--json"}, {"replay", "--schedule"}, {"explain"},
		{"replay", "--export", "jsonl"}, {"replay", "--export", "mermaid"},
		{"replay", "--export", "shiviz"}, {"replay", "--export", "chrome"},
	} {
		code, out := callChecked(t, append(command, file)...)
		if code != exitOK || strings.Contains(out, "unexpected:") {
			t.Errorf("%v: exit code %d: %.500s", command, code, out)
		}
	}
}

func markedArguments(t *testing.T) {
	dir := t.TempDir()
	properties, schedule := filepath.Join(dir, "a\x1b[2J.properties"), filepath.Join(dir, "run.txt")
	settings := markedSettings()
	_, drawn, _ := call("replay", "--seed", "5", "--length", "1s", "--schedule")
	for file, text := range map[string]string{ // order: each alone
		properties: "node.id=1\n" + strings.Join(settings, "\n") + "\n" + marked.Secret + "\n",
		schedule:   drawn + "property " + strings.Join(settings, "\nproperty ") + "\n",
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if code, out := callChecked(t, "verdict", properties, "--seeds", "1", "--json"); code != exitOK {
		t.Errorf("verdict: exit code %d: %s", code, out)
	}
	if code, _ := callChecked(t, "replay", schedule, "--quiet", "--links"); code == exitUsage {
		t.Error("a schedule with passwords does not run")
	}
	for _, command := range [][]string{
		{marked.Text}, {"replay", marked.Text}, {"fuzz", "--seeds", marked.Text},
		{"verdict", marked.Text}, {"experiment", marked.Text}, {"lesson", marked.Text},
		{"serve", "--port", "0", "--set", "ssl.key.password:" + marked.Secret},
		{"serve", "--port", "0", "--topic", marked.Text},
		{"rebuild", dir, "--set", "ssl.key.password:" + marked.Secret},
	} {
		if code, _ := callChecked(t, command...); code != exitUsage {
			t.Errorf("%q: exit code %d", command, code)
		}
	}
}

func markedClass(t *testing.T) {
	dir := t.TempDir()
	names, folder := filepath.Join(dir, "names.txt"), filepath.Join(dir, "class")
	if err := os.WriteFile(names, []byte("Ada\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	callChecked(t, "class", "new", "--lesson", "2", "--students", names, "--out", folder)
	if err := os.WriteFile(filepath.Join(folder, "Ada "+marked.Text+".txt"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	callChecked(t, "class", "grade", folder)
	callChecked(t, "class", "grade", folder, "--json")
	_, table := callChecked(t, "class", "grade", folder, "--csv")
	for _, separator := range ",;\t" {
		r := csv.NewReader(strings.NewReader(table))
		r.Comma, r.LazyQuotes, r.FieldsPerRecord = separator, true, -1
		rows, err := r.ReadAll()
		if err != nil || !strings.Contains(table, "=1+1") {
			t.Fatalf("%v in %s", err, table)
		}
		for _, row := range rows {
			for _, cell := range row {
				if strings.HasPrefix(cell, "=") {
					t.Errorf("split at %q, the cell %q is a formula", separator, cell)
				}
			}
		}
	}
}
