package marked

import (
	"testing"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

func TestCheckFires(t *testing.T) {
	for output, want := range map[string]bool{ // order: each alone
		URL("h"): true, "\x1b[2J": true, "\xff": true, "a\n" + forged: true,
		safetext.Line(Text): false, safetext.HideURLSecrets(URL("h")): false,
	} {
		r := &recorder{TB: t}
		if Check(r, "output", output); r.failed != want {
			t.Errorf("%q: failed is %t", output, r.failed)
		}
	}
}
