package controller

import (
	"math"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// The election types of the protocol.
const (
	preferredElection int8 = 0
	uncleanElection   int8 = 1
)

// ElectLeaders elects the preferred leader of partitions, or, uncleanly if need be, any leader for
// those that have none (KIP-183, KIP-460). Without topics it does so for all partitions.
func (c *Controller) ElectLeaders(req *kmsg.ElectLeadersRequest, done func(*kmsg.ElectLeadersResponse)) {
	failed := electionsRefused(req)
	if !c.Active() {
		done(failed(kerr.NotController))
		return
	}
	if req.ElectionType != preferredElection && req.ElectionType != uncleanElection {
		answer(c, nil, failed(kerr.InvalidRequest), failed, done)
		return
	}
	timeout := time.Duration(req.TimeoutMillis) * time.Millisecond
	c.electWhenReported(req, c.env.Loop.Now().Add(timeout), done)
}

// reportPoll is how often an unclean election looks whether the live replicas have reported.
const reportPoll = 50 * time.Millisecond

// electWhenReported holds an unclean election until all live replicas have described their logs.
func (c *Controller) electWhenReported(req *kmsg.ElectLeadersRequest, deadline scheduler.Instant, done func(*kmsg.ElectLeadersResponse)) {
	if req.ElectionType != uncleanElection || c.env.Loop.Now() >= deadline || !c.awaitsReports(req) {
		resp, records := c.electLeaders(req)
		answerInParts(c, records, resp, electionsRefused(req), done)
		return
	}
	epoch := c.epoch
	c.env.Loop.AfterFunc(reportPoll, func() {
		if c.epoch != epoch {
			done(electionsRefused(req)(kerr.NotController))
			return
		}
		c.electWhenReported(req, deadline, done)
	})
}

// awaitsReports reports whether a live replica of a requested partition has not reported yet.
func (c *Controller) awaitsReports(req *kmsg.ElectLeadersRequest) (awaits bool) {
	look := func(p *metadata.Partition) bool {
		if r := c.recoveryOf(p); r != nil {
			awaits = awaits || c.contestOf(r, p, true).awaitsLive()
		}
		return !awaits
	}
	if req.Topics == nil {
		c.img.Partitions(look)
	}
	for _, rt := range req.Topics {
		if t := c.img.Topic(rt.Topic); t != nil {
			for _, p := range partitionsOf(t, rt.Partitions) {
				look(p)
			}
		}
	}
	return awaits
}

// errNotReported fails an unclean election that could pass over the most complete live log.
var errNotReported = &kerr.Error{
	Message: kerr.RequestTimedOut.Message, Code: kerr.RequestTimedOut.Code, Retriable: true,
	Description: "a live replica has not reported its log yet: retry, or stop that broker",
}

// electionsRefused makes the response to a request that fails as a whole. Each named partition has
// the error too, because version 0 has no other place for it.
func electionsRefused(req *kmsg.ElectLeadersRequest) func(*kerr.Error) *kmsg.ElectLeadersResponse {
	return func(err *kerr.Error) *kmsg.ElectLeadersResponse {
		resp := kmsg.NewPtrElectLeadersResponse()
		resp.ErrorCode = err.Code
		for _, t := range req.Topics {
			rt := kmsg.NewElectLeadersResponseTopic()
			rt.Topic = t.Topic
			for _, index := range t.Partitions {
				rt.Partitions = append(rt.Partitions, electionResult(index, err))
			}
			resp.Topics = append(resp.Topics, rt)
		}
		return resp
	}
}

func (c *Controller) electLeaders(req *kmsg.ElectLeadersRequest) (*kmsg.ElectLeadersResponse, []metadata.Record) {
	var records []metadata.Record
	resp := kmsg.NewPtrElectLeadersResponse()
	topics, all := req.Topics, req.Topics == nil
	if all {
		topics = c.allPartitions()
	}
	elected := map[event.Partition]bool{} // a request may name a partition twice
	for _, t := range topics {
		rt := kmsg.NewElectLeadersResponseTopic()
		rt.Topic = t.Topic
		for _, index := range t.Partitions {
			id := event.Partition{Topic: t.Topic, Index: index}
			if elected[id] {
				rt.Partitions = append(rt.Partitions, electionResult(index, nil))
				continue
			}
			r, err := c.electLeader(t.Topic, index, req.ElectionType)
			if r != nil {
				records, elected[id] = append(records, r), true
			}
			if !all || err != kerr.ElectionNotNeeded {
				rt.Partitions = append(rt.Partitions, electionResult(index, err))
			}
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp, records
}

func (c *Controller) allPartitions() []kmsg.ElectLeadersRequestTopic {
	var out []kmsg.ElectLeadersRequestTopic
	c.img.Topics(func(t *metadata.Topic) bool {
		rt := kmsg.NewElectLeadersRequestTopic()
		rt.Topic = t.Name
		for _, p := range t.Partitions {
			rt.Partitions = append(rt.Partitions, p.Index)
		}
		out = append(out, rt)
		return true
	})
	return out
}

func electionResult(index int32, err *kerr.Error) kmsg.ElectLeadersResponseTopicPartition {
	rp := kmsg.NewElectLeadersResponseTopicPartition()
	rp.Partition = index
	if err != nil {
		rp.ErrorCode, rp.ErrorMessage = err.Code, &err.Description
	}
	return rp
}

func (c *Controller) electLeader(topic string, index int32, kind int8) (metadata.Record, *kerr.Error) {
	t := c.img.Topic(topic)
	if t == nil || t.Partition(index) == nil {
		return nil, kerr.UnknownTopicOrPartition
	}
	p := t.Partition(index)
	b := c.changeOf(p)
	b.election = electPreferred
	needed, unavailable := p.Leader != p.Replicas[0], kerr.PreferredLeaderNotAvailable
	if kind == uncleanElection {
		b.election = electUnclean
		needed, unavailable = p.Leader == metadata.NoLeader, kerr.EligibleLeadersNotAvailable
	}
	if !needed {
		return nil, kerr.ElectionNotNeeded
	}
	if r := c.recoveryOf(p); r != nil && kind == uncleanElection {
		k := c.contestOf(r, p, true)
		if election := c.recover(r, p, k); election != nil {
			return election, nil
		}
		if k.awaitsLive() {
			return nil, errNotReported
		}
		return nil, unavailable
	}
	if r := b.build(); r != nil {
		return r, nil
	}
	return nil, unavailable
}

const (
	maxElectionsPerRebalance = 1000 // of returning leaders at once
	// rebalancePause is before the next of them, so that other requests have their turn.
	rebalancePause = 10 * time.Millisecond
)

// scheduleRebalance arms the return of leaders to their preferred replicas
// (auto.leader.rebalance.enable).
func (c *Controller) scheduleRebalance() {
	interval := c.cfg.LeaderRebalanceInterval
	if x := c.env.Buggify; interval > 0 && x.Fires(buggify.RebalanceNow) {
		interval = x.Delay(buggify.RebalanceNow, min(interval, time.Second))
	}
	if interval > 0 {
		c.rebalanceIn(interval)
	}
}

func (c *Controller) rebalanceIn(interval time.Duration) {
	switch {
	case c.rebalance == nil:
		c.rebalance = c.env.Loop.AfterFunc(interval, c.onRebalance)
	default:
		c.rebalance.Reset(interval)
	}
}

// onRebalance elects the preferred leader wherever another leads and it is eligible, and a leader
// where there is none and one may be had. If there is more to do than it does at once, it goes on soon:
// after a restart a broker of many partitions would else get its leaderships back over hours.
func (c *Controller) onRebalance() {
	if !c.Active() {
		return
	}
	isAway := func(p *metadata.Partition) bool { return p.Leader != p.Replicas[0] && !c.isHeld(p) }
	most := c.env.Buggify.Threshold("controller/elections", maxElectionsPerRebalance)
	elected := c.electWhere(isAway, most)
	switch {
	case !c.Active():
	case elected == most:
		c.rebalanceIn(rebalancePause)
	default:
		c.scheduleRebalance()
	}
}

// leaderlessInterval is how often the controller looks for partitions without a leader that may have
// one by now (Kafka's unclean.leader.election.interval.ms).
const leaderlessInterval = 5 * time.Minute

// scheduleLeaderless has them looked for while this controller is active, whether or not leaders return
// to their preferred replicas.
//
// Example 1: an operator sets unclean.leader.election.enable in the files of the controllers and restarts
// them. No broker comes or goes, so that nothing else would have a leader elected.
func (c *Controller) scheduleLeaderless() {
	epoch := c.epoch
	c.leaderless = c.env.Loop.AfterFunc(leaderlessInterval, func() {
		if c.epoch == epoch {
			c.electLeaderless()
		}
		if c.epoch == epoch {
			c.scheduleLeaderless()
		}
	})
}

func (c *Controller) electLeaderless() {
	c.electWhere(func(p *metadata.Partition) bool { return p.Leader == metadata.NoLeader }, math.MaxInt)
}

// electWhere writes the elections of the partitions that want one, up to most, the preferred leader's where there
// is a leader already. It returns how many there were.
func (c *Controller) electWhere(wanted func(*metadata.Partition) bool, most int) int {
	var records []metadata.Record
	c.img.Partitions(func(p *metadata.Partition) bool {
		if wanted(p) {
			b := c.changeOf(p)
			if p.Leader != metadata.NoLeader {
				b.election = electPreferred
			}
			if r := b.build(); r != nil {
				records = append(records, r)
			}
		}
		return len(records) < most
	})
	if len(records) > 0 {
		c.writeInParts(records, func(error) {})
	}
	return len(records)
}
