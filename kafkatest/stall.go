package kafkatest

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"time"
)

// The clock of a bubble of testing/synctest advances only while all its goroutines are durably
// blocked. One that waits for a mutex or a socket stops the clock, and with it the cluster, so the
// test would hang until go test's timeout.

const (
	stallPoll = time.Second
	// stallLimit is the real time for which a bubble's clock may stall.
	stallLimit = time.Minute
	// franzLimit is that time if a goroutine waits for a mutex of franz-go, which no goroutine
	// outside of the bubble will unlock.
	franzLimit = 5 * time.Second

	clockStopped = "the clock of testing/synctest has not advanced for %s"
)

// stallDetector watches a bubble from outside.
type stallDetector struct {
	bubble atomic.Value // string: as in a stack trace, "synctest bubble 1"
	ticks  atomic.Int64 // grows with the bubble's clock

	seenTicks int64
	still     int    // polls in a row that saw seenTicks
	blocked   string // the stack that stopped the clock at the last poll
	polls     int    // in a row that saw seenTicks and blocked
}

var bubblePattern = regexp.MustCompile(`synctest bubble \d+`)

// currentBubble names the caller's bubble; it is empty outside of one.
func currentBubble() string {
	stack := make([]byte, 256)
	header, _, _ := strings.Cut(string(stack[:runtime.Stack(stack, false)]), "\n")
	return bubblePattern.FindString(header)
}

// poll is called once in each stallPoll. It returns an error when the bubble has stalled.
func (d *stallDetector) poll() error {
	ticks, blocked := d.ticks.Load(), ""
	if bubble, _ := d.bubble.Load().(string); ticks == d.seenTicks && bubble != "" {
		blocked = blockedGoroutine(allStacks(), bubble)
	}
	if d.still++; ticks != d.seenTicks {
		d.still = 0
	}
	if d.polls++; ticks != d.seenTicks || blocked != d.blocked {
		d.seenTicks, d.blocked, d.polls = ticks, blocked, 0
	}
	stalled := time.Duration(d.polls) * stallPoll
	switch {
	case isFranzMutex(blocked) && stalled >= franzLimit:
		return fmt.Errorf(clockStopped+": franz-go waits for a mutex; run go test -tags synctests\n\n%s",
			stalled, blocked)
	case blocked != "" && stalled >= stallLimit:
		return fmt.Errorf(clockStopped+": a goroutine waits for a mutex or for real I/O; clients must "+
			"connect through Cluster.Dial\n\n%s", stalled, blocked)
	}
	return nil
}

// stillFor is how long the bubble's clock has stood still.
func (d *stallDetector) stillFor() time.Duration { return time.Duration(d.still) * stallPoll }

func isFranzMutex(stack string) bool {
	header, _, _ := strings.Cut(stack, "\n")
	return strings.Contains(header, "Mutex") && strings.Contains(stack, "/twmb/franz-go/pkg/kgo.")
}

var minutesPattern = regexp.MustCompile(`, \d+ minutes`)

// blockedGoroutine returns the stack of a bubble's goroutine that is blocked, but not durably. It
// is empty if there is none, or if another goroutine of the bubble can run.
func blockedGoroutine(stacks, bubble string) (found string) {
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		header, _, _ := strings.Cut(stack, "\n")
		switch {
		case bubblePattern.FindString(header) != bubble || strings.Contains(header, "(durable)"):
		case strings.Contains(header, "[run"): // running or runnable
			return ""
		case found == "" || isFranzMutex(stack) && !isFranzMutex(found):
			found = minutesPattern.ReplaceAllString(stack, "")
		}
	}
	return found
}

func allStacks() string {
	for size := 1 << 20; ; size *= 4 {
		stacks := make([]byte, size)
		if n := runtime.Stack(stacks, true); n < size {
			return string(stacks[:n])
		}
	}
}

// watchBubble ends the process with the cause if the bubble of Start's caller stalls, as go test
// does at its timeout. Nothing can end a goroutine that waits for a mutex.
func (c *Cluster) watchBubble(bubble string, hasClock bool) {
	d, name := new(stallDetector), c.t.Name()
	d.bubble.Store(bubble)
	var isOver atomic.Bool
	c.t.Cleanup(func() { isOver.Store(true) })
	if hasClock { // otherwise a ticker would hide a deadlock from synctest
		go d.tickUntil(c.server.Done())
	}
	var poll func()
	poll = func() {
		if isOver.Load() {
			return
		}
		if err := d.poll(); err != nil {
			panic(fmt.Sprintf("kafkatest: %s: %v", name, err))
		}
		time.AfterFunc(stallPoll, poll)
	}
	// Goroutines and timers inherit their creator's bubble. A cleanup runs outside of any.
	runtime.AddCleanup(new([32]byte), func(poll func()) { time.AfterFunc(stallPoll, poll) }, poll)
	runtime.GC()
}

func (d *stallDetector) tickUntil(done <-chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			d.ticks.Add(1)
		case <-done:
			return
		}
	}
}
