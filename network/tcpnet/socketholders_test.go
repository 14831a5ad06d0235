package tcpnet

import (
	"slices"
	"testing"
)

func TestStalledSocketsAreClosedBeforeMovingOnesShrink(t *testing.T) {
	const room = 50
	stalled, moving := holder{nil, 30, stalledClient}, holder{nil, 3000, movingClient}
	small, node := holder{nil, room, movingClient}, holder{nil, 4000, otherNode}
	for _, c := range []struct {
		name           string
		excess         int64
		isOverdue      bool
		closed, shrunk []holder
	}{
		{"a stalled client is enough", 20, false, []holder{stalled}, nil},
		{"it is not enough", 100, false, []holder{stalled}, []holder{moving}},
		{"no client is enough", 3500, false, []holder{stalled}, []holder{moving, node}},
		{"overdue", 100, true, []holder{stalled, moving}, nil},
	} {
		closed, shrunk := choose([]holder{node, small, moving, stalled}, c.excess, room, c.isOverdue)
		if !slices.Equal(closed, c.closed) || !slices.Equal(shrunk, c.shrunk) {
			t.Errorf("%s: closed %v and shrunk %v, want %v and %v",
				c.name, closed, shrunk, c.closed, c.shrunk)
		}
	}
}
