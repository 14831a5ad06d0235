package handover

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// diskTag is a tagged field of BrokerHeartbeat requests and responses.
const diskTag = 0x4c55

// DiskState is what a broker reports of its worst disk.
type DiskState byte

// The states, in the order in which a disk passes them.
const (
	Working DiskState = iota
	Stalled           // a write has waited for a while: the broker is no successor for another
	Hanging           // a write has waited for log.dir.hang.timeout.ms
)

// SetDisk adds a broker's report to its heartbeat. what names the operation that waits.
func SetDisk(req *kmsg.BrokerHeartbeatRequest, state DiskState, what string) {
	if state != Working {
		req.UnknownTags.Set(diskTag, append([]byte{byte(state)}, what...))
	}
}

// Disk returns the report of a heartbeat.
func Disk(req *kmsg.BrokerHeartbeatRequest) (state DiskState, what string) {
	report := string(tagged.Find(&req.UnknownTags, diskTag))
	if report == "" || DiskState(report[0]) > Hanging {
		return Working, ""
	}
	return DiskState(report[0]), report[1:]
}

// SetDemoted tells a broker that it has left its ISRs because its disk hangs. The broker may be
// unable to learn that from the metadata log, which it has to write first.
func SetDemoted(resp *kmsg.BrokerHeartbeatResponse) { resp.UnknownTags.Set(diskTag, []byte{1}) }

// IsDemoted reports whether SetDemoted has marked a response.
func IsDemoted(resp *kmsg.BrokerHeartbeatResponse) bool {
	return len(tagged.Find(&resp.UnknownTags, diskTag)) > 0
}
