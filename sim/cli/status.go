package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
)

// status shows what long work is doing. A terminal gets one line that changes, and a log gets a
// line every few seconds. Several goroutines may use it.
type status struct {
	w          io.Writer
	isTerminal bool
	began      time.Time
	done       chan struct{}
	wait       sync.WaitGroup

	lock   sync.Mutex
	text   string
	prefix string
}

func newStatus(w io.Writer) *status {
	s := &status{w: w, began: time.Now(), done: make(chan struct{})}
	every := 10 * time.Second
	if terminal.Is(w) && os.Getenv("TERM") != "dumb" {
		s.isTerminal, every = true, 250*time.Millisecond
	}
	s.wait.Go(func() {
		for tick := time.Tick(every); ; {
			select {
			case <-tick:
				s.show()
			case <-s.done:
				return
			}
		}
	})
	return s
}

// Progress implements mutant.Observer.
func (s *status) Progress(text string) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.text = text
}

// setPrefix sets the text before that of Progress.
func (s *status) setPrefix(prefix string) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.prefix = prefix
}

func (s *status) show() {
	s.lock.Lock()
	defer s.lock.Unlock()
	line := fmt.Sprintf("[%s] %s%s", time.Since(s.began).Round(time.Second), s.prefix, s.text)
	if s.isTerminal {
		columns := cmp.Or(terminal.Columns(s.w), 80)
		fmt.Fprintf(safetext.Innermost(s.w), "\r\x1b[K%.*s", columns-1, safetext.Line(line))
	} else {
		fmt.Fprintln(s.w, line)
	}
}

// close takes the line away. It may be called again.
func (s *status) close() {
	select {
	case <-s.done:
		return
	default:
	}
	close(s.done)
	s.wait.Wait()
	if s.isTerminal {
		fmt.Fprint(safetext.Innermost(s.w), "\r\x1b[K")
	}
}
