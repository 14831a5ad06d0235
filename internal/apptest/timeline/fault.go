package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// onTrace reports the faults of brokers and of the network.
func (b *builder) onTrace(e *trace.Entry) {
	if e.Kind != "fault" {
		return
	}
	i := slices.IndexFunc(b.schedule.Faults, func(f schedule.Fault) bool { return f.Label == e.Fault })
	if i < 0 {
		return
	}
	f := &b.schedule.Faults[i]
	note, host, _ := strings.Cut(e.Note, " on ")
	name := strings.Join(strings.Fields(f.Kind.String()+" "+cmp.Or(host, f.Target)+" "+f.Peer), " ")
	switch {
	case note == "begins":
		b.addFault(e.T, "", injected, "fault: "+name)
	case strings.HasPrefix(note, "ends") && f.Kind != schedule.Reset:
		b.addFault(e.T, "", background, "fault "+note+": "+name)
	}
}

// onFaultInput reports the faults that are inputs of the recording.
func (b *builder) onFaultInput(in *schedule.Input, at scheduler.Instant) {
	switch {
	case in.Kind == schedule.Jump:
		b.addFault(at, "", injected, "the brokers' clocks jump by "+in.By.String())
	case in.Kind == schedule.ClientFault && in.Ends:
		b.addFault(at, "", background, "fault ends: "+cmp.Or(b.clientFaults[in.Label], in.Text))
	case in.Kind == schedule.ClientFault:
		b.clientFaults[in.Label] = in.Text
		b.addFault(at, "", injected, "fault: "+in.Text)
	}
}

// effects has the kinds of fault that leave only their label on a request.
var effects = map[string]string{
	serve.ThrottleRequest: "the response to its %s has a throttle time",
	serve.EvictMember:     "its member is removed from the group just before its %s",
	serve.HideLeader:      "the response to its %s shows partitions without a leader",
	serve.HideBroker:      "the response to its %s lacks a broker",
	serve.HideBrokers:     "the response to its %s lists no broker",
	serve.HideTopic:       "the response to its %s shows topics as unknown",
}

// onHit reports what a fault does to one request.
func (b *builder) onHit(in *schedule.Input, c *call) {
	var effect string
	switch kind, _, _ := strings.Cut(b.clientFaults[in.Label], " "); {
	case in.Lost:
		effect = "the broker handles its %s, and the response is lost"
	case c.isFaked:
		effect = "its %s fails before the broker sees it"
	case in.Response != nil:
		effect = "the broker handles its %s, and an error replaces the response"
	case in.By > 0:
		effect = "its %s is delayed by " + in.By.String()
	case effects[kind] != "":
		effect = effects[kind]
	case in.Label != "":
		effect = "its %s fails, at least for one of its topics"
	default:
		return
	}
	needsBroker := in.Lost || in.Response != nil && in.Applied
	say := func(offsets, int) string { // runs after the replay
		if needsBroker && !c.hasResponse {
			effect = "waits for the response to its %s, but none arrives"
		}
		return "fault: " + fmt.Sprintf(effect, kmsg.NameForKey(c.Key))
	}
	b.add(entry{at: c.sent, client: c.client, kind: Fault, weight: background, say: say})
}

func (b *builder) addFault(at scheduler.Instant, client string, w weight, what string) {
	b.add(entry{at: at, client: client, kind: Fault, weight: w, say: text(what)})
}

// onElection reports the new leaders of the application's partitions.
func (b *builder) onElection(node int32, e *event.Event) {
	if b.live == nil || e.Epoch == 0 || config.IsInternal(e.Partition.Topic) {
		return
	}
	line := entry{at: b.now(), kind: Leader, weight: background}
	verb := "becomes the leader of"
	if e.Kind == event.UncleanElection {
		node, line.weight, verb = e.Peer, notable, "wins an unclean election for"
	}
	line.offsets = offsets{span(e.Partition, e.Offset, e.Offset)}
	line.say = func(o offsets, _ int) string {
		return fmt.Sprintf("%s %s %s", schedule.NodeName(node), verb, o.partitions())
	}
	b.add(line)
}
