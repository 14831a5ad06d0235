package kafkatest

import (
	"time"

	"github.com/lockstep/lockstep/serve"
)

// StallClient holds the requests and responses of a client id, also on its new connections, until
// Heal. Requests on connections that the client has closed by then are lost. A final * in the id
// matches any rest. It returns the fault's label, for Heal, Hits and WaitForHits.
func (c *Cluster) StallClient(id string) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: serve.StallClient, Client: id}).Label
}

// CutClient closes the connections of a client id, and each new one, until Heal.
func (c *Cluster) CutClient(id string) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: serve.CutClient, Client: id}).Label
}

// ZombieClient is StallClient, but at Heal all held requests reach the brokers, even if the client
// has given up on them.
func (c *Cluster) ZombieClient(id string) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: serve.ZombieClient, Client: id}).Label
}

// Requests selects the next requests of an API.
type Requests struct {
	API    string // such as "Produce"
	Client string // a client id, where a final * matches any rest; empty: all
	Topic  string // that the request names; empty: any
	Count  int    // 0: one, or all for CountRequests; -1: all until Heal
}

func (c *Cluster) strikeRequests(r Requests, f Fault) string {
	c.t.Helper()
	f.API, f.Client, f.Topic, f.Count = r.API, r.Client, r.Topic, r.Count
	return c.Strike(f).Label
}

// FailRequests responds with an error, such as "NOT_ENOUGH_REPLICAS". The broker does not apply
// the requests, except a Produce with REQUEST_TIMED_OUT or NOT_ENOUGH_REPLICAS_AFTER_APPEND. For
// others use Strike with Fault.Applied. With a Topic, the request's other topics succeed.
func (c *Cluster) FailRequests(r Requests, errorName string) (label string) {
	c.t.Helper()
	return c.strikeRequests(r, Fault{Kind: serve.FailRequest, Error: errorName})
}

// DelayRequests has requests reach the broker late, even if the client has given up on them. Later
// requests on the same connection wait, too.
func (c *Cluster) DelayRequests(r Requests, by time.Duration) (label string) {
	c.t.Helper()
	return c.strikeRequests(r, Fault{Kind: serve.DelayRequest, Delay: Duration(by)})
}

// LoseResponses has the broker apply requests, and closes the connection in place of the response.
func (c *Cluster) LoseResponses(r Requests) (label string) {
	c.t.Helper()
	return c.strikeRequests(r, Fault{Kind: serve.LoseResponse})
}

// CountRequests only counts requests, for Hits and WaitForHits.
func (c *Cluster) CountRequests(r Requests) (label string) {
	c.t.Helper()
	return c.strikeRequests(r, Fault{Kind: serve.CountRequests})
}

// Hits returns how many requests a fault of a client or of requests has hit, also after its end.
func (c *Cluster) Hits(label string) int {
	c.t.Helper()
	hits, err := c.server.Hits(label)
	c.must(err)
	return hits
}

// WaitForHits waits until such a fault has hit n requests.
func (c *Cluster) WaitForHits(label string, n int) {
	c.t.Helper()
	c.Wait(Condition{For: "hits", Fault: label, Count: n})
}
