package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// budgetedHost records what the server reports to a network with a memory budget.
type budgetedHost struct {
	*simnet.Host
	node *node
}

type budgetedConn struct {
	network.Conn
	first func(head []byte) network.Class // Protocol.Classify
	class network.Class
	isSet bool
	held  int
}

func (c *budgetedConn) SetClass(class network.Class) { c.class, c.isSet = class, true }
func (c *budgetedConn) HoldResponse(n int)           { c.held += n }

func (h budgetedHost) Listen(
	addr network.Addr, p network.Protocol, accept func(network.Conn) network.Handler,
) (network.Listener, error) {
	return h.Host.Listen(addr, p, func(c network.Conn) network.Handler {
		b := &budgetedConn{Conn: c, first: p.Classify}
		h.node.accepted = append(h.node.accepted, b)
		return accept(b)
	})
}

func (c *cluster) networkOf(n *node) network.Network {
	if c.hasBudget {
		return budgetedHost{n.host, n}
	}
	if c.validatesStores {
		return validatingHost{n.host, n}
	}
	return n.host
}

func startWithBudget(t *testing.T, size int, more ...string) *cluster {
	c := start(t, size, more...)
	c.hasBudget = true
	if err := c.restart(1); err != nil {
		t.Fatal(err)
	}
	return c
}

// budgetedClient connects to node 1, and returns the node's side of the connection too.
func (c *cluster) budgetedClient() (*client, *budgetedConn) {
	n, x := c.nodes[0], c.client()
	c.wait(10 * time.Millisecond)
	return x, n.accepted[len(n.accepted)-1]
}

func apiVersionsFrom(clientID string) []byte {
	return wire.AppendRequest(nil, &kmsg.ApiVersionsRequest{}, 1, clientID)
}

func TestOnlyAnAuthorizedNodeGetsTheMemoryOfNodes(t *testing.T) {
	settings := append([]string{authorized, "super.users=User:node"}, saslEverywhere...)
	c := startWithBudget(t, 1, settings...)
	for _, want := range []struct {
		clientID, user, password string
		class                    network.Class
	}{
		{"node-2", "node", "n0de", network.Node},
		{"node-app", "node", "n0de", network.Client},
		{"node-2", "alice", "w0nder", network.Client},
	} {
		x, side := c.budgetedClient()
		frame := apiVersionsFrom(want.clientID)
		x.sendBytes(frame)
		c.until("ApiVersions is answered", func() bool { return len(x.frames) == 1 })
		x.frames = nil
		if side.isSet || side.first(frame) != network.Unauthenticated {
			t.Errorf("%+v: %+v before authentication", want, side)
		}
		x.logIn(auth.Plain, want.user, want.password)
		if !side.isSet || side.class != want.class {
			t.Errorf("%+v: %+v after authentication", want, side)
		}
	}
}

func TestFollowersAndVotersGetTheMemoryOfNodesFromTheirFirstRequest(t *testing.T) {
	c := startWithBudget(t, 3)
	c.client().assigned("t", 1, 2, 3)
	c.wait(5 * time.Second)
	nodes := 0
	for _, side := range c.nodes[0].accepted {
		isNode := strings.HasPrefix(string(side.Remote()), "n")
		if side.isSet && (side.class == network.Node) != isNode {
			t.Errorf("%s has class %d", side.Remote(), side.class)
		}
		if side.class == network.Node && side.first(apiVersionsFrom("node-2")) == network.Node {
			nodes++
		}
	}
	if nodes < 2 {
		t.Errorf("%d connections are of nodes", nodes)
	}
}

func TestResponsesBehindALongPollAreCounted(t *testing.T) {
	c := startWithBudget(t, 1)
	x, side := c.budgetedClient()
	poll := fetchRequest(13, "t", x.topic("t", 100), 0, 0)
	poll.MaxWaitMillis = 10_000
	x.send(poll)
	x.send(&kmsg.MetadataRequest{Version: 9})
	c.wait(5 * time.Second)
	held := side.held
	c.until("both are answered", func() bool { return len(x.frames) == 2 })
	if held < len(x.frames[1]) || side.held != 0 {
		t.Errorf("a response of %d bytes counted %d, then %d", len(x.frames[1]), held, side.held)
	}
}
