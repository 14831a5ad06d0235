package kstring

import (
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kbin"
)

func TestStringsAreReadBack(t *testing.T) {
	short, long := "é", strings.Repeat("x", math.MaxInt16+1)
	encoded := AppendCompactNullable(AppendCompact(Append(nil, short), long), &short)
	r := kbin.Reader{Src: AppendCompactNullable(encoded, nil)}
	if r.String() != short || r.CompactString() != long || *r.CompactNullableString() != short ||
		r.CompactNullableString() != nil || r.Complete() != nil {
		t.Error("the strings differ")
	}
}

func TestMessageIsCutBetweenCharacters(t *testing.T) {
	for _, text := range []string{strings.Repeat("€", 11_000), "x" + strings.Repeat("€", 11_000)} {
		got := Message(text)
		if len(got) > math.MaxInt16 || len(got) < math.MaxInt16-4 || !utf8.ValidString(got) {
			t.Errorf("the message has %d bytes, and ends with %q", len(got), got[len(got)-8:])
		}
	}
	if longest := strings.Repeat("x", math.MaxInt16); Message(longest) != longest {
		t.Error("a message within the limit is cut")
	}
}

// kbin would leave a long string out of a stored record, which then cannot be read.
func TestNoRecordGetsItsStringsFromKbin(t *testing.T) {
	call := regexp.MustCompile(`kbin\.Append\w*String\(`)
	check := func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := os.ReadFile(file)
		if call.Match(text) {
			t.Errorf("%s: use kstring in place of %s", file, call.Find(text))
		}
		return err
	}
	for _, dir := range []string{"../../../core", "../../../internal"} {
		if err := filepath.WalkDir(dir, check); err != nil {
			t.Fatal(err)
		}
	}
}
