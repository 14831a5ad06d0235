package oracle

import (
	"go/build"
	"strings"
	"testing"
)

// Other modules cannot import this one, so no direct import means no indirect one either.
func TestImportsNothingOfThisModule(t *testing.T) {
	p, err := build.ImportDir(".", 0)
	if err != nil || len(p.Imports) == 0 {
		t.Fatalf("imports %v: %v", p.Imports, err)
	}
	for _, path := range p.Imports {
		if strings.HasPrefix(path, "github.com/lockstep/") {
			t.Errorf("the oracles import %s, and would share its mistakes", path)
		}
	}
}
