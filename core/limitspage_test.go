package core_test

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/wire"
)

// In the table of docs/limits.md, a comment after each value names its source:
//
//	64 MiB<!--core/api.maxBytesInFlight-->  a constant, by its directory
//	200<!--key:group.share.max.size-->      the default of a broker key
//	500,000<!--elements:Fetch-->            wire.LimitsOf an API; both: its tagged fields too
var (
	tableValue = regexp.MustCompile(`(\d[\d,]*)(?: (KiB|MiB|GiB|ms|s|min|h))?<!--(\S+?)-->`)
	tableKey   = regexp.MustCompile("`([a-z]+(?:\\.[a-z]+)+)`")
	unchecked  = regexp.MustCompile("`[^`]*`|\\d+/\\d+") // keys and fractions
	limitName  = regexp.MustCompile(`\.([mM]ax|most|[lL]ongest)[A-Z]\w*$`)

	thresholdName = regexp.MustCompile(`^core\S*\.((few|inline|kept|small)[A-Z]\w*|` +
		`\w*(Ahead|AtOnce|Batch|Batches|Bytes|[cC]hunk|[cC]hunkSize|Kept))$`)

	tableUnits = map[string]int64{
		"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": int64(time.Millisecond),
		"s": int64(time.Second), "min": int64(time.Minute), "h": int64(time.Hour),
	}
	daemonDirs = []string{
		"core", "network/tcpnet", "network/certificates", "metrics", "scheduler/wall/loop.go",
		"internal/base/budget", "cmd/lockstepd/internal/daemon", "cmd/lockstepd/internal/tokens",
	}
)

func TestLimitsPageMatchesTheCode(t *testing.T) {
	page, err := os.ReadFile("../docs/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	sources := daemonConstants(t)
	listed := map[string]bool{}
	for row := range strings.Lines(string(page)) {
		cells := strings.Split(row, "|")
		if len(cells) != 5 {
			continue
		}
		for _, m := range tableValue.FindAllStringSubmatch(cells[2], -1) {
			number, _ := strconv.ParseInt(strings.ReplaceAll(m[1], ",", ""), 10, 64)
			listed[m[3]] = true
			if want, ok := valueOfSource(m[3], sources); !ok || want != number*tableUnits[m[2]] {
				t.Errorf("the page has %s, the code has %d (found: %v)", m[0], want, ok)
			}
		}
		for _, m := range tableKey.FindAllStringSubmatch(cells[2], -1) {
			if config.DescribedBroker(m[1]) == nil {
				t.Errorf("%s is not a broker key", m[1])
			}
		}
		rest := unchecked.ReplaceAllString(tableValue.ReplaceAllString(cells[2], ""), "")
		if strings.ContainsAny(rest, "0123456789") {
			t.Errorf("a value has no comment that names its source: %s", cells[2])
		}
	}
	checkEveryAPIIsListed(t, string(page))
	checkEveryLimitIsListed(t, sources, listed)
}

// checkEveryAPIIsListed: an API whose limit is not the usual one is named in a row with that limit.
func checkEveryAPIIsListed(t *testing.T, page string) {
	for _, api := range wire.APIs {
		want, _ := valueOfSource("elements:others", nil)
		row := regexp.MustCompile(`(?m)^\|[^|]*\b` + api.Name + `\b[^|]*\|[^|]*<!--((elements|both):\w+)-->`)
		if m := row.FindStringSubmatch(page); m != nil {
			want, _ = valueOfSource(m[1], nil)
		}
		if got := wire.LimitsOf(api.Key).Elements; int64(got) != want {
			t.Errorf("%s may have %d elements, the page has %d", api.Name, got, want)
		}
	}
}

// checkEveryLimitIsListed: a constant that is named like a limit or a threshold is on the page, or
// seeds lower it, or a list says why they do not.
func checkEveryLimitIsListed(t *testing.T, sources map[string]ast.Expr, listed map[string]bool) {
	_, lowered := thresholdsOfCore(t)
	text, err := os.ReadFile("testdata/internal-limits.txt")
	if err != nil {
		t.Fatal(err)
	}
	internal := strings.Fields(regexp.MustCompile(`#.*`).ReplaceAllString(string(text), ""))
	for name := range sources {
		_, isNumber := valueOfSource(name, sources)
		isKnown := listed[name] || lowered[name] || slices.Contains(internal, name)
		if isNumber && !isKnown && (limitName.MatchString(name) || thresholdName.MatchString(name)) {
			t.Errorf("add %s to docs/limits.md. If no user can notice it, read it with "+
				"buggify.Sites.Threshold, or give a reason in core/testdata/internal-limits.txt", name)
		}
	}
	for _, name := range internal {
		if sources[name] == nil || lowered[name] {
			t.Errorf("remove %s from core/testdata/internal-limits.txt", name)
		}
	}
}

func valueOfSource(source string, sources map[string]ast.Expr) (int64, bool) {
	switch kind, name, _ := strings.Cut(source, ":"); kind {
	case "key":
		key := config.DescribedBroker(name)
		if key == nil {
			return 0, false
		}
		n, err := strconv.ParseInt(key.Default, 10, 64)
		return n, err == nil
	case "elements", "both":
		key := int16(-1)
		if i := slices.IndexFunc(wire.APIs, func(a wire.API) bool { return a.Name == name }); i >= 0 {
			key = wire.APIs[i].Key
		}
		l := wire.LimitsOf(key)
		return int64(l.Elements), (key >= 0 || name == "others") && (kind != "both" || l.Tags == l.Elements)
	}
	dot := strings.LastIndexByte(source, '.')
	return constant.Int64Val(evaluate(source[:max(dot, 0)], ast.NewIdent(source[dot+1:]), sources))
}

// daemonConstants returns the expression of each package-level constant, as directory.name.
func daemonConstants(t *testing.T) map[string]ast.Expr {
	all := map[string]ast.Expr{}
	for name, n := range map[string]int64{
		"math.MaxInt16": math.MaxInt16, "time.Millisecond": tableUnits["ms"],
		"time.Second": tableUnits["s"], "time.Minute": tableUnits["min"], "time.Hour": tableUnits["h"],
	} {
		all[name] = &ast.BasicLit{Kind: token.INT, Value: strconv.FormatInt(n, 10)}
	}
	add := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), "../"+path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, decl := range file.Decls {
			if d, ok := decl.(*ast.GenDecl); ok && d.Tok == token.CONST {
				for _, spec := range d.Specs {
					v := spec.(*ast.ValueSpec)
					for i, value := range v.Values {
						all[filepath.ToSlash(filepath.Dir(path))+"."+v.Names[i].Name] = value
					}
				}
			}
		}
		return nil
	}
	for _, dir := range daemonDirs {
		if err := fs.WalkDir(os.DirFS(".."), dir, add); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// evaluate computes an integer expression in a directory. The result is unknown for all others.
func evaluate(dir string, expr ast.Expr, sources map[string]ast.Expr) constant.Value {
	switch e := expr.(type) {
	case *ast.BasicLit:
		return constant.ToInt(constant.MakeFromLiteral(e.Value, e.Kind, 0))
	case *ast.ParenExpr:
		return evaluate(dir, e.X, sources)
	case *ast.Ident:
		return evaluate(dir, sources[dir+"."+e.Name], sources)
	case *ast.SelectorExpr:
		if pkg, ok := e.X.(*ast.Ident); ok {
			return evaluate(pkg.Name, e.Sel, sources)
		}
	case *ast.BinaryExpr:
		x, y := evaluate(dir, e.X, sources), evaluate(dir, e.Y, sources)
		switch e.Op {
		case token.SHL:
			by, _ := constant.Uint64Val(y)
			return constant.Shift(x, e.Op, uint(by))
		case token.QUO:
			return constant.BinaryOp(x, token.QUO_ASSIGN, y) // integer division
		case token.ADD, token.SUB, token.MUL:
			return constant.BinaryOp(x, e.Op, y)
		}
	}
	return constant.MakeUnknown()
}
