package layers

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// layers lists the folders from the top down. A file may import its own folder and the folders of
// lower layers. A package belongs to the longest listed folder that contains it.
var layers = [][]string{
	{"cmd", "examples", "bench", "interop", "packaging", "internal/dev"},
	{"sim/cli", "kafkatest", "clients/go"}, // sim/cli has a released path, so it cannot leave sim
	{"page", "internal/apptest"},
	{"lesson", "verdict", "experiments", "rebuild"},
	{"serve", "internal/lab", "internal/outages"},
	{"sim"},
	{"internal/admin"},
	{"metrics", "internal/kafka"},
	{"core"},
	{"network", "internal/disktest"},
	{"disk"},
	{"scheduler"},
	{"internal/format"},
	{"internal/testkit"},
	{"internal/base"},
}

const (
	module = "github.com/lockstep/lockstep/"
	root   = "../../.."
)

// isSharedFixture allows one upward import, in tests only. Package access builds its cases from
// types of the core. It cannot be in core/internal, because interop sends the same cases to Kafka.
func isSharedFixture(file, imported string) bool {
	return path.Dir(file) == "core/api" && strings.HasSuffix(file, "_test.go") &&
		imported == "internal/kafka/access"
}

// folderOf returns the listed folder of a package and the index of its layer, or "" and -1.
func folderOf(pkg string) (folder string, layer int) {
	for dir := pkg; dir != "."; dir = path.Dir(dir) {
		for i, folders := range layers {
			if slices.Contains(folders, dir) {
				return dir, i
			}
		}
	}
	return "", -1
}

// goFiles returns the Go files of all modules in a tree, with tests and for all build tags.
func goFiles(t *testing.T, tree fs.FS) (files []string) {
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch base := path.Base(name); {
		case err != nil || name == ".":
			return err
		case d.IsDir() && (base[0] == '.' || base == "testdata" || base == "node_modules" ||
			name == "dist"):
			return fs.SkipDir
		case !d.IsDir() && path.Ext(name) == ".go":
			files = append(files, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// importsOf returns the packages of this repository that a file imports.
func importsOf(t *testing.T, tree fs.FS, file string) (packages []string) {
	source, err := fs.ReadFile(tree, file)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.ImportsOnly)
	if err != nil {
		t.Fatal(err)
	}
	for _, spec := range parsed.Imports {
		if pkg, ok := strings.CutPrefix(strings.Trim(spec.Path.Value, "\"`"), module); ok {
			packages = append(packages, pkg)
		}
	}
	return packages
}

// violations returns the files that are in no layer, and the imports that do not run downward.
func violations(t *testing.T, tree fs.FS) (found []string) {
	for _, file := range goFiles(t, tree) {
		from, fromLayer := folderOf(path.Dir(file))
		if from == "" {
			found = append(found, file+" is in no layer")
			continue
		}
		for _, pkg := range importsOf(t, tree, file) {
			to, toLayer := folderOf(pkg)
			if to != from && toLayer <= fromLayer && !isSharedFixture(file, pkg) {
				found = append(found, fmt.Sprintf("%s imports %s, which is not below %s", file, pkg, from))
			}
		}
	}
	return found
}

func TestImportsRunDownward(t *testing.T) {
	for _, v := range violations(t, os.DirFS(root)) {
		t.Error(v)
	}
}

func TestEveryListedFolderHasCode(t *testing.T) {
	hasCode := map[string]bool{}
	for _, file := range goFiles(t, os.DirFS(root)) {
		folder, _ := folderOf(path.Dir(file))
		hasCode[folder] = true
	}
	for _, folder := range slices.Concat(layers...) {
		if !hasCode[folder] {
			t.Errorf("%s has no Go file", folder)
		}
	}
}

func TestWrongImportsAreFound(t *testing.T) {
	for _, c := range []struct{ file, imported, want string }{
		{"core/api/a.go", "disk", ""},
		{"core/api/a.go", "core/wire", ""},
		{"sim/cli/a.go", "serve", ""},
		{"core/api/a_test.go", "internal/kafka/access", ""},
		{"core/api/a.go", "internal/kafka/access", "not below core"},
		{"disk/a_windows.go", "core/invariant", "not below disk"},
		{"core/a_test.go", "sim", "not below core"},
		{"sim/run/a.go", "serve", "not below sim"},
		{"sim/run/a.go", "sim/cli", "not below sim"},
		{"lesson/a.go", "verdict", "not below lesson"},
		{"bench/a.go", "interop", "not below bench"},
		{"internal/base/budget/a.go", "internal/format/jaas", "not below internal/base"},
		{"internal/new/a.go", "core", "is in no layer"},
	} {
		source := fmt.Sprintf("package p\nimport %q\n", module+c.imported)
		got := strings.Join(violations(t, fstest.MapFS{c.file: {Data: []byte(source)}}), "\n")
		if !strings.HasSuffix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s imports %s: got %q, want %q", c.file, c.imported, got, c.want)
		}
	}
}

func TestManualShowsTheseLayers(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Layers\n")
	section, _, _ = strings.Cut(section, "\n#")
	var shown [][]string
	for _, row := range regexp.MustCompile("(?m)^\\| (`.*?`) \\|").FindAllStringSubmatch(section, -1) {
		shown = append(shown, strings.Split(strings.ReplaceAll(row[1], "`", ""), ", "))
	}
	if !slices.EqualFunc(shown, layers, slices.Equal) {
		t.Errorf("docs/architecture.md shows\n%v\nwant\n%v", shown, layers)
	}
}
