package lockstep

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const module = "github.com/lockstep/lockstep/clients/go"

func program() string {
	if named := os.Getenv("LOCKSTEP"); named != "" {
		return named
	}
	return "lockstep"
}

func run(dir, name string, args ...string) (stdout, stderr string, err error) {
	var out, messages bytes.Buffer
	command := exec.Command(name, args...)
	command.Dir, command.Stdout, command.Stderr = dir, &out, &messages
	err = command.Run()
	return out.String(), messages.String(), err
}

func mustRun(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	stdout, stderr, err := run(dir, name, args...)
	if err != nil {
		t.Fatalf("%s %v: %v\n%s%s", name, args, err, stdout, stderr)
	}
	return stdout
}

func writeFile(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// newApplication copies testdata/app, without its test, and returns the copy's directory.
func newApplication(t *testing.T) string {
	dir := t.TempDir()
	for _, name := range []string{"go.mod", "go.sum", "app.go"} {
		writeFile(t, dir, name, readFile(t, "testdata/app", name))
	}
	return dir
}

// addThisModule does what docs/install.md says for a clone.
func addThisModule(t *testing.T, dir string) {
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	mustRun(t, dir, "go", "mod", "edit", "-replace", module+"="+source)
	mustRun(t, dir, "go", "mod", "tidy")
}

func TestAddingTheModuleChangesNoOtherVersion(t *testing.T) {
	dir := newApplication(t)
	versions := func() string {
		format := "{{.Path}} {{if .Main}}go {{.GoVersion}}{{else}}{{.Version}}{{end}}"
		return mustRun(t, dir, "go", "list", "-m", "-f", format, "all")
	}
	before := versions()
	expectText(t, before, "github.com/twmb/franz-go v1.20.6\n")
	writeFile(t, dir, "app_test.go", readFile(t, "testdata/app/app_test.go"))
	addThisModule(t, dir)
	added := module + " v0.0.0-00010101000000-000000000000\n"
	after := versions()
	expectText(t, after, added)
	expect(t, "the other modules", strings.Replace(after, added, "", 1), before)
	expect(t, "go.sum", readFile(t, dir, "go.sum"), readFile(t, "testdata/app/go.sum"))
}

func TestAddingTheModuleKeepsAnOldGoDirective(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "go.mod", "module app\n\ngo 1.18\n")
	writeFile(t, dir, "app_test.go", "package app\nimport _ \""+module+"/lockstep\"\n")
	addThisModule(t, dir)
	expect(t, "go directive", mustRun(t, dir, "go", "list", "-m", "-f={{.GoVersion}}"), "1.18\n")
	expect(t, "modules", strings.Count(mustRun(t, dir, "go", "list", "-m", "all"), "\n"), 2)
}

func TestSameTestGetsTheFaultsOfLockstepTest(t *testing.T) {
	dir := newApplication(t)
	writeFile(t, dir, "app_test.go", readFile(t, "testdata/app/app_test.go"))
	addThisModule(t, dir)
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	// go test caches this result, and must not reuse it under lockstep test.
	expectText(t, mustRun(t, dir, "go", "test", "."), "ok")

	writeFile(t, dir, "a.faults",
		"at Produce 2 fault kind=fail-request for=1m error=POLICY_VIOLATION\n")
	stdout, stderr, _ := run(dir, program(), "test", "--json", "--tls", "--replay=a.faults",
		"--", "go", "test", ".")
	var result struct {
		Failure *struct{ Output, Recording string }
	}
	if err := json.Unmarshal([]byte(stdout), &result); err != nil || result.Failure == nil {
		t.Fatalf("no failure: %v\n%s%s", err, stdout, stderr)
	}
	expectText(t, result.Failure.Output, "FAIL: TestOrderIsBilled/second")
	expect(t, "failed tests", strings.Count(result.Failure.Output, "FAIL: TestOrderIsBilled/"), 1)
	expectText(t, readFile(t, result.Failure.Recording), "POLICY_VIOLATION")
	files, _ := filepath.Glob(filepath.Join(temporary, "lockstep-*.txt"))
	expect(t, "recordings", strings.Join(files, " "), result.Failure.Recording)
}
