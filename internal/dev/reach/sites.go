package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// site is a place where a checker counts a comparison. A checker may have several, and its count
// in the summary does not show that one of them is never reached.
type site struct {
	file string // relative to the module's root
	at   position
}

// findSites returns the sites in the simulator's source, without its tests.
func findSites(root fs.FS) (sites []site, err error) {
	err = fs.WalkDir(root, "sim", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, name, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, call := range comparisonsIn(file) {
			at := files.Position(call.Pos())
			sites = append(sites, site{name, position{at.Line, at.Column}})
		}
		return nil
	})
	return sites, err
}

// comparisonsIn returns the calls of judge.Ledger.Compare that a passing run can reach. It leaves
// out a call that fails at once, as in l.Compare(id).Fail(...) or fail(l.Compare(id), ...).
func comparisonsIn(file *ast.File) (calls []*ast.CallExpr) {
	isPassedOn := map[ast.Expr]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			return n.Name.Name != "Compared" // a released method that only other programs call
		case *ast.FuncLit: // one that returns an int orders values, which may have a Compare too
			results := n.Type.Results
			return results.NumFields() != 1 || types.ExprString(results.List[0].Type) != "int"
		case *ast.CallExpr:
			method, isMethod := n.Fun.(*ast.SelectorExpr)
			if isMethod && method.Sel.Name == "Compare" && len(n.Args) == 1 && !isPassedOn[n] {
				calls = append(calls, n)
			}
			if len(n.Args) > 1 {
				isPassedOn[n.Args[0]] = true
			}
			return !isMethod || method.Sel.Name != "Fail" && method.Sel.Name != "FailAs"
		}
		return true
	})
	return calls
}

// packagesOf returns the packages of the sites, as patterns for the go command.
func packagesOf(sites []site) (patterns []string) {
	for _, s := range sites {
		patterns = append(patterns, "./"+path.Dir(s.file))
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// checkSites returns an error for each site that is in no block that ran.
func checkSites(sites []site, blocks []block) (failures []error) {
	for _, s := range sites {
		if !slices.ContainsFunc(blocks, func(b block) bool {
			return b.ran && b.file == s.file && !s.at.isBefore(b.start) && s.at.isBefore(b.end)
		}) {
			failures = append(failures,
				fmt.Errorf("%s:%d: no seed reached this comparison", s.file, s.at.line))
		}
	}
	return failures
}
