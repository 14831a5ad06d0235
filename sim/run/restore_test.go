package run

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// steadyTransactions has producers that never pause for as long as the backup waits for one
// response. The brokers' clocks disagree.
const steadyTransactions = `seed %d
for 12s
settle 30s
cluster brokers=3 voters=3 combined=true
topic name=t0 partitions=3 rf=3 min.isr=2
consumer committed=true
transactions version=%d partitions=2 rf=3 min.isr=2
txn ids=3 interval=1ms batches=3 records=1 size=20 aborts=0
fault label=clock-offset/0 kind=clock-offset at=0s for=12s target=n2 size=-60000
fault label=restore/0 kind=restore at=500ms target=leader:t0/0 size=400
`

func TestBackupFinishesWhileTransactionsNeverPause(t *testing.T) {
	for _, version := range []int{1, 2} {
		s, err := schedule.ParseSchedule(fmt.Sprintf(steadyTransactions, version, version))
		if err != nil {
			t.Fatal(err)
		}
		isBusy, finishedBusy := true, false
		r := Run(s, RunOptions{Trace: trace.TracerFunc(func(e *trace.Entry) {
			isBusy = isBusy && !(e.Kind == "phase" && e.Note == "heal")
			finishedBusy = finishedBusy || e.Kind == "backed-up" && isBusy
		})})
		if r.Verdict() != Passed || !finishedBusy {
			t.Errorf("transaction.version %d: %s: %s; finished under load: %v",
				version, r.Verdict(), r.Reason(), finishedBusy)
		}
	}
}
