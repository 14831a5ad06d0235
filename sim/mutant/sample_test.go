package mutant

import (
	"context"
	"slices"
	"strings"
	"testing"
)

const sampled = `package p

func f(a, b int, done func()) {
	invariant.Check(a < b, "order")
	n := a
	if n >= b {
		return
	}
	n++
	p.checkOrder(a < b)
	p.declareTasks()
	if p.env.Buggify.Costly() {
		n--
	}
	g(func() bool { return true })
}
`

func TestEachOperatorAppliesOutsideOfAssertions(t *testing.T) {
	changes, err := findChanges(map[string][]byte{
		"core/p/f.go":          []byte(sampled),
		"core/p/invariants.go": []byte("package p\nfunc (p *P) checkOrder(ok bool) { p.n++ }"),
		"core/p/tasks.go": []byte(`package p; import "m/internal/base/periodic"
			func (p *P) declareTasks() { p.n++ }`),
		"core/q/tasks.go": []byte("package q\nfunc assign() { checkOrder() }"),
	}, 1)
	if err != nil {
		t.Fatal(err)
	}
	var titles []string
	for _, c := range changes {
		titles = append(titles, c.title)
	}
	want := []string{
		"drop n++", "drop g(func() bool { return true })", "negate n >= b", "use > in n >= b",
		"drop return", "drop checkOrder()",
	}
	if !slices.Equal(titles, want) {
		t.Errorf("got %q, want %q", titles, want)
	}
}

func TestSampleDependsOnItsSeedAndFitsOneBuild(t *testing.T) {
	w, err := NewWorkshop(".")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	draw := func(seed uint64, n int) (sample []*Mutant, titles []string) {
		if sample, err = w.Sample(context.Background(), seed, n); err != nil {
			t.Fatal(err)
		}
		for _, m := range sample {
			titles = append(titles, m.Title)
		}
		return sample, titles
	}
	sample, titles := draw(1, 200)
	if _, fewer := draw(1, 20); !slices.Equal(fewer, titles[:20]) {
		t.Errorf("a smaller sample is not the start of a larger one: %q", fewer)
	}
	if _, other := draw(2, 20); slices.Equal(other, titles[:20]) {
		t.Error("two seeds give the same sample")
	}
	files, merged := w.merge(sample)
	if len(merged) != len(sample) {
		t.Errorf("only %d of %d mutants are in the shared build", len(merged), len(sample))
	}
	checker, err := newTypeChecker(context.Background(), w)
	if err == nil {
		err = checker.checkFiles(files)
	}
	if err != nil {
		t.Error(err)
	}
	if _, err := w.Sample(context.Background(), 1, 1<<20); err == nil ||
		!strings.Contains(err.Error(), "must be from 1 to") {
		t.Errorf("a sample larger than the core: %v", err)
	}
}
