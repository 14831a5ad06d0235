package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Bounds of the request bytes that wait for an answer.
const (
	maxBytesInFlight = 64 << 20             // of all connections; beyond, those that hold a part of it are not read
	maxBytesPerConn  = maxBytesInFlight / 4 // one connection cannot take what all others need
	smallShare       = 64 << 10             // a connection that holds no more than that is always read
)

// inFlightLimits returns these bounds. A run that lowers the first keeps their order.
func (s *Server) inFlightLimits() (ofAll, ofConn, small int) {
	ofAll = s.Env.Buggify.Threshold("api/bytes-in-flight", maxBytesInFlight)
	return ofAll, min(maxBytesPerConn, ofAll/4), min(smallShare, ofAll/16)
}

// admit counts a request's bytes, and stalls its connection when that holds too many. So a
// connection that waits with large requests, perhaps for a follower that hangs, delays only itself.
// Connections with small requests go on, and one that sends a first large request has it taken.
// Fetch requests do not stall their connection: the requests in flight may wait for followers to
// fetch.
func (s *Server) admit(k *call) {
	c := k.conn
	s.bytesInFlight += k.bytes
	c.bytesInFlight += k.bytes
	ofAll, ofConn, small := s.inFlightLimits()
	tooMany := c.bytesInFlight > ofConn || s.bytesInFlight > ofAll && c.bytesInFlight > small
	if (tooMany || s.Env.Buggify.Fires(buggify.StallEarly)) && !c.stalled && k.req.Key != int16(kmsg.Fetch) {
		c.stalled = true
		s.stalled = append(s.stalled, c)
		c.updateReading()
	}
}

// discharge takes back what admit counted. A connection is read again when it holds little, or when all together do.
func (s *Server) discharge(k *call) {
	c := k.conn
	s.bytesInFlight -= k.bytes
	c.bytesInFlight -= k.bytes
	invariant.Check(c.bytesInFlight >= 0 && s.bytesInFlight >= c.bytesInFlight, "a request was counted less often than its answer")
	ofAll, ofConn, small := s.inFlightLimits()
	if c.stalled && c.bytesInFlight <= small {
		s.resume(c)
	}
	if len(s.stalled) == 0 || s.bytesInFlight > ofAll/2 {
		return
	}
	for _, c := range slices.Clone(s.stalled) {
		if c.bytesInFlight <= ofConn/2 {
			s.resume(c)
		}
	}
}

// resume has a stalled connection read again.
func (s *Server) resume(c *conn) {
	s.stalled = slices.DeleteFunc(s.stalled, func(other *conn) bool { return other == c })
	c.stalled = false
	c.updateReading()
}
