package main

import (
	"slices"
	"time"
)

// Rows that flags or the README refer to.
const (
	startupRow      = "startup"
	throughputRow   = "franz-go acks=all 1 KiB"
	smallRecordsRow = "franz-go acks=all 100 B"
	latencyRow      = "produce latency"
	restartRow      = "restart"
	mixedRow        = "mixed load, 3 nodes"
	endToEndRow     = "end-to-end latency, 3 nodes"
	sustainedOne    = "sustained writes, 1 node"
	sustainedThree  = "sustained writes, 3 nodes"
	crashRow        = "Java client, kill -9"
	silenceRow      = "Java client, silent broker"
)

const (
	kib, mib = 1 << 10, 1 << 20
	all      = -1 // acks

	// These bound a measurement of throughput: the shorter one on one node, but for its main row.
	burst, shortBurst = 1200 * time.Millisecond, 750 * time.Millisecond
)

var (
	kafkaOnly    = []string{kafka}
	kafkaOrKfake = []string{kafka, kfakeProgram}
	allPeers     = []string{kafka, kfakeProgram, ceilingProgram}

	flushEach = map[string]string{"flush.messages": "1"}
)

// allRows is the rows in the order in which they run. Consecutive rows with the same nodes and
// settings share a cluster, because Kafka takes long to start and to warm up.
func allRows() []row {
	startup := row{
		Name: startupRow, section: &startSection, measure: measureStartup, peers: kafkaOnly,
		For: time.Second, fresh: true,
		figures: []figure{startTime, resident},
	}
	latency := row{
		Name: latencyRow, section: &latencySection, measure: measureSustained, peers: kafkaOnly,
		Kind: pacedKind, Acks: all, Size: 64 * kib, Rate: 80, For: headlineRound,
		warmed: true, settings: promptRetention,
		figures: []figure{median, p99, p999, worst, compilers},
	}
	restart := row{
		Name: restartRow, section: &startSection, measure: measureRestart, peers: kafkaOnly,
		Partitions: 5000, For: time.Second, last: true, rounds: 2,
		figures: []figure{stopTime, cleanStart, recovery, resident},
	}
	mixed := row{
		Name: mixedRow, section: &mixedSection, measure: measureMixed, peers: kafkaOnly,
		Kind: mixedKind, nodes: 3, TLS: true, Partitions: 1000, Rate: 500,
		WarmUp: 12 * time.Second, For: 4 * time.Second, alone: true, rounds: 1,
		figures: []figure{cpuPerGB, coresUsed, compilers},
		goals:   []goal{below(cpuPerGB, 200)},
	}
	light := mixed
	light.Name, light.Kind, light.For = endToEndRow, endToEndKind, 20*time.Second // each sends once
	light.figures = []figure{median, p99, coresUsed, compilers, capacity}
	light.goals = []goal{atMostOfKafka(p99, 0.2)}
	mixed.limitByBare(cpuPerGB)
	one := sustainedRow(sustainedOne, 1, 3072*mib,
		keepsUp(throughput), nearLimit(throughput), atMostOfKafka(cpuPerGB, 0.4))
	three := sustainedRow(sustainedThree, 3, 1024*mib,
		keepsUp(throughput), nearLimit(throughput), nearLimit(cpuPerGB))
	simulator := row{
		Name: "simulator", section: &simulatorSection, measure: measureSimulator,
		seeds: 200, rounds: 1, figures: []figure{seedRate, simulatedSpeed},
	}
	const scattered = "500 partitions, flush.messages=1"
	durable := scatteredRow(scattered, 1, atLeast(durableShare, 0.5), atLeastOf(kafka, requestRate, 10))
	replicated := scatteredRow(scattered+", 3 nodes", 3, atLeast(durableShare, 0.4))
	return slices.Concat([]row{simulator, startup}, oneNodeRows(), readRows(), []row{durable},
		everydayRows(), []row{latency, one, perfTestRow(), restart, three}, threeNodeRows(),
		offsetFetchRows(), []row{replicated, mixed, light}, distanceRows(),
		failoverRows(), []row{idleRow(), deletionRow(), longestTurnRow()}, tieredRows(), standbyRows())
}

func oneNodeRows() []row {
	nearCeiling := atLeastOf(ceilingProgram, throughput, 0.7)
	idleLoop := below(loopBusy, 10)
	freshReads := []goal{nearCeiling, keepsUp(throughput), atMostOfKafka(cpuPerGB, 1)}
	rows := []row{
		// This row is the first, because many requests warm a JVM up fastest.
		{Name: "produce 1 KiB, 64 connections", Kind: rawKind, Acks: 1, Size: kib, Window: 1,
			Connections: 64, Bytes: 64 * mib, figures: []figure{requestRate, loopTime}},
		{Name: "franz-go acks=1 1 KiB", Kind: franzKind, Acks: 1, Size: kib, Bytes: 768 * mib},
		{Name: "franz-go acks=1 100 B", Kind: franzKind, Acks: 1, Size: 100, Bytes: 96 * mib},
		{Name: throughputRow, Kind: franzKind, Acks: all, Size: kib, Bytes: 768 * mib, rounds: 5},
		{Name: smallRecordsRow, Kind: franzKind, Acks: all, Size: 100, Bytes: 96 * mib},
		{Name: "franz-go acks=all 1 KiB, TLS", Kind: franzKind, Acks: all, Size: kib, Bytes: 512 * mib,
			TLS: true, peers: kafkaOnly},
		{Name: "produce 1 KiB, no pipelining", Kind: rawKind, Acks: 1, Size: kib, Window: 1,
			Bytes: 16 * mib},
		{Name: "produce 1 KiB batches", Kind: rawKind, Acks: 1, Size: kib, Window: 64,
			Bytes: 192 * mib, figures: []figure{requestRate, loopTime}},
		{Name: "produce 16 KiB batches", Kind: rawKind, Acks: 1, Size: 16 * kib, Window: 32,
			Bytes: 768 * mib, goals: []goal{nearCeiling}},
		{Name: "produce 64 KiB batches", Kind: rawKind, Acks: 1, Size: 64 * kib, Window: 16,
			Bytes: 1000 * mib, goals: []goal{nearCeiling, idleLoop}},
		{Name: "fetch 16 KiB batches", Kind: fetchKind, Size: 16 * kib, Window: 4,
			Fill: 256 * mib, Bytes: 1536 * mib, goals: freshReads},
		{Name: "fetch 64 KiB batches", Kind: fetchKind, Size: 64 * kib, Window: 4,
			Fill: 256 * mib, Bytes: 1536 * mib, goals: append(freshReads, idleLoop)},
		{Name: "share group 1 KiB", Kind: shareKind, Size: kib, Fill: 256 * mib, Bytes: 256 * mib,
			peers: kafkaOnly},
	}
	for i := range rows {
		r := &rows[i]
		r.section, r.measure, r.warmed, r.For = &oneNodeSection, measureWrites, true, shortBurst
		if r.Name == throughputRow {
			r.For = burst
		}
		r.figures = append([]figure{throughput, cpuPerGB}, r.figures...)
		if r.Fill > 0 {
			r.measure = measureReads
		}
		if r.Name == smallRecordsRow {
			r.limitByBare(throughput)
		}
		if r.peers != nil {
			continue
		}
		if r.peers = allPeers; r.Kind == franzKind { // the ceiling cannot serve a real client
			r.peers = kafkaOrKfake
		}
		r.goals = append(r.goals, atLeastOf(kfakeProgram, throughput, 1))
	}
	return rows
}

func threeNodeRows() []row {
	rows := []row{
		{Name: "franz-go acks=all 1 KiB, 3 nodes", Kind: franzKind, Bytes: 384 * mib, rounds: 5,
			figures: []figure{throughput, cpuPerGB}},
		{Name: "franz-go acks=all 1 KiB, 3 nodes, flush.messages=1", Kind: franzKind,
			Bytes: 192 * mib, Topic: flushEach,
			figures: []figure{throughput, cpuPerGB},
			goals:   []goal{keepsUp(throughput), nearLimit(throughput)}},
		{Name: "produce 1 KiB, 64 connections, 3 nodes, flush.messages=1", Kind: rawKind,
			Connections: 64, Window: 1, Bytes: 32 * mib, Topic: flushEach,
			figures: []figure{requestRate}, goals: []goal{atLeastOf(kafka, requestRate, 3)}},
		{Name: "lone write, 3 nodes, flush.messages=1", Kind: loneKind, Topic: flushEach,
			measure: measureLone,
			figures: []figure{median, unflushed, plainFsync, fsyncs}, goals: []goal{below(fsyncs, 1.5)}},
	}
	for i := range rows {
		r := &rows[i]
		r.section, r.peers, r.warmed = &threeNodeSection, kafkaOnly, r.Kind != loneKind
		r.nodes, r.Acks, r.Size, r.For = 3, all, kib, burst
		if r.measure == nil {
			r.measure = measureWrites
		}
	}
	rows[1].limitByBare(throughput)
	rows[3].limitByBare(fsyncs)
	return rows
}

func failoverRows() []row {
	rows := []row{
		{Name: silenceRow, measure: measureJavaFailover, Partitions: 3, needsJava: true,
			For: time.Second, silent: true, rounds: 2, figures: []figure{failover, tunedClient}},
		{Name: crashRow, measure: measureJavaFailover, Partitions: 3, needsJava: true,
			For: time.Second, figures: []figure{failover}, goals: []goal{below(failover, 1)}},
		{Name: "fail-over of a broker", measure: measureFailover, Partitions: 3, defaultClient: true,
			figures: []figure{failover, defaultClient}, goals: []goal{below(failover, 1)}},
		{Name: "fail-over of the active controller", measure: measureFailover, Partitions: 3,
			killsController: true, figures: []figure{failover}, goals: []goal{below(failover, 1)}},
		{Name: "fail-over to the restarted broker", measure: measureReturn, Partitions: 3,
			unreplicated: true, figures: []figure{servesAgain}},
		{Name: "fail-over with 5,000 partitions", measure: measureFailover, Partitions: 5000,
			last: true, figures: []figure{failover}, goals: []goal{below(failover, 1)}},
		{Name: "Java client, lost zone", measure: measureJavaFailover, nodes: 2 * zones,
			Partitions: 2 * zones, needsJava: true, For: time.Second, killsController: true,
			last: true, figures: []figure{failover}, goals: []goal{below(failover, 1.5)}},
	}
	for i := range rows {
		r := &rows[i]
		r.section, r.peers, r.alone, r.kafkaRounds = &failoverSection, kafkaOnly, true, 1
		r.nodes = max(r.nodes, zones)
		if r.needsJava { // the README shows a range
			r.kafkaRounds = 2
		}
	}
	return rows
}
