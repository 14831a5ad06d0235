package client

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/outage"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// SentryNode is the sentry's node in the virtual world.
const SentryNode = ProberNode - 1

// sentryPatience is how long a lane waits before the sentry looks for other leaders.
const sentryPatience = 100 * time.Millisecond

// sentry repeats every operation at every leader and coordinator, each in a lane of its own. It has
// no backoff, asks all brokers for metadata, and believes the newest leader epoch. So the time that
// a lane waits is the cluster's.
type sentry struct {
	*Client
	o                             *schedule.SentryOptions
	data, offsets, txnLog, shares *topic

	lanes    []*lane
	waits    []outage.Wait // in the order in which they began
	round    int
	isActive bool

	polled    []int32 // the brokers whose Metadata response is due
	pollTimer scheduler.Timer
}

func newSentry(a *Clients) *sentry {
	o := &a.schedule.Options
	s := &sentry{
		Client: a.NewPlain(schedule.Sentry, SentryNode), o: &o.Sentry,
		data: newTopic(o.Sentry.Topic), offsets: newTopic(o.Offsets),
		txnLog: newTopic(o.Transactions.Log), shares: newTopic(o.Shares.Log),
	}
	s.Timeout, s.topics = s.o.Timeout, []*topic{s.data, s.offsets, s.txnLog, s.shares}
	s.addLanes()
	return s
}

// SentryWaits returns how long each operation of the sentry has waited; nil without a sentry.
func (a *Clients) SentryWaits() []outage.Wait {
	if a.sentry == nil {
		return nil
	}
	return a.sentry.waits
}

func (s *sentry) start() {
	s.isActive = true
	s.pollTimer = s.Loop.AfterFunc(sentryPatience, s.poll)
	s.Loop.After(0, s.beginRound)
}

// beginRound starts the operation of each lane that has finished its last one.
func (s *sentry) beginRound() {
	if !s.isActive {
		return
	}
	for _, l := range s.lanes {
		if l.wait() == nil {
			l.begin()
		}
	}
	s.round++
	s.pollTimer.Reset(sentryPatience)
	s.Loop.After(s.o.Interval, s.beginRound)
}

// retryPause grows with a wait, so that a long outage costs few requests. It adds at most 2 % or 50
// ms to the measurement.
func retryPause(waited time.Duration) time.Duration { return max(waited/50, 50*time.Millisecond) }

// poll asks all brokers for metadata, for as long as a lane waits.
func (s *sentry) poll() {
	youngest := scheduler.Instant(0)
	for _, l := range s.lanes {
		if w := l.wait(); w != nil {
			youngest = max(youngest, w.From)
		}
	}
	if youngest == 0 {
		return
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 12
	for _, t := range s.topics {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &t.name})
	}
	for _, broker := range s.brokers {
		if !slices.Contains(s.polled, broker) {
			s.askMetadataOf(broker, req)
		}
	}
	s.pollTimer.Reset(retryPause(s.Loop.Now().Sub(youngest)))
}

func (s *sentry) askMetadataOf(broker int32, req kmsg.Request) {
	s.polled = append(s.polled, broker)
	s.sendAtOnce(s.link(broker), req, func(resp kmsg.Response, err error) {
		s.polled = slices.DeleteFunc(s.polled, func(id int32) bool { return id == broker })
		if err != nil {
			return
		}
		topics := resp.(*kmsg.MetadataResponse).Topics
		for i := range topics {
			s.learn(&topics[i])
		}
		for _, l := range s.lanes {
			l.followLeader()
		}
	})
}

// sendAtOnce sends on an idle link, without the backoff of ordinary clients.
func (s *sentry) sendAtOnce(l *Link, req kmsg.Request, done AskerFunc) {
	if l.conn == nil {
		l.hangUp()
	}
	s.SendOn(l, req, s.Timeout, done, false)
}

// home returns the partition of an internal topic that has a key.
func (t *topic) home(key string) *partition {
	return t.partitions[coordinator.PartitionFor(key, len(t.partitions))]
}

// unsettled names an operation that has not succeeded yet. s may be nil.
func (s *sentry) unsettled() string {
	if s == nil {
		return ""
	}
	for _, l := range s.lanes {
		if w := l.wait(); w != nil {
			return "the sentry's " + l.name + " has not succeeded: " + w.LastError
		}
	}
	return ""
}
