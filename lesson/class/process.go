package class

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"time"

	"github.com/lockstep/lockstep/lesson"
)

// An answer can make one step of the interpreter, or the reading of its links, arbitrarily
// expensive. So a child process grades each file, and ends when it exceeds a limit.

// exitMemory is the exit code of a child that has exceeded the limit of memory.
const exitMemory = 71

// limitInterval is the time between two checks of a limit.
const limitInterval = 5 * time.Millisecond

// childReport is a line of a child's output. The last one counts.
type childReport struct {
	Mark        Mark
	Student     int
	Fingerprint string
	IsFinal     bool
}

// markInChild is mark in a child process. It enforces the limit of time, and the child that of
// memory.
func (c *Class) markInChild(file string, limit lesson.Limit) Mark {
	var out bytes.Buffer
	err := c.runChild(file, limit, &out)
	last := childReport{Mark: Mark{File: file, Outcome: Invalid}, Student: c.named(file)}
	for line := range bytes.Lines(out.Bytes()) {
		var r childReport
		if json.Unmarshal(line, &r) == nil && r.Mark.Outcome != "" { // a custom main may print, too
			last = r
		}
	}
	m := last.Mark
	m.student, m.fingerprint = last.Student, last.Fingerprint
	if !last.IsFinal {
		m.Why = cmp.Or(err, errors.New("its grading process returned no result")).Error()
	}
	return m
}

func (c *Class) runChild(file string, limit lesson.Limit, out io.Writer) error {
	var stderr strings.Builder
	child := c.Child(file)
	child.Stdout, child.Stderr = out, &stderr
	_, err := child.StdinPipe() // stays open until the child or this process exits
	if err == nil {
		err = child.Start()
	}
	if err != nil {
		return fmt.Errorf("its grading process did not start: %w", err)
	}
	began, exited := time.Now(), make(chan error)
	go func() { exited <- child.Wait() }()
	for {
		select {
		case err := <-exited:
			return exitError(err, child.ProcessState.ExitCode(), stderr.String(), limit)
		case <-time.After(limitInterval):
		}
		if err := checkTime(began, limit); err != nil {
			_ = child.Process.Kill() // it may have exited just now
			<-exited
			return err
		}
	}
}

func checkTime(began time.Time, limit lesson.Limit) error {
	switch {
	case limit.Interrupted != nil && limit.Interrupted():
		return errors.New("interrupted")
	case limit.Time > 0 && time.Since(began) > limit.Time:
		return fmt.Errorf("it is too expensive: it was stopped at the time limit of %s", limit.Time)
	}
	return nil
}

func exitError(err error, code int, stderr string, limit lesson.Limit) error {
	switch {
	case code == exitMemory:
		return fmt.Errorf("it is too expensive: it was stopped at the memory limit of %d MB",
			limit.Memory>>20)
	case err != nil:
		firstLine, _, _ := strings.Cut(stderr, "\n")
		return fmt.Errorf("its grading process failed (%w): %s", err, firstLine)
	}
	return nil
}

// GradeAsChild is the work of the process that Child starts: it grades one file, and reports to the
// parent on standard output. It exits the process if that uses more than memory bytes, or if the
// parent has exited.
func (c *Class) GradeAsChild(folder, file string, memory uint64) {
	go exitAbove(memory)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // an error also means that the parent has exited
		os.Exit(1)
	}()
	report := func(m Mark, isFinal bool) {
		_ = json.NewEncoder(os.Stdout).Encode(childReport{m, m.student, m.fingerprint, isFinal})
	}
	m, answer := c.identify(folder, file)
	report(m, false) // the row of a killed answer has its student, even if only the seed tells
	report(c.mark(m, answer, lesson.Limit{}), true)
}

// exitAbove watches the memory that the Go runtime holds, which works on each operating system.
func exitAbove(memory uint64) {
	debug.SetMemoryLimit(int64(memory / 2)) // garbage alone must not reach the limit
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
	}
	for range time.Tick(limitInterval) {
		if metrics.Read(samples); samples[0].Value.Uint64()-samples[1].Value.Uint64() > memory {
			os.Exit(exitMemory)
		}
	}
}
