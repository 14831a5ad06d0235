package serve

import (
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rewrite is a change that waits for the broker's response to a request. The change happens outside
// the simulation, so a recording has the broker's own response.
type rewrite struct {
	header errorreply.Header
	change func(kmsg.Response) // nil drops the response
}

// rewrite has the broker's response changed before the client gets it.
func (r *request) rewrite(change func(kmsg.Response)) {
	r.conn.rewrites = append(r.conn.rewrites, rewrite{r.Header, change})
}

// rewritten returns the frame that the client gets for a broker's response, or nil for none.
func (c *conn) rewritten(frame []byte) []byte {
	if len(c.rewrites) == 0 || !c.rewrites[0].header.IsAnsweredBy(frame) {
		return frame
	}
	next := c.rewrites[0]
	if c.rewrites = c.rewrites[1:]; next.change == nil {
		return nil
	}
	resp := next.header.ReadResponse(frame)
	if resp == nil {
		return frame
	}
	next.change(resp)
	return next.header.Frame(resp)
}
