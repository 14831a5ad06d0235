package apprun

import (
	"bufio"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/procgroup"
)

// process is one start of a command. It passes each line of the command's output to a function.
type process struct {
	*procgroup.Process
	input chan string // lines for its standard input, which ends with the channel
	// isStopping: the process has got SIGTERM. The shell dies of that at once, so the process ends
	// only with the last member of its group.
	isStopping atomic.Bool

	done   chan struct{} // closed when it and its descendants have ended
	err    error         // of its exit; set before done is closed
	stderr strings.Builder
}

// startProcess starts a line of the shell. Several goroutines call onLine.
func startProcess(line string, env []string,
	onLine func(text string, isStdout bool)) (*process, error) {
	var readers, writers [3]*os.File // by file descriptor
	var err error
	for fd := 0; fd < len(readers) && err == nil; fd++ {
		readers[fd], writers[fd], err = os.Pipe()
	}
	p := &process{input: make(chan string, maxRecords), done: make(chan struct{})}
	if err == nil {
		cmd := procgroup.Shell(line)
		cmd.Env = append(os.Environ(), env...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = readers[0], writers[1], writers[2]
		p.Process, err = procgroup.Start(cmd)
	}
	closeAll(readers[0], writers[1], writers[2])
	if err != nil {
		closeAll(writers[0], readers[1], readers[2])
		return nil, err
	}
	go p.write(writers[0])
	go p.read(readers[1], readers[2], onLine)
	return p, nil
}

func closeAll(files ...*os.File) {
	for _, f := range files {
		_ = f.Close() // a nil file returns an error
	}
}

func (p *process) write(stdin *os.File) {
	defer stdin.Close()
	for {
		select {
		case line, ok := <-p.input:
			if !ok {
				return
			}
			_, _ = io.WriteString(stdin, line+"\n") // a dead process acknowledges nothing
		case <-p.done:
			return
		}
	}
}

// send queues a line for the standard input, and reports whether there was room.
func (p *process) send(line string) bool {
	select {
	case p.input <- line:
		return true
	default:
		return false
	}
}

// read reads the output until the process has ended.
func (p *process) read(stdout, stderr *os.File, onLine func(text string, isStdout bool)) {
	const keptStderr = 1 << 20
	defer close(p.done)
	var reading sync.WaitGroup
	reading.Go(func() { eachLine(stdout, func(text string) { onLine(text, true) }) })
	reading.Go(func() {
		eachLine(stderr, func(text string) {
			if onLine(text, false); p.stderr.Len() < keptStderr {
				p.stderr.WriteString(text + "\n")
			}
		})
	})
	isRead := make(chan struct{})
	go func() {
		reading.Wait()
		close(isRead)
	}()
	<-p.Exited()
	for limit := time.Now().Add(stopTimeout); p.isStopping.Load() && p.HasMembers() &&
		time.Now().Before(limit); {
		time.Sleep(tick) // a process can wait only for its own children
	}
	p.err = p.Close()
	awaitClosed(isRead, stopTimeout) // a descendant that cannot be killed may hold the pipes
	closeAll(stdout, stderr)
	<-isRead
}

func awaitClosed(c <-chan struct{}, limit time.Duration) {
	select {
	case <-c:
	case <-time.After(limit):
	}
}

// eachLine splits a line that is longer than any sample.
func eachLine(r io.Reader, f func(text string)) {
	lines := bufio.NewReaderSize(r, 2*maxSample)
	for {
		line, err := lines.ReadSlice('\n')
		if len(line) > 0 {
			f(strings.TrimRight(string(line), "\r\n"))
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return
		}
	}
}

func (p *process) hasEnded() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// isNotRunnable reports whether an exit status is the shell's for a command that it cannot run.
func isNotRunnable(status string) bool {
	return status == "exit status 126" || status == "exit status 127"
}

// status describes how an ended process has exited.
func (p *process) status() string {
	if p.err == nil {
		return "exit status 0"
	}
	return p.err.Error()
}
