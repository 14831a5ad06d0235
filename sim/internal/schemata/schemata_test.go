package schemata

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const original = `package main

import (
	"fmt"
	"runtime"
)

const limit = 3

const (
	first = iota
	second
)

var atStart = twice(1)

type base struct{ depth int }

func (base) kind() string { return "base" }

type counter struct {
	base
	n int
}

func (c *counter) add(n int) { c.n += n }

func (counter) name(int, string) string { return "counter" }

func (c counter) String() string { return fmt.Sprint(c.kind(), c.depth, c.n) }

func twice(n int) int { return 2 * n }

func last[T any](_ bool, all ...T) T { return all[len(all)-1] }

func line() (n int) {
	defer func() { n += 100 }()
	_, _, n, ok := runtime.Caller(0)
	_ = ok
	return
}

func rescue() { _ = recover() }

func main() {
	var c counter
	c.add(limit)
	fmt.Println(atStart, c, c.name(0, ""), last(true, first, second), line())
}
`

func mutate(t *testing.T, pairs ...string) map[string][]byte {
	t.Helper()
	text := strings.NewReplacer(pairs...).Replace(original)
	if text == original {
		t.Fatalf("%q changes nothing", pairs)
	}
	return map[string][]byte{"main.go": []byte(text)}
}

func writeTree(t *testing.T, files map[string][]byte) (root string) {
	t.Helper()
	root = t.TempDir()
	files["go.mod"] = []byte("module example\ngo 1.26\n")
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(root, name), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func newTree(t *testing.T) *Tree {
	return New(writeTree(t, map[string][]byte{"main.go": []byte(original)}))
}

func TestSwitchActivatesExactlyOneMutant(t *testing.T) {
	const withStrings = `"runtime"; "strings"`
	mutants := []struct {
		id, want string
		pairs    []string
	}{
		{"", "2 base0 3 counter 1 138", nil},
		{"initializer", "3 base0 3 counter 1 138", []string{"2 * n", "3 * n"}},
		{"same-function", "4 base0 3 counter 1 138", []string{"2 * n", "4 * n"}},
		{"generic", "2 base0 3 counter 0 138", []string{"len(all)-1", "0"}},
		{"named-result", "2 base0 3 counter 1 238", []string{"+= 100", "+= 200"}},
		{"import", "2 base0 3 COUNTER 1 138",
			[]string{`"runtime"`, withStrings, `"counter"`, `strings.ToUpper("counter")`}},
		{"same-import", "2 base0 3 aa 1 138",
			[]string{`"runtime"`, withStrings, `"counter"`, `strings.Repeat("a", 2)`}},
		{"declarations", "2 base0 12 counter 1 138", []string{
			"\tn int\n", "\tn, calls int\n",
			"c.n += n }", "c.call(); c.n += n + c.calls }; const step = 9; " +
				"func (c *counter) call() { c.calls += step }"}},
	}
	tree := newTree(t)
	for _, m := range mutants[1:] {
		if err := tree.Add(m.id, mutate(t, m.pairs...)); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.Command("go", "build", "-o", "merged")
	build.Dir = writeTree(t, tree.Files())
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s\n%s", err, out, tree.Files()["main.go"])
	}
	for _, m := range mutants {
		run := exec.Command(filepath.Join(build.Dir, "merged"))
		run.Env = append(os.Environ(), Variable+"="+m.id)
		if out, err := run.Output(); err != nil || string(out) != m.want+"\n" {
			t.Errorf("mutant %q: got %q, %v; want %q", m.id, out, err, m.want)
		}
	}
}

func TestMutantThatWouldAffectOthersIsRejected(t *testing.T) {
	tree := newTree(t)
	if err := tree.Add("M1", mutate(t, "func main", "func helper() {}\nfunc main")); err != nil {
		t.Fatal(err)
	}
	before := tree.Files()["main.go"]
	for _, c := range []struct{ old, new, want string }{
		{"limit = 3", "limit = 4", "its value changes"},
		{"\tsecond\n", "\tbetween\n\tsecond\n", "its value changes"},
		{"twice(1)", "twice(2)", "its value changes"},
		{"twice(n int)", "twice(n, m int)", "its signature changes"},
		{"_ = recover()", "print(recover())", "recover does not work"},
		{"\tn int\n", "\tn int64\n", "field n int64 may change"},
		{"\tn int\n", "\tn, depth int\n", "field depth int may change"},
		{"\tn int\n", "\tn int\n\terror\n", "error may change"},
		{"\tn int\n", "", "it loses a field"},
		{"base struct{ depth int }", "base int", "the type changes"},
		{"func main", "func (counter) kind() string { return `` }\nfunc main", "its name may"},
		{"func main", "func (counter) Error() string { return `` }\nfunc main", "its name may"},
		{"func main", "func len(any) int { return 0 }\nfunc main", "its name may"},
		{"func main", "func init() {}\nfunc main", "its name may"},
		{"func main", "var v = twice(2)\nfunc main", "its initializer"},
		{"func main", "func helper() {}\nfunc main", "mutant M1 adds the name helper"},
		{"func (c counter) String", "func (c counter) text", "its removal"},
		{`"runtime"`, `"runtime"; _ "expvar"`, "import _"},
	} {
		err := tree.Add("M2", mutate(t, c.old, c.new, "c.n += n", "c.n -= n"))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.new, err, c.want)
		}
		if !bytes.Equal(tree.Files()["main.go"], before) {
			t.Fatalf("%q changed the tree", c.new)
		}
	}
}
