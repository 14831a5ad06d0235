package availability

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// watchedGroup is a group of any type, as A6 and A9 see it.
type watchedGroup struct {
	id                 string
	home               event.Partition // of __consumer_offsets
	session, rebalance time.Duration   // the longest timeouts of its members
	hasClassic         bool            // some members use the classic protocol
	// revocation is how long static classic members may put off a rebalance: the coordinator waits
	// beyond the rebalance timeout until one of them has rejoined.
	revocation time.Duration
	// delay is how long the coordinator may wait on purpose before it assigns partitions.
	delay time.Duration
	// kind is the prefix of the group's configs; empty if all members are classic.
	kind string
	// renewsSessions: a rebalance or a migration renews the session of a silent member.
	renewsSessions bool
	hasFixedTopics bool // no subscription is a pattern
	// isPlain: the members change nothing, and stop sending heartbeats only when they die.
	isPlain bool

	members     []group.MemberView // at the last look
	changes     int64              // joins, departures and rebalances so far
	changed     scheduler.Instant  // when the last of those was
	stableSince scheduler.Instant
	seen        scheduler.Instant // the last look that found the group stable
}

// watchGroups lists the groups of a schedule.
func watchGroups(b bounds) (all []*watchedGroup) {
	o := b.options
	for i := range o.Groups {
		x := &o.Groups[i]
		g := &watchedGroup{
			id: schedule.GroupID(i), session: x.Session, rebalance: x.Rebalance,
			hasClassic:     x.Protocol != schedule.NativeProtocol,
			isPlain:        isPlainGroup(x) && x.Session > 2*b.step(),
			renewsSessions: x.Static && !x.HasNatives() || x.Protocol == schedule.BothProtocols,
		}
		if x.Static && g.hasClassic {
			g.revocation = x.Revoke
		}
		if g.hasClassic {
			g.delay = b.millis("group.initial.rebalance.delay.ms")
		}
		if x.HasNatives() {
			g.kind = "consumer"
		}
		all = append(all, g)
	}
	if o.HasShares() {
		all = append(all, &watchedGroup{id: schedule.ShareGroup, kind: "share", hasFixedTopics: true})
	}
	if o.Cluster.Threads > 0 {
		all = append(all, &watchedGroup{
			id: schedule.StreamsGroup, kind: "streams", hasFixedTopics: true,
			rebalance: b.millis("group.streams.session.timeout.ms"),
			delay:     b.millis("group.streams.initial.rebalance.delay.ms"),
		})
	}
	for _, g := range all {
		g.home = o.HomeOf(g.id)
	}
	return all
}

// readConfigs raises a group's timeouts to those of the group's configs, or else the broker's. It
// never lowers them: a timer from before a change may still be armed.
func (g *watchedGroup) readConfigs(b bounds, img *metadata.Image) {
	if g.kind == "" {
		return
	}
	millis := func(key string) time.Duration {
		value, _ := img.ConfigValue(metadata.ResourceGroup, g.id, g.kind+key)
		if ms, err := strconv.Atoi(value); err == nil {
			return time.Duration(ms) * time.Millisecond
		}
		return b.millis("group." + g.kind + key)
	}
	g.session = max(g.session, millis(".session.timeout.ms"))
	g.delay = max(g.delay, millis(".assignment.interval.ms"))
}

// isPlainGroup lists the options that keep a group plain, so that a new option does not.
func isPlainGroup(x *schedule.GroupOptions) bool {
	return x.Session >= time.Second && x.Rebalance >= time.Second && *x == schedule.GroupOptions{
		Members: x.Members, Topics: x.Topics, Session: x.Session, Rebalance: x.Rebalance,
		Static: x.Static, Commit: x.Commit, Version: x.Version, Protocol: x.Protocol,
		Retention: x.Retention, First: x.First, Deaths: x.Deaths, Stale: x.Stale,
	}
}

// checkGroups (A6) requires a coordinator whose partition can commit to load it, to expire silent
// members, and to finish each rebalance.
func (a *Checker) checkGroups(img *metadata.Image) {
	for _, g := range a.groups {
		g.readConfigs(a.bounds, img)
		home := img.Partition(g.home)
		if !a.canCommit(home) {
			continue
		}
		check := a.Ledger.Compare(judge.A6)
		coordinator := a.Cluster.ByID(home.Leader)
		view, isLoaded := coordinator.Broker.InspectGroup(g.id)
		if isLoaded {
			g.members = view.Members
			if !a.stretch.excusesGroup(judge.A6, g) {
				a.checkMembers(check, g, coordinator, view.Members, home.LeaderEpoch)
				a.checkRebalance(check, g, &view, home.LeaderEpoch)
			}
			continue
		}
		w := wait{checker: judge.A6, partition: g.home, member: g.id}
		if a.waited(w, int64(home.LeaderEpoch)) > a.bounds.replication() {
			a.fail(check, "broker %d has not loaded group %s from %s within %s",
				home.Leader, g.id, g.home, a.bounds.replication())
		}
	}
}

// checkMembers looks for a member that has outlived its session. A member is silent if it has
// died, if nothing from its host reaches the coordinator, or if its host has a newer member.
func (a *Checker) checkMembers(
	check judge.Comparison, g *watchedGroup, coordinator *cluster.Node, members []group.MemberView,
	epoch int32,
) {
	progress, bound := int64(epoch), a.bounds.expiry(g)
	if g.renewsSessions {
		progress += g.changes << 32
	}
	var old []string // the hosts of members that have been in the group for longer than the bound
	for _, m := range members {
		hasDied := a.Clients.HasDied(m.ClientID)
		w := wait{checker: judge.A6, partition: g.home, id: int32(asInt(hasDied)), member: m.ID}
		if a.waited(w, progress) <= bound {
			continue
		}
		heard := a.Cluster.Net.LastHeard(m.ClientID, coordinator.Name)
		if hasDied || a.now.Sub(heard) > bound || slices.Contains(old, m.ClientID) {
			a.fail(check, "coordinator %d has kept a member of group %s that has been "+
				"silent for more than %s (on %s)", coordinator.ID, g.id, bound, m.ClientID)
		}
		old = append(old, m.ClientID)
	}
}

func (a *Checker) checkRebalance(
	check judge.Comparison, g *watchedGroup, view *group.View, epoch int32,
) {
	if view.State == "Stable" {
		if g.seen != a.last {
			g.stableSince = a.now
		}
		if g.seen = a.now; a.isGroupCalm(g, a.now) {
			a.Ledger.Compare(judge.A9) // no event has come since the last look
		}
		return
	}
	if len(view.Members) == 0 || view.State == "NotReady" { // the group waits for its topics
		return
	}
	w := wait{checker: judge.A6, partition: g.home, id: 2, member: g.id}
	if bound := a.bounds.rebalance(g); a.waited(w, g.changes<<32+int64(epoch)) > bound {
		a.fail(check, "the rebalance of group %s has not finished within %s: the group "+
			"is %s", g.id, bound, view.State)
	}
}

// isGroupCalm reports whether a group has been stable in a calm cluster for a whole session.
func (a *Checker) isGroupCalm(g *watchedGroup, now scheduler.Instant) bool {
	return g.seen == a.now && now.Sub(max(g.stableSince, g.changed)) > g.session &&
		a.isCalm(judge.A9, now)
}

// onGroupEvent (A9) requires a cause for a calm group's rebalance: a member has joined, left or
// expired. A member of a plain group expires only if it has died or is cut off.
func (a *Checker) onGroupEvent(node int32, e *event.Event, now scheduler.Instant) {
	at := slices.IndexFunc(a.groups, func(g *watchedGroup) bool { return g.id == e.Group })
	if at < 0 {
		return
	}
	g := a.groups[at]
	a.catchUp(now)
	switch {
	case !a.isCalm(judge.A9, now) || !a.stretch.isHealthy(node):
	case a.stretch.excusesGroup(judge.A9, g):
	case e.Kind == event.RebalanceBegan && a.isGroupCalm(g, now) && g.isNeedless(e.Reason) &&
		!a.mayNoticeChange(now):
		a.fail(a.Ledger.Compare(judge.A9), "coordinator %d rebalanced group %s (%s), though its members and "+
			"topics are unchanged", node, g.id, e.Reason)
	case e.Kind == event.MemberExpired && g.isPlain && a.haveMembersSettled(g, e.Reason, now):
		a.checkExpiry(g, node, e)
	}
	g.changed, g.changes = now, g.changes+1
}

// mayNoticeChange reports whether a member may only now learn of an operator's change.
func (a *Checker) mayNoticeChange(now scheduler.Instant) bool {
	age := cmp.Or(a.Schedule.Options.Cluster.MetadataAge, metadataMaxAge) + a.bounds.calm()
	return a.Ledger.Waives(judge.A9, judge.ClusterAltered, a.layout.hasChanged(now.Add(-age)))
}

// haveMembersSettled reports whether the members that lost their coordinator during a fault, and
// the ids that they left behind, have expired by now. During a rebalance, a live member may also
// miss a short rebalance timeout.
func (a *Checker) haveMembersSettled(
	g *watchedGroup, why event.Reason, now scheduler.Instant,
) bool {
	if a.isGroupCalm(g, now) {
		return a.isCalm(judge.A9, now.Add(-g.session))
	}
	return why == event.ReasonSessionTimeout && !g.renewsSessions &&
		a.isCalm(judge.A9, now.Add(-a.bounds.expiry(g)))
}

func (a *Checker) checkExpiry(g *watchedGroup, node int32, e *event.Event) {
	at := slices.IndexFunc(g.members, func(m group.MemberView) bool { return m.ID == e.Member })
	if at < 0 {
		return
	}
	home := a.Cluster.Registration(g.home)
	// A member may wait for FindCoordinator at a silent broker, and miss its session.
	isSearching := a.stretch.hasSilentNode(a.World.Now()) && !a.canCommit(home)
	if a.Ledger.Waives(judge.A9, judge.FaultActive, isSearching) {
		return
	}
	check := a.Ledger.Compare(judge.A9)
	host := g.members[at].ClientID
	if c := a.Clients; !c.HasDied(host) && !c.WasKilled(host) && !a.stretch.isCutOff(host) {
		a.fail(check, "coordinator %d expired the live member of group %s on %s (%s)",
			node, g.id, host, e.Reason)
	}
}

// isNeedless reports whether a calm group's members cannot have caused a rebalance with a reason.
func (g *watchedGroup) isNeedless(why event.Reason) bool {
	return g.isPlain ||
		g.hasFixedTopics && (why == event.ReasonTopics || why == event.ReasonLostAssignment)
}
