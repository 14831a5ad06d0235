package cli

import (
	"encoding/csv"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/lesson/class"
)

func TestAClassIsMadeAndGraded(t *testing.T) {
	dir := t.TempDir()
	folder, list := filepath.Join(dir, "10b"), filepath.Join(dir, "list.csv")
	if err := os.WriteFile(list, []byte("\ufeffName;\r\n\"Müller, Anna\";\r\n=1+1;\r\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	code, out, stderr := call("class", "new", "--lesson", "3", "--students", list, "--out", folder, "--page", "https://x.example/", "--seed", "7", "--json")
	var students []class.Student
	if err := json.Unmarshal([]byte(out), &students); err != nil || code != exitOK || len(students) != 2 || !strings.HasPrefix(students[0].Link, "https://x.example/#s=") {
		t.Fatalf("exit code %d, %v: %s%s", code, err, out, stderr)
	}
	if err := os.WriteFile(filepath.Join(folder, "Anna Müller.txt"), []byte(students[0].Link), 0o644); err != nil {
		t.Fatal(err)
	}
	code, out, _ = call("class", "grade", folder, "--csv")
	rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	if err != nil || code != exitOK || len(rows) != 3 {
		t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	if rows[1][0] != "Müller, Anna" || rows[1][1] != "not yet" || rows[2][0] != "'=1+1" || rows[2][1] != "not handed in" {
		t.Errorf("%q", rows)
	}
	if code, out, _ := call("class", "grade", folder); code != exitOK || !strings.Contains(out, "nothing was changed") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestAClassThatCannotBeMadeSaysWhy(t *testing.T) {
	dir := t.TempDir()
	list := filepath.Join(dir, "list.txt")
	if err := os.WriteFile(list, []byte("Anna;Müller\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string][]string{ // order: each alone
		"line 1 has 2 cells":      {"new", "--lesson", "3", "--students", list, "--out", dir},
		"neither a lesson nor":    {"new", "--lesson", "none", "--students", "class_test.go", "--out", dir},
		"no such file":            {"new", "--lesson", "3", "--students", filepath.Join(dir, "none")},
		"is not a directory":      {"grade", dir},
		"needs new with --lesson": {"new", "--lesson", "3"},
	} {
		if code, _, err := call(append([]string{"class"}, args...)...); code != exitUsage || !strings.Contains(err, want) {
			t.Errorf("%v: exit code %d: %s", args, code, err)
		}
	}
}
