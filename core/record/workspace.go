package record

import (
	"math/bits"
	"slices"
	"sync"
)

// SetMemory bounds the memory of all decoders and encoders of the process, in bytes. The daemon
// calls it once, before it starts a node. A simulation never does, so its limits are constants.
func SetMemory(bytes int64) { shared.resize(bytes) }

// defaultMemory allows the largest window and the highest level.
const defaultMemory = 320 << 20

var shared = newWorkspace(defaultMemory)

// workspace lends decoders and encoders to goroutines, and counts their bytes. A job that does not
// fit waits, so timing changes no result.
//
// A few bytes of a batch can take seconds to decompress. Such jobs have a lane of their own, so
// that ordinary batches never wait for them.
type workspace struct {
	mu          sync.Mutex
	quick, slow lane
	limits      limits
	idle        []tool // the least recently used first
	idleBytes   int
}

// limits are what follows from the size of a workspace.
type limits struct {
	first        int // the largest window that is tried first, if that is above the codec's own
	window       int // that a producer's batch may need
	storedWindow int // that a stored batch may need
	encoder      int // bytes for an encoder above the default level
	growth       int // bytes by which compaction may enlarge a batch
}

const (
	// usualWindow is accepted with any budget. The levels of zstd below 20 need no more.
	usualWindow = 8 << 20
	// maxWindow is what zstd's own tools accept by default.
	maxWindow = 128 << 20
	// maxIdle bounds the search for an idle tool.
	maxIdle = 64
)

func newWorkspace(bytes int64) *workspace {
	w := new(workspace)
	w.resize(bytes)
	return w
}

func (w *workspace) resize(bytes int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	size := int(min(bytes, 1<<30))
	w.quick.limit, w.slow.limit = size/5, size-size/5
	fitting := func(n int) int { return min(1<<(bits.Len(uint(max(n, usualWindow)))-1), maxWindow) }
	w.limits = limits{
		first:        min(1<<bits.Len(uint(w.quick.limit/16)), usualWindow),
		window:       fitting(w.slow.limit - decoderState - zstdEncoder.cost()),
		storedWindow: fitting(4 * w.slow.limit),
		encoder:      w.quick.limit,
		growth:       w.slow.limit,
	}
}

func (w *workspace) currentLimits() limits {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.limits
}

// caller says how a job waits.
type caller int8

const (
	producer caller = iota // validates, on one of any number of goroutines
	worker                 // works on accepted batches, on one of the few goroutines for offloads
	trusted                // works on the broker's own batches, perhaps on the loop; it never waits
)

// lane admits jobs while their bytes fit. A job that exceeds the whole lane runs alone.
type lane struct {
	limit, used int
	// Producers and workers take turns, so that many connections do not hold up all offloads.
	waiting [trusted][]*waiter
	turn    caller
}

type waiter struct {
	cost     int
	admitted sync.WaitGroup
}

func (l *lane) fits(cost int) bool { return l.used == 0 || l.used+cost <= l.limit }

// tryEnter takes cost bytes, unless the job would have to wait.
func (l *lane) tryEnter(cost int) bool {
	isOpen := len(l.waiting[producer])+len(l.waiting[worker]) == 0 && l.fits(cost)
	if isOpen {
		l.used += cost
	}
	return isOpen
}

// leave returns cost bytes, and admits the jobs that fit now.
func (l *lane) leave(cost int) {
	for l.used -= cost; ; l.turn = worker - l.turn {
		if len(l.waiting[l.turn]) == 0 {
			l.turn = worker - l.turn
		}
		queue := l.waiting[l.turn]
		if len(queue) == 0 || !l.fits(queue[0].cost) {
			return
		}
		l.used += queue[0].cost
		queue[0].admitted.Done()
		l.waiting[l.turn] = queue[1:]
	}
}

// lease is the tools of one job. A job gets them all at once, so no job waits while it has one.
type lease struct {
	lane             *lane
	decoder, encoder tool
}

func (l *lease) cost() int { return l.decoder.kind.cost() + l.encoder.kind.cost() }

// acquire waits until the tools fit. Either kind may be zero.
func (w *workspace) acquire(who caller, isSlow bool, decoder, encoder toolKind) lease {
	l := lease{lane: &w.quick, decoder: tool{kind: decoder}, encoder: tool{kind: encoder}}
	if isSlow {
		l.lane = &w.slow
	}
	w.mu.Lock()
	if who == trusted {
		l.lane.used += l.cost()
	} else if !l.lane.tryEnter(l.cost()) {
		w.await(l.lane, who, l.cost())
	}
	hasDecoder, hasEncoder := w.reuse(&l.decoder), w.reuse(&l.encoder)
	if !hasDecoder || !hasEncoder {
		w.evict(w.quick.limit + w.slow.limit - w.quick.used - w.slow.used)
	}
	w.mu.Unlock()
	if !hasDecoder {
		l.decoder.decoder = newDecoder(decoder)
	}
	if !hasEncoder {
		l.encoder.encoder = newEncoder(encoder)
	}
	return l
}

// await returns when the lane has admitted the job. It releases mu meanwhile.
func (w *workspace) await(l *lane, who caller, cost int) {
	x := &waiter{cost: cost}
	x.admitted.Add(1)
	l.waiting[who] = append(l.waiting[who], x)
	w.mu.Unlock()
	x.admitted.Wait()
	w.mu.Lock()
}

// reuse fills t from the idle tools. It reports false if t has to be made.
func (w *workspace) reuse(t *tool) bool {
	if t.kind.codec == None {
		return true
	}
	for i := len(w.idle) - 1; i >= 0; i-- {
		if w.idle[i].kind == t.kind {
			*t = w.idle[i]
			w.idle, w.idleBytes = slices.Delete(w.idle, i, i+1), w.idleBytes-t.kind.cost()
			return true
		}
	}
	return false
}

// evict drops idle tools until the rest takes at most room bytes.
func (w *workspace) evict(room int) {
	for len(w.idle) > maxIdle || w.idleBytes > max(room, 0) {
		w.idleBytes -= w.idle[0].kind.cost()
		w.idle = slices.Delete(w.idle, 0, 1)
	}
}

// trySlow moves a job to the slow lane, unless it would have to wait there.
func (w *workspace) trySlow(l *lease) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.slow.tryEnter(l.cost()) {
		return false
	}
	l.lane.leave(l.cost())
	l.lane = &w.slow
	return true
}

// release ends a lease. It is idempotent.
func (w *workspace) release(l *lease) {
	if l.lane == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, t := range [...]tool{l.decoder, l.encoder} {
		if t.kind.codec != None && t.kind.window <= w.limits.window {
			w.idle, w.idleBytes = append(w.idle, t), w.idleBytes+t.kind.cost()
		}
	}
	w.evict(w.idleBytes)
	l.lane.leave(l.cost())
	*l = lease{}
}
