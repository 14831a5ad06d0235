package manual

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const root = "../../.."

var (
	fencedCode = regexp.MustCompile("(?ms)^```.*?^```")
	codeSpan   = regexp.MustCompile("`[^`\n]*`")
	link       = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInSlug  = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(path.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func docsPages(t *testing.T) []string {
	t.Helper()
	pages, err := fs.Glob(os.DirFS(root), "docs/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages in docs/: %v", err)
	}
	return pages
}

// anchors returns the anchors that GitHub gives to the headings of a page.
func anchors(page string) (all []string) {
	for _, m := range heading.FindAllStringSubmatch(fencedCode.ReplaceAllString(page, ""), -1) {
		slug := notInSlug.ReplaceAllString(strings.ToLower(m[1]), "")
		all = append(all, strings.ReplaceAll(slug, " ", "-"))
	}
	return all
}

// brokenLinks returns the links of a page whose file or anchor does not exist.
func brokenLinks(files fs.FS, name, page string) (broken []string) {
	prose := codeSpan.ReplaceAllString(fencedCode.ReplaceAllString(page, ""), "")
	for _, m := range link.FindAllStringSubmatch(prose, -1) {
		if strings.Contains(m[1], "://") {
			continue
		}
		file, anchor, _ := strings.Cut(m[1], "#")
		target := name
		if file != "" {
			target = path.Join(path.Dir(name), file)
		}
		_, err := fs.Stat(files, target)
		text, _ := fs.ReadFile(files, target) // a directory has no anchors
		if err != nil || anchor != "" && !slices.Contains(anchors(string(text)), anchor) {
			broken = append(broken, m[1])
		}
	}
	return broken
}

func TestEveryLinkHasItsTarget(t *testing.T) {
	for _, name := range append(docsPages(t), "README.md", "CONTRIBUTING.md") {
		for _, target := range brokenLinks(os.DirFS(root), name, read(t, name)) {
			t.Errorf("%s: broken link %s", name, target)
		}
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	const page = "# A `b`, c\n[1](#a-b-c) [2](#d) [3](../e.go) [4](f.md) [5](g.md#h) [6](g.md#i)\n" +
		"`[7](j.md)` [8](https://example.com/k)"
	files := fstest.MapFS{
		"docs/a.md": {Data: []byte(page)}, "e.go": {},
		"docs/g.md": {Data: []byte("## H\n```\n# I\n```")},
	}
	got, want := fmt.Sprint(brokenLinks(files, "docs/a.md", page)), "[#d f.md g.md#i]"
	if got != want {
		t.Errorf("broken links: %s, want %s", got, want)
	}
}

func TestReadmeLinksEveryPage(t *testing.T) {
	readme := read(t, "README.md")
	for _, name := range docsPages(t) {
		if !strings.Contains(readme, "("+name+")") {
			t.Errorf("README.md has no link to %s", name)
		}
	}
}
