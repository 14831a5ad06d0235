package client

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/outage"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lane repeats one operation of the sentry. It has one request under way, on its own connections.
type lane struct {
	*sentry
	operation outage.Operation
	name      string
	attempt   func() // sends the operation's first request; the last response calls succeed
	// resumes says that a retriable error repeats only the request, and not the whole operation.
	resumes bool

	waiting int // the index of its wait, or -1 between two operations
	links   map[int32]*Link
	step    *laneStep // the request under way, or the one that has failed; nil between two operations
}

// laneStep is one attempt at a request.
type laneStep struct {
	to     *partition // its leader gets the request
	broker int32
	req    kmsg.Request
	// read returns the error code of the response. It keeps nothing of the response's bytes.
	read func(kmsg.Response) int16
	then func()
}

func (s *sentry) addLane(op outage.Operation, subject string) *lane {
	l := &lane{
		sentry: s, operation: op, name: fmt.Sprintf("%s of %s", op, subject), waiting: -1,
		links: map[int32]*Link{},
	}
	s.lanes = append(s.lanes, l)
	return l
}

// wait returns the lane's current wait, or nil. It is valid until another lane begins.
func (l *lane) wait() *outage.Wait {
	if l.waiting < 0 {
		return nil
	}
	return &l.waits[l.waiting]
}

func (l *lane) begin() {
	l.waiting = len(l.waits)
	l.waits = append(l.waits, outage.Wait{Operation: l.operation, Lane: l.name, From: l.Loop.Now()})
	l.attempt()
}

func (l *lane) succeed() {
	l.wait().To = l.Loop.Now()
	l.waiting, l.step = -1, nil
}

// request sends a request to the leader of a partition, and calls done if that succeeds.
func request[R kmsg.Response](
	l *lane, to *partition, req kmsg.Request, read func(R) int16, done func(),
) {
	readAny := func(resp kmsg.Response) int16 { return read(resp.(R)) }
	l.send(laneStep{to: to, req: req, read: readAny, then: done})
}

func (l *lane) send(s laneStep) {
	w := l.wait()
	if s.broker, l.step, w.Partition = s.to.Leader, &s, s.to.ID; s.broker < 0 {
		w.LastError = s.to.ID.String() + " has no leader"
		return // until followLeader
	}
	if !slices.Contains(w.Brokers, s.broker) {
		w.Brokers = append(w.Brokers, s.broker)
	}
	if l.links[s.broker] == nil {
		l.links[s.broker] = &Link{Client: l.Client, Broker: s.broker}
	}
	l.sendAtOnce(l.links[s.broker], s.req, func(resp kmsg.Response, err error) {
		if l.step != &s {
			return
		}
		if err == nil {
			err = kerr.ErrorForCode(s.read(resp))
		}
		if err != nil {
			l.onFailure(&s, err)
			return
		}
		s.then()
	})
}

func (l *lane) onFailure(s *laneStep, err error) {
	w, reason := l.wait(), err.Error()
	if e, isKafkas := err.(*kerr.Error); isKafkas {
		reason = e.Message
	}
	text := fmt.Sprintf("%s to broker %d: %s", kmsg.NameForKey(s.req.Key()), s.broker, reason)
	if text != w.LastError {
		w.LastError = text
		l.all.Note(SentryNode, "sentry-fails", l.name+": "+text)
	}
	pause := retryPause(l.Loop.Now().Sub(w.From))
	if err == ErrTimedOut {
		pause = 0
	}
	l.Loop.After(pause, func() {
		if l.step == s {
			l.retry(isSilence(err) || kerr.IsRetriable(err))
		}
	})
}

func (l *lane) retry(isRetriable bool) {
	if l.resumes && isRetriable {
		l.send(*l.step)
		return
	}
	l.attempt()
}

// followLeader gives up a request whose partition has another leader by now.
func (l *lane) followLeader() {
	s := l.step
	if s == nil || s.to.Leader == s.broker {
		return
	}
	if link := l.links[s.broker]; link != nil {
		link.hangUp()
	}
	l.retry(true)
}
