// Package groups checks what the members of consumer and streams groups were told (I12).
package groups

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/checkers/coordinators"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I12, consumer groups (P7): a partition has one owner in a generation; a commit of a generation
// that is over is rejected; and a fetched offset is a commit that no other has replaced for sure,
// whichever broker coordinates the group by then. In a group of the consumer or streams protocol
// members are in epochs of their own: there a partition has one owner at a time, and a commit is
// rejected if another member was given the partition since the sender was.
//
// It compares what members were told, because records do not say who sent a commit. The committed
// records say when the group or an offset was deleted, and which of its records were lost.

// Fate is what a member knows of a commit.
type Fate uint8

// The fates.
const (
	Unknown      Fate = iota // it may have happened, or happen yet
	Acknowledged             // it has happened
	Refused                  // it never will
)

// Commit names a commit of one partition. Metadata goes with it to the coordinator and comes back
// with the offset.
type Commit struct {
	Partition, Number int
	Metadata          string
}

// Groups is what the members of all groups saw.
type Groups struct {
	state      *coordinators.Checker
	ledger     *judge.Ledger
	partitions []event.Partition
	groups     []*group
	violations judge.Violations
}

// group is one group as its members see it.
type group struct {
	id          string
	home        event.Partition // of __consumer_offsets
	generations []generation    // in which somebody got its share, by number
	offsets     [][]committedOffset
	instances   map[string]*instance
	GroupKind
	given [][]gift // by partition, in time; of native groups

	// beganAt is when the group was last deleted, or lost records. Its generations may be used
	// again since, so responses to earlier requests are not compared with later ones.
	beganAt    scheduler.Instant
	deposedAt  scheduler.Instant // when a response last came from a deposed coordinator
	assignedAt scheduler.Instant // when a heartbeat response last had an assignment
	misledAt   scheduler.Instant // when an assignment last came from one after a loss
}

// GroupKind is what a group's members are like.
type GroupKind struct {
	Native bool // some speak the consumer protocol
	// and some the classic one: then generations begin again when it changes its kind
	Mixed bool
	// they commit offsets in transactions, which come to nothing if the decision about one is lost
	Transactional bool
}

// gift is a partition that somebody was told to have. It was his at some time between the question
// and the answer.
type gift struct {
	owner     string
	asked, at scheduler.Instant
}

// generation is one that is in the coordinator's log: else nobody would have been told of its
// share.
type generation struct {
	number int32
	since  scheduler.Instant // when the first was told
	owners []string          // by partition; empty: not told
	// by partition, in a native group: the earliest time whose state its owner may have been told
	validFrom []scheduler.Instant
	synced    []string // who was told
}

// committedOffset is one commit of one partition.
type committedOffset struct {
	offset      int64
	generation  int32
	by          string            // who sent it
	since       scheduler.Instant // when it was told to have the partition
	sent, ended scheduler.Instant // ended: when it was known to have happened
	fate        Fate
	// of a transaction that had not ended then: from then on it was in the coordinator's log; 0:
	// not known
	taken scheduler.Instant
}

// instance is a static member (KIP-345).
type instance struct {
	waiting int    // times that it asked to take its place and has no answer
	known   string // the member id with which it got a share last; empty: none
}

// New starts the history of groups that share some partitions.
func New(l *judge.Ledger, c *coordinators.Checker, partitions []event.Partition) *Groups {
	g := &Groups{state: c, partitions: partitions}
	g.ledger = l.To(g.violations.Add)
	return g
}

// Add adds a group, whose offsets are in a partition of __consumer_offsets.
func (g *Groups) Add(id string, home event.Partition, kind GroupKind) {
	g.groups = append(g.groups, &group{
		id: id, home: home, offsets: make([][]committedOffset, len(g.partitions)),
		instances: map[string]*instance{},
		GroupKind: kind, given: make([][]gift, len(g.partitions)),
	})
}

// records returns a group's committed records.
func (g *Groups) records(of *group) (*coordinators.CoordinatorLog, *coordinators.GroupLog) {
	l := g.state.CoordinatorLog(g.state.Intern(of.home))
	g.state.FollowCommitted(l)
	return l, l.Group(of.id)
}

// group returns a group. If its records say that it has begun again, it forgets the generations.
func (g *Groups) group(at int) *group {
	of := g.groups[at]
	_, log := g.records(of)
	began := log.RestartedAt
	if log.LostAt > max(began, of.beganAt) && g.ledger.Waives(judge.I12, judge.OffsetsLost, true) {
		began = log.LostAt
	}
	if began > of.beganAt {
		of.beganAt, of.generations = began, nil
		clear(of.given)
		for _, i := range of.instances { // order: each on its own
			i.known = ""
		}
	}
	return of
}

// isDeposedAfterLoss reports whether the response that has come now is from a deposed coordinator
// whose records its successor may not have.
func (g *Groups) isDeposedAfterLoss(of *group, now scheduler.Instant) bool {
	p := g.state.Intern(of.home)
	return g.ledger.Waives(judge.I12, judge.OffsetsLost,
		of.deposedAt == now && !p.Committed.IsWhole(p))
}

// isOutdated reports whether a response may be about the group as it was before it began again.
func (g *Groups) isOutdated(of *group, asked, now scheduler.Instant) bool {
	earlier := of.beganAt > 0 && (asked <= of.beganAt || of.deposedAt == now)
	return g.ledger.Waives(judge.I12, judge.GroupRecreated, earlier) ||
		g.isDeposedAfterLoss(of, now)
}

// isGiftLost reports whether a member has had a partition since before records of the group's
// members were lost.
func (g *Groups) isGiftLost(of *group, since scheduler.Instant) bool {
	_, log := g.records(of)
	return g.ledger.Waives(judge.I12, judge.OffsetsLost, since <= max(log.LostAt, of.misledAt))
}

// isCommitLost reports whether a commit that was acknowledged is lost as the configuration allows.
func (g *Groups) isCommitLost(of *group, partition, number int) bool {
	l, log := g.records(of)
	o := &of.offsets[partition][number]
	missing := !log.HasCommit(g.partitions[partition], commitMetadata(o.generation, number))
	return g.state.IsIncomplete(judge.I12, l, of.id, o.sent) ||
		g.ledger.Waives(judge.I12, judge.OffsetsLost, missing && l.Partition.HasLostSince(o.sent)) ||
		g.isDecisionLost(of, partition, number)
}

// isDecisionLost reports whether the transaction of a commit may have ended otherwise than its
// producer was told.
func (g *Groups) isDecisionLost(of *group, partition, number int) bool {
	l, _ := g.records(of)
	metadata := commitMetadata(of.offsets[partition][number].generation, number)
	return g.ledger.Waives(judge.I12, judge.DecisionsLost,
		of.Transactional && g.state.HasLostDecision(l, of.id, g.partitions[partition], metadata))
}

func (g *Groups) violate(
	check judge.Comparison, of *group, t scheduler.Instant, cause, format string, args ...any,
) {
	if !g.isDeposedAfterLoss(of, t) {
		check.At(t).Fail("P7", cause, format, args...)
	}
}

// refusedCommitWasTold is a violation unless the commit's transaction may have ended otherwise.
func (g *Groups) refusedCommitWasTold(
	check judge.Comparison, of *group, p, number int, t scheduler.Instant, cause string,
) {
	l, _ := g.records(of)
	o := &of.offsets[p][number]
	lostMarker := of.Transactional && l.Partition.HasLostSince(o.sent)
	if !g.isDecisionLost(of, p, number) && !g.state.IsIncomplete(judge.I12, l, of.id, o.sent) &&
		!g.ledger.Waives(judge.I12, judge.OffsetsLost, lostMarker) {
		g.violate(check, of, t, cause,
			"group %s fetched offset %d of %s, whose commit was rejected", of.id, o.offset,
			g.partitions[p])
	}
}

func commitMetadata(generation int32, number int) string {
	return fmt.Sprintf("%d/%d", generation, number)
}

// Owns says that a member, or the instance that it is, which asked then, was told now its share in
// a generation.
func (g *Groups) Owns(
	at int, number int32, owner string, partitions []int, asked, t scheduler.Instant,
) []judge.Violation {
	of := g.group(at)
	if g.isOutdated(of, asked, t) {
		if _, log := g.records(of); log.LostAt >= of.beganAt {
			of.misledAt = t
		}
		return nil
	}
	check := g.ledger.Compare(judge.I12)
	if of.Native {
		g.give(check, of, number, owner, partitions, asked, t)
		return g.violations.Take()
	}
	n := of.generation(number, len(g.partitions), t)
	again := slices.Contains(n.synced, owner)
	for _, p := range partitions {
		if other := n.owners[p]; other != "" && other != owner {
			g.violate(check, of, t,
				fmt.Sprintf("%s received the assignment after %s", other, judge.Seconds(n.since)),
				"%s has two owners in generation %d of group %s, %s and %s", g.partitions[p],
				number, of.id, other, owner)
		} else if again && other == "" {
			g.violate(check, of, t,
				fmt.Sprintf("it received the assignment after %s", judge.Seconds(n.since)),
				"%s received two assignments in generation %d of group %s, the first without %s",
				owner, number, of.id, g.partitions[p])
		}
		n.owners[p] = owner
	}
	if !again {
		n.synced = append(n.synced, owner)
	}
	return g.violations.Take()
}

// Doubtful says that the response that has come now may be from a coordinator that has a
// successor. It is called before the response is reported.
func (g *Groups) Doubtful(at int, now scheduler.Instant) { g.groups[at].deposedAt = now }

// Assigns says that the heartbeat response that has come now has an assignment. It is called before
// the response is reported.
func (g *Groups) Assigns(at int, now scheduler.Instant) { g.groups[at].assignedAt = now }

// mayBeStale reports whether the heartbeat response that has come now may be out of date. P7 lets a
// deposed coordinator send one without an assignment. One with an assignment needs the waiver.
func (of *group) mayBeStale(check judge.Comparison, now scheduler.Instant) bool {
	return of.deposedAt == now &&
		(of.assignedAt != now || check.Waives(judge.CoordinatorDeposed, true))
}

// GoesOn says that a member sent a heartbeat then, in a generation of the classic protocol, and has
// now got no error. So no later generation had begun when it was sent. The response has no
// assignment, so it proves nothing if it is from a deposed coordinator.
func (g *Groups) GoesOn(
	at int, number int32, owner string, sent, now scheduler.Instant,
) []judge.Violation {
	of := g.group(at)
	check := g.ledger.Compare(judge.I12)
	over, known := of.over(number)
	if known && over < sent && !of.mayBeStale(check, now) {
		g.violate(check, of, now,
			"a member received its assignment in a later generation at "+judge.Seconds(over),
			"a heartbeat of %s in generation %d of group %s, sent at %s, was accepted, though "+
				"that generation had ended",
			owner, number, of.id, judge.Seconds(sent))
	}
	return g.violations.Take()
}

// give is Owns for a group with members of the consumer protocol. They get their shares a little at
// a time, in the same epoch or several.
func (g *Groups) give(
	check judge.Comparison, of *group, number int32, owner string, partitions []int, asked,
	t scheduler.Instant,
) {
	n := of.generation(number, len(g.partitions), t)
	_, log := g.records(of)
	validFrom := asked
	if of.deposedAt == t {
		validFrom = 0
	}
	for _, p := range partitions {
		isReused := of.Mixed && min(n.validFrom[p], validFrom) <= log.ConvertedAt
		if other := n.owners[p]; other != "" && other != owner &&
			!g.ledger.Waives(judge.I12, judge.GroupMigrates, isReused) {
			g.violate(check, of, t,
				fmt.Sprintf("%s received the assignment after %s", other, judge.Seconds(n.since)),
				"%s has two owners in epoch %d of group %s, %s and %s", g.partitions[p], number,
				of.id, other, owner)
		}
		n.owners[p], n.validFrom[p] = owner, validFrom
		of.given[p] = append(of.given[p], gift{owner, asked, t})
	}
}

// Has says that a member that was told to have a partition then, and has had it ever since, sent a
// heartbeat at another time and was told now that all is well. So nobody else was given the
// partition in between, unless the response may be stale.
func (g *Groups) Has(
	at, partition int, owner string, since, sent, now scheduler.Instant,
) []judge.Violation {
	of := g.group(at)
	check := g.ledger.Compare(judge.I12)
	for _, x := range slices.Backward(of.given[partition]) {
		if x.at <= since {
			break
		}
		if x.owner != owner && x.asked > since && x.at < sent &&
			!of.mayBeStale(check, now) && !g.isGiftLost(of, since) {
			g.violate(check, of, now,
				fmt.Sprintf("%s was assigned the partition at %s", x.owner, judge.Seconds(x.at)),
				"%s had two owners at %s in group %s: %s, which owned it from %s to %s, and %s",
				g.partitions[partition], judge.Seconds(x.at), of.id, owner, judge.Seconds(since),
				judge.Seconds(sent), x.owner)
			break
		}
	}
	return g.violations.Take()
}

// generation finds a generation, or makes it.
func (of *group) generation(number int32, partitions int, t scheduler.Instant) *generation {
	at := len(of.generations)
	for at > 0 && of.generations[at-1].number >= number {
		at--
	}
	if at == len(of.generations) || of.generations[at].number != number {
		of.generations = slices.Insert(of.generations, at, generation{
			number: number, since: t, owners: make([]string, partitions),
			validFrom: make([]scheduler.Instant, partitions),
		})
	}
	return &of.generations[at]
}

// over is when a generation was over at the latest: somebody had a share in a later one.
func (of *group) over(number int32) (at scheduler.Instant, known bool) {
	for i := len(of.generations) - 1; i >= 0 && of.generations[i].number > number; i-- {
		if n := &of.generations[i]; !known || n.since < at {
			at, known = n.since, true
		}
	}
	return at, known
}

// overFor is when a commit of a partition could no more be accepted at the latest: its generation
// was over; of a native group, when somebody else had been given the partition since the sender
// was.
func (of *group) overFor(partition int, o *committedOffset) (at scheduler.Instant, known bool) {
	if !of.Native {
		return of.over(o.generation)
	}
	for _, x := range of.given[partition] {
		if x.asked > o.since && x.owner != o.by {
			return x.at, true
		}
	}
	return 0, false
}

// Sent says that a member of a generation, who was told then to have the partition, commits an
// offset.
func (g *Groups) Sent(
	at, partition int, offset int64, generation int32, by string, since, t scheduler.Instant,
) Commit {
	of := g.groups[at]
	of.offsets[partition] = append(of.offsets[partition], committedOffset{
		offset: offset, generation: generation, by: by, since: since, sent: t,
	})
	n := len(of.offsets[partition]) - 1
	return Commit{partition, n, commitMetadata(generation, n)}
}

// Taken says that the coordinator has a commit of a transaction that is still open. When that ends,
// it counts as of now: what was committed later stays.
func (g *Groups) Taken(at int, c Commit, t scheduler.Instant) {
	g.groups[at].offsets[c.Partition][c.Number].taken = t
}

// Answered says what the member was told of a commit.
func (g *Groups) Answered(at int, c Commit, f Fate, t scheduler.Instant) []judge.Violation {
	of := g.group(at)
	o := &of.offsets[c.Partition][c.Number]
	if f == Unknown {
		return nil
	}
	check := g.ledger.Compare(judge.I12)
	switch over, known := of.overFor(c.Partition, o); {
	case f == Acknowledged && known && over < o.sent && of.Native && g.isGiftLost(of, o.since):
	case f == Acknowledged && known && over < o.sent && of.Native:
		g.violate(check, of, t,
			fmt.Sprintf("another member was assigned the partition at %s", judge.Seconds(over)),
			"a commit of %s by %s of group %s, sent at %s, was accepted, though another member "+
				"owned the partition by then",
			g.partitions[c.Partition], o.by, of.id, judge.Seconds(o.sent))
	case f == Acknowledged && known && over < o.sent:
		g.violate(check, of, t,
			fmt.Sprintf("a member received its assignment in a later generation at %s",
				judge.Seconds(over)),
			"a commit of generation %d of group %s, sent at %s, was accepted, though that "+
				"generation had ended",
			o.generation, of.id, judge.Seconds(o.sent))
	case f == Refused && o.fate == Acknowledged:
		g.refusedCommitWasTold(check, of, c.Partition, c.Number, t,
			"it received the response before "+judge.Seconds(o.ended))
	}
	if o.fate == Unknown {
		o.fate, o.ended = f, t
	}
	return g.violations.Take()
}

// Fetched says that somebody who asked then how far the group has come in a partition was told so
// now. It need not be the latest if it may be a coordinator that told it which has a successor: one
// that leads nothing any more, and does not know, tells what was true once, and Kafka's does too.
func (g *Groups) Fetched(
	at, partition int, offset int64, metadata string, latest bool, asked, now scheduler.Instant,
) []judge.Violation {
	of := g.group(at)
	if offset < 0 && !latest {
		return nil
	}
	check := g.ledger.Compare(judge.I12)
	if offset < 0 {
		g.checkReplaced(check, of, partition, -1, -1, "nothing", asked, now)
		return g.violations.Take()
	}
	number, generation := -1, int32(-1)
	_, err := fmt.Sscanf(metadata, "%d/%d", &generation, &number)
	all := of.offsets[partition]
	if err != nil || number < 0 || number >= len(all) || all[number].generation != generation ||
		all[number].offset != offset {
		g.violate(check, of, now, fmt.Sprintf("it sent the request at %s", judge.Seconds(asked)),
			"group %s fetched offset %d of %s with metadata %q, which no client committed", of.id,
			offset, g.partitions[partition], metadata)
		return g.violations.Take()
	}
	o := &all[number]
	if o.fate == Refused {
		g.refusedCommitWasTold(check, of, partition, number, now,
			"it was rejected at "+judge.Seconds(o.ended))
	}
	if latest {
		g.checkReplaced(check, of, partition, number, of.end(partition, o),
			fmt.Sprintf("offset %d, sent at %s,", offset, judge.Seconds(o.sent)), asked, now)
	}
	if o.fate == Unknown {
		o.fate, o.ended = Acknowledged, now
	}
	return g.violations.Take()
}

// forever is later than any run.
const forever = scheduler.Instant(1<<63 - 1)

// end is when a commit had happened, or could no more happen, at the latest.
func (of *group) end(partition int, o *committedOffset) scheduler.Instant {
	if o.taken > 0 {
		return o.taken
	}
	if o.fate == Acknowledged {
		return o.ended
	}
	if over, known := of.overFor(partition, o); known {
		return max(over, o.sent)
	}
	return forever
}

// checkReplaced looks for a commit that had come after the one that was told, and was there before
// anybody asked.
func (g *Groups) checkReplaced(
	check judge.Comparison, of *group, partition, told int, ended scheduler.Instant, what string,
	asked, now scheduler.Instant,
) {
	for i := range of.offsets[partition] {
		o := &of.offsets[partition][i]
		if i == told || o.fate != Acknowledged || o.sent <= ended || o.ended >= asked {
			continue
		}
		_, log := g.records(of)
		if told < 0 && log.IsOffsetDeleted(g.partitions[partition], o.sent) ||
			g.isCommitLost(of, partition, i) {
			continue
		}
		g.violate(check, of, now,
			fmt.Sprintf("that commit was acknowledged at %s", judge.Seconds(o.ended)),
			"group %s fetched %s of %s, though the commit of %d in generation %d, sent at %s, "+
				"came later and was acknowledged",
			of.id, what, g.partitions[partition], o.offset, o.generation, judge.Seconds(o.sent))
		return
	}
}

// Joining says that a static member asks to take its place, without the id that it had.
func (g *Groups) Joining(at int, name string) {
	of := g.groups[at]
	if of.instances[name] == nil {
		of.instances[name] = &instance{}
	}
	i := of.instances[name]
	i.waiting++
	i.known = ""
}

// Joined says that it was answered.
func (g *Groups) Joined(at int, name string) { g.groups[at].instances[name].waiting-- }

// Synced says that it got its share under that id: the coordinator's log has it.
func (g *Groups) Synced(at int, name, id string) {
	g.ledger.Compare(judge.I12) // the other outcome is Fenced
	g.group(at).instances[name].known = id
}

// Fenced says that it was told that another has taken its place.
func (g *Groups) Fenced(at int, name, id string, t scheduler.Instant) []judge.Violation {
	of := g.group(at)
	if i := of.instances[name]; i.waiting == 0 && id != "" && i.known == id {
		g.violate(g.ledger.Compare(judge.I12), of, t,
			fmt.Sprintf("it received the response at %s", judge.Seconds(t)),
			"%s of group %s, which had its assignment as %s, was fenced, though no other "+
				"instance replaced it",
			name, of.id, id)
	}
	return g.violations.Take()
}
