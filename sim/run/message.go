package run

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// FrameTap gets a message's entry and its bytes, which are valid during the call.
type FrameTap func(e *trace.Entry, frame []byte)

// tap traces messages; it is nil, and costs nothing, unless the run's options ask for them.
func (r *run) tap() func(m simnet.Message) {
	if r.options.Trace == nil || !r.options.Messages {
		return nil
	}
	return func(m simnet.Message) {
		from, to := r.hostID(m.From), r.hostID(m.To)
		e := trace.Entry{Kind: trace.Sent, Node: from, Peer: to, Offset: int64(m.N), Len: int64(len(m.Frame)), Epoch: -1, Note: frameNote(m.Frame), T: r.world.Now()}
		if m.Delivered {
			e.Kind, e.Node, e.Peer = trace.Arrived, to, from
		}
		r.trace(e)
		if r.options.Frame != nil {
			r.options.Frame(&e, m.Frame)
		}
	}
}

// hostID is the id of a host's node in the virtual world.
func (r *run) hostID(name string) int32 {
	switch name {
	case "admin":
		return client.AdminNode
	case "operator":
		return client.OperatorNode
	case schedule.Guest:
		return client.GuestNode
	case "host":
		return client.HostNode
	case schedule.Clients:
		return client.LiveNode
	case client.TokenHost:
		return client.TokenNode
	case schedule.Sentry:
		return client.SentryNode
	case client.ProberHost:
		return client.ProberNode
	case client.StewardHost:
		return client.StewardNode
	}
	if id, ok := workloadNode(name); ok {
		return id
	}
	if index, ok := strings.CutPrefix(name, client.StandbyHost); ok {
		number, _ := strconv.Atoi(index)
		return client.FirstStandbyNode - int32(number)
	}
	number, _ := strconv.Atoi(name[1:])
	switch name[0] {
	case 'p':
		return schedule.ClientNode + int32(number)
	case 'm':
		return schedule.MemberNode(&r.schedule.Options, number)
	case 's':
		return schedule.SharerNode(&r.schedule.Options, number)
	case 'x':
		return schedule.TransactorNode(&r.schedule.Options, number)
	case 'k':
		return client.ThreadNode - int32(number)
	case 'c':
		return schedule.ClientNode + int32(len(r.schedule.Options.Producers)+number)
	}
	return int32(number)
}

// HostName is the name of the host with a node id; "world" for what belongs to none.
func HostName(o *schedule.Options, id int32) string {
	if host, ok := workloadHostOf(id); ok {
		return host
	}
	producers, members, transactors := int32(len(o.Producers)), schedule.MemberNode(o, 0), schedule.TransactorNode(o, 0)
	switch {
	case id < 0:
		return "world"
	case id == client.AdminNode:
		return "admin"
	case id == client.OperatorNode:
		return "operator"
	case id == client.GuestNode:
		return schedule.Guest
	case id == client.HostNode:
		return "host"
	case id == client.LiveNode:
		return schedule.Clients
	case id == client.TokenNode:
		return client.TokenHost
	case id == client.SentryNode:
		return schedule.Sentry
	case id == client.ProberNode:
		return client.ProberHost
	case id == client.StewardNode:
		return client.StewardHost
	case id <= client.ThreadNode && id > client.ThreadNode-schedule.MaxThreads:
		return schedule.ThreadName(int(client.ThreadNode - id))
	case id <= client.FirstStandbyNode && id > client.FirstStandbyNode-client.MaxStandbyNodes:
		return fmt.Sprint(client.StandbyHost, client.FirstStandbyNode-id)
	case id < schedule.ClientNode:
		return schedule.NodeName(id)
	case id < schedule.ClientNode+producers:
		return fmt.Sprintf("p%d", id-schedule.ClientNode)
	case id >= schedule.SharerNode(o, 0):
		return schedule.SharerName(int(id - schedule.SharerNode(o, 0)))
	case id >= transactors:
		return schedule.TransactorName(int(id - transactors))
	case id >= members:
		return schedule.MemberName(int(id - members))
	}
	return fmt.Sprintf("c%d", id-schedule.ClientNode-producers)
}

// frameNote says what a frame is. All requests in a simulation carry ids that name their key and version, so that an answer can be
// told from a request and by what it answers.
func frameNote(frame []byte) string {
	if len(frame) < 8 {
		return "frame"
	}
	key, version := int16(binary.BigEndian.Uint16(frame)), int16(binary.BigEndian.Uint16(frame[2:]))
	id := int32(binary.BigEndian.Uint32(frame[4:]))
	if k, v, seq := wire.SplitCorrelationID(id); k == key && v == version && known(k, v) {
		return fmt.Sprintf("%s v%d request #%d", wire.KeyName(k), v, seq)
	}
	k, v, seq := wire.SplitCorrelationID(int32(binary.BigEndian.Uint32(frame)))
	return fmt.Sprintf("%s v%d response #%d", wire.KeyName(k), v, seq)
}

// known reports whether there is such a request. Live clients may begin with an ApiVersions that is
// newer than the brokers (KIP-511).
func known(key, version int16) bool {
	a, ok := wire.Lookup(key)
	return ok && (version <= a.Max || key == kmsg.ApiVersions.Int16())
}
