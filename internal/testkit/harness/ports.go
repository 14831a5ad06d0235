package harness

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
	"syscall"
)

// The ports lie below the ephemeral range, so neither an outgoing connection nor a listener on
// port 0 takes the port of a node that is down.
const firstPort, portCount = 10_000, 22_000

// reserved maps each reserved TCP port to a UDP socket with the same number. That socket is a lock
// which all processes see, which does not hinder a TCP server, and which ends with its owner.
var reserved sync.Map

// Ports reserves n consecutive free TCP ports on 127.0.0.1, and returns the first. No other caller
// in any process gets them until this process exits or calls ReleasePorts.
func Ports(n int) (first int, err error) {
	for range 1000 {
		first = firstPort + rand.IntN(portCount-n)
		if err = reserve(first, n); err == nil {
			return first, nil
		}
	}
	return 0, fmt.Errorf("no %d consecutive free ports: %w", n, err)
}

// ReleasePorts ends a reservation. Only a process that uses thousands of ports needs it.
func ReleasePorts(first, n int) {
	for i := range n {
		if lock, ok := reserved.LoadAndDelete(first + i); ok {
			lock.(net.PacketConn).Close()
		}
	}
}

// Addr returns the loopback address of a port.
func Addr(port int) string { return fmt.Sprint("127.0.0.1:", port) }

// reserve reserves all of the ports or none.
func reserve(first, n int) error {
	for i := range n {
		lock, err := net.ListenPacket("udp", Addr(first+i))
		if err != nil {
			ReleasePorts(first, i)
			return err
		}
		reserved.Store(first+i, lock)
		if err := tryListen(first + i); err != nil {
			ReleasePorts(first, i+1)
			return err
		}
	}
	return nil
}

func tryListen(port int) error {
	// A child that is forked now would keep the listener open until its exec.
	if runtime.GOOS == "linux" { // on macOS, Listen takes this lock itself
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	l, err := net.Listen("tcp", Addr(port))
	if err != nil {
		return err
	}
	return l.Close()
}
