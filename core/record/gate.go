package record

import "sync"

// The daemon validates batches on one goroutine for each connection. A few bytes of a batch can
// take megabytes to decompress, so these gates bound how many do so at a time. Batches that
// decompress to more than wholeLimit may take seconds, so they have a gate of their own.
var (
	wholeBatches = newGate(maxWholeBatches)
	largeBatches = newGate(maxLargeBatches)
)

const maxWholeBatches, maxLargeBatches = 16, 2

// gate admits a limited number of goroutines. It decides nothing: they only wait.
type gate struct {
	mu   sync.Mutex
	left sync.Cond
	free int
}

func newGate(places int) *gate {
	g := &gate{free: places}
	g.left.L = &g.mu
	return g
}

func (g *gate) enter() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.free == 0 {
		g.left.Wait()
	}
	g.free--
}

func (g *gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.free++
	g.left.Signal()
}
