package replication

import (
	"fmt"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// CheckSkipped (I50) takes a partition that a broker has left out of an incremental fetch response
// without a look at it. A full fetch must return what the client already has.
func CheckSkipped(
	l *judge.Ledger, broker int32, p event.Partition, known, full env.FetchResult,
	now scheduler.Instant,
) {
	if check := l.Compare(judge.I50); known != full {
		cause := fmt.Sprintf("broker %d responded at %s", broker, judge.Seconds(now))
		check.Fail("P9", cause, "broker %d left %s out of an incremental fetch response, though a "+
			"full fetch returns %s", broker, p, describeNews(known, full))
	}
}

func describeNews(known, full env.FetchResult) string {
	switch {
	case full.ErrorCode != 0:
		return fmt.Sprintf("error %d", full.ErrorCode)
	case full.HasRecords:
		return "records"
	case full.Diverges:
		return "a diverging epoch"
	case full.Redirects:
		return "a preferred read replica"
	}
	return fmt.Sprintf("log start %d and high watermark %d instead of %d and %d",
		full.LogStartOffset, full.HighWatermark, known.LogStartOffset, known.HighWatermark)
}
