package mutant

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// testPackage is the compiled unit tests of one package. All mutants of that package share it.
type testPackage struct {
	build      sync.Once
	err        error
	tests      []string
	clean      simulator
	hasMutants bool // clean has the package's mutants of the shared build, switched off

	lock  sync.Mutex
	costs map[string]time.Duration // by test
}

// testEnvironment makes property tests repeatable, and keeps their files out of the source tree.
var testEnvironment = []string{"RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ms"}

// testPackage compiles the tests of a directory of the tree when the first mutant needs them.
func (w *Workshop) testPackage(ctx context.Context, dir string) (*testPackage, error) {
	known, _ := w.testPackages.LoadOrStore(dir, &testPackage{costs: map[string]time.Duration{}})
	p := known.(*testPackage)
	p.build.Do(func() { p.err = w.buildTests(ctx, p, dir) })
	return p, p.err
}

func (w *Workshop) buildTests(ctx context.Context, p *testPackage, dir string) (err error) {
	p.clean.path = filepath.Join(w.Dir, "tests of "+url.PathEscape(dir)+".test")
	p.clean.dir = filepath.Join(w.Root, dir)
	if p.tests, err = listTests(p.clean.dir); err != nil || len(p.tests) == 0 {
		return err
	}
	if w.shared != nil {
		// With the files of the shared build, Go's cache has the packages that this one imports.
		files, _ := w.merge(*w.shared)
		p.hasMutants = w.compileTests(ctx, dir, p.clean.path, files) == nil
	}
	if p.hasMutants {
		return nil
	}
	return w.compileTests(ctx, dir, p.clean.path, nil) // a mutant may declare a name of a test file
}

func (w *Workshop) compileTests(ctx context.Context, dir, program string,
	files map[string][]byte) error {
	return w.runGo(ctx, "test", filepath.Base(program), files,
		"-c", "-vet=off", "-o", program, "./"+dir)
}

// listTests returns the tests, examples and fuzz tests of a directory.
//
// A mutant is only in the compiler's overlay, so a test of the source text never sees it. The list
// omits the files that parse or compile the source, because their tests are also slow.
func listTests(dir string) (tests []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, entry.Name()), nil,
			parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(file.Imports, readsSource) {
			continue
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && isTest(f.Name.Name) {
				tests = append(tests, f.Name.Name)
			}
		}
	}
	return tests, nil
}

func readsSource(i *ast.ImportSpec) bool {
	return i.Path.Value == `"go/token"` || i.Path.Value == `"os/exec"`
}

func isTest(function string) bool {
	return strings.HasPrefix(function, "Test") && function != "TestMain" ||
		strings.HasPrefix(function, "Example") || strings.HasPrefix(function, "Fuzz")
}
