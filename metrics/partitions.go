package metrics

import (
	"maps"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/replica"
)

func (w *writer) traffic(t *replica.Traffic, of labels) {
	w.count(messagesIn, t.Records, of)
	w.count(bytesIn, t.BytesIn, of)
	w.count(bytesOut, t.BytesOut, of)
	w.count(produceRequests, t.Produces, of)
	w.count(failedProduces, t.FailedProduces, of)
	w.count(fetchRequests, t.Fetches, of)
	w.count(failedFetches, t.FailedFetches, of)
}

// topics sums up the traffic of partitions, which are sorted.
func (w *writer) topics() {
	topics := 0
	for i := 0; i < len(w.Partitions); topics++ {
		topic, sum := w.Partitions[i].ID.Topic, replica.Traffic{}
		for ; i < len(w.Partitions) && w.Partitions[i].ID.Topic == topic; i++ {
			sum.Add(&w.Partitions[i].Traffic)
		}
		if topics < w.limits.Partitions {
			w.traffic(&sum, w.label("topic", topic))
		}
	}
	w.omit("topics", max(topics-w.limits.Partitions, 0))
}

// replicaTotals counts all partitions, whatever the limit: alerts depend on these metrics.
func (w *writer) replicaTotals() {
	var leads, under, belowMin, atMin, late, waiting, lag int64
	for i := range w.Partitions {
		lag = max(lag, w.Partitions[i].Lag)
		if p := &w.Partitions[i]; p.Leads {
			leads++
			under += one(p.ISR < p.Replicas)
			belowMin += one(p.ISR < p.MinISR)
			atMin += one(p.ISR == p.MinISR)
			waiting += one(p.RemovalsWait)
			late += one(p.HasLateTransaction)
		}
	}
	w.count(partitionCount, int64(len(w.Partitions)), nil)
	w.count(leaderCount, leads, nil)
	w.count(underReplicated, under, nil)
	w.count(underMinISRCount, belowMin, nil)
	w.count(atMinISRCount, atMin, nil)
	w.count(lateTransactions, late, nil)
	w.count(removalsWaiting, waiting, nil)
	w.count(isrShrinks, w.ISRChanges.Shrinks, nil)
	w.count(isrExpands, w.ISRChanges.Expands, nil)
	w.count(stalledFetches, w.StalledFetches, nil)
	for _, leader := range slices.Sorted(maps.Keys(w.FetchWindows)) {
		w.count(fetchWindow, int64(w.FetchWindows[leader]), w.label("leader", strconv.Itoa(int(leader))))
	}
	w.count(maxFollowerLag, lag, w.label("clientId", "Replica"))
	w.count(leaderRate, w.Throttled.Leader, nil)
	w.count(followerRate, w.Throttled.Follower, nil)
	w.count(logDirsRate, w.Throttled.LogDirs, nil)
}

// partitions writes the series of single partitions: the broker's replicas, then the partitions
// without a leader.
func (w *writer) partitions() {
	replicas := w.Partitions[:min(len(w.Partitions), w.limits.Partitions)]
	leaderless := w.Leaderless[:min(len(w.Leaderless), w.limits.Partitions-len(replicas))]
	led := map[event.Partition]bool{}
	for i := range replicas {
		w.replica(&replicas[i])
		if len(leaderless) > 0 {
			led[replicas[i].ID] = replicas[i].Leads
		}
	}
	for i := range leaderless {
		// The broker of this node may not have resigned yet, and a series must not appear twice.
		if p := &leaderless[i]; !led[p.ID] {
			w.metadataOf(p, w.partitionLabels(p.ID))
		}
	}
	w.omit("partitions", len(w.Partitions)-len(replicas)+len(w.Leaderless)-len(leaderless))
}

func (w *writer) replica(p *core.PartitionMeasure) {
	of := w.partitionLabels(p.ID)
	w.count(logSize, p.Size, of)
	if !p.Leads {
		w.count(followerLag, p.Lag, of)
		return
	}
	w.flag(partitionUnder, p.ISR < p.MinISR, of)
	w.flag(partitionAtMinISR, p.ISR == p.MinISR, of)
	w.count(partitionReplicas, int64(p.Replicas), of)
	w.count(lastStableOffsetLag, p.LastStableOffsetLag, of)
	w.count(currentOffset, p.HighWatermark, of)
	w.count(oldestOffset, p.Start, of)
	w.metadataOf(p, of)
}

// metadataOf writes the series that one node reports for a partition: its leader, or the active
// controller if it has none.
func (w *writer) metadataOf(p *core.PartitionMeasure, of labels) {
	if p.ID.Index == 0 {
		w.count(topicPartitions, int64(p.InTopic), w.label("topic", p.ID.Topic))
	}
	leader := int64(-1)
	if p.Leads {
		leader = int64(w.Node)
	}
	w.count(exporterLeader, leader, of)
	w.count(exporterReplicas, int64(p.Replicas), of)
	w.count(exporterInSync, int64(p.ISR), of)
	w.flag(exporterPreferred, p.IsPreferred, of)
	w.flag(exporterUnder, p.ISR < p.Replicas, of)
}
