package rebalance

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
)

const (
	// copiesAtOnce keeps a topic's list of throttled replicas within the 32,767 bytes of a config.
	copiesAtOnce = 200
	shortestPoll = 100 * time.Millisecond
	longestPoll  = time.Second
	explainAfter = 20 * time.Second // without progress; a throttle pauses for about half as long
	blockedAfter = time.Second      // without progress; the metadata may be stale
)

// move is a move of the plan that has not ended.
type move struct {
	*plan.Move
	topicID   [16]byte
	adding    []int32
	admitted  bool  // it is throttled, or about to be, and counts against the limits
	sent      bool  // the controller may have got its request
	isWatched bool  // it is, or was, among the mover's begun
	rejected  error // the controller's last response to it
}

// mover runs the moves of one plan, a few at a time, and waits for all other reassignments.
type mover struct {
	*run
	todo     []*move // sorted by partition
	progress Progress
	ended    int64 // the bytes of the moves that have ended

	moving     reassignments     // as of the last step
	partitions partitions        // of the topics of that step
	begun      []copying         // in progress at that step
	lag        map[plan.ID]int64 // the least that each reassignment had left to copy
	advanced   time.Time         // when a reassignment last made progress
	growth     map[newReplica]growth
	isBlocked  bool // every reassignment waits for a replica in an offline log directory
}

func (r *run) move(s *snapshot, moves []plan.Move) error {
	v := &mover{run: r, lag: map[plan.ID]int64{}, progress: Progress{Total: len(moves)}}
	copies := false
	for i := range moves {
		m := &move{Move: &moves[i], topicID: s.partitions[moves[i].ID].topicID}
		m.adding = m.Adding()
		v.todo, copies = append(v.todo, m), copies || len(m.adding) > 0
		v.progress.Bytes += m.bytes()
	}
	if copies || r.report.Throttled { // the rate of an earlier run may have been too low
		if err := r.setRates(); err != nil {
			return err
		}
	}
	if err := v.watchEarlier(s); err != nil {
		return err
	}
	return v.loop()
}

func (m *move) bytes() int64 { return m.Bytes * int64(len(m.adding)) }

func (v *mover) loop() error {
	v.advanced = v.host.Now()
	for poll := shortestPoll; ; poll = min(2*poll, longestPoll) {
		before := len(v.todo)
		if err := v.persist("reassigning partitions", v.step); err != nil {
			return err
		}
		if v.Progress != nil {
			v.Progress(v.progress)
		}
		switch {
		case len(v.todo)+len(v.moving) == 0:
			return nil
		case len(v.todo) < before:
			v.advanced, poll = v.host.Now(), shortestPoll
		case v.host.Now().Sub(v.advanced) > v.Timeout:
			return v.giveUp(fmt.Errorf("no progress for %s: %s", v.Timeout, v.whyStalled()))
		case v.isBlocked && v.host.Now().Sub(v.advanced) > blockedAfter:
			return v.giveUp(errors.New(v.whyStalled()))
		case v.host.Now().Sub(v.advanced) > explainAfter && v.Retrying != nil:
			v.Retrying(errors.New(v.whyStalled()))
		}
		if err := v.host.Sleep(poll); err != nil {
			return err
		}
	}
}

// step compares the moves with the cluster, ends those that are over, and starts others. It may
// be repeated after a failure at any point.
func (v *mover) step() error {
	if err := v.look(); err != nil {
		return err
	}
	if err := v.watch(); err != nil {
		return err
	}
	var over, ready []*move
	for _, m := range v.todo {
		switch p, exists := v.partitions[m.ID]; {
		case !m.admitted || v.moving.find(m.ID) != nil:
		case !exists || p.topicID != m.topicID:
			over = append(over, m)
		case slices.Equal(p.Replicas, m.From):
			ready = append(ready, m)
		case !m.sent || !m.isUnion(p.Replicas):
			over = append(over, m) // complete, or changed by another client: the next plan knows
		}
	}
	if err := v.end(over); err != nil {
		return err
	}
	v.measure()
	return v.start(ready)
}

// isUnion reports whether replicas are those of the move in progress. A broker may report them
// after the controller has completed it.
func (m *move) isUnion(replicas []int32) bool {
	return len(replicas) > len(m.To) && len(replicas) == len(m.From)+len(m.adding) &&
		len(plan.Without(m.To, replicas)) == 0 && len(plan.Without(m.From, replicas)) == 0
}

// look reads the reassignments in progress, admits moves, and reads the partitions of both.
func (v *mover) look() error {
	if err := v.listBrokers(); err != nil {
		return err
	}
	moving, err := v.listReassignments()
	if err != nil {
		return err
	}
	if len(moving) < len(v.moving) {
		v.advanced = v.host.Now()
	}
	v.moving = moving
	ids := append(v.admit(), moving.ids()...)
	for _, c := range v.begun {
		ids = append(ids, c.ID)
	}
	topics := topicsOf(sortIDs(ids))
	if len(topics) > 0 {
		v.partitions, err = v.describePartitions(v.via, topics)
	}
	return err
}

// admit admits moves as far as the limits allow, and returns all that are admitted.
func (v *mover) admit() (ids []plan.ID) {
	copying, copies := map[int32]int{}, 0
	take := func(adding []int32) {
		for _, broker := range adding {
			copying[broker]++
		}
		copies += min(len(adding), 1)
	}
	for _, x := range v.moving {
		take(x.adding)
	}
	for _, m := range v.todo {
		if m.admitted {
			if ids = append(ids, m.ID); v.moving.find(m.ID) == nil {
				take(m.adding)
			}
		}
	}
	isBusy := func(broker int32) bool { return copying[broker] >= v.MovesPerBroker }
	for _, m := range v.todo {
		isFull := len(ids) >= perRequest || len(m.adding) > 0 && copies >= copiesAtOnce
		if m.admitted || isFull || slices.ContainsFunc(m.adding, isBusy) ||
			v.moving.find(m.ID) != nil || v.firstDown(m.adding) >= 0 {
			continue
		}
		m.admitted, ids = true, append(ids, m.ID)
		take(m.adding)
	}
	return ids
}

// firstDown returns -1 if all of some brokers are live.
func (a *admin) firstDown(brokers []int32) int32 {
	if down := plan.Without(brokers, a.live); len(down) > 0 {
		return down[0]
	}
	return -1
}

func (v *mover) end(over []*move) error {
	if err := v.listReplicas(opSubtract, over); err != nil {
		return err
	}
	rest := v.todo[:0]
	for _, m := range v.todo {
		if len(over) == 0 || over[0] != m {
			rest = append(rest, m)
			continue
		}
		over = over[1:]
		v.progress.Done++
		v.ended += m.bytes()
		delete(v.lag, m.ID)
		if p, exists := v.partitions[m.ID]; !exists || p.topicID != m.topicID {
			v.notef("topic %s was deleted meanwhile", m.Topic)
		} else if m.sent && slices.Equal(p.Replicas, m.To) {
			v.report.Moved++
		}
	}
	v.todo = rest
	return nil
}

// start throttles moves and then requests them. A move whose request was lost starts again.
func (v *mover) start(ready []*move) error {
	var keeping, growing []*move
	for _, m := range ready {
		switch {
		case v.firstDown(m.adding) >= 0 || !v.isLive(v.partitions[m.ID].Leader):
		case len(m.To) > len(m.From):
			growing = append(growing, m)
		default:
			keeping = append(keeping, m)
		}
	}
	if err := v.checkRates(slices.Concat(keeping, growing)); err != nil {
		return err
	}
	if err := v.request(keeping, false); err != nil {
		return err
	}
	return v.request(growing, true)
}

func (v *mover) request(moves []*move, changesFactor bool) error {
	if err := v.listReplicas(opAppend, moves); err != nil {
		return err
	}
	var targets []target
	for _, m := range moves {
		m.sent, targets = true, append(targets, target{m.ID, m.To})
	}
	results, err := v.reassign(targets, changesFactor)
	for _, m := range moves {
		m.rejected = results[m.ID]
		if seam.IsPermanent(m.rejected) || errors.Is(m.rejected, kerr.PolicyViolation) {
			return seam.AsPermanent(m.rejected)
		}
		if err == nil && m.rejected == nil {
			v.progress.Moving++
		}
	}
	return err
}

// measure compares the sizes of new replicas with those of their leaders.
func (v *mover) measure() {
	var brokers []int32
	for _, x := range v.moving {
		if p, exists := v.partitions[x.ID]; exists {
			brokers = append(append(brokers, p.Leader), x.adding...)
		}
	}
	// A broker that does not respond shows no progress, which is all that matters here.
	logs, _ := v.describeLogDirs(plan.Without(v.live, plan.Without(v.live, brokers)), v.moving.ids())
	v.noteGrowth(logs)
	v.isBlocked = v.allWaitForDisks(logs)
	lags := map[plan.ID]int64{}
	for _, x := range v.moving {
		lag, isKnown := v.lagOf(&x, logs)
		if !isKnown {
			continue
		}
		lags[x.ID] = max(lag, 0)
		least, wasKnown := v.lag[x.ID]
		if !wasKnown || lag < least {
			v.lag[x.ID], v.advanced = lag, v.host.Now()
		}
	}
	v.progress.Moving, v.progress.Copied, v.progress.OthersLeft = 0, v.ended, 0
	for _, m := range v.todo {
		if m.sent && v.moving.find(m.ID) != nil {
			v.progress.Moving++
			if lag, isKnown := lags[m.ID]; isKnown {
				v.progress.Copied += max(m.bytes()-lag, 0)
				delete(lags, m.ID)
			}
		}
	}
	for _, lag := range lags { // order: a sum
		v.progress.OthersLeft += lag
	}
	v.progress.Others = len(v.moving) - v.progress.Moving
}

func (v *mover) lagOf(x *reassignment, logs map[int32]*logDirs) (lag int64, isKnown bool) {
	p, exists := v.partitions[x.ID]
	if !exists || logs[p.Leader] == nil {
		return 0, false
	}
	for _, broker := range x.adding {
		if logs[broker] == nil {
			return 0, false
		}
		lag += logs[p.Leader].sizes[x.ID] - logs[broker].sizes[x.ID]
	}
	return lag, true
}
