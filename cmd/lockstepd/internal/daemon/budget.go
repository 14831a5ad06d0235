package daemon

import (
	"fmt"
	"os"
	"runtime/debug"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/base/budget"
)

// processMemory is the memory budget of the process. Its nodes get equal parts.
type processMemory struct {
	budget.Limit
	nodes int
}

// rebuiltParts: one such part of Budget.Decompression is for the batches that a leader has
// recompressed, and the rest is for decoders and encoders.
const rebuiltParts = 6

// limitMemory finds the budget and sets Go's memory limit, unless GOMEMLIMIT has set that.
func limitMemory(configs []*config.Config, log *Logger) processMemory {
	m := processMemory{budget.Detect(os.DirFS("/")), len(configs)}
	if set := configs[0].MemoryMaxBytes(); set > 0 {
		if set > m.Bytes {
			log.printf(levelWarn,
				"memory.max.bytes=%d is above %s, %d bytes: the process can run out of memory",
				set, m.Origin, m.Bytes)
		}
		m.Limit = budget.Limit{Bytes: set, Origin: "memory.max.bytes"}
	}
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(budget.HeapLimit(m.Bytes))
	}
	return m
}

// limitDecompression gives the decoders and encoders of the process the shares of all its nodes.
func (m processMemory) limitDecompression(cfg *config.Config) {
	share := m.budgetOf(cfg).Decompression * int64(m.nodes)
	record.SetMemory(share - share/rebuiltParts)
}

// budgetOf returns the budget of one node.
func (m processMemory) budgetOf(cfg *config.Config) *budget.Budget {
	total := max(m.Bytes/int64(m.nodes), budget.Minimum)
	divide := budget.New
	if HasStore(cfg) {
		divide = budget.NewTiered
	}
	b := divide(total, cfg.QueuedMaxRequestBytes())
	if slices.ContainsFunc(cfg.Listeners, func(l config.Listener) bool {
		return cfg.Protocol(l.Name).TLS()
	}) {
		b.CountTLS()
	}
	return b
}

// describe is the log line about the budget of a node.
func (m processMemory) describe(b *budget.Budget, connections int) string {
	origin := m.Origin
	if m.nodes > 1 {
		origin += fmt.Sprintf(", divided among %d nodes", m.nodes)
	}
	return fmt.Sprintf("memory budget %d MiB (%s), at most %d connections",
		b.Total>>20, origin, connections)
}

// coreMemory is the part of a budget that the core enforces.
func coreMemory(b *budget.Budget, connections int) env.Memory {
	return env.Memory{
		RecentBatches: b.RecentBatches, FetchSessions: b.FetchSessions, WaitingPolls: b.WaitingPolls,
		CleanerKeys: b.CleanerKeys, RemoteReads: b.RemoteReads, State: b.State,
		Rebuilt: b.Decompression / rebuiltParts,
		Indexes: b.Indexes, Segments: b.Segments,
		LeaderResponses: b.LeaderResponses.Limit(), LargestRequest: b.Client.Received.Largest(),
		LimitsConnections: b.Connections == connections,
	}
}
