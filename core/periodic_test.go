package core_test

import (
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// undeclared are the files with an interval whose timer I46 does not check, and why it need not.
var undeclared = map[string]string{
	"core/hangingdisk.go":          "A14 bounds the time until it notices a hanging disk",
	"core/security.go":             "it only repeats a log line",
	"core/controller/silence.go":   "A16 bounds the time until it notices a silent broker",
	"core/internal/clock/clock.go": "I14 requires a node to notice a wrong clock",
	"core/internal/links/watch.go": "A14 and A18 bound the time until it notices a stalled link",
	"core/internal/tier/lookup.go": "one request polls until its timeout",
	"core/raft/committed.go":       "a pause between two writes, and no task",
	"core/replica/rules.go":        "only a lab sets it",
}

var isInterval = regexp.MustCompile(`(?i)interval|every\b`)

func TestEachTimerWithAnIntervalIsADeclaredTask(t *testing.T) {
	s := core(t)
	for _, p := range s.packages {
		for _, bad := range undeclaredTasks(s.fset, p) {
			t.Error(bad)
		}
	}
}

func TestTaskLintFires(t *testing.T) {
	const text = `package txn

func (c *Coordinator) start() {
	periodic.Declare(c.loop, "sweep", &c.sweep, c.isOn)
	c.sweep = c.loop.AfterFunc(c.SweepInterval, c.onSweep)
	c.sweep.Reset(c.SweepInterval)
	c.retry.Reset(backoff)
	c.prune.Reset(c.PruneInterval)
	c.loop.AfterFunc(reportEvery, c.report)
}
`
	const says = " has no periodic.Declare (see docs/adding.md)"
	expectComplaints(t, undeclaredTasks, "core/txn", text,
		"planted.go:8: the timer for c.PruneInterval"+says,
		"planted.go:9: the timer for reportEvery"+says)
}

// undeclaredTasks finds the timers that are armed with an interval, and whose field no declaration
// of the package names.
func undeclaredTasks(fset *token.FileSet, p sourcePackage) (bad []string) {
	fieldOf := func(e ast.Expr) string {
		text := types.ExprString(e)
		return text[strings.LastIndex(text, ".")+1:]
	}
	isDeclared, timerOf := map[string]bool{}, map[ast.Expr]string{}
	var arming []*ast.CallExpr
	visit := func(n ast.Node) bool {
		if assign, ok := n.(*ast.AssignStmt); ok {
			timerOf[assign.Rhs[0]] = fieldOf(assign.Lhs[0])
		}
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 {
			return true
		}
		switch f, _ := call.Fun.(*ast.SelectorExpr); {
		case f == nil:
		case fieldOf(f.X) == "periodic" && strings.HasPrefix(f.Sel.Name, "Declare"):
			isDeclared[fieldOf(call.Args[2])] = true
		case f.Sel.Name == "Reset":
			timerOf[call] = fieldOf(f.X)
			fallthrough
		case f.Sel.Name == "AfterFunc":
			arming = append(arming, call)
		}
		return true
	}
	for _, f := range p.files {
		if undeclared[p.path+"/"+filepath.Base(fset.File(f.Pos()).Name())] == "" {
			ast.Inspect(f, visit)
		}
	}
	for _, call := range arming {
		wait := types.ExprString(call.Args[0])
		if isInterval.MatchString(wait) && !isDeclared[timerOf[call]] {
			bad = append(bad, complaint(fset, call.Pos(),
				"the timer for %s has no periodic.Declare (see docs/adding.md)", wait))
		}
	}
	return bad
}
