// Package instrument rewrites Go source so that it counts its steps in package steps. The result is
// an overlay for the go command; the source tree stays unchanged. Go's coverage counters cannot do
// this job: a test binary cannot read them while it runs, and they leave out package slices.
package instrument

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/steps"
)

const stepsImport = `; import __steps "github.com/lockstep/lockstep/internal/testkit/steps"`

// Overlay is the rewritten copy of a source tree.
type Overlay struct {
	File  string           // the argument of go test -overlay
	Lines map[int][]string // the source lines of each site, as file:line
}

// Tree rewrites all Go files below root, except tests, into the directory out.
func Tree(root, out string) (*Overlay, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	o := &Overlay{File: filepath.Join(out, "overlay.json"), Lines: map[int][]string{}}
	replace := map[string]string{}
	err = filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		src, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if src, err = o.rewrite(path[len(root)+1:], src); err != nil {
			return err
		}
		replace[path] = filepath.Join(out, fmt.Sprint(len(replace), ".go"))
		return os.WriteFile(replace[path], src, 0o644)
	})
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, err
	}
	return o, os.WriteFile(o.File, text, 0o644)
}

// edit replaces the source text in [from, to).
type edit struct {
	from, to token.Pos
	text     string
}

// rewrite returns src with counters. Every line keeps its number.
func (o *Overlay) rewrite(name string, src []byte) ([]byte, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, src, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	site := func(at token.Pos) int {
		line := fmt.Sprint(name, ":", files.Position(at).Line)
		id := int(crc32.ChecksumIEEE([]byte(line)) % steps.Sites)
		if !slices.Contains(o.Lines[id], line) {
			o.Lines[id] = append(o.Lines[id], line)
		}
		return id
	}
	edits := []edit{{file.Name.End(), file.Name.End(), stepsImport}}
	uses := "\nconst _ = __steps.Sites\n" // keeps the imports used
	for node := range ast.Preorder(file) {
		if body := bodyOf(node); body != nil {
			at := body.Lbrace + 1
			edits = append(edits, edit{at, at, fmt.Sprintf("__steps.At[%d]++;", site(at))})
		}
		if call, ok := node.(*ast.CallExpr); ok && countedName(call) != "" {
			text := fmt.Sprintf("__steps.%s(%d,", countedName(call), site(call.Pos()))
			edits = append(edits, edit{call.Pos(), call.Lparen + 1, text})
			uses += "var _ = slices.Clip[[]int]\n"
		}
	}
	slices.SortStableFunc(edits, func(a, b edit) int { return int(a.from - b.from) })
	var out []byte
	done := 0
	for _, e := range edits {
		out = append(append(out, src[done:e.from-file.FileStart]...), e.text...)
		done = int(e.to - file.FileStart)
	}
	return append(append(out, src[done:]...), uses...), nil
}

// bodyOf returns the body of a function or loop, and nil for other nodes.
func bodyOf(node ast.Node) *ast.BlockStmt {
	switch n := node.(type) {
	case *ast.FuncDecl:
		return n.Body
	case *ast.FuncLit:
		return n.Body
	case *ast.ForStmt:
		return n.Body
	case *ast.RangeStmt:
		return n.Body
	}
	return nil
}

// countedName returns the name of a called function of package slices that has a counterpart in
// package steps. The functions that take a callback need none, because the callback counts.
func countedName(call *ast.CallExpr) string {
	if f, ok := call.Fun.(*ast.SelectorExpr); ok {
		pkg, ok := f.X.(*ast.Ident)
		if ok && pkg.Name == "slices" &&
			slices.Contains([]string{"Contains", "Index", "Insert", "Delete"}, f.Sel.Name) {
			return f.Sel.Name
		}
	}
	return ""
}
