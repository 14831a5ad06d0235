package daemon

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

func TestOnlyALogThatIsSetAsideMayBeRemoved(t *testing.T) {
	for _, is := range []bool{false, true} {
		text := fileCorrupt(nil, &event.Event{Note: "/is set aside as/t-0", IsSetAside: is})
		if strings.Contains(text, "Remove that directory") != is {
			t.Errorf("set aside: %t: %q", is, text)
		}
	}
}
