package replica

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/network"
)

// The responses of all leaders count in one share of the memory budget, from their arrival until
// their records are written. If several are in flight, the leader keeps their sum within MaxBytes
// and one batch.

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

// unwritten is a response whose records are being written.
type unwritten struct {
	frame   *network.Frame // may be nil
	appends int            // under way
}

// keep holds a response until settle.
func (f *fetcher) keep(response *network.Frame) {
	f.assert(len(f.unwritten) == 0 || f.pipeline != nil,
		"a response arrives before the last one is written")
	f.unwritten = append(f.unwritten, unwritten{frame: response})
	if f.pipeline != nil && f.writesFor == "" {
		f.writesFor = f.addr
		f.lane.SetWriting(f.addr, true)
	}
	if response == nil {
		return
	}
	response.Retain()
	if limit := f.m.env.Memory.LargestRequest; limit > 0 && int64(len(response.Bytes)) > limit {
		f.reportLarge(len(response.Bytes), limit)
	}
}

// beginWrite counts an append of the newest response, and returns the number of that response.
func (f *fetcher) beginWrite() (response int64) {
	newest := len(f.unwritten) - 1
	f.unwritten[newest].appends++
	return f.settled + int64(newest)
}

// onWritten notes the end of an append.
func (f *fetcher) onWritten(response int64) {
	r := &f.unwritten[response-f.settled]
	f.assert(r.appends > 0, "an append ends twice")
	r.appends--
	f.settle()
	f.schedule()
}

// settle returns the memory of the oldest responses to the share, once their records are written.
// The logs count what they keep of it.
func (f *fetcher) settle() {
	for len(f.unwritten) > 0 && f.unwritten[0].appends == 0 {
		if frame := f.unwritten[0].frame; frame != nil {
			frame.Settle()
			frame.Release()
		}
		f.unwritten = slices.Delete(f.unwritten, 0, 1)
		f.settled++
	}
	if len(f.unwritten) == 0 && f.writesFor != "" {
		f.lane.SetWriting(f.writesFor, false)
		f.writesFor = ""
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
