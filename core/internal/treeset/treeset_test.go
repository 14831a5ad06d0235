package treeset_test

import (
	"os/exec"
	"strings"
	"testing"
)

// compiled counts the functions in a package's archive whose names contain a text.
func compiled(t *testing.T, pkg, text string) (count int) {
	t.Helper()
	list := exec.Command("go", "list", "-export", "-f", "{{.Export}}", "../../../"+pkg)
	archive, err := list.Output()
	if err != nil {
		t.Fatalf("go list %s: %v", pkg, err)
	}
	symbols, err := exec.Command("go", "tool", "nm", strings.TrimSpace(string(archive))).Output()
	if err != nil {
		t.Fatalf("go tool nm for %s: %v", pkg, err)
	}
	for line := range strings.Lines(string(symbols)) {
		if strings.Contains(line, " T ") && strings.Contains(line, text) {
			count++
		}
	}
	return count
}

// One field or method that names a generic type can double the time of a build.
func TestGenericMethodsAreCompiledOnlyWhereTheyAreUsed(t *testing.T) {
	// An inlined look-up brings a few wrappers of btree.items along, and no method of a node.
	const btree, modernGroup = "github.com/google/btree.(*node[", "core/group.(*modernGroup["
	for _, row := range []struct {
		generic, user string
		others        []string
	}{
		{btree, "core/metadata", []string{"core/internal/groupfence", "core/api", "core"}},
		{modernGroup, "core/group", []string{"core/api", "core"}},
	} {
		if compiled(t, row.user, row.generic) == 0 {
			t.Errorf("%s has no function of %s, although it uses them", row.user, row.generic)
		}
		for _, pkg := range row.others {
			if n := compiled(t, pkg, row.generic); n > 0 {
				t.Errorf("%s compiles %d functions of %s, want none", pkg, n, row.generic)
			}
		}
	}
}
