package recorded

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestAnEditedPageIsNamedWithItsLine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "page.md")
	for _, update := range []bool{true, false} {
		if err := CheckPage(file, "a\nb\n", update); err != nil {
			t.Fatal(err)
		}
	}
	for want, line := range map[string]string{
		"": ":1 ", "a\nc\n": ":2 ", "a\nb": ":2 ", "a\n": ":2 ", "a\nb\nc\n": ":3 ",
	} {
		if err := CheckPage(file, want, false); err == nil || !strings.Contains(err.Error(), line) {
			t.Errorf("%q: got %v, want line %s", want, err, line)
		}
	}
}
