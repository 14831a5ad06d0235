package replica

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// openLog finds or makes p's log. One thing happens to a directory at a time: while an earlier
// incarnation of the partition is being made or removed, p waits for that to end.
func (m *Manager) openLog(p *Partition) {
	if m.busy[p.id] || m.failed != nil {
		return
	}
	if l := m.logs.Get(p.id); l != nil {
		if l.TopicID() == p.topicID {
			m.logs.DismissRivals(p.id, m.isDeleted)
			p.onLogOpen(l)
			return
		}
		if m.isUnnamed(l, p) {
			m.busy[p.id] = true
			m.logs.Adopt(p.id, p.topicID, func(error) { m.onDirDone(p.id) })
			return
		}
		m.dismissFound(l) // another topic of this name
		return
	}
	dir := m.dirFor(p)
	if dir == nil {
		p.onOffline()
		return
	}
	m.busy[p.id] = true
	m.logs.Create(dir, p.id, p.topicID, m.cfg.LogConfig(p.id), func(*storage.Log, error) { m.onDirDone(p.id) })
}

// dirFor is the log directory to make p's log in: the one where it was set aside, else the one that an administrator asked for, or that the
// controller has for it, else the one with the fewest logs. Nil: p may have a log already, in a directory that is offline, and there must not be another.
//
// Counter-example: B, which has the only replica, restarts while the disk with it is away. With an empty log in another directory
// it would lead, and all records would be gone, though they are all there when the disk is back.
func (m *Manager) dirFor(p *Partition) *storage.LogDir {
	if m.logs.HasLost(p.id, p.topicID) {
		return nil
	}
	if d := m.logs.StrayDir(p.id, p.topicID); d != nil {
		return d
	}
	if !p.isNew && m.logs.AnyOffline() {
		return nil
	}
	if d := m.preferred[p.id]; d != nil {
		delete(m.preferred, p.id)
		if d.IsOnline() {
			return d
		}
	}
	if reg := m.image.Partition(p.id); reg != nil && reg.HasReplica(m.cfg.NodeID) {
		if d := m.logs.Dir(reg.Dir(m.cfg.NodeID)); d != nil {
			return d
		}
	}
	return m.logs.Emptiest()
}

// dismissLog ends the log of a partition that is not hosted any more, or not under this topic id: it is deleted, or set aside.
func (m *Manager) dismissLog(id event.Partition) {
	l := m.logs.Get(id)
	if m.busy[id] || l == nil || m.failed != nil {
		return // onDirDone looks again
	}
	m.busy[id] = true
	end := m.logs.SetAside
	if m.isDeleted(l) {
		m.checkDismissed(l)
		end = m.logs.Delete
	}
	end(id, func(error) { m.onDirDone(id) })
}

// IsMakingLog reports whether this broker is to lead a partition and has yet to make its log.
func (m *Manager) IsMakingLog(id event.Partition) bool {
	if len(m.busy) == 0 {
		return false
	}
	p := m.byID.get(id)
	return p != nil && p.role == Opening && p.reg != nil && p.reg.Leader == m.cfg.NodeID
}

// AfterDirWork calls f, once, when the next log has been made or removed.
func (m *Manager) AfterDirWork(f func()) { m.afterDirWork = append(m.afterDirWork, f) }

// onDirDone needs no error: storage has reported a failure, and HasLost knows the partition.
func (m *Manager) onDirDone(id event.Partition) {
	delete(m.creationQueue.running, id)
	m.settleDir(id)
	m.admitCreations()
	m.endDirWork()
}

func (m *Manager) endDirWork() {
	waiting := m.afterDirWork
	m.afterDirWork = nil
	for _, f := range waiting {
		f()
	}
}

func (m *Manager) settleDir(id event.Partition) {
	delete(m.busy, id)
	if m.stopped || m.failed != nil {
		return
	}
	if p := m.byID.get(id); p != nil {
		m.openLog(p)
	} else {
		m.dismissLog(id)
	}
	m.forgetDeletedTopics()
}

// onFailure takes a log directory offline: what its files hold is unknown from here. Without the
// last one, or the one with the metadata log, the broker cannot go on. Only LogDir.Report calls it.
func (m *Manager) onFailure(dir *storage.LogDir, err error) {
	if m.failed != nil {
		return
	}
	if m.logs.CanLose(dir) {
		m.onDirOffline(dir, err)
		return
	}
	m.failed = err
	m.env.Event.Emit(&event.Event{Kind: event.LogDirFailed, Peer: -1, Epoch: -1, Offset: -1, Note: err.Error()})
	for _, p := range m.partitions {
		p.onOffline()
	}
	if m.onLogDirFailure != nil {
		m.onLogDirFailure(err)
	}
}

// onGivenUp takes one replica offline, whose files were removed. The controller learns it as the
// loss of its directory.
func (m *Manager) onGivenUp(l *storage.Log) {
	if p := m.byID.get(l.Partition()); p != nil {
		p.onOffline()
	}
}

// FailLogDir takes a directory offline that failed for another part of the broker.
func (m *Manager) FailLogDir(dir *storage.LogDir, err error) { dir.Report(err) }

// MissLogDir goes on without a directory of which nobody knows which logs it has, before any partition is hosted.
func (m *Manager) MissLogDir(dir *storage.LogDir, err error) {
	m.hasUnread = true
	dir.Report(err)
}

// onDirOffline goes on without a directory: the partitions in it are offline until the broker starts again (KIP-112).
func (m *Manager) onDirOffline(dir *storage.LogDir, err error) {
	m.env.Event.Emit(&event.Event{Kind: event.LogDirOffline, Peer: -1, Epoch: -1, Offset: -1, Note: dir.Path + ": " + err.Error()})
	m.logs.Fail(dir, err)
	for _, p := range m.partitions {
		if p.log != nil && p.log.LogDir() == dir {
			p.onOffline()
		} else if p.move != nil && p.move.to == dir {
			p.move.end()
			m.assign.submit(p)
		}
	}
	if m.onLogDirOffline != nil {
		m.onLogDirOffline(err)
	}
}

// untoldDir is where the controller is to know this replica; false if it knows that, or need not know.
func (p *Partition) untoldDir() (dir [16]byte, untold bool) {
	if p.m.image.MetadataVersion() < metadata.VersionDirectories {
		return dir, false // there is no record for it; submitAll tells when there is
	}
	if p.reg == nil || !p.reg.HasReplica(p.m.cfg.NodeID) || p.m.failed != nil {
		return dir, false
	}
	known := p.reg.Dir(p.m.cfg.NodeID)
	switch {
	case p.role == Offline:
		return metadata.DirLost, p.m.seemsOnline(known)
	case p.isOnline():
		if dir = p.log.LogDir().ID; p.move != nil && p.move.near {
			dir = p.move.to.ID
		} else if p.cedes() {
			dir = metadata.DirLost
		}
		return dir, dir != known || p.awaitsElection()
	}
	return dir, false
}

// seemsOnline reports whether the controller takes a replica that it knows to be in a directory for one that can lead. What failed it
// learns from heartbeats.
func (m *Manager) seemsOnline(dir [16]byte) bool {
	return dir == metadata.DirUnassigned || dir == metadata.DirMigrating || m.logs.Dir(dir) != nil
}
