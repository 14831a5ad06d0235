package lockstep

import (
	"net/url"
	"time"
)

// Clients is the host of all clients, for Cut and Isolate.
const Clients = "clients"

// Fault is any fault of the control API.
type Fault struct {
	Label  string   `json:"label,omitempty"`  // for Heal and Hits; default: a generated one
	Kind   string   `json:"kind"`             // as "lockstep faults" lists them
	Target string   `json:"target,omitempty"` // a node, or Clients
	Peer   string   `json:"peer,omitempty"`   // the other side of a network partition
	Size   int64    `json:"size,omitempty"`
	For    Duration `json:"for,omitempty"` // 0: until Heal

	Requests
	Error   string   `json:"error,omitempty"`   // of fail-request: a name or a code
	Applied bool     `json:"applied,omitempty"` // the broker applies a failed request
	Delay   Duration `json:"delay,omitempty"`   // of delay-request and throttle-request
}

// Requests selects the next requests of an API.
type Requests struct {
	API    string `json:"api,omitempty"`    // such as "Produce"
	Client string `json:"client,omitempty"` // a client id; a final * matches any rest; empty: all
	Topic  string `json:"topic,omitempty"`  // that the request names; empty: any
	Count  int    `json:"count,omitempty"`  // 0: one, or all for CountRequests; -1: all until Heal
}

// Strike injects a fault, and returns it with its label and the name of its target.
func (c *Cluster) Strike(f Fault) (injected Fault) {
	c.t.Helper()
	c.must(c.Do("POST", "/faults", f, &injected))
	return injected
}

// Kill kills a broker's process, and returns the broker's name. Its written data survives, and
// Heal restarts it.
func (c *Cluster) Kill(node string) string {
	c.t.Helper()
	return c.Strike(Fault{Kind: "kill", Target: node}).Target
}

// LosePower is Kill of the whole machine: data that was not fsynced is lost.
func (c *Cluster) LosePower(node string) string {
	c.t.Helper()
	return c.Strike(Fault{Kind: "power-loss", Target: node, Size: 1}).Target
}

// Freeze pauses a broker's process until Heal, and returns the broker's name.
func (c *Cluster) Freeze(node string) string {
	c.t.Helper()
	return c.Strike(Fault{Kind: "pause", Target: node}).Target
}

// Cut drops all messages between two hosts until Heal.
func (c *Cluster) Cut(a, b string) {
	c.t.Helper()
	c.Strike(Fault{Kind: "partition", Target: a, Peer: b})
}

// Isolate partitions a host from all others until Heal.
func (c *Cluster) Isolate(host string) {
	c.t.Helper()
	c.Strike(Fault{Kind: "isolate", Target: host})
}

// StallClient holds the requests and responses of a client id until Heal.
func (c *Cluster) StallClient(id string) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: "stall-client", Requests: Requests{Client: id}}).Label
}

// CutClient closes the connections of a client id, and each new one, until Heal.
func (c *Cluster) CutClient(id string) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: "cut-client", Requests: Requests{Client: id}}).Label
}

// ZombieClient is StallClient, but at Heal even the requests of closed connections arrive.
func (c *Cluster) ZombieClient(id string) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: "zombie-client", Requests: Requests{Client: id}}).Label
}

// FailRequests responds to requests with an error, such as "NOT_ENOUGH_REPLICAS".
func (c *Cluster) FailRequests(r Requests, errorName string) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: "fail-request", Requests: r, Error: errorName}).Label
}

// DelayRequests makes requests reach the broker late.
func (c *Cluster) DelayRequests(r Requests, by time.Duration) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: "delay-request", Requests: r, Delay: Duration(by)}).Label
}

// LoseResponses lets the broker apply requests, and closes the connection in place of the response.
func (c *Cluster) LoseResponses(r Requests) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: "lose-response", Requests: r}).Label
}

// CountRequests only counts requests, for Hits and WaitForHits.
func (c *Cluster) CountRequests(r Requests) (label string) {
	c.t.Helper()
	return c.Strike(Fault{Kind: "count-requests", Requests: r}).Label
}

// Hits returns how many requests a fault has hit, also after its end.
func (c *Cluster) Hits(label string) int {
	c.t.Helper()
	var result struct{ Hits int }
	c.must(c.Do("GET", "/hits?of="+url.QueryEscape(label), nil, &result))
	return result.Hits
}

// Heal ends the faults of a host, a client id or a label, or all faults if of is empty. If no fault
// remains, it waits until every broker is ready and every ISR is full.
func (c *Cluster) Heal(of string) {
	c.t.Helper()
	c.must(c.Do("DELETE", "/faults?of="+url.QueryEscape(of), nil, nil))
	if len(c.State().Faults) == 0 {
		c.Wait(Condition{For: "well"})
	}
}

// Restart kills a broker and restarts it at once, at the same address.
func (c *Cluster) Restart(node string) {
	c.t.Helper()
	c.must(c.Do("POST", "/restart", map[string]string{"node": node}, nil))
}

// MoveLeader moves the leadership of a partition, such as "orders/0", to another broker.
func (c *Cluster) MoveLeader(partition string) {
	c.t.Helper()
	c.must(c.Do("POST", "/move-leader", map[string]string{"partition": partition}, nil))
}
