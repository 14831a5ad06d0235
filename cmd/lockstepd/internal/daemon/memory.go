package daemon

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// startPercent is how far the heap grows between collections while a node starts. What stays of a
	// start lies between its garbage, so the more garbage there is, the more memory has gaps for good.
	startPercent = 75
	// garbagePercent is how far the heap of a small node grows between collections: it is mostly
	// pooled buffers, so a collection costs more than the memory it gives back.
	garbagePercent = 400
	// mostGarbage is how much garbage a node with thousands of partitions keeps, in bytes, as long as
	// less than that is in use. Five times what it needs would be a lot.
	mostGarbage = 32 << 20
	// settleAgain is when a node has elected and unfenced what there is, and has clients that were there before.
	settleAgain = 10 * time.Second
)

// tuneMemory keeps the heap small while a node starts. Then settleMemory lets it grow.
func tuneMemory() { debug.SetGCPercent(startPercent) }

// settleMemory gives back what a start took, and bounds the garbage by what the node has in use now.
func settleMemory() {
	debug.FreeOSMemory()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if live[0].Value.Kind() == metrics.KindUint64 {
		debug.SetGCPercent(percentFor(live[0].Value.Uint64()))
	}
}

// percentFor is the GOGC for a heap with so many bytes in use.
func percentFor(live uint64) int {
	return int(min(garbagePercent, max(100, mostGarbage*100/max(1, live))))
}
