package cli

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/rebuild"
	"github.com/lockstep/lockstep/sim"
)

func TestReportSeparatesListedAndMissingRemoteRecords(t *testing.T) {
	remote := &rebuild.Remote{To: 90, State: rebuild.RemoteListed}
	remote.Missing = []rebuild.Gap{{From: 30, To: 60, Reason: "the reason"}}
	r := &rebuild.Report{
		Partitions: []rebuild.Partition{{Topic: "orders", Remote: remote}},
		Played:     []rebuild.Outcome{{HasController: true, RemoteMissing: 30}},
	}
	var out strings.Builder
	printRemote(&out, r)
	const want = `
Records that are only in the remote store:
  orders-0: offsets 0 to 29 are listed in __remote_log_metadata, but not read
  orders-0: offsets 30 to 59 are missing: the reason
  orders-0: offsets 60 to 89 are listed in __remote_log_metadata, but not read
The simulated store was down`
	if !strings.HasPrefix(out.String(), want) || rebuiltVerdict(r) != sim.Violated {
		t.Errorf("verdict %s:%s", rebuiltVerdict(r), &out)
	}
}

func TestReportDoesNotLookForRemoteRecordsInACopy(t *testing.T) {
	for remote, want := range map[int64]string{ // order: each alone
		0: "the copy of node 2 has them", 5: "from offset 15 on the copy", 10: "the remote store, but",
	} {
		loss := &rebuild.Loss{Node: 2, From: 10, To: 20, Remote: remote}
		if got := whereLost(loss); !strings.Contains(got, want) {
			t.Errorf("%d remote records: %s", remote, got)
		}
	}
}
