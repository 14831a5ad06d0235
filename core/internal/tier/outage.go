package tier

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// outage is a run of failed reads or writes of a shard. The broker reports one that outlasts a
// request timeout; elections cause shorter ones.
type outage struct {
	failures    int
	first, last scheduler.Instant
	reported    bool
}

func (o *outage) fail(s *shard, err error) {
	o.last = s.m.now()
	if o.failures++; o.failures == 1 {
		o.first = o.last
	}
	if !o.reported && o.last.Sub(o.first) >= s.m.cfg.RequestTimeout {
		o.reported = true
		s.m.emit(event.RemoteMetadataFailing, fmt.Sprintf("%s: %v", s.partition(), err))
	}
}

func (o *outage) succeed(s *shard) {
	if o.reported {
		s.m.emit(event.RemoteMetadataRecovered, s.partition().String())
	}
	*o = outage{}
}

// expire ends an outage whose requests are not repeated, as after a change of leaders.
func (o *outage) expire(s *shard) {
	if o.failures > 0 && s.m.now().Sub(o.last) > 2*s.m.cfg.TaskInterval+s.m.cfg.RequestTimeout {
		o.succeed(s)
	}
}
