package controller

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/internal/loginfo"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
)

// controlState is what a heartbeat makes of a broker.
type controlState int8

const (
	stateFenced controlState = iota
	stateUnfenced
	stateControlledShutdown
	stateShutdownNow
)

// BrokerHeartbeat keeps a broker's session alive, unfences it once it has caught up with its own
// registration, fences it if it wants that, and walks it through controlled shutdown (KIP-631).
//
// The session counts from here, whatever the disk makes of the records (KAFKA-15019).
func (c *Controller) BrokerHeartbeat(req *kmsg.BrokerHeartbeatRequest, done func(*kmsg.BrokerHeartbeatResponse)) {
	if !c.Active() {
		done(heartbeatError(kerr.NotController))
		return
	}
	if err := c.checkBrokerEpoch(req.BrokerID, req.BrokerEpoch); err != nil {
		answer(c, nil, heartbeatError(err), heartbeatError, done)
		return
	}
	b := c.img.Broker(req.BrokerID)
	s := c.sessions.touch(b.ID, b.Epoch)
	current, next := c.controlStates(b, s, req)
	c.noteDisk(b, s, req)
	c.noteLinks(s, req)
	s.room = statelimit.RoomOf(&req.UnknownTags)
	if next == stateUnfenced && (c.staysFenced(b, s) || b.Fenced && c.mustBeFenced(b.ID)) {
		next = stateFenced
	}
	records := c.heartbeatRecords(b, current, next)
	if len(records) == 0 { // both could change the same partition; directories are told again
		records = c.offlineRecords(b, req)
	}
	if len(records) == 0 && next == stateUnfenced {
		var fences bool
		if records, fences = c.demote(b, s); fences {
			next = stateFenced
		}
	}
	records = c.cordonRecords(records, b, req)
	s.metadataOffset = req.CurrentMetadataOffset
	c.takeReports(req)
	resp := heartbeatResponse(b, req, next)
	loginfo.SetQueries(resp, c.queriesFor(b))
	if s.health.isDemoted {
		handover.SetDemoted(resp)
	}
	if c.isCutOff(b.ID) {
		c.tellCutOff(b.ID, resp)
	}
	answerInParts(c, records, resp, heartbeatError, done)
	c.noteShutdown(s, next)
	s.isStarting = next == stateFenced && !b.InControlledShutdown
}

func heartbeatError(err *kerr.Error) *kmsg.BrokerHeartbeatResponse {
	resp := kmsg.NewPtrBrokerHeartbeatResponse()
	resp.ErrorCode = err.Code
	return resp
}

func heartbeatResponse(b *metadata.Broker, req *kmsg.BrokerHeartbeatRequest, next controlState) *kmsg.BrokerHeartbeatResponse {
	resp := kmsg.NewPtrBrokerHeartbeatResponse()
	resp.IsCaughtUp = req.CurrentMetadataOffset >= b.Epoch
	resp.IsFenced = next == stateFenced || next == stateShutdownNow
	resp.ShouldShutdown = next == stateShutdownNow
	return resp
}

// controlStates finds where a broker is and where its heartbeat takes it.
func (c *Controller) controlStates(b *metadata.Broker, s *session, req *kmsg.BrokerHeartbeatRequest) (current, next controlState) {
	switch {
	case s.shutdownOffset >= 0 && !b.Fenced:
		return stateControlledShutdown, c.duringShutdown(b, s)
	case b.Fenced:
		return stateFenced, whileFenced(b, req)
	}
	return stateUnfenced, c.whileUnfenced(b, req)
}

// whileFenced: a broker's epoch is the offset of its registration, so a broker that has applied it
// knows of everything that was decided before it came. One that began to shut down stays fenced, where
// Kafka would unfence it, as mayLead takes no account of that:
//
// Example 1: a heartbeat from before the shutdown is delayed on a connection of its own; it arrives
// when the broker is gone, which would then lead what it left.
func whileFenced(b *metadata.Broker, req *kmsg.BrokerHeartbeatRequest) controlState {
	switch {
	case req.WantShutdown:
		return stateShutdownNow
	case !req.WantFence && !b.InControlledShutdown && req.CurrentMetadataOffset >= b.Epoch:
		return stateUnfenced
	}
	return stateFenced
}

func (c *Controller) whileUnfenced(b *metadata.Broker, req *kmsg.BrokerHeartbeatRequest) controlState {
	switch {
	case req.WantFence && req.WantShutdown:
		return stateShutdownNow
	case req.WantFence:
		return stateFenced
	case req.WantShutdown && c.hasLeaderships(b.ID):
		return stateControlledShutdown
	case req.WantShutdown:
		return stateShutdownNow
	}
	return stateUnfenced
}

func (c *Controller) heartbeatRecords(b *metadata.Broker, current, next controlState) []metadata.Record {
	if current == next {
		return nil
	}
	switch next {
	case stateFenced, stateShutdownNow:
		if b.Fenced {
			return nil
		}
		return c.fenceRecords(b)
	case stateUnfenced:
		return c.unfenceRecords(b)
	}
	return c.shutdownRecords(b)
}

// offlineRecords follow what a broker says of directories that have failed (KIP-858).
func (c *Controller) offlineRecords(b *metadata.Broker, req *kmsg.BrokerHeartbeatRequest) []metadata.Record {
	var records []metadata.Record
	var online [][16]byte
	for _, dir := range b.Dirs {
		if !slices.Contains(req.OfflineLogDirs, dir) {
			online = append(online, dir)
			continue
		}
		records = c.leaderUpdatesOf(records, leaderUpdate{remove: b.ID, add: none, uncleanShutdown: none},
			func(p *metadata.Partition) bool { return slices.Contains(p.ISR, b.ID) && p.Dir(b.ID) == dir })
	}
	if online != nil && len(online) < len(b.Dirs) {
		records = append(records, &metadata.BrokerRegistrationChangeRecord{BrokerID: b.ID, BrokerEpoch: b.Epoch, LogDirs: online})
	}
	return records
}

// cordonRecords add what a broker says of directories that take no new replicas (KIP-1066). That comes with the record
// that unfences it: it would get some until its next heartbeat else.
func (c *Controller) cordonRecords(records []metadata.Record, b *metadata.Broker, req *kmsg.BrokerHeartbeatRequest) []metadata.Record {
	cordoned := cordonedAmong(b.Dirs, req.CordonedLogDirs)
	isNews := cordoned != nil && !slices.Equal(cordoned, b.CordonedDirs)
	if c.img.MetadataVersion() < metadata.VersionCordoned || !isNews {
		return records
	}
	return append(records, &metadata.BrokerRegistrationChangeRecord{
		BrokerID: b.ID, BrokerEpoch: b.Epoch, CordonedLogDirs: cordoned,
	})
}

// hasLeaderships reports whether a broker leads a partition.
func (c *Controller) hasLeaderships(id int32) bool {
	found := false
	c.img.Partitions(func(p *metadata.Partition) bool {
		found = p.Leader == id
		return !found
	})
	return found
}

// lowestActiveOffset is how far the slowest active broker has come in the metadata log.
func (c *Controller) lowestActiveOffset() int64 {
	lowest := int64(math.MaxInt64)
	c.sessions.each(func(s *session) {
		if b := c.img.Broker(s.id); b != nil && b.Epoch == s.epoch && !b.Fenced && s.shutdownOffset < 0 {
			lowest = min(lowest, s.metadataOffset)
		}
	})
	return lowest
}
