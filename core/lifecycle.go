package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/internal/loginfo"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	registerRetry    = 100 * time.Millisecond // between tries to register
	catchUpInterval  = 50 * time.Millisecond  // between heartbeats of a broker that waits to be unfenced or released
	shutdownPatience = 30 * time.Second       // longest wait for the controller's leave to stop
)

// lifecycle is a broker's membership: registered, then unfenced by heartbeats that show it caught up, and
// at the end released by the controller (KIP-631).
type lifecycle struct {
	broker      *Broker
	epoch       int64 // of the registration; -1 before it
	unfenced    bool
	heartbeats  int64 // responses that called the broker unfenced
	wasListed   int64 // the last epoch in which the metadata has shown the broker unfenced
	ready       func()
	released    func() // not nil: a controlled shutdown is under way
	timer       scheduler.Timer
	asking      bool              // one request to the controller at a time
	changed     bool              // the controller changed while we asked
	askedAt     scheduler.Instant // when the last request left
	answered    scheduler.Instant // when the controller last did, or the shutdown began
	untold      bool              // a directory failed of which the controller has not heard
	untoldTimer scheduler.Timer
	cordons     bool // a directory takes new partitions or does not any more, of which the controller has not heard
	stopped     bool

	audibleTimer scheduler.Timer // see stayAudible

	queries []loginfo.Query // of the controller, for the next heartbeat
	urgent  bool            // after the last heartbeat, a partition lost its leader or reportNow ran
}

func newLifecycle(b *Broker, ready func()) *lifecycle {
	return &lifecycle{broker: b, epoch: -1, wasListed: -1, ready: ready}
}

func (l *lifecycle) start() {
	for _, d := range l.broker.dirs {
		d.OnSpaceChange(l.onSpaceChange)
	}
	l.declareTasks()
	l.timer = l.broker.env.Loop.AfterFunc(0, l.tick)
	l.broker.loader.Subscribe(l.onLeaderless)
	l.stayAudible()
}

// stop ends it without a word; the session will time out.
func (l *lifecycle) stop() {
	l.stopped = true
	l.timer.Stop()
}

// abort is stop for a node that failed: a shutdown under way waits for nobody any more.
func (l *lifecycle) abort() {
	if l.released != nil {
		l.release()
		return
	}
	l.stop()
}

// onImage has a broker that waits for the metadata look again: see mayRegister.
func (l *lifecycle) onImage() {
	if own := l.broker.Image().Broker(l.broker.cfg.NodeID); own != nil && !own.Fenced {
		l.wasListed = own.Epoch
	}
	if l.epoch < 0 && !l.stopped && !l.asking && l.broker.hasNewDirectory() {
		l.timer.Reset(0)
	}
}

// isFencedAgain reports a fence that only the metadata shows, because heartbeats get no response.
// The first unfencing reaches the metadata after the heartbeat's response, and does not count.
func (l *lifecycle) isFencedAgain() bool {
	own := l.broker.Image().Broker(l.broker.cfg.NodeID)
	return l.wasListed >= l.epoch && (own == nil || own.Fenced)
}

// onController is called when the quorum's leader changed: there may be somebody to talk to now, and the new controller has
// heard nothing of this broker yet.
func (l *lifecycle) onController() {
	if !l.stopped {
		l.changed = true
		l.timer.Reset(0)
	}
}

func (l *lifecycle) tick() {
	switch {
	case l.stopped || l.asking:
	case l.epoch < 0 || l.lacksDirectories():
		l.register()
	default:
		l.heartbeat()
	}
}

// lacksDirectories reports whether this incarnation registered when metadata.version had no log directories, and now has: it
// registers again, under the same epoch.
func (l *lifecycle) lacksDirectories() bool {
	img := l.broker.Image()
	b := img.Broker(l.broker.cfg.NodeID)
	return img.MetadataVersion() >= metadata.VersionDirectories && b != nil && b.Epoch == l.epoch && len(b.Dirs) == 0
}

func (l *lifecycle) ask(req kmsg.Request, done func(kmsg.Response, error)) {
	l.asking, l.changed, l.askedAt = true, false, l.broker.env.Loop.Now()
	l.broker.askController(req, func(resp kmsg.Response, err error) {
		l.asking = false
		if !l.stopped {
			done(resp, err)
		}
	})
}

// register waits for a confirmed clock, because a broker hosts nothing until it has registered.
func (l *lifecycle) register() {
	if !l.broker.mayRegister() || !l.broker.env.MayExpire() {
		if !l.stopped {
			l.again(catchUpInterval)
		}
		return
	}
	l.ask(l.registration(), func(resp kmsg.Response, err error) {
		if err == nil {
			err = kerr.ErrorForCode(resp.(*kmsg.BrokerRegistrationResponse).ErrorCode)
		}
		if err != nil {
			l.onRegistrationRefused(err)
			return
		}
		l.epoch = resp.(*kmsg.BrokerRegistrationResponse).BrokerEpoch
		l.broker.replicas.SetBrokerEpoch(l.epoch)
		l.broker.onRegistered()
		l.heartbeat()
	})
}

// onRegistrationRefused tries again: at once if the refusal is that of a controller that has changed since.
func (l *lifecycle) onRegistrationRefused(err error) {
	l.broker.rejected("registration", err)
	if l.changed {
		l.again(0)
		return
	}
	l.again(registerRetry)
}

func (l *lifecycle) registration() *kmsg.BrokerRegistrationRequest {
	b := l.broker
	req := kmsg.NewPtrBrokerRegistrationRequest()
	req.BrokerID, req.ClusterID, req.IncarnationID = b.cfg.NodeID, b.meta.ClusterID, b.incarnation
	req.PreviousBrokerEpoch = b.logs.CleanShutdownEpoch()
	for _, d := range b.dirs {
		if d.IsOnline() {
			req.LogDirs = append(req.LogDirs, d.ID)
		}
	}
	if b.cfg.Rack != "" {
		req.Rack = &b.cfg.Rack
	}
	for _, at := range b.advertised() {
		listener := kmsg.NewBrokerRegistrationRequestListener()
		listener.Name, listener.Host, listener.Port = at.Name, at.Host, uint16(at.Port)
		req.Listeners = append(req.Listeners, listener)
	}
	req.Features = append(b.supportedFeatures(),
		kmsg.BrokerRegistrationRequestFeature{Name: controller.PromptRecovery})
	req.Features = append(req.Features, b.replicationDefaults().Registered()...)
	return req
}

func (l *lifecycle) heartbeat() {
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.BrokerID, req.BrokerEpoch = l.broker.cfg.NodeID, l.epoch
	req.CurrentMetadataOffset = l.broker.Image().Offset() - 1
	req.WantShutdown = l.released != nil
	req.OfflineLogDirs = l.broker.offlineDirs()
	if b := l.broker.Image().Broker(req.BrokerID); b != nil && b.Epoch == l.epoch {
		l.cordons = false
		req.CordonedLogDirs = l.broker.closedDirs() // no new replicas there (KIP-1066)
	}
	loginfo.SetReports(req, l.broker.logReports(l.queries))
	state, operation := l.broker.reportedDisk()
	handover.SetDisk(req, state, operation)
	handover.SetStalledLinks(req, l.broker.stalledLinks())
	if room := l.broker.env.State.Room(statelimit.Metadata); room.Limit > 0 {
		statelimit.SetRoom(&req.UnknownTags, room)
	}
	l.urgent = false
	told := len(req.OfflineLogDirs)
	l.ask(req, func(resp kmsg.Response, err error) { l.onHeartbeat(resp, err, told) })
}

// reportNow sends the next heartbeat at once, because a disk or a link has changed its state.
func (l *lifecycle) reportNow() {
	if !l.stopped {
		l.urgent = true
		l.again(0)
	}
}

// onSpaceChange tells the controller at once which directories take new replicas.
func (l *lifecycle) onSpaceChange() {
	if l.stopped || l.epoch < 0 {
		return
	}
	l.cordons = true
	l.timer.Reset(0)
}

// onLogDirOffline tells the controller at once that a directory failed (KIP-858). If that cannot be done for
// log.dir.failure.timeout.ms the broker stops: others may wait for it to lead what it cannot.
func (l *lifecycle) onLogDirOffline(err error) {
	if l.stopped {
		return
	}
	l.untold = true
	if l.untoldTimer == nil {
		l.untoldTimer = l.broker.env.Loop.AfterFunc(l.broker.cfg.LogDirFailureTimeout, func() {
			if l.untold && !l.stopped {
				l.broker.onUntoldFailure(err)
			}
		})
	}
	l.timer.Reset(0)
}

// onLogDirOffline is called when a directory failed and the broker goes on.
func (b *Broker) onLogDirOffline(err error) {
	if b.lifecycle != nil {
		b.lifecycle.onLogDirOffline(err)
	}
}

func (b *Broker) offlineDirs() (ids [][16]byte) {
	for _, d := range b.dirs {
		if !d.IsOnline() && d.ID != [16]byte{} {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// onUntoldFailure stops the broker.
func (b *Broker) onUntoldFailure(err error) {
	err = fmt.Errorf("could not report a failed log directory to the controller: %w", err)
	b.env.Event.Emit(&event.Event{Kind: event.LogDirFailed, Peer: -1, Epoch: -1, Offset: -1, Note: err.Error()})
	b.fail(err)
}

// onTold notes that the controller has heard of the first so many directories that failed.
func (l *lifecycle) onTold(count int) {
	if !l.untold || count < len(l.broker.offlineDirs()) {
		return
	}
	l.untold = false
	l.untoldTimer.Stop()
	l.untoldTimer = nil
}

func (l *lifecycle) onHeartbeat(msg kmsg.Response, err error, told int) {
	if err == nil {
		err = kerr.ErrorForCode(msg.(*kmsg.BrokerHeartbeatResponse).ErrorCode)
	}
	switch {
	case err == kerr.StaleBrokerEpoch || err == kerr.BrokerIDNotRegistered:
		l.broker.rejected("heartbeat", err)
		l.fenced()
		return
	case err != nil:
		l.onSilence()
		return
	}
	l.answered = l.broker.env.Loop.Now()
	l.onTold(told)
	resp := msg.(*kmsg.BrokerHeartbeatResponse)
	if l.released != nil && resp.ShouldShutdown {
		l.release()
		return
	}
	disk, _ := l.broker.reportedDisk()
	if disk == handover.Hanging && handover.IsDemoted(resp) {
		l.broker.setDemoted(true)
	}
	l.broker.noteCutOff(resp)
	wasUnfenced := l.unfenced
	if l.unfenced = !resp.IsFenced; l.unfenced {
		l.heartbeats++
	}
	if l.unfenced && !wasUnfenced && l.ready != nil {
		l.ready()
		l.ready = nil
	}
	queried := l.queries
	l.queries = loginfo.Queries(resp)
	if l.cordons || l.urgent || len(l.queries) > 0 && !slices.Equal(l.queries, queried) {
		l.again(0)
		return
	}
	if disk != handover.Working && l.released == nil {
		l.again(min(hangHeartbeat, l.broker.cfg.HeartbeatInterval))
		return
	}
	isSettled := l.unfenced || len(l.broker.stalledLinks()) > 0 // their recovery is urgent
	if isSettled && l.released == nil && !l.untold && len(l.queries) == 0 {
		interval := l.broker.cfg.HeartbeatInterval
		if x := l.broker.env.Buggify; x.Fires(buggify.HeartbeatLate) {
			interval += x.Delay(buggify.HeartbeatLate, interval)
		}
		l.again(interval)
		return
	}
	l.again(catchUpInterval)
}

// onSilence is a heartbeat without an answer. During a shutdown it does not wait long: the controllers may be
// stopping too.
func (l *lifecycle) onSilence() {
	if l.released != nil && l.broker.env.Loop.Now().Sub(l.answered) > l.broker.cfg.QuorumFetchTimeout {
		l.release()
		return
	}
	l.again(catchUpInterval * 2)
}

// fenced starts over with a new registration: the controller no longer knows this one.
func (l *lifecycle) fenced() {
	l.epoch, l.unfenced = -1, false
	if l.released != nil {
		l.release() // nothing is led under a registration that is gone
		return
	}
	l.again(registerRetry)
}

func (l *lifecycle) again(d time.Duration) { l.timer.Reset(d) }

// shutDown asks the controller to move leaderships away; done runs when it has, or when it takes too long.
func (l *lifecycle) shutDown(done func()) {
	if l.stopped || l.epoch < 0 {
		done()
		return
	}
	l.released, l.answered = done, l.broker.env.Loop.Now()
	l.broker.env.Loop.AfterFunc(shutdownPatience, l.release)
	l.timer.Reset(0)
}

func (l *lifecycle) release() {
	if l.stopped {
		return
	}
	l.stop()
	l.released()
}

// assignDirs tells the controller in which directories this broker's replicas are.
func (b *Broker) assignDirs(req *kmsg.AssignReplicasToDirsRequest, done func(*kmsg.AssignReplicasToDirsResponse, error)) {
	b.server.AskController(req, func(resp kmsg.Response, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		done(resp.(*kmsg.AssignReplicasToDirsResponse), nil)
	})
}

// alterPartition carries the ISR proposals of this broker's leaders to the controller.
func (b *Broker) alterPartition(req *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error)) {
	b.server.AskController(req, func(resp kmsg.Response, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		done(resp.(*kmsg.AlterPartitionResponse), nil)
	})
}
