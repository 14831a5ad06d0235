package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (c *cluster) kill(n *node) {
	n.loop.Kill()
	n.disk.Kill()
	n.host.Crash(false)
}

// startAlone kills all nodes and starts only the first, which then has no quorum.
func (c *cluster) startAlone() {
	for _, n := range c.nodes {
		c.kill(n)
	}
	c.boot(c.nodes[0], func(error) {})
	c.until("it listens", func() bool { return len(c.nodes[0].broker.Addrs()) == 2 })
}

func (c *cluster) startOthers() {
	for _, n := range c.nodes[1:] {
		c.boot(n, func(error) {})
	}
}

// emptyRequest is the newest version of an API with default values.
func emptyRequest(a wire.API) kmsg.Request {
	req := kmsg.RequestForKey(a.Key)
	req.SetVersion(a.Max)
	switch req := req.(type) {
	case *kmsg.ProduceRequest:
		req.Acks = 1
	case *kmsg.ApiVersionsRequest:
		req.ClientSoftwareName, req.ClientSoftwareVersion = "test", "1"
	}
	return req
}

func TestStartingBrokerDefersEveryAPI(t *testing.T) {
	c := start(t, 3)
	c.startAlone()
	clients := map[string]*client{}
	for _, a := range wire.APIs {
		if a.Broker {
			clients[a.Name] = c.client()
			clients[a.Name].send(emptyRequest(a))
		}
	}
	c.wait(20 * time.Second)
	for name, x := range clients {
		if len(x.frames) > 0 || x.closed != nil {
			t.Errorf("%s ended on a broker without metadata: %v", name, x.closed)
		}
	}
	isNotice := func(e event.Event) bool { return strings.Contains(e.Note, "quorum has a leader") }
	if !slices.ContainsFunc(c.nodes[0].events, isNotice) {
		t.Errorf("the broker did not log why requests wait: %v", c.nodes[0].events)
	}
	c.startOthers()
	for name, x := range clients {
		c.until("a response to "+name, func() bool { return len(x.frames) == 1 })
	}
}

// The APIs that a starting controller serves are those of the quorum, of authentication, and of the
// active controller. The test lists the others, so that a new API has to be put on one side.
func TestStartingControllerDefersWhatReadsMetadata(t *testing.T) {
	c := start(t, 3)
	c.startAlone()
	var deferred []string
	for _, a := range wire.APIs {
		if a.Controller {
			x := c.controllerClient()
			x.send(emptyRequest(a))
			if c.wait(time.Second); len(x.frames) == 0 {
				deferred = append(deferred, a.Name)
			}
		}
	}
	want := []string{
		"DescribeAcls", "DescribeConfigs", "DescribeDelegationToken", "DescribeUserScramCredentials",
		"DescribeCluster",
	}
	if !slices.Equal(deferred, want) {
		t.Errorf("deferred %v, want %v", deferred, want)
	}
}

func TestDeferredRequestsAreServedInOrderFromLoadedState(t *testing.T) {
	c := start(t, 3, "default.replication.factor=3")
	c.client().topicOf("orders", 1, 3)
	c.startAlone()
	x, abandoned := c.client(), c.client()
	first, second := metadataOf("orders"), kmsg.NewPtrDescribeClusterRequest()
	x.send(first)
	x.send(second)
	abandoned.send(metadataOf("abandoned"))
	c.wait(5 * time.Second)
	abandoned.loop.After(0, abandoned.conn.Close)
	c.startOthers()
	metadata := x.next(first, 0).(*kmsg.MetadataResponse)
	x.code("metadata", metadata.Topics[0].ErrorCode, nil)
	described := x.next(second, 1).(*kmsg.DescribeClusterResponse)
	if len(metadata.Brokers) == 0 || len(described.Brokers) == 0 {
		t.Errorf("brokers %v and %v", metadata.Brokers, described.Brokers)
	}
	if c.wait(5 * time.Second); c.nodes[0].broker.Image().Topic("abandoned") != nil {
		t.Error("the request of a closed connection created a topic")
	}
}

func TestStartingControllerReportsFeaturesAsUnknown(t *testing.T) {
	c := start(t, 3, "metadata.log.max.record.bytes.between.snapshots=100")
	c.wait(time.Second) // the node restarts with an old snapshot, which has features
	c.startAlone()
	a, _ := wire.Lookup(int16(kmsg.ApiVersions))
	x := c.controllerClient()
	resp := ask[*kmsg.ApiVersionsResponse](x, emptyRequest(a))
	if resp.FinalizedFeaturesEpoch != -1 || len(resp.FinalizedFeatures) > 0 {
		t.Errorf("epoch %d with %v", resp.FinalizedFeaturesEpoch, resp.FinalizedFeatures)
	}
	c.startOthers()
	c.until("ready", c.nodes[0].broker.Ready)
	if resp := ask[*kmsg.ApiVersionsResponse](x, emptyRequest(a)); len(resp.FinalizedFeatures) == 0 {
		t.Error("no finalized features after the start")
	}
}

func TestStartingControllerDoesNotRejectAScramUser(t *testing.T) {
	c := start(t, 3, saslEverywhere...)
	admin := c.client()
	admin.logIn(auth.Plain, "alice", "w0nder")
	admin.addUser(1, "bob", "bu1lder")
	c.startAlone()
	x := c.controllerClient()
	handshake := kmsg.NewPtrSASLHandshakeRequest()
	handshake.Version, handshake.Mechanism = 1, auth.ScramSHA256
	x.code("handshake", ask[*kmsg.SASLHandshakeResponse](x, handshake).ErrorCode, nil)
	x.send(authenticateRequest("n,,n=bob,r=0123456789abcdef"))
	x.until("a response or the end", func() bool { return len(x.frames) > 0 || x.closed != nil })
	if len(x.frames) > 0 { // an unknown user is rejected only after its proof
		first := x.next(authenticateRequest(""), 1).(*kmsg.SASLAuthenticateResponse)
		x.code("first message", first.ErrorCode, nil)
		nonce, _, _ := strings.Cut(string(first.SASLAuthBytes), ",")
		x.send(authenticateRequest("c=biws," + nonce + ",p=" + strings.Repeat("A", 43) + "="))
		x.until("a response or the end", func() bool { return len(x.frames) > 0 || x.closed != nil })
	}
	if len(x.frames) > 0 {
		t.Error("a controller that does not know the users rejected a password")
	}
}

func TestStartingControllerDeniesNothingByACLs(t *testing.T) {
	c := start(t, 3, append(slices.Clone(saslEverywhere), authorized, "super.users=User:node",
		"allow.everyone.if.no.acl.found=true")...)
	c.startAlone()
	for _, a := range wire.APIs {
		if !a.Controller {
			continue
		}
		x, req := c.controllerClient(), emptyRequest(a)
		if a.Key == int16(kmsg.CreateTopics) {
			req = createRequest("orders", 1, 1)
		}
		x.logIn(auth.Plain, "alice", "w0nder")
		id := x.sent
		x.send(req)
		if c.wait(time.Second); len(x.frames) > 0 && isDenied(x.next(req, id)) {
			t.Errorf("%s was denied before the ACLs were known", a.Name)
		}
	}
}

func TestGroupListIsIncompleteWhileALogIsCreated(t *testing.T) {
	c := start(t, 1, twoDirs, "offsets.topic.num.partitions=2", "offsets.topic.replication.factor=1")
	x, slow := c.client(), c.nodes[0].more[0]
	slow.Freeze()
	find, list := kmsg.NewPtrFindCoordinatorRequest(), kmsg.NewPtrListGroupsRequest()
	find.CoordinatorKey = "g"
	ask[*kmsg.FindCoordinatorResponse](x, find)
	c.wait(time.Second)
	x.code("list", ask[*kmsg.ListGroupsResponse](x, list).ErrorCode, kerr.CoordinatorLoadInProgress)
	slow.Thaw()
	c.wait(time.Second)
	x.code("list", ask[*kmsg.ListGroupsResponse](x, list).ErrorCode, nil)
}
