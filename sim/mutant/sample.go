package mutant

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

// change is a mechanical mutation: it replaces the bytes from start to end of a file.
type change struct {
	file       string // its path in the tree
	source     []byte
	start, end int
	text       string
	title      string
	rank       uint64 // a sample has the changes with the lowest ranks
}

// Sample returns n mechanical mutants of the core, which the seed chooses among all that there are.
// Each negates a condition, drops a statement or moves a boundary by one. Assertions stay as they
// are.
//
// A change elsewhere in the core leaves the sample almost the same.
func (w *Workshop) Sample(ctx context.Context, seed uint64, n int) ([]*Mutant, error) {
	compiled, err := w.simulatorFiles(ctx)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, name := range compiled {
		if name = strings.TrimPrefix(name, modulePath+"/"); !strings.HasPrefix(name, "core/") {
			continue
		}
		files[name], err = os.ReadFile(filepath.Join(w.Root, filepath.FromSlash(name)))
		if err != nil {
			return nil, err
		}
	}
	all, err := findChanges(files, seed)
	if err != nil {
		return nil, err
	}
	if n < 1 || n > len(all) {
		return nil, fmt.Errorf("--sample is %d, but must be from 1 to %d", n, len(all))
	}
	slices.SortFunc(all, func(a, b change) int { return cmp.Compare(a.rank, b.rank) })
	sample := make([]*Mutant, n)
	for i := range sample {
		if sample[i], err = all[i].mutant(fmt.Sprintf("S%d-%03d", seed, i+1)); err != nil {
			return nil, err
		}
	}
	return sample, nil
}

// changeFinder lists the changes of one function after another.
type changeFinder struct {
	file    string
	source  []byte
	syntax  *ast.File
	checks  checks // of the file's package
	ranks   func() uint64
	changes []change
}

// findChanges returns all mechanical mutations of some files. Each of them compiles.
func findChanges(files map[string][]byte, seed uint64) ([]change, error) {
	var finders []*changeFinder
	checksOf := map[string]checks{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		mode := parser.ParseComments | parser.SkipObjectResolution
		syntax, err := parser.ParseFile(token.NewFileSet(), name, files[name], mode)
		if err != nil {
			return nil, err
		}
		dir := path.Dir(name)
		if checksOf[dir] == nil {
			checksOf[dir] = checks{}
		}
		isChecking := onlyChecks(name, syntax)
		checksOf[dir].add(syntax, isChecking)
		if !isChecking && !ast.IsGenerated(syntax) {
			finders = append(finders,
				&changeFinder{file: name, source: files[name], syntax: syntax, checks: checksOf[dir]})
		}
	}
	var all []change
	for _, c := range finders {
		c.inspectFile(seed)
		all = append(all, c.changes...)
	}
	return all, nil
}

func (c *changeFinder) inspectFile(seed uint64) {
	for _, d := range c.syntax.Decls {
		f, isFunction := d.(*ast.FuncDecl)
		if !isFunction || f.Body == nil {
			continue
		}
		c.ranks = virtual.Rand(seed, c.file+" "+c.textOf(f.Pos(), f.Name.End())).Uint64
		c.inspect(f.Type, f.Body)
	}
}

func (c *changeFinder) inspect(function *ast.FuncType, body *ast.BlockStmt) {
	ast.Inspect(body, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.FuncLit:
			c.inspect(n.Type, n.Body)
			return false
		case *ast.CallExpr:
			return !c.checks.covers(n)
		case *ast.IfStmt:
			if c.checks.covers(n.Cond) {
				return false
			}
			c.negate(n.Cond)
		case *ast.SwitchStmt:
			c.negateCases(n)
		case *ast.BinaryExpr:
			c.moveBoundary(n)
		case *ast.BlockStmt:
			c.drop(function, n.List)
		case *ast.CaseClause:
			c.drop(function, n.Body)
		}
		return true
	})
}

func (c *changeFinder) negate(condition ast.Expr) {
	text := c.textOf(condition.Pos(), condition.End())
	c.add(condition.Pos(), condition.End(), "!("+text+")", "negate "+text)
}

func (c *changeFinder) negateCases(s *ast.SwitchStmt) {
	if s.Tag != nil {
		return
	}
	for _, clause := range s.Body.List {
		for _, condition := range clause.(*ast.CaseClause).List {
			c.negate(condition)
		}
	}
}

var otherBoundary = map[token.Token]string{
	token.LSS: "<=", token.LEQ: "<", token.GTR: ">=", token.GEQ: ">",
}

func (c *changeFinder) moveBoundary(e *ast.BinaryExpr) {
	if other := otherBoundary[e.Op]; other != "" {
		c.add(e.OpPos, e.OpPos+token.Pos(len(e.Op.String())), other,
			"use "+other+" in "+c.textOf(e.Pos(), e.End()))
	}
}

// drop puts each statement behind a false condition, so that its variables are still used.
func (c *changeFinder) drop(function *ast.FuncType, statements []ast.Stmt) {
	for _, s := range statements {
		if c.canDrop(function, s) {
			text := c.textOf(s.Pos(), s.End())
			c.add(s.Pos(), s.End(), "if false { "+text+" }", "drop "+text)
		}
	}
}

func (c *changeFinder) canDrop(function *ast.FuncType, statement ast.Stmt) bool {
	switch s := statement.(type) {
	case *ast.ExprStmt:
		return !c.checks.covers(s.X)
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE
	case *ast.ReturnStmt:
		return function.Results.NumFields() == 0
	case *ast.BranchStmt:
		return s.Tok == token.CONTINUE || s.Tok == token.BREAK
	case *ast.IncDecStmt, *ast.DeferStmt:
		return true
	}
	return false
}

// textOf relies on each file having a file set of its own, whose first position is 1.
func (c *changeFinder) textOf(from, to token.Pos) string { return string(c.source[from-1 : to-1]) }

func (c *changeFinder) add(from, to token.Pos, text, title string) {
	c.changes = append(c.changes, change{
		file: c.file, source: c.source, start: int(from - 1), end: int(to - 1),
		text: text, title: title, rank: c.ranks(),
	})
}

// mutant returns the change as a patch of the lines that it touches.
func (c *change) mutant(id string) (*Mutant, error) {
	from := bytes.LastIndexByte(c.source[:c.start], '\n') + 1
	to := c.end + bytes.IndexByte(c.source[c.end:], '\n') + 1
	line := 1 + bytes.Count(c.source[:from], []byte("\n"))
	before := string(c.source[from:to])
	after := string(c.source[from:c.start]) + c.text + string(c.source[c.end:to])

	var patch bytes.Buffer
	fmt.Fprintf(&patch, "Id: %s\nTitle: %s:%d: %.70s\n", id, c.file, line,
		strings.Join(strings.Fields(c.title), " "))
	fmt.Fprintf(&patch, "--- a/%[1]s\n+++ b/%[1]s\n@@ -%[2]d,%[3]d +%[2]d,%[3]d @@\n",
		c.file, line, strings.Count(before, "\n"))
	for text := range strings.Lines(before) {
		patch.WriteString("-" + text)
	}
	for text := range strings.Lines(after) {
		patch.WriteString("+" + text)
	}
	return parseOutside(id+".patch", patch.Bytes())
}
