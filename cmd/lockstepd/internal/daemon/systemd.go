package daemon

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	sd "github.com/coreos/go-systemd/v22/daemon"
)

const (
	// tellEvery is how often systemd is told how the nodes are, at least; while they start it is startsEvery.
	tellEvery   = time.Second
	startsEvery = 50 * time.Millisecond
	// lonelyAfter is how long a node that listens may wait for the rest of its cluster before systemd takes it for started: else the first
	// node's start would wait for the second one's, which is not begun yet.
	lonelyAfter = 3 * time.Second
)

// supervisor tells systemd how the nodes are (sd_notify). Without systemd it does nothing.
type supervisor struct {
	nodes  []*node
	status string
	ready  bool
	lonely time.Time // since when all nodes listen, and wait for others
	seen   []seen    // by node
	stop   chan struct{}
}

// seen is what a node's loop has said.
type seen struct{ turned, listens atomic.Bool }

func superviseBySystemd(nodes []*node) *supervisor {
	s := &supervisor{nodes: nodes, seen: make([]seen, len(nodes)), stop: make(chan struct{})}
	if is, _ := sd.SdNotify(false, "STATUS=starting"); is {
		go s.run()
	}
	return s
}

// close says that the process is about to end, and that it ends by itself.
func (s *supervisor) close() {
	close(s.stop)
	_, _ = sd.SdNotify(false, "STOPPING=1\nSTATUS=shutting down")
}

func (s *supervisor) run() {
	every := tellEvery
	watchdog, _ := sd.SdWatchdogEnabled(false)
	if watchdog > 0 {
		every = min(every, watchdog/3)
	}
	tick := time.NewTicker(startsEvery)
	defer tick.Stop()
	for {
		for i, n := range s.nodes {
			n.loop.Post(func() {
				s.seen[i].turned.Store(true)
				s.seen[i].listens.Store(len(n.broker.Addrs()) == len(n.cfg.Listeners))
			})
		}
		select {
		case <-tick.C:
			if s.tell(watchdog > 0); s.ready {
				tick.Reset(every)
			}
		case <-s.stop:
			return
		}
	}
}

// tell sends what is new. systemd restarts a process that does not say for long that all of its loops turn.
func (s *supervisor) tell(watchdog bool) {
	var news []string
	turned := true
	for i := range s.seen {
		turned = turned && s.seen[i].turned.Load()
	}
	if turned && watchdog {
		news = append(news, sd.SdNotifyWatchdog)
	}
	if turned {
		for i := range s.seen {
			s.seen[i].turned.Store(false)
		}
	}
	status, isUp := s.look()
	if status != s.status {
		s.status = status
		news = append(news, "STATUS="+status)
	}
	if isUp && !s.ready {
		s.ready = true
		news = append(news, sd.SdNotifyReady)
	}
	if len(news) > 0 {
		_, _ = sd.SdNotify(false, strings.Join(news, "\n"))
	}
}

// look gives the state for people, and whether the start is over.
func (s *supervisor) look() (status string, isUp bool) {
	waits := 0
	for i, n := range s.nodes {
		switch {
		case n.monitor.started.Load():
		case !s.seen[i].listens.Load():
			s.lonely = time.Time{}
			return fmt.Sprintf("starting: %d %% of the logs are open", n.monitor.opened.Load()), false
		default:
			waits++
		}
	}
	if waits == 0 {
		return "ready", true
	}
	if s.lonely.IsZero() {
		s.lonely = time.Now()
	}
	return "waiting for the other nodes of the cluster", time.Since(s.lonely) > lonelyAfter
}
