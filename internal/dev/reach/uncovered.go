package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"slices"
	"strings"
)

// gap is the uncovered part of one top-level declaration.
type gap struct {
	file, name string
	statements int
	lines      []int // the first line of each uncovered block
}

// writeUncovered lists each package's functions with uncovered statements, largest gap first.
func writeUncovered(file string, packages []*coverage) error {
	var text strings.Builder
	for _, c := range withTotal(packages) {
		fmt.Fprintf(&text, "== %s %.1f %%, %d of %d statements uncovered\n",
			c.name, c.percent(), c.statements-c.covered, c.statements)
		found, err := gapsOf(c.uncovered)
		if err != nil {
			return err
		}
		for _, g := range found {
			fmt.Fprintf(&text, "%5d %s %s, lines %v\n",
				g.statements, path.Base(g.file), g.name, g.lines)
		}
	}
	return os.WriteFile(file, []byte(text.String()), 0o644)
}

// gapsOf groups blocks by the declaration that contains them.
func gapsOf(blocks []block) (found []*gap, err error) {
	fset := token.NewFileSet()
	files := map[string]*ast.File{}
	byDecl := map[ast.Decl]*gap{}
	for _, b := range blocks {
		if files[b.file] == nil {
			files[b.file], err = parser.ParseFile(fset, b.file, nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
		}
		decls := files[b.file].Decls
		i := slices.IndexFunc(decls, func(d ast.Decl) bool {
			return fset.Position(d.End()).Line >= b.start.line
		})
		if i < 0 {
			return nil, fmt.Errorf("%s changed during the campaign", b.file)
		}
		g := byDecl[decls[i]]
		if g == nil {
			g = &gap{file: b.file, name: "(variable)"}
			if f, ok := decls[i].(*ast.FuncDecl); ok {
				g.name = f.Name.Name
			}
			found, byDecl[decls[i]] = append(found, g), g
		}
		g.statements += b.statements
		g.lines = append(g.lines, b.start.line)
	}
	slices.SortStableFunc(found, func(a, b *gap) int {
		return cmp.Compare(b.statements, a.statements)
	})
	return found, nil
}
