package skips

import (
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

func TestProgramsAndScriptsWriteTheSameLines(t *testing.T) {
	name := filepath.Join(t.TempDir(), "skips")
	if got, err := Read(name); got != nil || err != nil {
		t.Errorf("before the first skip: %v, %v", got, err)
	}
	t.Setenv(Variable, name)
	Record("Java", "no\tmvn\nhere")
	for _, part := range []string{"Java", "Python"} {
		out, err := exec.Command("sh", "../../../scripts/skip", part, "no mvn here").CombinedOutput()
		if want := part + ": skipped, no mvn here\n"; string(out) != want || err != nil {
			t.Errorf("the script printed %q, %v", out, err)
		}
	}
	want := []Skip{{"Java", "no mvn here"}, {"Python", "no mvn here"}}
	if got, err := Read(name); !slices.Equal(got, want) || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
}
