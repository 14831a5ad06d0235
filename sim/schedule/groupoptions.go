package schedule

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// GroupOptions is a group of consumers. Its id is g and its place among the groups.
type GroupOptions struct {
	Members   int
	Topics    string        // to which they subscribe: "t0,t1"; empty: all
	Session   time.Duration // session.timeout.ms; heartbeats come three times as often, or even more often than the rebalance timeout
	Rebalance time.Duration // the rebalance timeout
	Static    bool          // members have instance ids (KIP-345)
	Commit    time.Duration // from one commit to the next
	Churn     time.Duration // mean time between two troubles of a member, see churn.go; 0: there are none
	Version   int           // of JoinGroup; the other requests are of about that time
	Into      string        // the topic into which members copy what they read, each record exactly once; empty: they do not
	Timeout   time.Duration // transaction.timeout.ms of members that copy
	Protocol  string        // of members: consumer (KIP-848), both (every other one), or empty: classic
	Retention time.Duration // of what they commit, as old members ask for it; 0: the brokers', which is for ever
	First     bool          // members commit what they have read before they process it
	Besides   bool          // members that copy also commit outside of their transactions, while one is open
	Deaths    int           // how many members, the last ones, die in the main phase, and nobody comes in their place

	Revoke      time.Duration // the longest time that a member takes to revoke partitions
	Cooperative bool          // classic members keep their partitions while they rejoin (KIP-429)
	Stale       bool          // members also commit for earlier assignments

	// The rest is about members of the consumer protocol.
	Assignors   string // that they ask for, in turn: "range,uniform,any"; empty: none does
	Regex       bool   // two in three subscribe by a regular expression
	Resubscribe bool   // one of their troubles is to subscribe to other topics
	Migrate     bool   // where both protocols are spoken, a member may return with the other one
}

// AssignorOf returns the server-side assignor that the n-th member asks for, or nil.
func (g *GroupOptions) AssignorOf(n int) *string {
	wishes := strings.Split(g.Assignors, ",")
	if wish := wishes[n%len(wishes)]; wish != "" && wish != anyAssignor {
		return &wish
	}
	return nil
}

const anyAssignor = "any"

func isUnknownAssignor(name string) bool {
	return !slices.Contains([]string{"", anyAssignor, "uniform", "range"}, name)
}

// The protocols of a group's members.
const (
	NativeProtocol = "consumer"
	BothProtocols  = "both"
)

// HasNatives reports whether some of the members speak the consumer protocol.
func (g *GroupOptions) HasNatives() bool { return g.Protocol != "" }

// IsNative reports whether the n-th member does.
func (g *GroupOptions) IsNative(n int) bool {
	return g.Protocol == NativeProtocol || g.Protocol == BothProtocols && n%2 == 1
}

// HasNatives reports whether a member of any group speaks the consumer protocol.
func (o *Options) HasNatives() bool {
	return slices.ContainsFunc(o.Groups, func(g GroupOptions) bool { return g.HasNatives() })
}

func (g *GroupOptions) fields() []field {
	return []field{
		{"members", &g.Members}, {"topics", &g.Topics}, {"session", &g.Session}, {"rebalance", &g.Rebalance}, {"static", &g.Static},
		{"commit", &g.Commit}, {"churn", &g.Churn}, {"version", &g.Version},
		{"into", &g.Into}, {"timeout", &g.Timeout},
		{"protocol", &g.Protocol}, {"retention", &g.Retention}, {"first", &g.First}, {"deaths", &g.Deaths}, {"besides", &g.Besides},
		{"assignors", &g.Assignors}, {"regex", &g.Regex}, {"resubscribe", &g.Resubscribe}, {"migrate", &g.Migrate},
		{"revoke", &g.Revoke}, {"cooperative", &g.Cooperative}, {"stale", &g.Stale},
	}
}

// PlainGroup is a group of which a schedule's line says nothing else.
func PlainGroup() GroupOptions {
	return GroupOptions{Members: 2, Session: 3 * time.Second, Rebalance: 3 * time.Second, Commit: 500 * time.Millisecond, Version: 9}
}

// firstStableVersion is the first of JoinGroup at whose time members could ask for offsets that no transaction is about to change.
const firstStableVersion = 9

// FirstStaticVersion is the first of JoinGroup that knows static members.
const FirstStaticVersion = 5

func (g *GroupOptions) check(o *Options) error {
	for _, name := range g.TopicNames(o) {
		if o.Topic(name) == nil || config.IsInternal(name) {
			return fmt.Errorf("no topic %q", name)
		}
	}
	switch {
	case g.Members < 1:
		return errors.New("members must be above 0")
	case g.Deaths >= g.Members || g.Deaths > 0 && g.Copies():
		return errors.New("deaths must leave one member alive, and must be 0 for members that copy")
	case g.Session < MinGroupSession || g.Rebalance < MinGroupSession || g.Commit < time.Millisecond:
		return fmt.Errorf("session and rebalance must be at least %s, and commit at least 1ms", MinGroupSession)
	case g.Copies() && (o.Topic(g.Into) == nil || config.IsInternal(g.Into)):
		return fmt.Errorf("no topic %q", g.Into)
	case g.Copies() && (g.Version < firstStableVersion || g.Timeout < time.Millisecond):
		return fmt.Errorf("members that copy need version %d and a timeout", firstStableVersion)
	case g.First && g.Copies():
		return errors.New("members that copy must commit the offsets that they have processed")
	case g.HasNatives() && g.Copies():
		return errors.New("members that copy need the classic protocol")
	case g.HasNatives() && g.Protocol != NativeProtocol && g.Protocol != BothProtocols:
		return fmt.Errorf("no protocol %q", g.Protocol)
	case g.Cooperative && !g.mayCooperate():
		return errors.New("cooperative members must not be static and must not copy")
	case g.Stale && g.Copies():
		return errors.New("members that copy must not send stale commits")
	case g.Migrate && g.Protocol != BothProtocols:
		return fmt.Errorf("migrate needs protocol=%s", BothProtocols)
	case slices.ContainsFunc(strings.Split(g.Assignors, ","), isUnknownAssignor):
		return fmt.Errorf("assignors is %q, not a list of uniform, range and any", g.Assignors)
	case g.Static && g.Version < FirstStaticVersion:
		return fmt.Errorf("static members need version %d", FirstStaticVersion)
	}
	return checkVersion(kmsg.JoinGroup, g.Version)
}

// TopicNames are the topics to which the members subscribe.
func (g *GroupOptions) TopicNames(o *Options) []string { return o.topicsIn(g.Topics) }

func GroupID(i int) string { return "g" + strconv.Itoa(i) }

// MinGroupSession is the brokers' group.min.session.timeout.ms.
const MinGroupSession = 100 * time.Millisecond

// PlainOffsets is __consumer_offsets of which a schedule's line says nothing else.
func PlainOffsets() TopicOptions {
	return TopicOptions{Name: config.ConsumerOffsets, Partitions: 1, RF: 3, MinISR: 2, SegmentBytes: 1 << 20, Compact: true}
}

// checkGroups finds groups that cannot be.
func (o *Options) checkGroups() error {
	if o.Cluster.ThreadState > 0 && len(o.Topics) == 0 || o.Cluster.GroupAdmin < 0 {
		return errors.New("cluster: threads.state needs a topic, and group.admin must not be negative")
	}
	if len(o.Groups) == 0 && o.Cluster.Threads == 0 {
		return nil
	}
	for i := range o.Groups {
		if err := o.Groups[i].check(o); err != nil {
			return fmt.Errorf("group %d: %w", i, err)
		}
	}
	return nil
}

// memberCount is how many members all groups have.
func (o *Options) memberCount() (n int) {
	for i := range o.Groups {
		n += o.Groups[i].Members
	}
	return n
}

// drawOffsetsAndGroups gives one seed in four groups, or each.
func (o *Options) drawOffsetsAndGroups(seed uint64, each bool) {
	r := virtual.Rand(seed, "options/groups")
	if r.IntN(4) > 0 && !each {
		return
	}
	o.Offsets = drawOffsets(virtual.Rand(seed, "options/offsets"), o.Cluster.Brokers)
	for i := range pick(r, 1, 1, 2) {
		o.Groups = append(o.Groups, drawGroup(virtual.Rand(seed, "options/group/"+strconv.Itoa(i)), o))
		o.Groups[i].Protocol = pick(virtual.Rand(seed, "options/protocol/"+strconv.Itoa(i)), "", "", "", NativeProtocol, NativeProtocol, BothProtocols)
	}
}

func drawOffsets(r *rand.Rand, brokers int) TopicOptions {
	t := PlainOffsets()
	t.Partitions = pick(r, 1, 1, 2)
	t.RF = min(pick(r, 3, 3, 3, 3, 2, 1), brokers)
	t.MinISR = min(pick(r, 2, 2, 2, 1), t.RF)
	t.Unclean = r.IntN(10) == 0
	t.FlushMessages = pick[int64](r, 0, 0, 0, 1)
	t.SegmentBytes = pick[int64](r, 1<<20, 16<<10, 12<<10) // the active segment is not compacted; one batch tells of all members
	return t
}

func drawGroup(r *rand.Rand, o *Options) GroupOptions {
	g := PlainGroup()
	g.Members = pick(r, 1, 2, 2, 3, 4)
	g.Session = pickMillis(r, 500, 1000, 3000, 6000)
	g.Rebalance = pickMillis(r, 300, 1000, 3000, 6000)
	g.Static = r.IntN(3) == 0
	g.Commit = pickMillis(r, 100, 500, 500, 2000)
	g.Churn = pickMillis(r, 0, 1000, 3000, 10_000)
	g.Version = pick(r, 3, 4, 5, 7, 9)
	if all := r.IntN(3) > 0; !all {
		g.Topics = pick(r, o.Topics...).Name
	}
	if g.Static {
		g.Version = max(g.Version, FirstStaticVersion)
	}
	return g
}

// OffsetsPartition is the partition of __consumer_offsets that a group has.
func (o *Options) OffsetsPartition(group int) event.Partition {
	return event.Partition{Topic: config.ConsumerOffsets, Index: coordinator.PartitionFor(GroupID(group), o.Offsets.Partitions)}
}

// FocusOnGroup has every other seed with groups put its faults where a group has its offsets.
func (p *plan) FocusOnGroup(r *rand.Rand) {
	if n := len(p.options.Groups); n > 0 && r.IntN(2) == 0 {
		p.partition = p.options.OffsetsPartition(r.IntN(n))
	}
}
