package serve

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// pipeDoor is a door without sockets, for a broker that never restarts.
type pipeDoor struct{ net.Listener }

type pipeListener struct {
	net.Listener
	dialled chan net.Conn
}

func (d pipeDoor) Addr() string                { return "pipe:1" }
func (d pipeDoor) Open() (net.Listener, error) { return d.Listener, nil }
func (d pipeDoor) Close()                      {}

func (l pipeListener) Close() error { close(l.dialled); return nil }

func (l pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l.dialled; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

// recordCrowd has clients connect, send and close at the same instants.
func recordCrowd(t *testing.T) (recording string) {
	synctest.Test(t, func(t *testing.T) {
		l := pipeListener{dialled: make(chan net.Conn)}
		s := must[*Server](t)(Start(Options{
			Schedule: Plain(1, 1), Doors: []Door{pipeDoor{l}}, Speed: Wall, InBubble: true,
		}))
		defer s.Stop()
		var clients sync.WaitGroup
		for i := range 6 {
			formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID(fmt.Sprint("c", i)))
			clients.Go(func() {
				conn, theirs := net.Pipe()
				defer conn.Close()
				l.dialled <- theirs
				for j := range 20 {
					var size int32
					_, _ = conn.Write(formatter.AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 1))
					_ = binary.Read(conn, binary.BigEndian, &size)
					if _, err := io.CopyN(io.Discard, conn, int64(size)); err != nil || size == 0 {
						t.Errorf("a response of %d bytes: %v", size, err)
					}
					if j%2 == 1 {
						time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
					}
				}
			})
		}
		clients.Wait()
		r, err := s.Recording()
		if err != nil {
			t.Fatal(err)
		}
		recording = r.String()
	})
	return recording
}

func TestArrivalsOfOneInstantDoNotDependOnGoroutineOrder(t *testing.T) {
	first := recordCrowd(t)
	for range 20 {
		if again := recordCrowd(t); again != first {
			t.Fatalf("one run recorded\n%s\nand another one\n%s", first, again)
		}
	}
}
