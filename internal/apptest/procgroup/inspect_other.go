//go:build !linux

package procgroup

import (
	"net"
	"time"
)

// Owner returns nil: only Linux tells which process has a connection.
func Owner([]*Process, net.Addr, net.Addr) (owner *Process, isForeign bool) {
	return nil, false
}

// WaitedForCPU returns 0: only Linux tells how long threads have waited for a CPU.
func (p *Process) WaitedForCPU() time.Duration { return 0 }
