// Package audit words administrative requests for the log: one line for each changed resource, with
// the principal and the outcome.
//
// The node that makes a change logs it. The node that responds to the client logs a failure,
// because a broker retries what it has forwarded. Every node that cannot tell the outcome logs it as
// unknown. No line has a byte field of a request, an error message, or the value of a config that
// is sensitive or unknown.
package audit

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// failuresPerSecond limits the lines of requests that changed nothing, which any client can send.
const failuresPerSecond = 10

// Log is safe for concurrent use.
type Log struct {
	mu       sync.Mutex
	second   int64
	failures int // in that second
	omitted  int // after the last line of a failure
}

// Lines returns what this node logs of a request.
func (l *Log) Lines(c env.Change, now time.Time) (lines []string) {
	who := words("this node")
	if c.Principal != "" {
		who = words("%s at %s", principal(c.Principal), word(c.Host))
	}
	var head string
	describe(&c, func(it item) {
		if !isLoggedHere(&c, it) {
			return
		}
		// An unprivileged client has changed nothing, unless the controller has newer ACLs.
		isLimited := it.kind == failed || it.kind == unknown && c.IsUnprivileged
		outcome := it.outcome.String()
		if isLimited {
			omitted, isDue := l.takeFailure(now)
			if !isDue {
				return
			}
			if omitted > 0 {
				outcome += fmt.Sprintf(" (%d earlier failures are not logged)", omitted)
			}
		}
		if head == "" {
			head = fmt.Sprintf("audit: %s sent %s for ", who.render(), wire.KeyName(c.Request.Key()))
		}
		for _, what := range it.texts(isLimited) {
			lines = append(lines, head+what+": "+outcome)
		}
	})
	return lines
}

func isLoggedHere(c *env.Change, it item) bool {
	switch it.kind {
	case failed:
		return c.IsFinal
	case done:
		return c.IsDecidedHere || it.isLocal
	}
	return true
}

func (l *Log) takeFailure(now time.Time) (omitted int, isDue bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.second != now.Unix() {
		l.second, l.failures = now.Unix(), 0
	}
	if l.failures++; l.failures > failuresPerSecond {
		l.omitted++
		return 0, false
	}
	omitted, l.omitted = l.omitted, 0
	return omitted, true
}

// IsOfApplications reports whether consumers or producers send a request too, and so can cause any
// number of its lines.
func IsOfApplications(req kmsg.Request) bool {
	key := kmsg.Key(req.Key())
	return key == kmsg.OffsetCommit || key == kmsg.InitProducerID
}

// EscapeImitations escapes the colon wherever text reads like the start of an audit line. A search
// for such a start then finds no name that a client chose.
func EscapeImitations(text string) string {
	text = strings.ReplaceAll(text, `audit: "`, `audit\x3a "`)
	return strings.ReplaceAll(text, `audit: this node sent`, `audit\x3a this node sent`)
}
