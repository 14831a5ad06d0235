package clock

import (
	"encoding/binary"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

const (
	reportInterval = 10 * time.Second // while nothing changes
	maxRoundTrip   = 5 * time.Second  // the time in a later response is outdated
)

// A verdict is a source, and the time by the sender's offset. A report is a verdict, the sender's
// id, and its machine's time. A later release may append to both.
const (
	verdictSize = 1 + 8
	reportSize  = verdictSize + 4 + 8
)

// reporter is the state of a node that fetches from the active controller.
type reporter struct {
	awaited  *report // of the fetch under way; nil if that has none
	answered report
}

// report is the circumstances in which a node has sent its time.
type report struct {
	at      scheduler.Instant
	epoch   int32 // of the quorum
	machine int64 // an offset
	nodes   int
}

// Report returns the tagged field for the next fetch in an epoch of the quorum, or nil.
func (c *Clock) Report(epoch int32) []byte {
	if c.awaited = nil; !c.isReportDue(epoch) {
		return nil
	}
	c.awaited = &report{c.Now(), epoch, c.machineOffset(), c.cluster.Nodes()}
	b := c.appendVerdict(make([]byte, 0, reportSize), c.source, c.offset)
	b = binary.BigEndian.AppendUint32(b, uint32(c.node))
	return binary.BigEndian.AppendUint64(b, uint64(c.Loop.UnixMilli()))
}

func (c *Clock) isReportDue(epoch int32) bool {
	last := &c.answered
	return !c.IsConfirmed() || epoch != last.epoch || c.Now().Sub(last.at) >= reportInterval ||
		!isSame(c.machineOffset(), last.machine) ||
		c.IsWrong() || // the other clocks may follow: an operator corrects all of them
		c.source == own && c.cluster.Nodes() != last.nodes
}

// OnVerdict takes the tagged field of the leader's response to the last fetch. Apache Kafka and
// older releases send none.
func (c *Clock) OnVerdict(b []byte) {
	sent := c.awaited
	if c.awaited = nil; sent == nil || c.Now().Sub(sent.at) > maxRoundTrip {
		return
	}
	c.answered = *sent
	c.adopt(c.parseVerdict(b))
}

func (c *Clock) appendVerdict(b []byte, s source, offset int64) []byte {
	return binary.BigEndian.AppendUint64(append(b, byte(s)), uint64(offset+c.elapsed()))
}

func (c *Clock) parseVerdict(b []byte) (s source, offset int64) {
	if len(b) < verdictSize || source(b[0]) > majority {
		return own, 0
	}
	return source(b[0]), c.parseOffset(b[1:])
}

func (c *Clock) parseOffset(b []byte) int64 {
	return int64(binary.BigEndian.Uint64(b)) - c.elapsed()
}
