package manual

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	webAddress = regexp.MustCompile(`https?://[^\s"]+`)
	// The Debian package installs the pages in /usr/share/doc/lockstepd.
	pageMention = regexp.MustCompile(`\b(?:docs|doc/lockstepd)/([\w-]+\.md(?:#[\w-]+)?)`)
)

// brokenMentions returns the pages and anchors of the manual that text names and files lack.
func brokenMentions(files fs.FS, text string) (broken []string) {
	for _, m := range pageMention.FindAllStringSubmatch(webAddress.ReplaceAllString(text, ""), -1) {
		broken = append(broken, brokenLinks(files, "README.md", "[](docs/"+m[1]+")")...)
	}
	return broken
}

// Log lines, alert rules, packages and comments send their readers to the manual.
func TestEveryPageThatTheCodeMentionsExists(t *testing.T) {
	if _, err := os.Stat(path.Join(root, ".git")); err != nil {
		t.Skip("only a git checkout has a list of tracked files")
	}
	// The excluded tests invent pages.
	grep := exec.Command("git", "grep", "--no-color", "-InF", ".md", "--", ":!*.md",
		":!internal/dev/manual/links_test.go", ":!internal/dev/manual/mentions_test.go",
		":!packaging/site/test_build.py")
	grep.Dir, grep.Stderr = root, os.Stderr
	lines, err := grep.Output()
	if err != nil {
		t.Fatalf("git grep: %v", err)
	}
	for line := range strings.Lines(string(lines)) {
		for _, target := range brokenMentions(os.DirFS(root), line) {
			t.Errorf("%s does not exist: %s", target, line)
		}
	}
}

func TestBrokenMentionsAreFound(t *testing.T) {
	const text = `See docs/a.md. "../docs/b.md" docs/a.md#c, docs/a.md#d ` +
		`https://example.com/docs/e.md file:/usr/share/doc/lockstepd/f.md`
	files := fstest.MapFS{"docs/a.md": {Data: []byte("# C")}}
	got, want := fmt.Sprint(brokenMentions(files, text)), "[docs/b.md docs/a.md#d docs/f.md]"
	if got != want {
		t.Errorf("broken mentions: %s, want %s", got, want)
	}
}
