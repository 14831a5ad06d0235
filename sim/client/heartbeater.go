package client

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// heartbeater keeps a member in a consumer, share or streams group. It reports by heartbeats what
// the member has, and passes on what the coordinator assigns. heartbeatprotocols.go has the
// requests of each protocol.
type heartbeater struct {
	*groupClient
	protocol heartbeatProtocol
	assignee assignee
	interval time.Duration
	onError  func(error) // runs before an error makes the member drop its assignment; may be nil

	lives    int  // member ids used so far
	inFlight bool // a heartbeat has no response yet
	full     bool // the next heartbeat has all fields: a response was lost, or a field has changed
	changed  bool // a field has changed since the last heartbeat was sent
	timer    scheduler.Timer
}

// heartbeatProtocol encodes and decodes the heartbeats of one type of group.
type heartbeatProtocol interface {
	request(h heartbeat) kmsg.Request
	response(msg kmsg.Response) heartbeatResponse
}

// heartbeat is what the requests of all protocols have.
type heartbeat struct {
	group, member string
	instance      *string
	epoch         int32
	full          bool
	owned         []coordlog.Unit // grouped by topic or subtopology
}

// heartbeatResponse is what the responses of all protocols have.
type heartbeatResponse struct {
	code       int16
	epoch      int32
	assigns    bool // else the assignment has not changed
	assignment []coordlog.Unit
}

// assignee is the part of a member that works with its partitions or tasks.
type assignee interface {
	// owned is what the member has now.
	owned() []coordlog.Unit
	// onHeartbeat takes a successful response. The first one of a session has joined set.
	onHeartbeat(sent scheduler.Instant, resp heartbeatResponse, joined bool)
	// onInterval runs once in each interval while the member is in its group and has a coordinator.
	onInterval()
	// disown drops everything, because the member has left or is fenced.
	disown()
}

// The member epochs with which a member leaves.
const (
	leaveEpoch       = -1
	staticLeaveEpoch = -2 // it will return
)

// enter joins as a member that was never in the group.
func (h *heartbeater) enter() {
	h.renew()
	h.join()
}

func (h *heartbeater) renew() {
	h.lives++
	h.id, h.generation = fmt.Sprintf("%s-%d", h.client.Name, h.lives), 0
}

// join sends a heartbeat with epoch 0. The member has no partitions.
func (h *heartbeater) join() {
	h.become(joining)
	if h.coordinator == nil {
		h.seek(h.join)
		return
	}
	h.generation, h.full = 0, true
	h.reportJoining()
	h.send()
}

// leave tells the coordinator that the member leaves. A static member says every other time that
// it will return.
func (h *heartbeater) leave() {
	req := heartbeat{group: h.groupID, member: h.id, instance: h.instance, epoch: leaveEpoch}
	if h.instance != nil && h.lives%2 == 1 {
		req.epoch = staticLeaveEpoch
	}
	if h.quit(); h.coordinator != nil {
		h.ask(h.protocol.request(req), h.client.Timeout, func(kmsg.Response, error) {})
	}
}

// quit ends the membership without a word to the coordinator.
func (h *heartbeater) quit() {
	h.assignee.disown()
	h.become(out)
}

// resend has the next heartbeat carry all fields. A response under way does not cancel that.
func (h *heartbeater) resend() { h.full, h.changed = true, true }

// beatIn has the next heartbeat come after d.
func (h *heartbeater) beatIn(d time.Duration) {
	if h.timer == nil {
		h.timer = h.client.Loop.AfterFunc(d, h.onTimer)
		return
	}
	h.timer.Reset(d)
}

// stopTimer is for a member that continues with the classic protocol.
func (h *heartbeater) stopTimer() {
	if h.timer != nil {
		h.timer.Stop()
	}
}

func (h *heartbeater) onTimer() {
	if h.state != steady {
		return
	}
	h.beatIn(h.interval)
	if h.stalled || h.coordinator == nil {
		return
	}
	if !h.inFlight {
		h.send()
	}
	h.assignee.onInterval()
}

func (h *heartbeater) send() {
	h.inFlight, h.changed = true, false
	x := h.exchange()
	req := h.protocol.request(heartbeat{
		h.groupID, h.id, h.instance, h.generation, h.full, h.assignee.owned(),
	})
	h.ask(req, h.client.Timeout, func(msg kmsg.Response, err error) {
		h.inFlight = false
		var resp heartbeatResponse
		if err == nil {
			resp = h.protocol.response(msg)
			err = kerr.ErrorForCode(resp.code)
		}
		h.onResponse(x, resp, err)
	})
}

func (h *heartbeater) onResponse(x exchange, resp heartbeatResponse, err error) {
	h.reportJoined(err)
	deaf := h.stalled && h.state != joining
	h.full = h.full || err != nil || deaf
	switch {
	case deaf:
	case err == nil:
		h.onSuccess(x, resp)
	case h.state == joining:
		h.rejoin(err)
	case isCoordinatorLost(err):
		h.loseCoordinator()
	case err != kerr.CoordinatorLoadInProgress:
		h.rejoin(err)
	}
}

func (h *heartbeater) onSuccess(x exchange, resp heartbeatResponse) {
	if r := h.response(x); resp.assigns {
		r.Assignment(h.id, resp.epoch, resp.assignment)
		if h.history != nil {
			h.history.Assigns(h.group, h.client.all.world.Now())
		}
	} else {
		r.Epoch(h.id, resp.epoch)
	}
	h.generation, h.full = resp.epoch, h.changed
	joined := h.state == joining
	if joined {
		h.become(steady)
		h.beatIn(h.interval)
	}
	h.assignee.onHeartbeat(x.sent, resp, joined)
}

// rejoin drops the assignment and joins again, after an error that concerns the membership.
func (h *heartbeater) rejoin(err error) {
	h.client.all.Note(h.client.Loop.ID(), "group-trouble", err.Error())
	if h.onError != nil {
		h.onError(err)
	}
	switch {
	case isCoordinatorLost(err):
		h.coordinator = nil
	case err == kerr.FencedInstanceID && h.instance != nil:
		h.reportFenced()
		h.renew()
	default:
		h.checkError(err, isRejoinError(err))
		h.generation = 0
	}
	h.assignee.disown()
	h.become(joining)
	h.later(h.join)
}

// isRejoinError reports whether a member joins again under its id after an error. The errors of
// the classic protocol come from a group that has migrated.
func isRejoinError(err error) bool {
	switch err {
	case kerr.FencedMemberEpoch, kerr.UnknownMemberID, kerr.UnreleasedInstanceID,
		kerr.GroupIDNotFound, kerr.CoordinatorLoadInProgress,
		kerr.IllegalGeneration, kerr.RebalanceInProgress:
		return true
	}
	return false
}
