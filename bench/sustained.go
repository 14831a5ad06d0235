package main

import (
	"context"
	"time"
)

// headlineRound is the least duration of a load whose figure is in the README. The write-back
// begins only after seconds.
const headlineRound = 15 * time.Second

// promptRetention has brokers apply retention.bytes during a round.
var promptRetention = []string{"log.retention.check.interval.ms=500"}

// sustainedRow writes for longer than the page cache can hide the disk. The retention leaves a
// broker several seconds to write a segment back before it is deleted.
func sustainedRow(name string, nodes int, retention int64, goals ...goal) row {
	const unlimited = 1 << 50
	r := row{
		Name: name, section: &sustainedSection, measure: measureSustained, peers: kafkaOnly,
		Kind: franzKind, Acks: all, Size: kib, For: headlineRound, Bytes: unlimited,
		Segment: 1024 * mib, retention: retention, settings: promptRetention,
		nodes: nodes, warmed: true,
		figures: []figure{throughput, cpuPerGB, compilers}, goals: goals,
	}
	r.limitByBare(throughput, cpuPerGB)
	return r
}

// measureSustained is measureWrites with a short warm-up for a server without a JIT compiler.
func measureSustained(ctx context.Context, t *trial) ([]result, error) {
	r := *t.row
	if t.warming && t.server.program != kafka {
		r.For /= 10
	}
	return t.onNewTopic(ctx, &r)
}
