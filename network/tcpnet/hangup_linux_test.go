package tcpnet_test

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/tcpnet"
)

type hangUpHandler struct {
	handler
	hungUp chan struct{}
}

func (h hangUpHandler) HungUp(network.Conn) { close(h.hungUp) }

func TestCloseIsReportedWhileARequestWaitsForMemory(t *testing.T) {
	b := budget.New(budget.Minimum, 0)
	b.Client.Received.Add(b.Total)
	h := hangUpHandler{newHandler(release), make(chan struct{})}
	o, p := tcpnet.Options{Budget: b}, network.Protocol{Decode: raw, MaxFrame: mib}
	_, _, addr := server(t, o, p, func(network.Conn) network.Handler { return h })
	c := dial(t, addr)
	if _, err := c.Write(order{size: 100}.frame()); err != nil {
		t.Fatal(err)
	}
	c.Close()
	select {
	case <-h.hungUp:
	case err := <-h.closed:
		t.Fatalf("closed without HungUp: %v", err)
	case <-time.After(time.Minute):
		t.Fatal("timed out")
	}
}
