package tcpnet_test

import (
	"errors"
	"io"
	"runtime"
	"testing"
	"time"

	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/tcpnet"
)

// Answers of each kind: from memory in one piece and in several, and from a file by sendfile and by reading.
func TestPeerThatReadsLateGetsAll(t *testing.T) {
	const size = 16 << 20
	x := openFile(t, size)
	for name, answer := range map[string][]network.Chunk{
		"one buffer":  {{Bytes: numbered(7, size)}},
		"two buffers": {{Bytes: make([]byte, size/2)}, {Bytes: make([]byte, size/2)}},
		"sendfile":    regions(x, size, 256<<10),
		"one region":  regions(x, size, size),
		"file read":   regions(x, size, 16<<10),
	} {
		t.Run(name, func(t *testing.T) {
			o := tcpnet.Options{WriteTimeout: time.Millisecond, IdleTimeout: time.Hour}
			h := newHandler(release)
			_, n, addr := server(t, o, network.Protocol{Decode: raw, MaxFrame: 100}, func(c network.Conn) network.Handler {
				c.Send(answer, nil)
				return h
			})
			c := dial(t, addr)
			for n.Stuck() == 0 {
				runtime.Gosched()
			}
			if got, err := io.CopyN(io.Discard, c, size+4); err != nil {
				t.Errorf("%d bytes, then %v", got, err)
			}
			c.Close()
			<-h.closed
			if n.Stuck() != 0 {
				t.Errorf("%d bytes are still counted", n.Stuck())
			}
		})
	}
}

// regions is a file in pieces.
func regions(f file, size, piece int) (chunks []network.Chunk) {
	for pos := 0; pos < size; pos += piece {
		c := region(f, piece)[0]
		c.Region.Pos = int64(pos)
		chunks = append(chunks, c)
	}
	return chunks
}

func TestPeersThatReadNothingHoldABoundedMemory(t *testing.T) {
	const size = 16 << 20
	o := tcpnet.Options{WriteTimeout: time.Millisecond, IdleTimeout: time.Hour, MaxStuck: 3 * size}
	closed := make(chan error, 10)
	_, n, addr := server(t, o, network.Protocol{Decode: raw, MaxFrame: 100}, func(c network.Conn) network.Handler {
		c.Send([]network.Chunk{{Bytes: make([]byte, size)}}, nil)
		return handler{release, closed}
	})
	for range 5 {
		dial(t, addr)
	}
	for range 3 {
		if err := <-closed; !errors.Is(err, network.ErrTimeout) {
			t.Errorf("given up for %v", err)
		}
	}
	if held := n.Stuck(); held > o.MaxStuck {
		t.Errorf("%d bytes are held, %d may be", held, o.MaxStuck)
	}
}
