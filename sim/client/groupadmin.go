package client

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const groupAdminNode = StewardNode - 80

// groupAdmin takes groups of every type through their lives, one after the other: it joins,
// commits, tries to delete the group and its offsets while they are in use, leaves, and deletes
// them or lets them expire. It also tries to delete the run's other groups. Every success is
// compared with the committed records (I28, I31), and so is a rejection because of members.
type groupAdmin struct {
	*Client
	active  bool
	groups  []*scratchGroup
	members []*scratchMember
}

// scratchGroup is a group that only the admin uses.
type scratchGroup struct {
	groupClient // for all requests but heartbeats
	admin       *groupAdmin
	member      *scratchMember // nil: it is a classic group, or one without members
	inUse       bool           // the admin is a member of the classic protocol
	commits     int64
	// joins counts the requests that may add a member. After a second one the group may have a
	// member that no committed record shows: the first may arrive at any time.
	joins int
}

// step is a part of a group's life. It calls next when it is over, whatever came of it.
type step func(next func())

// scratchTries is how often a request is sent while there is no coordinator for it.
const scratchTries = 20

// newGroupAdmin returns nil for a run without one.
func newGroupAdmin(a *Clients) *groupAdmin {
	o := &a.schedule.Options
	for i := range o.Groups {
		a.watchGroup(schedule.GroupID(i))
	}
	if o.HasShares() {
		a.watchGroup(schedule.ShareGroup)
	}
	if o.Cluster.GroupAdmin == 0 || len(o.Groups)+o.Cluster.Threads == 0 && !o.HasShares() {
		return nil
	}
	admin := &groupAdmin{Client: newClient(a, "group-admin", groupAdminNode)}
	admin.asking = true // it needs no metadata
	return admin
}

// watchGroup tells the checkers that no other client uses a group.
func (a *Clients) watchGroup(id string) {
	if a.state != nil {
		a.state.WatchGroup(id, 0)
	}
}

func (d *groupAdmin) start() {
	if d != nil {
		d.active = true
		d.Loop.After(0, d.nextGroup)
	}
}

func (d *groupAdmin) stop() {
	if d == nil {
		return
	}
	d.active = false
	for _, m := range d.members {
		m.quit()
	}
}

func (d *groupAdmin) ifActive(f func()) {
	if d.active {
		f()
	}
}

// run runs steps in order, with pauses. It ends early when the faults do.
func (d *groupAdmin) run(steps []step) {
	pause := time.Duration(d.rand.Int64N(2 * int64(d.all.schedule.Options.Cluster.GroupAdmin)))
	d.Loop.After(pause, func() {
		switch {
		case !d.active:
		case len(steps) == 0:
			d.nextGroup()
		default:
			steps[0](func() { d.run(steps[1:]) })
		}
	})
}

// nextGroup draws the life of a new group, of a type that the brokers serve.
func (d *groupAdmin) nextGroup() {
	o := &d.all.schedule.Options
	g := d.scratch(fmt.Sprintf("scratch-%d", len(d.groups)))
	d.all.watchGroup(g.groupID)
	d.groups = append(d.groups, g)
	var lives []func() []step
	if len(o.Groups) > 0 {
		lives = append(lives, g.expiringLife, g.classicLife)
	}
	if o.HasNatives() {
		lives = append(lives, g.consumerLife, g.resubscribingLife, g.resubscribingLife)
	}
	if o.Cluster.Threads > 0 {
		lives = append(lives, g.streamsLife, g.streamsLife, g.streamsLife)
	}
	if o.HasShares() {
		lives = append(lives, g.shareLife, g.shareLife)
	}
	steps := lives[d.rand.IntN(len(lives))]()
	earlier := d.groups[d.rand.IntN(len(d.groups))] // its coordinator may have moved since
	steps = append(steps, earlier.fetchOffsets)
	if n := len(o.Groups); n > 0 {
		if at := d.rand.IntN(n); !o.Groups[at].Copies() { // a copier would copy everything again
			other := d.scratch(schedule.GroupID(at))
			steps = append(steps, d.oneOf(other.deleteGroup, other.deleteOffsets))
		}
	}
	d.run(steps)
}

func (d *groupAdmin) oneOf(steps ...step) step { return steps[d.rand.IntN(len(steps))] }

// atOnce makes one step of two, without a pause between them.
func (d *groupAdmin) atOnce(first, second step) step {
	return func(next func()) {
		first(func() { d.ifActive(func() { second(next) }) })
	}
}

// scratch returns a client for a group. All share the admin's connections.
func (d *groupAdmin) scratch(id string) *scratchGroup {
	return &scratchGroup{admin: d, groupClient: d.groupClient(id)}
}

func (d *groupAdmin) groupClient(id string) groupClient {
	for _, broker := range d.brokers {
		d.link(broker)
	}
	return groupClient{client: d.Client, groupID: id, coordinators: d.links, generation: -1}
}

// partition is the one for which scratch groups have an offset.
func (g *scratchGroup) partition() event.Partition { return g.client.topics[0].partitions[0].ID }

// nextOffset returns an offset that the group has not had. It may lie beyond the log's end, which
// the checker of backups would take for a lost record: then it is 0.
func (g *scratchGroup) nextOffset() int64 {
	g.commits++
	if schedule.CopiesCluster(g.client.all.schedule.Faults) {
		return 0
	}
	return g.commits
}

// expiringLife is that of a consumer that assigns partitions to itself. Its offset expires, unless
// a member joins and the group rebalances.
func (g *scratchGroup) expiringLife() []step {
	if g.client.rand.IntN(2) == 0 {
		return []step{g.rebalanceSlowly, g.leaveClassic, g.fetchOffsets}
	}
	expire := func(next func()) { g.commitFor(time.Second, next) }
	wait := func(next func()) { g.client.Loop.After(time.Second, next) }
	return []step{expire, g.fetchOffsets, wait, g.fetchOffsets}
}

// offsetsLife is that of a group whose member commits.
func (g *scratchGroup) offsetsLife(join, leave step) []step {
	if o := &g.client.all.schedule.Options; o.LeastOffsetsRetention() < o.Idle {
		return []step{join, g.commit, leave} // the offset expires in the run's idle time
	}
	return []step{
		join, g.commit, g.admin.oneOf(g.deleteGroup, g.deleteOffsets), g.fetchOffsets, leave,
		g.admin.oneOf(g.deleteGroup, g.deleteOffsets, g.deleteOffsets, g.commit), g.fetchOffsets,
		g.deleteGroup, g.fetchOffsets,
	}
}

// request sends a request until a coordinator responds, and calls succeeded unless that is with
// an error.
func (g *scratchGroup) request(
	req kmsg.Request, code func(kmsg.Response) int16,
	succeeded func(*check.GroupResponse, kmsg.Response), next func(),
) {
	var try func(left int)
	try = func(left int) {
		if req.Key() == kmsg.JoinGroup.Int16() {
			g.joins++
		}
		g.call(req, code, func(x exchange, resp kmsg.Response, err error) {
			if left > 0 && g.admin.active &&
				(isCoordinatorLost(err) || err == kerr.CoordinatorLoadInProgress) {
				g.later(func() { try(left - 1) })
				return
			}
			switch err {
			case nil:
				if req.Key() == kmsg.JoinGroup.Int16() { // it assigns nothing: SyncGroup is checked
					succeeded(nil, resp)
					break
				}
				succeeded(g.response(x), resp)
			case kerr.NonEmptyGroup, kerr.GroupSubscribedToTopic:
				// The run's other groups have other members. A deposed coordinator may return errors.
				leader := g.client.all.cluster.Leader(g.home())
				if g.joins > 0 && g.hasJoinedOnce() && leader != nil && leader.ID == x.broker {
					g.response(x).Used()
				}
			}
			next()
		})
	}
	try(scratchTries)
}

// hasJoinedOnce reports whether the admin knows of every member that the group may have. If not,
// the caller skips a comparison.
func (g *scratchGroup) hasJoinedOnce() bool {
	return !g.client.all.checks.Waives(judge.I31, judge.JoinUncertain, g.joins > 1)
}

func (g *scratchGroup) commit(next func()) { g.commitFor(0, next) }

// commitFor commits an offset, with a retention of its own unless that is 0.
func (g *scratchGroup) commitFor(retention time.Duration, next func()) {
	p, offset := g.partition(), g.nextOffset()
	metadata := fmt.Sprint(g.commits)
	as := &g.groupClient
	if g.member != nil && g.member.state == steady {
		as = g.member.groupClient
	}
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group = 9, g.groupID
	req.Generation, req.MemberID, req.InstanceID = as.generation, as.id, as.instance
	if retention > 0 {
		req.Version, req.RetentionTimeMillis = lastRetentionVersion, retention.Milliseconds()
	}
	req.Topics = []kmsg.OffsetCommitRequestTopic{{
		Topic: p.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{
			Partition: p.Index, Offset: offset, LeaderEpoch: -1, Metadata: &metadata,
		}},
	}}
	g.request(req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
	}, func(r *check.GroupResponse, _ kmsg.Response) { r.Offset(p, offset, metadata) }, next)
}

// fetchOffsets asks for all offsets of the group.
func (g *scratchGroup) fetchOffsets(next func()) { g.fetchOffset(func(int64) {}, next) }

// fetchOffset is fetchOffsets, and passes on the offset of a successful response; -1: none.
func (g *scratchGroup) fetchOffset(fetched func(int64), next func()) {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Version, req.Groups = 9, []kmsg.OffsetFetchRequestGroup{{Group: g.groupID, MemberEpoch: -1}}
	g.request(req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.OffsetFetchResponse).Groups[0].ErrorCode
	}, func(r *check.GroupResponse, resp kmsg.Response) {
		offset, metadata := int64(-1), ""
		for _, t := range resp.(*kmsg.OffsetFetchResponse).Groups[0].Topics {
			// The coordinator stores offsets of the partitions that are added.
			if p := t.Partitions[0]; p.Partition == g.partition().Index {
				offset, metadata = p.Offset, strings.Clone(*p.Metadata)
			}
		}
		r.Offset(g.partition(), offset, metadata)
		fetched(offset)
	}, next)
}

// delete sends a request that deletes something of the group.
func (g *scratchGroup) delete(
	what string, req kmsg.Request, code func(kmsg.Response) int16,
	deleted func(*check.GroupResponse), next func(),
) {
	g.request(req, code, func(r *check.GroupResponse, _ kmsg.Response) {
		if deleted(r); g.inUse {
			r.InUse(what)
		}
	}, func() {
		if g.inUse {
			g.client.all.checks.Compare(judge.I31)
		}
		next()
	})
}

func (g *scratchGroup) deleteGroup(next func()) {
	req := kmsg.NewPtrDeleteGroupsRequest()
	req.Version, req.Groups = 2, []string{g.groupID}
	g.delete("the metadata", req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.DeleteGroupsResponse).Groups[0].ErrorCode
	}, func(r *check.GroupResponse) {
		if r.Deleted(); g.member != nil && g.member.hasShareState {
			r.ShareStart(g.member.topicID, 0, -1)
		}
	}, next)
}

func (g *scratchGroup) deleteOffsets(next func()) {
	p := g.partition()
	req := kmsg.NewPtrOffsetDeleteRequest()
	req.Group, req.Topics = g.groupID, []kmsg.OffsetDeleteRequestTopic{{
		Topic: p.Topic, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: p.Index}},
	}}
	g.delete("an offset", req, func(msg kmsg.Response) int16 {
		resp := msg.(*kmsg.OffsetDeleteResponse)
		if resp.ErrorCode != 0 {
			return resp.ErrorCode
		}
		return resp.Topics[0].Partitions[0].ErrorCode
	}, func(r *check.GroupResponse) { r.Offset(p, -1, "") }, next)
}
