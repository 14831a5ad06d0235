package storage

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// mostLogMethods limits what a reader of Log must keep in mind. A new job gets a type with its own
// state, such as retention, roller or truncator.
const mostLogMethods = 200

func TestLogHasFewMethods(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	method, count := regexp.MustCompile(`(?m)^func \((\w+ )?\*?Log\) `), 0
	for _, name := range names {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "_test.go") {
			count += len(method.FindAll(source, -1))
		}
	}
	if count == 0 || count > mostLogMethods {
		t.Errorf("Log has %d methods, and the limit is %d", count, mostLogMethods)
	}
}
