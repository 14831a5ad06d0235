package harness

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"
)

// watchInterval is the time between two samples of a process's memory.
const watchInterval = 5 * time.Millisecond

// Capped is a process that is killed if it needs more memory than its cap.
//
// A watcher samples the anonymous memory of the process, and kills it above the cap. A cgroup also
// sees short peaks and the kernel's memory, so the process gets one where the machine allows that.
// Only Linux has either: elsewhere there is no cap, and the peak is 0.
type Capped struct {
	*Process
	Method string // what enforces the cap, for the test's log

	limit    int64
	cgroup   *cgroup // nil if the machine allows none
	peak     atomic.Int64
	exceeded atomic.Bool
	watched  chan struct{} // closed after the exit, once the cgroup is removed
}

// StartCapped is Start with a cap of limit bytes. The caller must call Kill in the end.
func StartCapped(cmd *exec.Cmd, logFile string, limit int64) (*Capped, error) {
	p, err := Start(cmd, logFile)
	if err != nil {
		return nil, err
	}
	group, err := newCgroup(p.PID(), limit)
	c := watch(p, group, limit)
	if err != nil {
		c.Method = fmt.Sprintf("a watcher of anonymous memory (no cgroup: %v)", err)
	} else {
		c.Method = group.version.name
	}
	return c, nil
}

func watch(p *Process, group *cgroup, limit int64) *Capped {
	c := &Capped{Process: p, limit: limit, cgroup: group, watched: make(chan struct{})}
	go func() {
		defer close(c.watched)
		for c.Running() {
			c.sample()
			time.Sleep(watchInterval)
		}
		if group != nil {
			c.exceeded.CompareAndSwap(false, group.hasKilled())
			group.remove()
		}
	}()
	return c
}

func (c *Capped) sample() {
	used := c.Memory()
	c.peak.Store(max(used, c.peak.Load()))
	if used > c.limit {
		c.exceeded.Store(true)
		c.Process.Kill()
	}
}

// Memory returns the bytes of anonymous memory that the process has now, or 0 after its exit.
// The page cache and the program's code are not anonymous.
func (c *Capped) Memory() int64 {
	return readCount(fmt.Sprintf("/proc/%d/status", c.PID()), "RssAnon:") << 10
}

// Peak returns the largest sample of Memory.
func (c *Capped) Peak() int64 { return c.peak.Load() }

// ErrOutOfMemory means that a process was killed at its cap.
var ErrOutOfMemory = errors.New("out of memory")

// Exceeded returns ErrOutOfMemory with the figures if the process was killed at its cap, else nil.
func (c *Capped) Exceeded() error {
	if !c.Running() {
		<-c.watched
	}
	if !c.exceeded.Load() {
		return nil
	}
	return fmt.Errorf("%w: %s was killed at its cap of %d MiB; the last peak was %d MiB",
		ErrOutOfMemory, c.name(), c.limit>>20, c.Peak()>>20)
}

// Kill is kill -9. It waits for the exit and removes the cgroup. It does nothing for nil.
func (c *Capped) Kill() {
	if c != nil {
		c.Process.Kill()
		<-c.watched
	}
}

// readCount returns the number after key at the start of a line, or 0 if the file has none.
func readCount(file, key string) (count int64) {
	text, _ := os.ReadFile(file)
	if _, rest, found := strings.Cut("\n"+string(text), "\n"+key); found {
		_, _ = fmt.Sscan(rest, &count)
	}
	return count
}
