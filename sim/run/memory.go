package run

import (
	"runtime"
	"runtime/metrics"
)

// enoughToCollect is how much must have been allocated since the last collection, in bytes. A
// process that leaves collections to a memory limit may use a fifth of that. The runtime then keeps
// the memory of a large run, and does not return it to the system before the next one.
func enoughToCollect(percent, limit uint64) uint64 {
	const least, most = 32 << 20, 256 << 20
	if isOff := int64(percent) < 0; isOff {
		return min(max(limit/5, least), most)
	}
	return least
}

// collect frees what earlier runs have left, once it is much. Between two runs next to nothing is alive, so that it costs next to
// nothing; the collector of itself would come in the midst of a run, to a whole cluster. And memory that is used again costs the
// system no page faults.
func collect() {
	sample := []metrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"},
		{Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"},
	}
	metrics.Read(sample)
	value := func(i int) uint64 { return sample[i].Value.Uint64() }
	if value(0) > value(1)+enoughToCollect(value(2), value(3)) {
		runtime.GC()
	}
}
