package clustersecurity

import (
	"crypto/tls"
	"net"

	"github.com/lockstep/lockstep/serve"
)

// door wraps the connections of another serve.Door.
type door struct {
	serve.Door
	security *Security
	tls      *tls.Config // nil without TLS
}

func (d *door) Open() (net.Listener, error) {
	l, err := d.Door.Open()
	if err != nil {
		return nil, err
	}
	return &listener{l, d}, nil
}

type listener struct {
	net.Listener
	door *door
}

// Accept does not block on the client: the TLS handshake happens in the first Read.
func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if l.door.tls != nil {
		c = tlsConn{tls.Server(c, l.door.tls)}
	}
	if l.door.security.mechanisms != nil {
		c = newSASLConn(c, l.door.security)
	}
	return c, nil
}

type tlsConn struct{ *tls.Conn }

// Close sends no alert. That write could block the simulation's loop, and a broker that is killed
// sends none either.
func (c tlsConn) Close() error { return c.NetConn().Close() }
