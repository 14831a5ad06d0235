package core

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// hangs is a node's reaction to disks that hang. The broker reports them in its heartbeats, and the
// controller decides whether to demote it.
type hangs struct {
	watches   []*diskWatch
	isDemoted bool
	isStale   bool // demoted, and the metadata log that says so waits for its disk

	// isMetadataStuck: the metadata log waits for a disk that hangs. The node then learns of no
	// new leader, of a partition or of the quorum.
	isMetadataStuck bool
	resignedEpoch   int32
	misses          int // heartbeats that found no active controller meanwhile
}

// hangHeartbeat is the longest time between the heartbeats of a broker whose disk stalls. The
// controller reconsiders a demotion with each of them.
const hangHeartbeat = 500 * time.Millisecond

// addDiskWatch takes a directory with the disk as the environment has it.
func (b *Broker) addDiskWatch(dir *storage.LogDir, d disk.Disk) {
	if watched, ok := d.(disk.Watched); ok && b.cfg.HangTimeout() > 0 {
		b.hangs.watches = append(b.hangs.watches, &diskWatch{dir: dir, disk: watched})
	}
}

// watchDisks looks at the disks a few times a second, until the node stops.
func (b *Broker) watchDisks() {
	if len(b.hangs.watches) == 0 {
		return
	}
	timeout, lag := b.cfg.HangTimeout(), b.cfg.ReplicaLagTimeMax
	interval := max(min(timeout/16, lag/4), 10*time.Millisecond)
	var timer scheduler.Timer
	timer = b.env.Loop.AfterFunc(interval, func() {
		if !b.stopping {
			timer.Reset(interval)
			b.lookAtDisks(interval)
		}
	})
}

func (b *Broker) lookAtDisks(interval time.Duration) {
	timeout, hasNews := b.cfg.HangTimeout(), false
	// A leader gives up its followers after the lag time. The controller must know by then.
	stallsAfter := min(timeout/2, b.cfg.ReplicaLagTimeMax/4)
	for _, w := range b.hangs.watches {
		was, age := w.state, w.age
		switch waited := w.look(interval, b.diskWaits); {
		case waited >= timeout:
			w.state = handover.Hanging
		case waited >= stallsAfter:
			w.state = max(w.state, handover.Stalled)
		}
		hasNews = hasNews || w.state != was
		switch {
		case w.state == was:
		case w.state == handover.Hanging:
			b.emitHang(event.DiskHanging, w, w.age)
		case was == handover.Hanging:
			b.emitHang(event.DiskResponding, w, age)
		}
		if w.dir.Metadata {
			b.noteMetadataWait(w.state == handover.Hanging &&
				w.waits[event.MetadataPartition].lasted >= timeout/8)
		}
	}
	if hasNews && b.lifecycle != nil && b.cfg.FastFailover() {
		b.lifecycle.reportNow()
	}
	state, _ := b.worstDisk()
	if b.replicas != nil {
		b.replicas.SetDiskHanging(state == handover.Hanging)
	}
	if state != handover.Hanging {
		b.setDemoted(false)
	}
	// Any write waits for a moment. So a wait counts only if it began before the demotion, or lasts.
	h := &b.hangs
	if is := b.missesDemotion() && (h.isStale || h.isMetadataStuck); is != h.isStale {
		h.isStale = is
		b.replicas.SetDemoted(h.isDemoted, is)
	}
}

func (b *Broker) emitHang(kind event.Kind, w *diskWatch, age time.Duration) {
	b.env.Event.Emit(&event.Event{
		Kind: kind, Peer: -1, Epoch: -1, Offset: -1, Len: age.Milliseconds(), Note: w.operation,
	})
}

// diskWaits calls f for each log that waits for a directory.
func (b *Broker) diskWaits(dir *storage.LogDir, f func(event.Partition, int64)) {
	if waits, progress := b.quorum.DiskWait(); waits && dir.Metadata {
		f(event.MetadataPartition, progress)
	}
	if b.replicas != nil && slices.Contains(b.dirs, dir) {
		b.replicas.DiskWaits(dir, f)
	}
}

// noteMetadataWait has an active controller resign if it cannot write its decisions, among them the
// demotion of its own broker. Resigning needs no write.
func (b *Broker) noteMetadataWait(isStuck bool) {
	h := &b.hangs
	if h.isMetadataStuck = isStuck && b.cfg.FastFailover(); !h.isMetadataStuck {
		h.misses = 0
		return
	}
	leader, epoch := b.quorum.LeaderAndEpoch()
	if leader == b.cfg.NodeID && epoch != h.resignedEpoch && len(b.quorum.Voters()) > 1 {
		h.resignedEpoch = epoch
		b.quorum.Resign(epoch)
	}
}

// worstDisk returns the state of the disk that is worst off, and the operation that waits there.
func (b *Broker) worstDisk() (state handover.DiskState, operation string) {
	for _, w := range b.hangs.watches {
		if s := w.current(); s > state {
			state, operation = s, w.operation
		}
	}
	return state, operation
}

// reportedDisk is worstDisk as the controller is to know it.
func (b *Broker) reportedDisk() (handover.DiskState, string) {
	if !b.cfg.FastFailover() || replica.DiskHanging.ResignsBy() != replica.BrokerHeartbeat {
		return handover.Working, ""
	}
	return b.worstDisk()
}

// setDemoted takes the controller's decision, which holds until the disk responds.
func (b *Broker) setDemoted(is bool) {
	if b.hangs.isDemoted == is {
		return
	}
	b.hangs.isDemoted = is
	b.hangs.isStale = b.missesDemotion()
	b.replicas.SetDemoted(is, b.hangs.isStale)
	if is {
		b.server.DropClients()
	}
}

// missesDemotion reports whether the broker is demoted, and its metadata may not show that.
func (b *Broker) missesDemotion() bool {
	if !b.hangs.isDemoted {
		return false
	}
	waits, _ := b.quorum.DiskWait()
	return waits
}

// askController sends a registration or a heartbeat. A node whose metadata log is stuck cannot
// follow an election of the quorum, so it tries the other voters in turn.
func (b *Broker) askController(req kmsg.Request, done func(kmsg.Response, error)) {
	h := &b.hangs
	if !h.isMetadataStuck {
		b.server.AskController(req, done)
		return
	}
	noteMiss := func(resp kmsg.Response, err error) {
		beat, _ := resp.(*kmsg.BrokerHeartbeatResponse)
		if err != nil || beat != nil && beat.ErrorCode == kerr.NotController.Code {
			h.misses++
		}
		done(resp, err)
	}
	var others []network.Addr
	for _, v := range b.quorum.Voters() {
		if v.ID != b.cfg.NodeID {
			others = append(others, v.Addr)
		}
	}
	if h.misses == 0 || len(others) == 0 {
		b.server.AskController(req, noteMiss)
		return
	}
	b.server.AskControllerAt(others[h.misses%len(others)], req, noteMiss)
}

// DiskMeasure is how a disk responds.
type DiskMeasure struct {
	Path      string // of its directory
	IsHanging bool
	Stalled   time.Duration // for which single operations have stayed the oldest, in total
}

func (b *Broker) measureDisks() (all []DiskMeasure) {
	for _, w := range b.hangs.watches {
		all = append(all, DiskMeasure{w.dir.Path, w.current() == handover.Hanging, w.stalled})
	}
	return all
}
