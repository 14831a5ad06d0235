// Package probe asks another machine's operating system whether a process listens at an address.
// It opens a TCP connection and closes it at once, so it needs no credentials, and it works on any
// listener of any Kafka-compatible broker. Fast fail-over uses it (docs/failover.md).
package probe

import (
	"errors"

	"github.com/lockstep/lockstep/network"
)

// Result is the outcome of a probe.
type Result int8

// The results.
const (
	Silent    Result = iota // a timeout, an unknown name, no route, no file descriptor
	Listening               // a process or a proxy accepted the connection
	Refused                 // no process listens, or a firewall says so
)

// Dial probes an address. done runs once, in a later turn.
func Dial(net network.Network, addr network.Addr, done func(Result)) {
	net.Dial(addr, network.Protocol{Decode: decodeNothing}, ignore{}, func(c network.Conn, err error) {
		var handshake *network.HandshakeError
		switch {
		case err == nil:
			c.Close()
			done(Listening)
		case errors.As(err, &handshake):
			done(Listening)
		case errors.Is(err, network.ErrRefused):
			done(Refused)
		default:
			done(Silent)
		}
	})
}

func decodeNothing([]byte) (any, error) { return nil, nil }

// ignore is the handler of a connection that is closed before it is used.
type ignore struct{}

func (ignore) Receive(_ network.Conn, _ any, f *network.Frame) { f.Release() }
func (ignore) Closed(network.Conn, error)                      {}
