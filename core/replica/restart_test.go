package replica

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
)

func TestOnlyRestartEmptiesALog(t *testing.T) {
	empties := []string{"TruncateFullyAndStartAt", "StartAfterRemote", "StartWithBatch", "StartLike"}
	names, _ := filepath.Glob("*.go")
	files, inRestart := token.NewFileSet(), 0
	for _, name := range names {
		file, err := parser.ParseFile(files, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			s, ok := n.(*ast.SelectorExpr)
			switch {
			case !ok || !slices.Contains(empties, s.Sel.Name) || strings.HasSuffix(name, "_test.go"):
			case name == "restart.go":
				inRestart++
			case name == "move.go" && lastName(s.X) == "future": // a copy, not the replica's log
			default:
				t.Errorf("%s: %s empties a log; add a reason to restart.go",
					files.Position(s.Pos()), s.Sel.Name)
			}
			return true
		})
	}
	if inRestart != 3 {
		t.Errorf("restart.go empties a log in %d ways, want one for each continuation", inRestart)
	}
}

func lastName(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Ident:
		return x.Name
	case *ast.SelectorExpr:
		return x.Sel.Name
	}
	return ""
}

// Each replica is in the ISR, and has one record.
func TestRestartAssertsItsRow(t *testing.T) {
	for _, c := range []struct {
		restart
		leads bool
		want  string
	}{
		{restart{why: leaderStartsLater, at: 5}, true, "another role"},
		{restart{why: epochForgotten, at: 5}, true, "another role"},
		{restart{why: storeIsAhead, at: 5}, false, "another role"},
		{restart{why: storeExpired, at: 5}, false, "another role"},
		{restart{why: leaderStartsLater}, false, "ends after the new start"},
		{restart{why: producersArrived}, false, "ends after the new start"},
		{restart{why: movedToStore}, false, "ends after the new start"},
		{restart{why: movedToStore, at: 5}, false, "remote state does not match"},
		{restart{why: startInDoubt}, false, "may be elected"},
		{restart{why: filesMixed}, false, "may be elected"},
		{restart{why: removalsMissed}, false, "may be elected"},
		{restart{why: startWithinBatch}, false, "has records"},
	} {
		t.Run(reasons[c.why].name, func(t *testing.T) {
			leader, p := replicated(t)
			if c.leads {
				p = leader
			}
			defer func() {
				x := recover()
				if v, _ := x.(invariant.Violation); !strings.Contains(v.Text, c.want) {
					t.Errorf("got panic %v, want %q", x, c.want)
				}
			}()
			_ = p.follow.restart(c.restart)
		})
	}
}
