package mutant

import (
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
)

// A sample leaves out the code that only checks the core. No run can notice that an assertion is
// missing, and a run with a broken one says nothing about the checks. Both would improve the score.

// checkingFiles are the names of the core's files that hold only assertions.
var checkingFiles = []string{"invariants.go", "audit.go", "consistency.go"}

// onlyChecks reports whether a file holds only assertions, or declares the periodic tasks that the
// simulator checks at rest.
func onlyChecks(name string, syntax *ast.File) bool {
	if path.Base(name) != "tasks.go" {
		return slices.Contains(checkingFiles, path.Base(name))
	}
	return slices.ContainsFunc(syntax.Imports, func(i *ast.ImportSpec) bool {
		return strings.HasSuffix(i.Path.Value, `/internal/base/periodic"`)
	})
}

// checks maps each function name of a package to whether all functions of that name only check.
type checks map[string]bool

// add notes the functions of a file. Ordinary code may decide by one that has a result.
func (c checks) add(syntax *ast.File, onlyChecks bool) {
	for _, d := range syntax.Decls {
		f, isFunction := d.(*ast.FuncDecl)
		if !isFunction {
			continue
		}
		if othersCheck, isKnown := c[f.Name.Name]; othersCheck || !isKnown {
			c[f.Name.Name] = onlyChecks && f.Type.Results.NumFields() == 0
		}
	}
}

// covers reports whether an expression is an assertion, a call of a check, or the condition for
// costly checks.
func (c checks) covers(e ast.Expr) bool {
	text := types.ExprString(e)
	if strings.HasPrefix(text, "invariant.") || strings.HasPrefix(text, "panic(") {
		return true
	}
	if strings.Contains(text, "Costly") {
		return true
	}
	call, isCall := e.(*ast.CallExpr)
	if !isCall {
		return false
	}
	callee := types.ExprString(call.Fun)
	name := callee[strings.LastIndexByte(callee, '.')+1:]
	return name == "assert" || c[name]
}
