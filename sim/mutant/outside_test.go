package mutant

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const newFileDiff = `diff --git a/core/new.go b/core/new.go
new file mode 100644
--- /dev/null
+++ b/core/new.go
@@ -0,0 +1 @@
+package core
`

func TestArgumentsNameIDsFilesAndDirectories(t *testing.T) {
	_, diff := split([]byte(patch))
	dir := plant(t, "bare.patch", string(diff))
	file := filepath.Join(plant(t, "any.diff", strings.Replace(patch, "M99", "M01", 1)), "any.diff")
	w := &Workshop{Root: "../.."}
	chosen, err := w.Choose([]string{dir, "K01", file}, "")
	if err != nil || len(chosen) != 3 {
		t.Fatalf("%d mutants, %v", len(chosen), err)
	}
	k01, m01, bare := chosen[0], chosen[1], chosen[2]
	if k01.ID != "K01" || m01.ID != "M01" || bare.ID != "bare" {
		t.Errorf("ids %s, %s, %s", k01.ID, m01.ID, bare.ID)
	}
	if !bare.Expects("I7") || !bare.Expects(crash) || m01.Expects("I7") {
		t.Error("any checker must count for a patch without Checkers, and only for such a patch")
	}
	if missed := Missed([]*Report{{ID: bare.ID, Tier: bare.Tier}}); len(missed) != 1 {
		t.Error("a patch without a tier need not be found")
	}
	if name := w.Schedule(m01); name != "" {
		t.Errorf("a patch outside the suite gets the suite's schedule %s", name)
	}
}

func TestBadArgumentsAreRejected(t *testing.T) {
	for want, arguments := range map[string][]string{
		`no mutant "M999"`: {"M999"},
		"missing.patch":    {"missing.patch"},
		"no *.patch file":  {t.TempDir()},
		"no diff":          {plant(t, "a.patch", "text\n")},
		"is defined twice": {plant(t, "a.patch", strings.Replace(patch, "M99", "K01", 1)), "K01"},
		"as a file name":   {plant(t, "a.patch", strings.Replace(patch, "M99", "a/b", 1))},
		`no tier "D"`:      {plant(t, "a.patch", strings.Replace(patch, "Tier: A", "Tier: D", 1))},
		"outside the tree": {plant(t, "a.patch", strings.ReplaceAll(patch, "core/", "../"))},
	} {
		_, err := (&Workshop{Root: "../.."}).Choose(arguments, "")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestPatchMayAddAFile(t *testing.T) {
	m, err := parseOutside("new.patch", []byte(newFileDiff))
	if err != nil {
		t.Fatal(err)
	}
	files, err := m.Apply(t.TempDir())
	if err != nil || !slices.Equal(files["core/new.go"], []byte("package core\n")) {
		t.Errorf("%q, %v", files, err)
	}
}
