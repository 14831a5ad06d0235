package manual

import (
	"regexp"
	"strings"
	"testing"
)

func TestGoExamplesAreTestedCode(t *testing.T) {
	for page, test := range map[string]string{
		"docs/testing.md": "kafkatest/example_test.go",
		"docs/go-api.md":  "serve/example_test.go",
	} {
		_, code, found := strings.Cut(read(t, page), "```go\n")
		if !found {
			t.Errorf("%s has no Go example", page)
		}
		code, _, _ = strings.Cut(code, "```")
		for line := range strings.Lines(code) {
			if !strings.HasPrefix(line, "//") && !strings.Contains(read(t, test), "\t"+line) {
				t.Errorf("%s has a line that %s lacks: %s", page, test, line)
			}
		}
	}
}

func TestHeadlineFiguresAreMeasuredOnes(t *testing.T) {
	cells := regexp.MustCompile(`\| [\d.]+ (MB/s|MB|ms|s) `).FindAllString(read(t, "README.md"), -1)
	if len(cells) == 0 {
		t.Error("README.md has no figures")
	}
	for _, cell := range cells {
		if !strings.Contains(read(t, "docs/figures.md"), cell) {
			t.Errorf("docs/figures.md lacks the README's figure %s", cell)
		}
	}
}
