package serve

import (
	"net"
	"os"
	"syscall"
)

// port is a port on loopback. A socket that is bound to it, and does not listen, keeps it from
// others while the broker is down: Linux then refuses connections.
type port struct {
	addr string
	hold int // file descriptor
}

func newPort(number int) (Door, error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	p := &port{hold: fd}
	if err := p.bind(number); err != nil {
		p.Close()
		return nil, err
	}
	l, err := p.Open() // the port may have a listener, which bind does not see
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, l.Close()
}

func (p *port) bind(number int) error {
	err := syscall.SetsockoptInt(p.hold, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	if err != nil {
		return os.NewSyscallError("setsockopt", err)
	}
	at := &syscall.SockaddrInet4{Port: number, Addr: [4]byte{127, 0, 0, 1}}
	if err := syscall.Bind(p.hold, at); err != nil {
		return os.NewSyscallError("bind", err)
	}
	bound, err := syscall.Getsockname(p.hold)
	if err != nil {
		return os.NewSyscallError("getsockname", err)
	}
	at = bound.(*syscall.SockaddrInet4)
	p.addr = (&net.TCPAddr{IP: at.Addr[:], Port: at.Port}).String()
	return nil
}

func (p *port) Addr() string { return p.addr }
func (p *port) Close()       { _ = syscall.Close(p.hold) }

func (p *port) Open() (net.Listener, error) {
	l, err := net.Listen("tcp4", p.addr)
	if err != nil {
		return nil, err
	}
	return portListener{l.(*net.TCPListener)}, nil
}

// portListener shuts its socket down before it closes it. A process that is being started has a
// copy of each descriptor, which would keep the socket listening and fail the next Open.
type portListener struct{ *net.TCPListener }

func (l portListener) Close() error {
	if raw, err := l.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) })
	}
	return l.TCPListener.Close()
}
