package main

import "testing"

func TestRequestBeyondTheMemoryBudgetIsRejectedWithTheLimit(t *testing.T) {
	t.Parallel()
	for setting, limit := range map[string]string{
		"queued.max.request.bytes=-1":      "14680064 bytes (28/128 of memory.max.bytes=67108864)",
		"queued.max.request.bytes=2000000": "2000000 bytes (queued.max.request.bytes), or 14680064",
	} {
		p := single(t, "--set", "memory.max.bytes=67108864", "--set", setting)
		p.awaitLog("memory budget 64 MiB (memory.max.bytes)")
		c := dial(t, p.addr())
		c.Write(frame(20_000_000, make([]byte, 8<<10)...))
		awaitClosed(t, c)
		p.awaitLog("rejected a request of 20000000 bytes; the limit of client_requests is " + limit)
		stillServes(t, p)
	}
}
