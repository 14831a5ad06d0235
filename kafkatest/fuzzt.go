package kafkatest

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
)

// runT is the T of one run. It keeps failures and logs to itself.
type runT struct {
	testing.TB // the caller of Fuzz: for Name, and because testing.TB has a private method
	ctx        context.Context
	cancel     context.CancelFunc
	isAlone    bool

	mu        sync.Mutex
	output    []byte
	reason    string // the first line of the first error
	isFailed  bool
	isSkipped bool
	cleanups  []func()
	helpers   map[string]bool // by function name
}

func newRunT(parent testing.TB, isAlone bool) *runT {
	t := &runT{TB: parent, isAlone: isAlone, helpers: map[string]bool{}}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t
}

// run runs a test and then its cleanups. It closes the channel after them.
func (t *runT) run(test func()) <-chan struct{} {
	return t.spawn(func() {
		<-t.spawn(test)
		t.cancel()
		for cleanup := t.nextCleanup(); cleanup != nil; cleanup = t.nextCleanup() {
			<-t.spawn(cleanup)
		}
	})
}

// spawn calls f in a goroutine that FailNow may end. A panic is a failure.
func (t *runT) spawn(f func()) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if p := recover(); p != nil {
				t.Errorf("panic: %v\n%s", p, debug.Stack())
			}
		}()
		f()
	}()
	return done
}

func (t *runT) nextCleanup() (f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.cleanups); n > 0 {
		f, t.cleanups = t.cleanups[n-1], t.cleanups[:n-1]
	}
	return f
}

// outcome is the result so far. The error is that of a skipped test.
func (t *runT) outcome() (appfuzz.Outcome, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := appfuzz.Outcome{Output: string(t.output)}
	if t.isFailed {
		out.Failure = cmp.Or(t.reason, "the test called Fail")
	} else if t.isSkipped {
		return out, skipped(out.Output)
	}
	return out, nil
}

// log adds a message with the place of its caller, as package testing does.
func (t *runT) log(message string) {
	fmt.Fprintf(t, "%s%s\n", t.caller(), strings.TrimSuffix(message, "\n"))
}

// caller is "file:line: " of the first function that is neither a helper nor a method of runT.
func (t *runT) caller() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	pcs := make([]uintptr, 50)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if !t.helpers[f.Function] && !strings.Contains(f.Function, "kafkatest.(*runT)") &&
			!strings.HasPrefix(f.Function, "runtime.") {
			return fmt.Sprintf("%s:%d: ", filepath.Base(f.File), f.Line)
		}
	}
	return ""
}

func (t *runT) fail(message string) {
	t.log(message)
	t.mu.Lock()
	defer t.mu.Unlock()
	first, _, _ := strings.Cut(strings.TrimSpace(message), "\n")
	t.isFailed, t.reason = true, cmp.Or(t.reason, first)
}

func (t *runT) set(flag *bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	*flag = true
}

func (t *runT) get(flag *bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *flag
}

// Write implements io.Writer for Output.
func (t *runT) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.output = append(t.output, b...); len(t.output) > appfuzz.MaxKept { // keep start and end
		const quarter = appfuzz.MaxKept / 4
		t.output = slices.Concat(t.output[:quarter], []byte(appfuzz.Omission),
			t.output[len(t.output)-quarter:])
	}
	return len(b), nil
}

// The methods below implement testing.TB.

func (t *runT) Context() context.Context       { return t.ctx }
func (t *runT) Output() io.Writer              { return t }
func (t *runT) Attr(key, value string)         { t.log(key + ": " + value) }
func (t *runT) Log(args ...any)                { t.log(fmt.Sprintln(args...)) }
func (t *runT) Logf(format string, a ...any)   { t.log(fmt.Sprintf(format, a...)) }
func (t *runT) Error(args ...any)              { t.fail(fmt.Sprintln(args...)) }
func (t *runT) Errorf(format string, a ...any) { t.fail(fmt.Sprintf(format, a...)) }
func (t *runT) Fatal(args ...any)              { t.Error(args...); runtime.Goexit() }
func (t *runT) Fatalf(format string, a ...any) { t.Errorf(format, a...); runtime.Goexit() }
func (t *runT) Fail()                          { t.set(&t.isFailed) }
func (t *runT) FailNow()                       { t.Fail(); runtime.Goexit() }
func (t *runT) Failed() bool                   { return t.get(&t.isFailed) }
func (t *runT) Skip(args ...any)               { t.Log(args...); t.SkipNow() }
func (t *runT) Skipf(format string, a ...any)  { t.Logf(format, a...); t.SkipNow() }
func (t *runT) SkipNow()                       { t.set(&t.isSkipped); runtime.Goexit() }
func (t *runT) Skipped() bool                  { return t.get(&t.isSkipped) }

func (t *runT) Helper() {
	var pc [1]uintptr
	runtime.Callers(2, pc[:])
	f, _ := runtime.CallersFrames(pc[:]).Next()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.helpers[f.Function] = true
}

func (t *runT) Cleanup(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cleanups = append(t.cleanups, f)
}

func (t *runT) TempDir() string {
	dir, err := os.MkdirTemp("", "kafkatest-*")
	if err != nil {
		t.Fatalf("TempDir: %v", err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func (t *runT) Setenv(key, value string) {
	if !t.isAlone {
		t.Fatal("Setenv affects the parallel runs, too: use kafkatest.Workers(1)")
	}
	if old, ok := os.LookupEnv(key); ok {
		t.Cleanup(func() { _ = os.Setenv(key, old) })
	} else {
		t.Cleanup(func() { _ = os.Unsetenv(key) })
	}
	if err := os.Setenv(key, value); err != nil {
		t.Fatalf("Setenv: %v", err)
	}
}

func (t *runT) Chdir(string) {
	t.Fatal("Chdir affects all runs and the regression files: call it before kafkatest.Fuzz")
}
