package timeline

import (
	"testing"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// hitNext begins a fault that leaves only its label on the next request.
func (s *script) hitNext(kind string) {
	s.must(s.live.Take(schedule.Input{Kind: schedule.ClientFault, Label: kind, Text: kind}))
	s.fault = func(in *schedule.Input) { in.Label = kind }
}

func TestEvictionAndRewrittenResponsesAreShownAsSuch(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	m := s.join("app")
	s.hitNext(serve.HideBrokers)
	s.send("app", 12, &kmsg.MetadataRequest{})
	s.hitNext(serve.EvictMember)
	hit := s.fault
	s.send(serve.Evictor, 2, &kmsg.LeaveGroupRequest{Group: "g", MemberID: m.id})
	s.fault = hit
	s.send("app", 3, &kmsg.HeartbeatRequest{Group: "g", MemberID: m.id, Generation: m.generation})
	s.expect(`
app | joins: group g rebalances
app | is assigned in-0 in-1 in group g
- | fault: hide-brokers
app | fault: the response to its Metadata lists no broker
- | fault: evict-member
app | leaves or is removed: group g rebalances
app | fault: its member is removed from the group just before its Heartbeat
app | gets UNKNOWN_MEMBER_ID for Heartbeat of group g`)
}
