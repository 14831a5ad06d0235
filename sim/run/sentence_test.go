package run

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// judgingPackages returns the directories of the packages that report violations.
func judgingPackages(t *testing.T) []string {
	t.Helper()
	families, err := filepath.Glob("../internal/checkers/*")
	if err != nil {
		t.Fatal(err)
	}
	return append(families, ".", "../check", "../client", "../fault", "../internal/logmodel")
}

// sourceOf is the files of a package, without tests.
func sourceOf(t *testing.T, dir string) (files []*ast.File) {
	t.Helper()
	names, err := filepath.Glob(dir + "/*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") || filepath.Base(name) == "promise.go" {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

func TestEveryViolationHasAFirstCause(t *testing.T) {
	causeAt := map[string]int{"Fail": 1, "FailAs": 2} // the index of the argument
	calls := 0
	for _, dir := range judgingPackages(t) {
		for _, f := range sourceOf(t, dir) {
			ast.Inspect(f, func(n ast.Node) bool {
				call, ok := n.(*ast.CallExpr)
				if !ok {
					return true
				}
				method, ok := call.Fun.(*ast.SelectorExpr)
				if !ok {
					return true
				}
				if at, fails := causeAt[method.Sel.Name]; fails && len(call.Args) > at+1 {
					calls++
					if types.ExprString(call.Args[at]) == `""` {
						t.Errorf("%s: %s has no first cause", dir, types.ExprString(call.Args[at+1]))
					}
				}
				return true
			})
		}
	}
	if calls < 20 {
		t.Errorf("only %d calls were found", calls)
	}
}

// Each promise that a checker calls broken is in the table that tells people what it is.
func TestEveryPromiseThatCanBreakIsInTheTable(t *testing.T) {
	known := map[string]bool{}
	for _, p := range Promises() {
		known[p.ID] = true
	}
	used := map[string]bool{}
	for _, dir := range judgingPackages(t) {
		for _, f := range sourceOf(t, dir) {
			ast.Inspect(f, func(n ast.Node) bool {
				if l, ok := n.(*ast.BasicLit); ok && regexp.MustCompile(`^"P\d+"$`).MatchString(l.Value) {
					used[strings.Trim(l.Value, `"`)] = true
				}
				return true
			})
		}
	}
	if len(used) < 7 {
		t.Errorf("only %v were found", used)
	}
	for id := range used { // order: each alone
		if !known[id] {
			t.Errorf("%s is not in the table", id)
		}
	}
}
