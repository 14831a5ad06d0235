package core

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/loginfo"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// A broker describes its replicas of leaderless partitions to the controller, in its heartbeats.

// logReports responds to the controller's queries. It leaves out a replica whose log is not open,
// or may still change: the controller repeats that query.
func (b *Broker) logReports(queries []loginfo.Query) (reports []loginfo.Report) {
	for _, q := range queries {
		topic := b.Image().TopicByID(q.TopicID)
		if topic == nil {
			continue
		}
		p := b.replicas.Partition(event.Partition{Topic: topic.Name, Index: q.Partition})
		if p == nil || p.TopicID() != q.TopicID || p.LeaderEpoch() != q.LeaderEpoch {
			continue
		}
		if log := p.Log(); log != nil && log.LogDir().IsOnline() {
			reports = append(reports, loginfo.Report{Query: q, Log: describeLog(log)})
		}
	}
	return reports
}

func describeLog(log *storage.Log) loginfo.Log {
	info := loginfo.Log{EndOffset: log.NextOffset(), HighWatermark: log.HighWatermark()}
	epochs := slices.DeleteFunc(log.Epochs(), func(e storage.EpochEntry) bool {
		return e.Start >= info.EndOffset // the broker led that epoch and wrote nothing
	})
	for _, e := range epochs[max(0, len(epochs)-loginfo.MaxEpochs):] {
		info.Epochs = append(info.Epochs, loginfo.Epoch(e))
	}
	return info
}

// onLeaderless sends a heartbeat at once when a hosted partition has lost its leader, so that an
// election does not wait for the next regular one.
func (l *lifecycle) onLeaderless(img *metadata.Image, d *metadata.Delta) {
	isLeaderless := func(id event.Partition) bool {
		p := img.Partition(id)
		return p != nil && p.Leader == metadata.NoLeader && len(p.Replicas) > 1 &&
			p.HasReplica(l.broker.cfg.NodeID)
	}
	if !l.stopped && l.epoch >= 0 && slices.ContainsFunc(d.Partitions, isLeaderless) {
		l.urgent = true
		l.timer.Reset(0)
	}
}
