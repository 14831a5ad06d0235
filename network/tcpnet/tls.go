package tcpnet

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/certificates"
)

// filesCheck is how often the files of keys and certificates are checked for a change.
const filesCheck = 10 * time.Second

var (
	_ network.Securer        = (*Net)(nil)
	_ network.StoreValidator = (*Net)(nil)
)

// identity is what a name of Protocol.TLS stands for. Connections take the set that is in use when
// they begin.
type identity struct {
	mu      sync.Mutex
	set     *certificates.Set // nil: none could be read yet
	gen     int               // of Secure, so that an older one does not go on watching its files
	recheck chan struct{}     // makes the watcher check its files now
}

func (i *identity) use(set *certificates.Set, gen int) (isLatest bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.gen != gen {
		return false
	}
	if set != nil {
		i.set = set
	}
	return true
}

func (i *identity) current() *certificates.Set {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.set
}

// identity finds what a name stands for, or begins it.
func (n *Net) identity(name string) *identity {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := n.identities[name]
	if i == nil {
		i = &identity{recheck: make(chan struct{}, 1)}
		n.identities[name] = i
	}
	return i
}

// Secure implements network.Securer.
func (n *Net) Secure(name string, settings map[string]string, told func(network.Certificate, error)) {
	i := n.identity(name)
	i.mu.Lock()
	i.gen++
	gen := i.gen
	i.mu.Unlock()
	ok := n.spawn(func() { n.watch(i, gen, settings, told) })
	if !ok {
		n.loop.Post(func() { told(network.Certificate{}, network.ErrClosed) })
	}
}

// ValidateStores implements network.StoreValidator. It also has the files in use checked at once,
// because operators set a store's location to its current value to make Kafka reload it.
func (n *Net) ValidateStores(name string, settings map[string]string, done func(error)) {
	i := n.identity(name)
	ok := n.spawn(func() {
		_, err := i.current().ReadReplacement(settings)
		select {
		case i.recheck <- struct{}{}:
		default:
		}
		n.loop.Post(func() { done(err) })
	})
	if !ok {
		n.loop.Post(func() { done(network.ErrClosed) })
	}
}

// watch reads the files, and again whenever they have changed, until the next Secure of that name.
// Changed files must pass as a replacement. Rejected ones are tried again at each check, because a
// certificate may become valid; they are reported once.
func (n *Net) watch(i *identity, gen int, settings map[string]string, told func(network.Certificate, error)) {
	read := certificates.Read
	var rejected *certificates.FilesState
	for {
		state := certificates.StateOf(settings)
		set, err := read(settings)
		if !i.use(set, gen) {
			return
		}
		if err == nil {
			rejected = nil
			n.loop.Post(func() { told(describe(set), nil) })
		} else if rejected == nil || *rejected != state {
			rejected = &state
			n.loop.Post(func() { told(network.Certificate{}, err) })
		}
		for {
			if !n.awaitCheck(i) || !i.use(nil, gen) {
				return
			}
			if err != nil || certificates.StateOf(settings) != state {
				break
			}
		}
		read = i.current().ReadReplacement
	}
}

// awaitCheck waits until files are to be checked. It returns false if the network was closed.
func (n *Net) awaitCheck(i *identity) bool {
	select {
	case <-time.After(n.opts.FilesCheck):
	case <-i.recheck:
	case <-n.ctx.Done():
		return false
	}
	return true
}

func describe(set *certificates.Set) (c network.Certificate) {
	if !set.Ends().IsZero() {
		c.Subject, c.Ends = set.Subject(), set.Ends().UnixMilli()
	}
	if ca, ends := set.NextCA(time.Now()); !ends.IsZero() {
		c.CA, c.CAEnds = ca, ends.UnixMilli()
	}
	return c
}

var errNoCertificate = errors.New("network: no TLS certificate is configured")

// encrypt wraps the socket of a connection that was accepted. The reader shakes hands.
func (n *Net) encrypt(sock *net.TCPConn, name string) *sealed {
	s := &sealed{TCPConn: sock}
	if set := n.identity(name).current(); set != nil {
		s.tls = tls.Server(s, set.Server())
	}
	return s
}

// encryptTo shakes hands with a peer that we dialled.
func (n *Net) encryptTo(sock *net.TCPConn, name string, addr network.Addr) (*sealed, error) {
	set := n.identity(name).current()
	if set == nil {
		return nil, errNoCertificate
	}
	host, _, err := net.SplitHostPort(string(addr))
	if err != nil {
		return nil, err
	}
	s := &sealed{TCPConn: sock}
	s.tls = tls.Client(s, set.Client(host))
	return s, s.handshake(n.ctx, n.opts.DialTimeout)
}

// sealed is a socket beneath TLS. Once hands are shaken, what TLS writes does not go to the socket
// but gathers here: the connection's writer takes it from here, so that TLS never waits for the peer,
// and a write that the socket took a part of can be tried again.
type sealed struct {
	*net.TCPConn
	tls *tls.Conn // nil: there is nothing to encrypt with

	input tlsInput

	mu      sync.Mutex
	shaken  bool
	out     []byte // encrypted, in order, for the connection's writer
	records int    // written since the last take
}

// Write is for TLS.
func (s *sealed) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.shaken {
		return s.TCPConn.Write(p)
	}
	if s.records++; s.records > maxUnsentRecords {
		return 0, errKeyUpdates
	}
	s.out = append(s.out, p...)
	return len(p), nil
}

// SetWriteDeadline is for TLS, which sets one before it says goodbye. The writer's is not to be changed.
func (s *sealed) SetWriteDeadline(time.Time) error { return nil }

// handshake proves this side's identity, and finds out the peer's.
func (s *sealed) handshake(ctx context.Context, patience time.Duration) error {
	if s.tls == nil {
		return &network.HandshakeError{Err: errNoCertificate}
	}
	s.TCPConn.SetDeadline(time.Now().Add(patience))
	err := s.tls.HandshakeContext(ctx)
	if err != nil {
		return handshakeError(err)
	}
	s.TCPConn.SetDeadline(time.Time{})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shaken = true
	return nil
}

// handshakeError says what a peer that does not speak TLS began with.
func handshakeError(err error) error {
	if errors.Is(err, network.ErrMemory) {
		return err
	}
	if known := connError(err); known != err {
		return fmt.Errorf("TLS handshake: %w", known)
	}
	failed := &network.HandshakeError{Err: err}
	var header tls.RecordHeaderError
	if errors.As(err, &header) {
		failed.NotTLS, failed.Prefix = true, [4]byte(header.RecordHeader[:4])
	}
	return failed
}

// seal encrypts p behind what has gathered already.
func (s *sealed) seal(p []byte) error {
	_, err := s.tls.Write(p)
	return err
}

// lend gives memory for what gathers.
func (s *sealed) lend(memory []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out = append(memory[:0], s.out...)
}

// takeBack ends lend. What is left of a connection that goes on is copied.
func (s *sealed) takeBack() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out = append([]byte(nil), s.out...)
}

// take gives what has gathered. It is to be written before anything else, and then put back.
func (s *sealed) take() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.out
	s.out, s.records = nil, 0
	return out
}

// putBack returns what was taken: what was not written of it comes first again.
func (s *sealed) putBack(taken []byte, written int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	rest := taken[:copy(taken, taken[written:])]
	s.out = append(rest, s.out...)
}

// input is where the reader reads.
func (c *conn) input() io.Reader {
	if c.sealed != nil {
		return plaintext{c.sealed}
	}
	return c.sock
}

// shakeHands begins an encrypted connection that was accepted, once it is to be read. By the reader.
func (c *conn) shakeHands() error {
	c.mu.Lock()
	for c.paused && !c.ended {
		c.room.Wait()
	}
	c.mu.Unlock()
	return c.sealed.handshake(c.net.ctx, c.net.opts.DialTimeout)
}

// sayGoodbye tells the peer that the end is no accident, if that takes no time. Holds mu, and no
// write is under way.
func (c *conn) sayGoodbye() {
	if c.sealed.tls != nil && c.sealed.tls.CloseWrite() == nil {
		c.writeSome()
	}
}

// peerName is the name of the certificate that the peer has shown.
func (s *sealed) peerName() string {
	if s.tls == nil {
		return ""
	}
	if shown := s.tls.ConnectionState().PeerCertificates; len(shown) > 0 {
		return certificates.Name(shown[0].RawSubject)
	}
	return ""
}
