package check

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// awaits fails unless the work that is left has these words. Without words, none may be left.
func (x *tieredFake) awaits(words string) {
	x.t.Helper()
	if work := x.s.TierUnsettled(true); !strings.Contains(work, words) || (work == "") != (words == "") {
		x.t.Fatalf("the work that is left is %q, not %q", work, words)
	}
}

func TestClosedSegmentsAreCopiedAndThenLeaveTheDisks(t *testing.T) {
	x := sixRecords(t, "local.retention.bytes", "1")
	x.awaits("has not copied its closed segment orders-2@0")
	x.copy(0, 2)
	x.awaits("has not copied its closed segment orders-2@2") // KAFKA-15272
	x.copy(2, 4)
	x.keepLocally(1, 4)
	x.awaits("broker 2 keeps the copied segment orders-2@0") // KAFKA-16711
	x.keepLocally(2, 4)
	x.awaits("")
}

func TestCopiesMayLagOnPurpose(t *testing.T) {
	sixRecords(t, "remote.log.copy.disable", "true").awaits("")
	x := sixRecords(t, "remote.copy.lag.ms", "5000")
	x.awaits("")
	x.ahead = 6000
	x.awaits("has not copied")
	sixRecords(t, "remote.copy.lag.ms", "5000", "remote.copy.lag.bytes", "100").awaits("has not copied")
}

func TestExpiredSegmentsLeaveTheBucket(t *testing.T) {
	x, first, second := offloaded(t, "retention.ms", "5000", "local.retention.ms", "-1")
	x.awaits("")
	x.ahead = 6000
	x.awaits("leader 1 keeps remote segment orders-2@0") // KAFKA-16511
	x.started(1, 4)
	x.checkpoint(4)
	x.awaits("is still in COPY_SEGMENT_FINISHED, though the log starts at 4")
	x.remove(first)
	x.record(second, remotelog.DeleteStarted)
	x.awaits("is still in DELETE_SEGMENT_STARTED") // KAFKA-17428
	x.record(second, remotelog.DeleteFinished)
	x.awaits("the bucket has 5 objects of it")
	x.deleteObjects(second)
	x.awaits("")
	x.silent()
}

func TestRetentionBytesCountsBothTiers(t *testing.T) { // KAFKA-15479
	x, _, _ := offloaded(t, "retention.bytes", "1", "local.retention.bytes", "1")
	x.awaits("leader 1 keeps remote segment orders-2@0")
}

func TestLogStartDoesNotStayAtDeletedSegments(t *testing.T) { // KAFKA-15351
	x, first, _ := offloaded(t)
	x.s.Deleted(orders, 2)
	x.started(2, 2)
	x.disks[2]["log-start-offset-checkpoint"] = []byte("0\n1\norders 2 2\n")
	x.remove(first)
	x.silent()
	x.awaits("record orders-2@0 is in neither tier")
}

func TestUselessSegmentsAreDeleted(t *testing.T) {
	x, _, _ := offloaded(t)
	x.record(x.prepare(4, 5), remotelog.CopyStarted)
	x.awaits("")
	x.record(x.prepare(1, 3), remotelog.CopyStarted)
	x.awaits("finished segments have its records")

	x, _, _ = offloaded(t)
	x.configure("remote.storage.enable", "false")
	x.awaits("tiering is disabled")
	x.deleteTopic()
	x.awaits("its topic is deleted")
	x.images[1].SetOffset(2_000_000_000, 2)
	x.awaits("")
}
