package daemon

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

func TestRemoteLinesNameSegmentAndCause(t *testing.T) {
	for _, test := range []struct {
		kind       event.Kind
		note, want string
	}{
		{event.RemoteCopyFinished, "ID", "copied remote segment ID of t-1 (offsets 10 to 14)"},
		{event.RemoteSegmentCorrupt, "ID k.log: bad CRC", "14) is corrupt or missing: k.log: bad CRC. "},
		{event.RemoteStoreFailing, `reading k: bucket b: get "k": EOF`, `failed: bucket b: get "k": EOF.`},
		{
			event.RemoteStoreFailing, fmt.Sprint("put k: bucket b: SlowDown: ", disk.ErrStoreUnavailable),
			"failed: put k: bucket b: SlowDown. Retrying",
		},
	} {
		text := eventLines[test.kind].text(nil, &event.Event{
			Kind: test.kind, Partition: event.Partition{Topic: "t", Index: 1}, Offset: 10, Len: 5,
			Note: test.note,
		})
		if !strings.Contains(text, test.want) {
			t.Errorf("%q lacks %q", text, test.want)
		}
	}
}
