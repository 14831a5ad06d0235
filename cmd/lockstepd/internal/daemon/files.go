package daemon

import (
	"math"
	"sync"
	"time"

	"github.com/lockstep/lockstep/disk/osdisk"
)

const (
	// reservedFiles are kept back for what is neither a log's file nor a client's connection: listeners, connections to
	// other nodes, directories that are listed or synced.
	reservedFiles = 64
	// reservedPerNode is the same for each further node of the process.
	reservedPerNode = 32
	// minHTTPConnections are a part of the reserved files; further ones are reserved in addition.
	minHTTPConnections = 16
	maxHTTPConnections = 128
	// repeatAfter is how long the same kind of trouble with open files is not told again.
	repeatAfter = time.Minute
)

// openFiles is what the process may have open at once (ulimit -n), divided: neither clients nor logs can take what the
// other needs.
type openFiles struct {
	limit       int
	descriptors *osdisk.Descriptors // of the logs of all nodes together
	connections int                 // of each node
}

// shareFiles divides a limit between the nodes of the process.
func shareFiles(limit uint64, nodes int, log *Logger) *openFiles {
	total := int(min(limit, math.MaxInt32))
	reserved := min(reservedFiles+reservedPerNode*(nodes-1), total/4)
	reserved += nodes * max(httpConnections(limit)-minHTTPConnections, 0)
	half := (total - reserved) / 2
	files := &openFiles{limit: total, connections: max(half/nodes, 1)}
	files.descriptors = osdisk.NewDescriptors(max(half, 1), files.report(log))
	return files
}

// httpConnections is how many connections a node's HTTP port keeps under a limit of open files.
func httpConnections(limit uint64) int {
	return int(min(max(limit/64, minHTTPConnections), maxHTTPConnections))
}

// MaxConnections is how many connections a single node accepts under a limit of open files.
func MaxConnections(limit uint64) int { return shareFiles(limit, 1, nil).connections }

// report has what is wrong with the logs' files said, the same thing once in a while. It may be called by any goroutine.
func (s *openFiles) report(log *Logger) func(problem string) {
	var mu sync.Mutex
	var last time.Time
	return func(problem string) {
		mu.Lock()
		defer mu.Unlock()
		if now := time.Now(); now.Sub(last) > repeatAfter {
			last = now
			log.printf(levelWarn, "too many open files: %s. The limit of the process is %d "+
				"(ulimit -n; LimitNOFILE of systemd)", problem, s.limit)
		}
	}
}
