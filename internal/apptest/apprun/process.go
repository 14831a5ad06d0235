package apprun

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/procgroup"
)

// process is one start of a command. It passes each line of the command's output to a function.
type process struct {
	*procgroup.Process
	stdin *os.File
	// isStopping: the process has got SIGTERM. The shell dies of that at once, so the process ends
	// only with its last member.
	isStopping atomic.Bool
	isKilled   atomic.Bool
	mayDetach  bool // see awaitEnd

	lifetime  context.Context // ends after the process and its descendants
	err       error           // of its exit; set before lifetime ends
	stderr    strings.Builder
	fatalLine atomic.Value // a string: the first that matches fatalEnd after SIGTERM
}

// startProcess starts a line of the shell. Several goroutines call onLine.
func startProcess(line string, env []string, mayDetach bool,
	onLine func(text string, isStdout bool)) (*process, error) {
	var readers, writers [3]*os.File // by file descriptor
	var err error
	for fd := 0; fd < len(readers) && err == nil; fd++ {
		readers[fd], writers[fd], err = os.Pipe()
	}
	p := &process{stdin: writers[0], mayDetach: mayDetach}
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
	var end context.CancelFunc
	p.lifetime, end = context.WithCancel(context.Background())
	go func() {
		defer end()
		p.read(readers[1], readers[2], onLine)
	}()
	return p, nil
}

func closeAll(files ...*os.File) {
	for _, f := range files {
		_ = f.Close() // a nil file returns an error
	}
}

// read reads the output until the process has ended.
func (p *process) read(stdout, stderr *os.File, onLine func(text string, isStdout bool)) {
	const keptStderr = 1 << 20
	var reading sync.WaitGroup
	reading.Go(func() {
		eachLine(stdout, func(text string) {
			onLine(text, true)
			p.noteIfFatal(text) // the JVM reports its crash there
		})
	})
	reading.Go(func() {
		eachLine(stderr, func(text string) {
			if onLine(text, false); p.stderr.Len() < keptStderr {
				p.stderr.WriteString(text + "\n")
			}
			p.noteIfFatal(text)
		})
	})
	isRead := make(chan struct{})
	go func() {
		reading.Wait()
		close(isRead)
	}()
	p.awaitEnd()
	p.err = p.Close()
	awaitClosed(isRead, stopTimeout) // a descendant that cannot be killed may hold the pipes
	closeAll(p.stdin, stdout, stderr)
	<-isRead
}

// awaitEnd waits for the command, and for its descendants if it was stopped. It also waits for them
// if the command has left them behind at once and without an error, as setsid does.
func (p *process) awaitEnd() {
	began := time.Now()
	<-p.Exited()
	isDetached := p.mayDetach && p.ExitError() == nil && time.Since(began) < 2*time.Second
	if !isDetached && !p.isStopping.Load() {
		return
	}
	// A process can wait only for its own children. One inside execve seems to be no member, and one
	// of another user survives SIGKILL.
	for empty := 0; empty < 3 && !p.isKilled.Load(); time.Sleep(tick) {
		if empty++; p.HasMembers() {
			empty = 0
		}
	}
}

// kill ends the process with SIGKILL.
func (p *process) kill() {
	p.Kill()
	p.isKilled.Store(true)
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

func (p *process) hasEnded() bool { return p.lifetime.Err() != nil }

// isNotRunnable reports whether an exit status is the shell's for a command that it cannot run.
func isNotRunnable(status string) bool {
	return status == "exit status 126" || status == "exit status 127"
}

// fatalEnd matches the status of a process that the system has ended for an error, and what the
// runtimes of Go and Java print then.
var fatalEnd = regexp.MustCompile(`^signal: (segmentation fault|aborted|bus error)|` +
	`^exit status (134|135|139)$|^panic: .*|^fatal error: .*|^# +SIG(SEGV|BUS)`)

// crash describes the end of a stopped process if that was a crash. An exit code alone is none: a
// shutdown may well fail while a broker is down.
func (p *process) crash() string {
	line, _ := p.fatalLine.Load().(string)
	return cmp.Or(fatalEnd.FindString(p.status()), line)
}

func (p *process) noteIfFatal(text string) {
	if p.isStopping.Load() && fatalEnd.MatchString(text) {
		p.fatalLine.CompareAndSwap(nil, fatalEnd.FindString(text))
	}
}

// status describes how an ended process has exited.
func (p *process) status() string {
	if p.err == nil {
		return "exit status 0"
	}
	return p.err.Error()
}
