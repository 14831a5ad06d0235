// Package client has everyone who talks to a cluster over its network: producers, consumers, members of groups,
// transactional producers, and the operator. They survive everything, and tell the checkers what they see.
package client

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/checkers/controller"
	"github.com/lockstep/lockstep/sim/internal/checkers/txncoordinator"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Setting is where clients live, and who hears of what they see.
type Setting struct {
	World    *virtual.World
	Schedule *schedule.Schedule
	Cluster  *cluster.Cluster
	Reporter check.Reporter
	Watcher  Watcher // may be nil
	Probes   bool    // a client queries each node that restarts; see Clients.Restarted
	// Prompt is told how long an answered batch was under way when it was sent last, or NeverAnswered; may be nil.
	Prompt func(b *Batch, took time.Duration)
	// Acknowledged gets the offsets that a broker has acknowledged to a producer; may be nil.
	Acknowledged func(producer int, broker int32, p event.Partition, first int64, records int)
	// StorageError is told of each KAFKA_STORAGE_ERROR that a consumer receives; may be nil.
	StorageError func(host string, broker int32, p event.Partition, sent scheduler.Instant)
	// Who compares what clients were told with what is so; nil in a run without checkers.
	State   *check.State
	History *check.History
	Groups  *check.Groups
	Shares  *check.Shares

	Controller      *controller.Responses
	TxnCoordinators *txncoordinator.Checker
	Disconnects     *txncoordinator.Disconnects
}

// Clients are all clients of a run.
type Clients struct {
	check.Reporter
	world    *virtual.World
	schedule *schedule.Schedule
	cluster  *cluster.Cluster
	checks   *judge.Ledger
	state    *check.State
	history  *check.History
	groups   *check.Groups
	shares   *check.Shares
	Watching CloseWatcher
	onPrompt func(b *Batch, took time.Duration)
	onAcked  func(producer int, broker int32, p event.Partition, first int64, records int)
	Loads    Loads

	onStorageError func(host string, broker int32, p event.Partition, sent scheduler.Instant)

	Producers   []*Producer
	Consumers   []*consumer
	members     []*member // of all groups
	transactors []*transactor
	Admin       *admin
	guest       *guest  // nil: access is not controlled
	tokens      *tokens // nil: no client logs in by a delegation token
	prober      *prober // nil: no client queries starting nodes
	sentry      *sentry // may be nil
	sweeper     *sweeper
	hoarder     *hoarder
	responses   responseCounts
	sharers     []*sharer
	isStopping  bool // the faults have ended
	sharing     bool // the share group has its start offsets
	threads     *threads
	groupAdmin  *groupAdmin
	Live        *Live // nil: nobody from outside uses the cluster
	Counts      Counts
	Copied      int            // transactions in which members have copied what they read
	commits     map[[2]int]int // of an unchecked run: how many there were, by group and partition

	administrators []*administrator

	// These two are nil in a run without checkers.
	controller      *controller.Responses
	txnCoordinators *txncoordinator.Checker
	disconnects     *txncoordinator.Disconnects
}

// Counts are what clients have done.
type Counts struct {
	Attempted, Acked, Unknown, Read int64 // records
	Transactions                    TxnCounts
}

// New makes the clients of a schedule; they do nothing yet.
func New(s Setting) *Clients {
	a := &Clients{
		Reporter: s.Reporter, world: s.World, schedule: s.Schedule, cluster: s.Cluster,
		state: s.State, history: s.History, groups: s.Groups, shares: s.Shares, onPrompt: s.Prompt, Watching: closely(s.Watcher), Loads: Loads{},
		onAcked:        s.Acknowledged,
		onStorageError: s.StorageError, checks: newChecks(&s),
		controller: s.Controller, txnCoordinators: s.TxnCoordinators, disconnects: s.Disconnects,
	}
	for i := range s.Schedule.Options.Producers {
		a.Producers = append(a.Producers, newProducer(a, i))
	}
	for i := range s.Schedule.Options.Consumers {
		a.Consumers = append(a.Consumers, newConsumer(a, i))
	}
	a.addMembers()
	a.addTransactors()
	a.addSharers()
	a.Admin = newAdmin(a)
	a.addAdministrators()
	if o := &s.Schedule.Options; o.Cluster.Guests > 0 && o.Cluster.Admin.ACLs == 0 && len(o.Topics) > 0 {
		a.guest = newGuest(a)
		if s.Schedule.Options.Cluster.Tokens > 0 {
			a.tokens = newTokens(a)
		}
	}
	if s.Probes {
		a.prober = newProber(a)
	}
	if s.Schedule.Options.HasSentry() {
		a.sentry = newSentry(a)
	}
	a.threads = newThreads(a, s.Schedule.Options.Cluster.Threads)
	a.groupAdmin = newGroupAdmin(a)
	a.sweeper = newSweeper(a)
	a.hoarder = newHoarder(a)
	if s.Schedule.Options.Live.On() {
		a.Live = newLive(a)
	}
	return a
}

// Start has the clients begin their work.
func (a *Clients) Start() {
	for _, p := range a.Producers {
		p.Loop.After(0, p.Start)
	}
	for _, c := range a.Consumers {
		c.Loop.After(0, c.start)
	}
	for _, m := range a.members {
		m.Loop.After(0, m.start)
	}
	for _, t := range a.transactors {
		t.Loop.After(0, t.churn.start)
	}
	for _, s := range a.sharers {
		s.Loop.After(0, s.start)
	}
	for _, x := range a.administrators {
		x.next()
	}
	if a.guest != nil {
		a.guest.start()
	}
	if a.tokens != nil {
		a.tokens.start()
	}
	if a.prober != nil {
		a.prober.start()
	}
	if a.sentry != nil {
		a.sentry.start()
	}
	a.sweeper.start()
	a.hoarder.start()
	a.threads.start()
	a.groupAdmin.start()
}

// Stop has the clients finish what they have begun, and begin nothing new.
func (a *Clients) Stop() {
	a.isStopping = true
	if a.schedule.Options.HasQuotas() {
		a.Admin.unlimited = true
		a.Admin.Loop.After(0, func() { a.Admin.limitProducers(false, func() {}) })
	}
	for _, p := range a.Producers {
		p.Stop()
	}
	for _, m := range a.members {
		m.stop()
	}
	for _, t := range a.transactors {
		t.stop()
	}
	for i, s := range a.sharers {
		if s.active = false; i == 0 {
			s.Loop.After(0, s.verify)
		}
	}
	for _, x := range a.administrators {
		x.stopped = true
	}
	if a.guest != nil {
		a.guest.stop()
	}
	if a.tokens != nil {
		a.tokens.stop()
	}
	if a.prober != nil {
		a.prober.active = false
	}
	if a.sentry != nil {
		a.sentry.isActive = false
	}
	a.sweeper.stop()
	a.hoarder.stop()
	a.threads.stop()
	a.groupAdmin.stop()
}

// Unsettled says what the clients still wait for; empty if they are at rest.
func (a *Clients) Unsettled() string {
	for _, p := range a.Producers {
		if s := p.unsettled(); s != "" {
			return s
		}
	}
	if s := a.transactionsUnsettled(); s != "" {
		return s
	}
	for _, c := range a.Consumers {
		if s := c.unsettled(a.cluster); s != "" {
			return s
		}
	}
	if s := a.sharesUnsettled(); s != "" {
		return s
	}
	if s := a.threads.unsettled(); s != "" {
		return s
	}
	if s := a.sweeper.unsettled(); s != "" {
		return s
	}
	if s := a.sentry.unsettled(); s != "" {
		return s
	}
	return a.membersUnsettled()
}

func (a *Clients) addMembers() {
	for i := range a.schedule.Options.Groups {
		g := &a.schedule.Options.Groups[i]
		for n := range g.Members {
			m := newMember(a, i, len(a.members))
			m.mortal = n >= g.Members-g.Deaths
			if m.native = g.IsNative(n); m.native || g.Migrate {
				m.useHeartbeats(n)
			}
			a.members = append(a.members, m)
		}
	}
}

// membersUnsettled says what keeps the groups from being well: every member has its share, and every partition has one owner.
func (a *Clients) membersUnsettled() string {
	for _, m := range a.members {
		if s := m.unsettled(); s != "" {
			return s
		}
	}
	for i := range a.schedule.Options.Groups {
		if s := a.groupUnsettled(i); s != "" {
			return s
		}
	}
	for _, m := range a.members {
		if s := m.unverified(); s != "" {
			return s
		}
	}
	return ""
}

func (a *Clients) groupUnsettled(group int) string {
	var owners []string
	generation := int32(-1)
	for _, m := range a.members {
		if m.group != group || m.dead {
			continue
		}
		if generation >= 0 && m.generation != generation {
			return fmt.Sprintf("group %s is in generations %d and %d", schedule.GroupID(group), generation, m.generation)
		}
		generation = m.generation
		if owners == nil {
			owners = make([]string, len(m.shares))
		}
		for i, s := range m.shares {
			switch {
			case s.phase != parked && owners[i] != "":
				return fmt.Sprintf("%s and %s both have %s", owners[i], m.Name, s.part.ID)
			case s.phase != parked:
				owners[i] = m.Name
			case !s.subscribed:
				owners[i] = "nobody"
			}
		}
	}
	for i, owner := range owners {
		if owner == "" {
			return fmt.Sprintf("no member of group %s owns %s", schedule.GroupID(group), a.members[0].shares[i].part.ID)
		}
	}
	return ""
}

func (a *Clients) addTransactors() {
	n, id := 0, 0
	for i := range a.schedule.Options.Txns {
		o := &a.schedule.Options.Txns[i]
		for range o.IDs {
			for range o.Twins {
				t := newTransactor(a, n, schedule.TransactionalID(id), o, o.TopicNames(&a.schedule.Options))
				w := &txnWriter{transactor: t}
				t.ready = w.later
				a.transactors = append(a.transactors, t)
				n++
			}
			id++
		}
	}
	for _, m := range a.members {
		if m.o.Copies() {
			o := schedule.PlainCopy(m.o)
			o.Churn = m.o.Churn
			t := newTransactor(a, n, schedule.TransactionalID(id), &o, []string{m.o.Into})
			m.copier = newCopier(m, t)
			a.transactors = append(a.transactors, t)
			n, id = n+1, id+1
		}
	}
}

// transactionsUnsettled says what keeps transactions from being over: nobody makes one, and every partition's log is stable to its end. What those
// who are gone have left open their timeouts end.
func (a *Clients) transactionsUnsettled() string {
	for _, t := range a.transactors {
		if s := t.unsettled(); s != "" {
			return s
		}
	}
	if !a.schedule.Options.HasTransactions() {
		return ""
	}
	return a.cluster.OpenTransaction()
}
