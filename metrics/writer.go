package metrics

import (
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/api"
	dto "github.com/prometheus/client_model/go"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Limits bound the series whose number clients control.
type Limits struct {
	Partitions      int // metrics.max.partitions
	GroupPartitions int // metrics.max.group.partitions, as given to core.Broker.MeasureWithin
}

// Families returns the node's metrics, sorted by name. A nil Sample stands for a node whose event
// loop did not respond. Series share their labels, so the caller must not modify them.
//
// Families does not go through a prometheus.Registry, which allocates several times as much for
// each series and fails the whole scrape for a single bad one.
func (s *Sample) Families(limits Limits) []*dto.MetricFamily {
	w := &writer{
		Sample: s, limits: limits,
		families: map[string]*dto.MetricFamily{}, pairs: map[[2]string]*dto.LabelPair{},
	}
	w.flag(responsive, s != nil, nil)
	if s != nil {
		w.all()
	}
	var all []*dto.MetricFamily
	for _, name := range slices.Sorted(maps.Keys(w.families)) {
		all = append(all, w.families[name])
	}
	return all
}

// writer turns a Sample into metric families.
type writer struct {
	*Sample
	limits   Limits
	families map[string]*dto.MetricFamily
	pairs    map[[2]string]*dto.LabelPair // by name and original value
}

func (w *writer) add(f family, series *dto.Metric) {
	to := w.families[f.name]
	if to == nil {
		name, help := f.name, f.help
		to = &dto.MetricFamily{Name: &name, Help: &help, Type: f.kind.Enum()}
		w.families[name] = to
	}
	to.Metric = append(to.Metric, series)
}

func (w *writer) emit(f family, value float64, of labels) {
	if f.kind == dto.MetricType_COUNTER {
		w.add(f, &dto.Metric{Label: of, Counter: &dto.Counter{Value: &value}})
	} else {
		w.add(f, &dto.Metric{Label: of, Gauge: &dto.Gauge{Value: &value}})
	}
}

func (w *writer) count(f family, n int64, of labels) { w.emit(f, float64(n), of) }

func (w *writer) flag(f family, is bool, of labels) { w.count(f, one(is), of) }

// omit reports how many groups, topics or partitions exceeded a limit.
func (w *writer) omit(kind string, n int) { w.count(omitted, int64(n), w.label("kind", kind)) }

func (w *writer) all() {
	w.quorum()
	w.server()
	w.requests()
	w.identity()
	w.memory()
	w.disks()
	w.emit(clockSkew, float64(w.ClockSkewMs)/1000, nil)
	w.flag(clockWrong, w.IsClockWrong, nil)
	if w.IsBroker {
		w.traffic(&w.Traffic, nil)
		w.topics()
		w.replicaTotals()
		w.logDirs()
		w.corruption()
		w.remote()
		ends := w.ends()
		w.consumerGroups(ends)
		w.shareGroups(ends)
		w.shareTraffic()
		w.count(stalledTxnDisconnects, w.StalledTxnDisconnects, nil)
	}
	if w.IsController {
		w.controller()
	}
	w.partitions()
}

func (w *writer) quorum() {
	if w.State == "" {
		return
	}
	w.count(raftState, 1, w.label("current_state", w.State))
	w.count(raftLeader, int64(w.Leader), nil)
	w.count(raftVote, int64(w.Vote), nil)
	w.count(raftEpoch, int64(w.Epoch), nil)
	w.count(raftHighWatermark, w.HighWatermark, nil)
	w.count(raftLogEnd, w.LogEnd, nil)
	w.emit(raftAppendRate, w.Rates.Appended, nil)
	w.emit(raftFetchRate, w.Rates.Fetched, nil)
	w.emit(raftCommitLatency, w.Rates.CommitMs, nil)
	w.count(raftBytesIn, w.Raft.Peers.BytesIn, nil)
	w.count(raftBytesOut, w.Raft.Peers.BytesOut, nil)
	w.count(raftRequests, w.Raft.Peers.Requests, nil)
	w.count(raftResponses, w.Raft.Peers.Responses, nil)
}

func (w *writer) server() {
	for _, name := range slices.Sorted(maps.Keys(w.Connections)) {
		listener := w.label("listener", name)
		w.count(connectionCount, int64(w.Connections[name]), listener)
		w.count(failedAuthentications, w.FailedAuthentications[name], listener)
	}
	for _, name := range slices.Sorted(maps.Keys(w.CertificateExpiry)) {
		w.count(certificateExpiry, w.CertificateExpiry[name]/1000, w.label("listener", name))
	}
	for _, name := range slices.Sorted(maps.Keys(w.TruststoreExpiry)) {
		w.count(truststoreExpiry, w.TruststoreExpiry[name]/1000, w.label("listener", name))
	}
	w.count(denials, w.Denials, nil)
	w.count(failedDials, w.NotConnectable, nil)
	w.emit(networkIdle, w.Rates.Idle, nil)
	w.emit(handlerIdle, w.Rates.Idle, nil)
	w.emit(idleTime, w.Rates.IdleTime.Seconds(), nil)
	w.count(diskRead, w.Host.DiskRead, nil)
	w.count(diskWritten, w.Host.DiskWritten, nil)
}

func (w *writer) identity() {
	if w.Version != "" {
		w.count(buildInfo, 1, w.label("version", w.Version))
	}
	if w.IsBroker {
		w.count(brokerState, int64(w.BrokerState), nil)
	}
	if e := w.Endpoint; e.Name != "" {
		address := w.pair("address", net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))))
		w.count(brokerInfo, 1, labels{address, w.pair("id", strconv.Itoa(int(w.Node)))})
	}
}

func (w *writer) requests() {
	for i := range w.APIs {
		m := &w.APIs[i]
		w.add(requestTime, &dto.Metric{Label: w.label("request", m.API), Histogram: latencies(m)})
		w.emit(throttleTime, m.Throttled.Seconds(), w.label("request", m.API))
	}
	for _, e := range w.Errors {
		of := labels{w.pair("error", errorName(e.Code)), w.pair("request", e.API)}
		w.count(requestErrors, e.Count, of)
	}
}

// errorName returns Kafka's name of an error code, or the number of one that a newer controller
// has sent. Two codes must not share a series.
func errorName(code int16) string {
	switch e := kerr.TypedErrorForCode(code); {
	case e == kerr.NotLeaderForPartition:
		return "NOT_LEADER_OR_FOLLOWER" // kerr has the name from before Kafka 2.6
	case e != nil && e.Code == code:
		return e.Message
	}
	return strconv.Itoa(int(code))
}

func latencies(m *api.Meter) *dto.Histogram {
	h := &dto.Histogram{
		SampleCount: new(uint64(m.Requests)),
		SampleSum:   new(float64(m.Total.Microseconds()) / 1000),
	}
	sum := uint64(0)
	for i, n := range m.Within {
		sum += uint64(n)
		bound := float64(api.LatencyBounds[i])
		h.Bucket = append(h.Bucket, &dto.Bucket{UpperBound: &bound, CumulativeCount: new(sum)})
	}
	return h
}

func (w *writer) memory() {
	if w.MemoryBudget > 0 {
		w.count(memoryBudget, w.MemoryBudget, nil)
	}
	for _, s := range w.MemoryShares {
		of := w.label("share", s.Name)
		w.count(memoryUsed, s.Used, of)
		w.count(memoryLimit, s.Limit, of)
		w.count(memoryWaiting, int64(s.Waiting), of)
		w.count(memoryClosed, s.Closed, of)
	}
	w.clientState(&w.ClientState)
}

func (w *writer) clientState(s *core.StateUsage) {
	if s.Limit > 0 {
		w.count(stateLimit, s.Limit, nil)
	}
	for _, k := range s.Kinds {
		of := w.label("kind", k.Name)
		w.count(stateUsed, k.Used, of)
		w.count(stateRejections, k.Rejections, of)
	}
	if s.Held > 0 {
		of := labels{w.pair("client_id", s.ClientID), w.pair("principal", s.Origin)}
		w.count(stateHolder, s.Held, of)
	}
}

func (w *writer) disks() {
	for _, d := range w.Disks {
		w.flag(logDirHanging, d.IsHanging, w.label("logDirectory", d.Path))
		w.emit(logDirStalled, d.Stalled.Seconds(), w.label("logDirectory", d.Path))
	}
}

func (w *writer) logDirs() {
	offline := int64(0)
	for _, d := range w.LogDirs {
		offline += one(d.Offline)
		w.flag(logDirOffline, d.Offline, w.label("logDirectory", d.Path))
		w.flag(logDirFull, d.Full, w.label("logDirectory", d.Path))
		if d.Scrub.Enabled {
			w.count(scrubBytes, d.Scrub.Bytes, w.label("logDirectory", d.Path))
			w.count(scrubAge, d.Scrub.AgeMs/1000, w.label("logDirectory", d.Path))
		}
	}
	w.count(offlineLogDirs, offline, nil)
}

func (w *writer) corruption() {
	offsets := int64(0)
	for i := range w.Partitions {
		offsets += w.Partitions[i].CorruptOffsets
	}
	w.count(corruptOffsets, offsets, nil)
	w.count(corruptRanges, w.Corruption.Found, nil)
	w.count(repairedRanges, w.Corruption.Repaired, nil)
	w.count(rejectedFetches, w.Corruption.RejectedFetches, nil)
}

func (w *writer) controller() {
	w.flag(activeController, w.IsActive, nil)
	w.count(offlinePartitions, int64(len(w.Leaderless)), nil)
	w.count(uncleanElections, w.UncleanElections, nil)
	w.count(earlyFences, w.EarlyFences.Refused, w.label("reason", "rejected"))
	w.count(earlyFences, w.EarlyFences.Restarted, w.label("reason", "restarted"))
	w.count(earlyFences, w.EarlyFences.Silent, w.label("reason", "silent"))
	w.count(mistakenFences, w.EarlyFences.Mistaken, nil)
	for _, why := range slices.Sorted(maps.Keys(w.HandOvers)) {
		w.count(handOvers, w.HandOvers[why], w.label("reason", why))
	}
	w.count(demotions, w.Demotions, nil)
	w.count(activeBrokers, int64(w.ActiveBrokers), nil)
	w.count(fencedBrokers, int64(w.FencedBrokers), nil)
	if w.IsActive { // a 0 on the others would fire "kafka_brokers < 3"
		w.count(brokers, int64(w.ActiveBrokers), nil)
	}
}

func one(is bool) int64 {
	if is {
		return 1
	}
	return 0
}
