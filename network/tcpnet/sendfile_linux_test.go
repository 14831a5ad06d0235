package tcpnet_test

import (
	"bytes"
	"io"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/tcpnet"
)

// A process's page map is a file that can be read and that sendfile refuses, as all are on some file systems. It is
// read where no memory is, and where it does not change.
func TestRegionThatSendfileRefusesIsReadAndWritten(t *testing.T) {
	pagemap, err := os.Open("/proc/self/pagemap")
	if err != nil {
		t.Skip(err)
	}
	defer pagemap.Close()
	want, pos := make([]byte, 64<<10), int64(512<<20)
	if _, err := pagemap.ReadAt(want, pos); err != nil {
		t.Skip(err)
	}
	region := disk.Region{File: file{nil, pagemap}, Pos: pos, Len: len(want)}
	_, _, addr := server(t, tcpnet.Options{}, network.Protocol{Decode: raw, MaxFrame: 100}, func(c network.Conn) network.Handler {
		c.Send([]network.Chunk{{Region: region}}, nil)
		return newHandler(release)
	})
	got := make([]byte, 4+len(want))
	if _, err := io.ReadFull(dial(t, addr), got); err != nil || !bytes.Equal(got[4:], want) {
		t.Errorf("%v, or other bytes", err)
	}
}

func TestLargeRegionNeedsNoBuffer(t *testing.T) {
	const size = 3<<20 + 1
	f := openFile(t, size)
	accept := func(c network.Conn) network.Handler {
		c.Send(region(f, size), nil)
		return newHandler(release)
	}
	_, _, addr := server(t, tcpnet.Options{}, network.Protocol{Decode: raw, MaxFrame: 100}, accept)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if n, err := io.CopyN(io.Discard, dial(t, addr), 4+size); err != nil {
		t.Errorf("%d bytes, then %v", n, err)
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated >= 1<<20 {
		t.Errorf("the region took %d bytes of memory", allocated)
	}
}

// The kernel would hold the end of the response back for 200 ms.
func TestOnlySmallPacketsAreCorkedAndOnlyDuringAResponse(t *testing.T) {
	const size = 32 << 20 // more than the sockets hold
	f := openFile(t, size)
	for packet, want := range map[int]bool{1460: true, 32_000: false} {
		accepted, sent := make(chan network.Conn, 1), make(chan error, 1)
		accept := func(c network.Conn) network.Handler {
			c.Send(region(f, size), func(err error) { sent <- err })
			accepted <- c
			return newHandler(release)
		}
		protocol := network.Protocol{Decode: raw, MaxFrame: 100}
		_, _, addr := server(t, tcpnet.Options{}, protocol, accept)
		dialer := net.Dialer{Control: func(_, _ string, c syscall.RawConn) error {
			return c.Control(func(fd uintptr) {
				_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, packet)
			})
		}}
		client, err := dialer.Dial("tcp", string(addr))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		c := <-accepted
		if _, err := io.CopyN(io.Discard, client, 4); err != nil || tcpnet.IsCorked(c) != want {
			t.Errorf("packets of %d bytes: corked is %t, %v", packet, !want, err)
		}
		if _, err := io.CopyN(io.Discard, client, size); err != nil || <-sent != nil {
			t.Fatalf("the response has failed: %v", err)
		}
		if tcpnet.IsCorked(c) {
			t.Errorf("packets of %d bytes: the socket stays corked", packet)
		}
	}
}

// hangingFile is on a disk that responds only after resume is closed.
type hangingFile struct {
	file
	began, resume chan struct{}
}

func (f hangingFile) Borrow() (*os.File, error) {
	close(f.began)
	<-f.resume
	return nil, io.EOF
}

func (f hangingFile) Return() {}

func TestCloseDoesNotWaitForASendfileThatHangs(t *testing.T) {
	const size = 1 << 20
	f := hangingFile{openFile(t, size), make(chan struct{}), make(chan struct{})}
	defer close(f.resume)
	closed := make(chan struct{})
	accept := func(c network.Conn) network.Handler {
		c.Send([]network.Chunk{{Region: disk.Region{File: f, Len: size}}}, nil)
		return newHandler(func(c network.Conn, frame *network.Frame) {
			frame.Release()
			c.Close()
			close(closed)
		})
	}
	_, _, addr := server(t, tcpnet.Options{}, network.Protocol{Decode: raw, MaxFrame: 100}, accept)
	client := dial(t, addr)
	<-f.began
	if _, err := client.Write([]byte{0, 0, 0, 1, 'x'}); err != nil {
		t.Fatal(err)
	}
	<-closed
}
