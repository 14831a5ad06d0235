package run

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/checkers/controller"
	"github.com/lockstep/lockstep/sim/internal/checkers/txncoordinator"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Violation is a promise that was broken.
type Violation = check.Violation

// monitor tells the checkers of sim/check what happens, and the run what they say.
type monitor struct {
	run     *run
	ledger  *judge.Ledger
	state   *check.State // nil in an unchecked run, as is history
	history *check.History
	groups  *check.Groups
	shares  *check.Shares
	copies  *check.MetadataCopies
	derived *check.Derived

	controller      *controller.Responses
	txnCoordinators *txncoordinator.Checker
	disconnects     *txncoordinator.Disconnects

	observation check.Observation // the latest, in memory used again

	always, untilFork hooks // of all checkers; most stop after the excuse metadata-forked
	custom            []*Check
	workloads         workloads
}

func (j *monitor) init(r *run) {
	j.run = r
	j.ledger = judge.New(r.world.Now, r.Report)
	if r.options.Unchecked || r.schedule.Options.Cluster.IsRebuilt() || r.schedule.Options.Rule.On() {
		r.excludeCheckers()
		return
	}
	o := &r.schedule.Options
	j.state = check.NewState(r.cluster, promisesOf(r.schedule))
	j.ledger = j.state.Ledger().To(r.Report)
	j.ledger.SetClock(r.world.Now)
	strict, err := judge.ParseWaivers(o.Strict)
	if err != nil {
		panic(cluster.HarnessError(err.Error()))
	}
	j.ledger.Forbid(strict...)
	if o.HasCoordination() {
		j.ledger.Coordinate()
	}
	r.excludeSimulatedClients()
	j.initResponses()
	j.copies = check.NewMetadataCopies(j.state, r.cluster.MetadataDiskFiles)
	j.derived = check.NewDerived(j.state)
	var partitions []event.Partition
	for _, t := range o.Topics {
		for i := range t.Partitions {
			partitions = append(partitions, event.Partition{Topic: t.Name, Index: int32(i)})
		}
	}
	var producers []check.Producer
	for _, p := range o.Producers {
		producers = append(producers, check.Producer{Acks: int16(p.Acks), Idempotent: p.Idempotent})
	}
	for range o.TransactorCount() {
		producers = append(producers, check.Producer{Acks: -1, Idempotent: true})
	}
	j.history = check.NewHistory(j.state, partitions, producers, len(o.Consumers))
	for i := range o.Consumers {
		if !o.Consumers[i].Committed {
			j.history.ReadsUncommitted(i)
		}
	}
	if o.HasShares() {
		j.shares = check.NewShares(
			j.state, partitions[:o.Topics[0].Partitions], deliveryLimit(o), o.Shares.Letters.Name)
	}
	j.addCopiers(partitions)
	if len(o.Groups) > 0 {
		j.groups = check.NewGroups(j.state, partitions)
		for i := range o.Groups {
			group := &o.Groups[i]
			j.groups.Add(schedule.GroupID(i), o.OffsetsPartition(i), check.GroupKind{Native: group.HasNatives(), Mixed: group.Protocol == schedule.BothProtocols, Transactional: group.Copies()})
		}
	}
}

// deliveryLimit is how often the brokers deliver a record to the share group at most.
func deliveryLimit(o *schedule.Options) int {
	if limit, err := strconv.Atoi(o.Property("group.share.delivery.count.limit")); err == nil {
		return min(limit, math.MaxInt16) // a delivery count has 16 bits
	}
	return schedule.DeliveryLimit
}

// addCopiers says which groups copy what they read.
func (j *monitor) addCopiers(partitions []event.Partition) {
	o := &j.run.schedule.Options
	first := o.FirstCopier()
	for i := range o.Groups {
		g := &o.Groups[i]
		if !g.Copies() {
			continue
		}
		var reads []int
		for at, p := range partitions {
			if slices.Contains(g.TopicNames(o), p.Topic) {
				reads = append(reads, at)
			}
		}
		j.history.AddCopiers(schedule.GroupID(i), o.OffsetsPartition(i), reads, first, first+g.Members)
		first += g.Members
	}
}

func promisesOf(s *schedule.Schedule) check.Promises {
	o := &s.Options
	p := check.Promises{Topics: map[string]check.Topic{}, Voters: schedule.VoterIDs(&o.Cluster), Unbounded: o.Unbounded, ProducerExpiry: cluster.ProducerExpiry}
	if s.BeginsWithOneVoter() {
		p.Voters = p.Voters[:1]
	}
	if ms, err := strconv.ParseInt(o.Property("producer.id.expiration.ms"), 10, 64); err == nil {
		p.ProducerExpiry = time.Duration(ms) * time.Millisecond
	}
	promiseRecovery(&p, o)
	p.HasJournal, p.HasOwnDefaults = o.HasJournal(), !o.HasKafkaDefaults()
	var ahead, behind int64 // the largest errors of a clock, in ms
	for i := range s.Faults {
		switch f := &s.Faults[i]; {
		case f.Kind == schedule.ElectLeader && f.Size == 1:
			p.Unclean = append(p.Unclean, schedule.ParsePlace(f.Target).Partition)
		case f.Kind == schedule.ClockOffset || f.Kind == schedule.ClockJump:
			ahead, behind = max(ahead, f.Size), max(behind, -f.Size)
		}
	}
	p.ClockAhead = time.Duration(ahead+behind) * time.Millisecond
	if most := s.MaxClockError(false); most > 0 {
		p.ClockAhead = min(p.ClockAhead, 2*most)
	}
	for _, t := range o.TopicPointers() {
		p.Topics[t.Name] = check.Topic{
			RF: t.RF, MinISR: t.MinISR, Unclean: t.Unclean,
			FlushEveryAppend: o.FlushesEveryAppend(t),
		}
	}
	p.Default = defaultTopic(o)
	for _, in := range s.Inputs {
		p.ClockAhead += in.By
	}
	return p
}

// promiseRecovery adds how the nodes are configured to elect without an eligible replica.
func promiseRecovery(p *check.Promises, o *schedule.Options) {
	p.KafkaRule = o.Property(schedule.KeyRecoveryRule) == config.RuleKafka
	ms, _ := strconv.ParseInt(o.Value(schedule.KeyRecoveryTimeout), 10, 64)
	resume := o.Property(schedule.KeyResumeTimeout)
	p.LimitsResume = resume != "" && resume != "-1"
	p.RecoveryTimeout = time.Duration(ms) * time.Millisecond
	p.StoreTimeout = o.Tier.Timeout
	p.TruncatedMaxBytes, _ = strconv.ParseInt(o.Property(schedule.KeyTruncatedMaxBytes), 10, 64)
}

// defaultTopic is what the brokers' defaults promise of a topic that a client creates.
func defaultTopic(o *schedule.Options) check.Topic {
	minISR, _ := strconv.Atoi(o.Value("min.insync.replicas"))
	if o.Cluster.Metadata > 0 && !o.HasKafkaDefaults() {
		minISR = 1 // until the controller has raised what the older cluster stored
	}
	return check.Topic{
		MinISR:           minISR,
		Unclean:          o.Property("unclean.leader.election.enable") == "true",
		FlushEveryAppend: o.FlushesEveryAppend(&schedule.TopicOptions{}),
	}
}

func (j *monitor) observe(node int32, e *event.Event) {
	if j.state == nil {
		return
	}
	w := j.run.world
	o := &j.observation
	o.Seq, o.Cause, o.T, o.Node, o.Event = w.Cause(), w.Parent(), w.Now(), node, e
	wasForked := j.isForked()
	j.always.observe(o)
	if !j.isForked() {
		j.untilFork.observe(o)
	} else if !wasForked {
		j.reportHistory()
		j.ledger.Stop(forkReason, judge.AfterFork()...)
	}
}

// afterTurn ends the run at the first violation.
func (j *monitor) afterTurn(node int32) {
	j.always.afterTurn(node)
	if !j.isForked() {
		j.untilFork.afterTurn(node)
	}
	if len(j.run.result.Violations) > 0 {
		panic(stopRun{})
	}
}

func (j *monitor) crashed(node int32, power bool) {
	if j.state != nil {
		j.state.Crashed(node, power, j.run.world.Now())
	}
}

func (j *monitor) restarted(node int32) {
	if j.state != nil {
		j.state.Restarted(node, j.run.world.Now())
	}
}

// wiped says that a node that is down lost its whole disk.
func (j *monitor) wiped(node int32) {
	if j.state != nil {
		j.state.Wiped(node, j.run.world.Now())
	}
}

// Unmounted says that a node that is down starts next without the logs of a volume.
func (j *monitor) Unmounted(node int32, has func(p event.Partition) bool) {
	if j.state != nil {
		j.state.Unmounted(node, has, j.run.world.Now())
	}
}

// Swapped says that the node has another's volume, or its own again.
func (j *monitor) Swapped(node int32, isOthers bool) {
	if j.state != nil {
		j.state.Swapped(node, isOthers)
	}
}

// Mounted says that the node has the volume again, from its next start on.
func (j *monitor) Mounted(node int32, elsewhere func(p event.Partition) bool) {
	if j.state != nil {
		j.state.Mounted(node, elsewhere, j.run.world.Now())
	}
}

// Restored says that a node that is down has its metadata log as it was before it was damaged, or that it goes on with what it made of it.
func (j *monitor) Restored(node int32, asItWas bool) {
	if j.state != nil {
		j.state.Restored(node, asItWas, j.run.world.Now())
	}
}

// Damaged says that a record on the disk of a node that is down was spoiled: of that log nothing need be left from offset on.
func (j *monitor) Damaged(node int32, p event.Partition, offset int64) {
	harm.Of(j.run.cluster).Begin(harm.CutAt(node, p, offset))
}

// atEnd audits what is left when everything is well again.
func (j *monitor) atEnd() bool {
	if !j.isForked() {
		j.untilFork.end()
	}
	j.always.end()
	return true
}

// unhealthy returns the brokers and partitions that the state checkers find unhealthy.
func (j *monitor) unhealthy() []Violation {
	if j.state == nil {
		return nil
	}
	return j.state.Liveness(j.run.world.Now())
}

func (j *monitor) finish(s *Stats) {
	if j.ledger != nil {
		j.run.result.Unchecked = j.ledger.Gaps()
	}
	if j.state == nil || j.run.clients == nil { // the run broke while it was built
		return
	}
	j.workloads.release()
	s.Compared = j.state.Counter().Named()
	s.Exemptions = j.state.Exemptions().Runs()
	for _, c := range j.custom {
		s.Compared[c.name] = c.compared
	}
	for x, taken := range j.state.Excuses().Taken {
		if taken {
			s.Excuses[x] = 1
		}
	}
	for _, l := range append(j.state.Losses(), j.history.Losses()...) {
		s.addLoss(l)
	}
	for i := range j.run.clients.Producers {
		j.run.result.Lost = append(j.run.result.Lost, j.history.LostBy(i))
		duplicates, reordered := j.history.Repeated(i)
		j.run.result.Duplicates = append(j.run.result.Duplicates, duplicates)
		j.run.result.Reordered = append(j.run.result.Reordered, reordered)
	}
}

// What clients report.
