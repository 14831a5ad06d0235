package replica

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/network"
)

// The responses of all leaders count in one share of the memory budget, from their arrival until
// their records are written.

// minFetchBytes is what a fetcher may always request.
const minFetchBytes = 64 << 10

// maxBytes lowers replica.fetch.response.max.bytes, so that the responses of all leaders fit into
// the share together. The network may round the memory of each up to twice its size.
func (f *fetcher) maxBytes() int32 {
	share, configured := f.m.env.Memory.LeaderResponses, f.m.cfg.FetchMaxBytes
	if share == 0 {
		return configured
	}
	leaders := 0
	for _, other := range f.m.fetchers {
		if len(other.active) > 0 {
			leaders++
		}
	}
	return int32(min(int64(configured), max(share/2/int64(max(leaders, 1)), minFetchBytes)))
}

// keep holds a response until settle.
func (f *fetcher) keep(response *network.Frame) {
	f.assert(f.response == nil, "a response arrives before the last one is written")
	if response == nil {
		return
	}
	response.Retain()
	f.response = response
	if limit := f.m.env.Memory.LargestRequest; limit > 0 && int64(len(response.Bytes)) > limit {
		f.reportLarge(len(response.Bytes), limit)
	}
}

// settle returns the memory of the last response to the share, once its records are written. The
// logs count what they keep of it.
func (f *fetcher) settle() {
	if f.response != nil && f.writing == 0 {
		f.response.Settle()
		f.response.Release()
		f.response = nil
	}
}

// reportLarge warns of a batch that only a leader with a larger budget can have accepted.
func (f *fetcher) reportLarge(size int, limit int64) {
	if size <= 2*f.reportedSize {
		return
	}
	f.reportedSize = size
	f.m.env.Event.Emit(&event.Event{
		Kind: event.MemoryShort, Peer: f.leader, Epoch: -1, Offset: -1,
		Note: fmt.Sprintf("replicated a response of %d bytes from broker %d, although "+
			"memory.max.bytes allows only %d for a request; raise it to the leader's value",
			size, f.leader, limit),
	})
}
