package appfuzz

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/lockstep/lockstep/serve"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// point is a phase, a request that the application sends in it, and an outcome. A pair is a point
// whose phase is the application's reaction to another point.
type point struct {
	phase string
	// steps fit a run of their own. The last is the point's, and an earlier one provokes its phase.
	steps  []Step
	rank   int // the sweep tries low ranks first
	isPair bool
	opens  *phase // that this point provokes; may be nil

	// The queue sets these.
	isReached   bool
	hasReaction bool // its points or pairs exist
}

func last(steps []Step) *Step { return &steps[len(steps)-1] }

func (p *point) own() *Step { return last(p.steps) }

func (p *point) String() string {
	if p.isPair {
		return p.steps[0].label() + ", then " + p.own().label()
	}
	return p.phase + ": " + p.own().label()
}

// needsNewRun reports whether the point is at one of the application's first requests.
func (p *point) needsNewRun() bool { return p.phase == atStart || p.phase == laterAtStart }

// The phases that need no trigger. Some clients repeat a request at their start, and some
// applications have two clients.
const (
	atStart      = "start"
	laterAtStart = "start, second request"
	steady       = "steady"
)

// The ranks of the likeliest points of each kind.
const (
	openingRank = iota
	runningRank
	startRank
	lateRank = startRank + int(rarely) + 1
)

// phase is the application's reaction to an ordinary event.
type phase struct {
	name    string
	at      []kmsg.Key // the trigger is at the first of these APIs that the application sends
	trigger Step
	rank    int
	// commits: the next commit belongs to the phase, because the member may lose its partitions.
	commits bool
}

var dataAPIs = []kmsg.Key{kmsg.Fetch, kmsg.ShareFetch, kmsg.Produce}

var phases = []phase{
	{"moved leader", dataAPIs, Step{Own: MoveLeaders}, runningRank, false},
	{
		"moved coordinator", append(slices.Clone(heartbeatAPIs), kmsg.OffsetCommit, kmsg.EndTxn),
		Step{Own: MoveLeaders}, runningRank, false,
	},
	{
		"rebalance", []kmsg.Key{kmsg.Heartbeat},
		failure(transient.Error{Name: "REBALANCE_IN_PROGRESS"}), runningRank, true,
	},
	{"eviction", heartbeatAPIs, once(serve.Fault{Kind: serve.EvictMember}), startRank, true},
	{"restart", dataAPIs, Step{Own: RestartInstance}, lateRank, true},
}

// reaction is the requests after a fault.
type reaction struct {
	*activity
	client string // whose request has had the fault
}

// planner makes the points of an application from the requests that it sends.
type planner struct {
	options *Options
	usual   *activity // of a run without faults
	profile profile
	paired  map[string]bool // the reactions that have pairs
}

func (m *planner) outcomes(api kmsg.Key, a *activity) []outcome {
	return slices.DeleteFunc(outcomesOf(api, a), func(o outcome) bool { return !m.allows(&o.Step) })
}

func (m *planner) allows(s *Step) bool {
	return m.profile.allows(s, m.options) && (s.Own != MoveLeaders || m.usual.brokers > 1)
}

// first returns the points of a run without faults.
func (m *planner) first() (all []*point) {
	for _, use := range m.profile {
		if slices.Contains(workAPIs, use.sources[0].API) {
			all = append(all, m.steadyPoints(use)...)
		}
	}
	for i := range phases {
		all = m.addOpening(all, &phases[i])
	}
	for _, api := range slices.Sorted(maps.Keys(m.usual.samples)) {
		all = append(all, m.startPoints(api)...)
	}
	return all
}

// inSteady puts a step late in a run's input. The client ids of an API take turns.
func (m *planner) inSteady(s Step, use apiUse, turn int) Step {
	source := use.sources[turn%len(use.sources)]
	s.Source, s.Number = source.Source, max(2*source.requests/3, 2)
	if !m.options.RunsApplication { // a test does not wait for the request
		s.Number = min(s.Number, source.requests)
	}
	return s
}

func (m *planner) steadyPoints(use apiUse) (all []*point) {
	for i, o := range m.outcomes(use.sources[0].API, m.usual) {
		all = append(all, &point{
			phase: steady, steps: []Step{m.inSteady(o.Step, use, i)},
			rank: runningRank + int(o.likelihood),
		})
		all = append(all, m.otherRolePoints(o, use, i)...)
	}
	return all
}

// otherRolePoints repeats a steady point for each role whose turn it was not, because its code may
// handle the outcome differently. These points have no pairs.
func (m *planner) otherRolePoints(o outcome, use apiUse, turn int) (all []*point) {
	roles := []string{m.inSteady(o.Step, use, turn).role()}
	for later := range use.sources {
		step := m.inSteady(o.Step, use, turn+later)
		if slices.Contains(roles, step.role()) {
			continue
		}
		roles = append(roles, step.role())
		all = append(all, &point{
			phase: steady + ", " + cmp.Or(step.Client, "any client"), steps: []Step{step},
			rank: startRank + int(o.likelihood),
		})
	}
	return all
}

var digits = regexp.MustCompile(`[0-9]+`)

// role is equal for the instances of one program, such as biller-1 and biller-2.
func (s Source) role() string { return digits.ReplaceAllString(s.Client, "") }

// addOpening has a steady point show the requests of a phase. It adds one if none has the trigger.
func (m *planner) addOpening(all []*point, ph *phase) []*point {
	for _, api := range ph.at {
		i := slices.IndexFunc(m.profile, func(u apiUse) bool { return u.sources[0].API == api })
		if i < 0 || !m.allows(&ph.trigger) {
			continue
		}
		p := &point{phase: steady, steps: []Step{m.inSteady(ph.trigger, m.profile[i], 0)}}
		p.rank, p.opens = openingRank, ph
		isSame := func(other *point) bool { return other.String() == p.String() }
		return append(slices.DeleteFunc(all, isSame), p)
	}
	return all
}

// startPoints leaves out the requests of the work and of the shutdown. A member of the newer group
// protocols joins with a heartbeat.
func (m *planner) startPoints(api kmsg.Key) (all []*point) {
	joins := slices.Contains(heartbeatAPIs, api) && api != kmsg.Heartbeat
	if slices.Contains(workAPIs, api) && !joins || api == kmsg.LeaveGroup {
		return nil
	}
	for _, o := range m.outcomes(api, m.usual) {
		if o.Source = (Source{API: api}); o.kind() == serve.EvictMember && api != kmsg.SyncGroup {
			continue // the group does not have the member yet
		}
		o.Number = 1
		all = append(all, &point{
			phase: atStart, steps: []Step{o.Step}, rank: startRank + int(o.likelihood),
		})
		if o.Number++; m.usual.counts[o.Source] >= o.Number && o.likelihood == often {
			all = append(all, &point{phase: laterAtStart, steps: []Step{o.Step}, rank: lateRank})
		}
	}
	return all
}

// after returns the points or pairs that follow from the requests after a point's fault.
func (m *planner) after(p *point, reaction *reaction) (all []*point) {
	if p.phase != steady || len(reaction.counts) == 0 {
		return nil
	}
	first := p.own()
	caused := slices.DeleteFunc(slices.Sorted(maps.Keys(reaction.samples)), func(api kmsg.Key) bool {
		isCommit := api == kmsg.OffsetCommit && p.opens != nil && p.opens.commits
		return slices.Contains(workAPIs, api) && !isCommit || api == first.API
	})
	reaction.brokers, reaction.isMember = m.usual.brokers, m.usual.isMember
	if p.opens != nil {
		for _, api := range caused {
			for _, o := range m.outcomes(api, reaction.activity) {
				all = append(all, &point{
					phase: p.opens.name, steps: then(first, api, o.Step),
					rank: p.opens.rank + int(o.likelihood),
				})
			}
		}
		caused = nil
	}
	isOfOther := func(api kmsg.Key) bool {
		return reaction.counts[Source{api, reaction.client}] == 0
	}
	return append(all, m.pairs(p, slices.DeleteFunc(caused, isOfOther), reaction.activity)...)
}

// pairs has one first fault stand for all of its kind with the same reaction. The retry of its
// request gets every error. A request that it causes gets only the likeliest.
func (m *planner) pairs(p *point, caused []kmsg.Key, reaction *activity) (all []*point) {
	first := p.own()
	key := fmt.Sprint(first.API, first.kind(), first.Aimed.Applied, first.Aimed.Count, caused)
	isHarmless := first.kind() == serve.ThrottleRequest || first.kind() == serve.DelayRequest
	if m.paired[key] || first.needsApplication() || isHarmless && len(caused) == 0 {
		return nil
	}
	m.paired[key] = true
	if first.Aimed.Count == 0 && !isHarmless { // otherwise the first fault hits the retry
		caused = append([]kmsg.Key{first.API}, caused...)
	}
	for _, api := range caused {
		for _, o := range m.outcomes(api, reaction) {
			isError := o.kind() == serve.FailRequest && o.Aimed.Count == 0
			isBreak := o.kind() == serve.LoseRequest || o.Own == MoveLeaders
			if o.likelihood == often || isBreak || isError && api == first.API {
				steps := then(first, api, o.Step)
				steps[1].Client = first.Client
				all = append(all, &point{
					steps: steps, isPair: true, rank: lateRank + p.rank/2 + int(o.likelihood),
				})
			}
		}
	}
	return all
}

// then puts a second step at the next request of an API. That is the retry if the API is the first
// step's, and the leader stays.
func then(first *Step, api kmsg.Key, second Step) []Step {
	second.Source, second.Number, second.IsSequel = Source{API: api}, 1, true
	second.IsRetry = api == first.API && first.Own != MoveLeaders
	return []Step{*first, second}
}
