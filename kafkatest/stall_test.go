package kafkatest

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// failsWith runs the calling test again in a new process, in which misuse must end it.
func failsWith(t *testing.T, want string, misuse func(), env ...string) {
	t.Helper()
	const isChild = "KAFKATEST_MISUSES"
	if os.Getenv(isChild) != "" {
		misuse()
		return
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	again := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
	again.Env = append(append(os.Environ(), env...), isChild+"=yes", "TMPDIR="+t.TempDir())
	if out, err := again.CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
		t.Errorf("%v\n%s", err, out)
	}
}

// lockInFranzGo waits for a mutex below a function of franz-go, as franz-go itself does without
// its build tag.
func lockInFranzGo(t testing.TB, c *Cluster) {
	var locked sync.Mutex
	locked.Lock()
	client, _ := kgo.NewClient(kgo.SeedBrokers(c.Brokers()...), kgo.Dialer(c.Dial))
	client.Produce(t.Context(), &kgo.Record{}, func(*kgo.Record, error) { locked.Lock() })
	time.Sleep(time.Hour)
}

func TestStalledBubbleNamesTheBuildTag(t *testing.T) {
	failsWith(t, "run go test -tags synctests", func() {
		synctest.Test(t, func(t *testing.T) { lockInFranzGo(t, Start(t, InMemory(), Brokers(1))) })
	})
}

func TestStalledFuzzNamesTheBuildTag(t *testing.T) {
	failsWith(t, "run go test -tags synctests", func() {
		Fuzz(t, lockInFranzGo, InMemory(), Brokers(1), RegressionDir(t.TempDir()))
	})
}

func TestSocketsInABubbleAreRejected(t *testing.T) {
	failsWith(t, "add kafkatest.InMemory()", func() {
		synctest.Test(t, func(t *testing.T) { Start(t) })
	})
}

func TestStartUnderLockstepTestIsRejected(t *testing.T) {
	failsWith(t, "gets no faults from lockstep test", func() { Start(t) },
		"LOCKSTEP_SEED=1", "LOCKSTEP_CONTROL=set")
}

func TestOnlyAGoroutineThatStopsTheClockIsBlamed(t *testing.T) {
	const (
		durable = "goroutine 1 [sleep (durable), synctest bubble 1]:\ntime.Sleep()"
		locking = "goroutine 2 [sync.Mutex.Lock, 3 minutes, synctest bubble 1]:\nsync.Lock()"
		running = "goroutine 3 [runnable, synctest bubble 1]:\nmain.work()"
		other   = "goroutine 4 [IO wait, synctest bubble 12]:\nnet.Read()"
	)
	for stacks, isBlamed := range map[[2]string]bool{
		{durable, locking}: true, {locking, running}: false, {durable, other}: false,
	} {
		found := blockedGoroutine(stacks[0]+"\n\n"+stacks[1], "synctest bubble 1")
		if (found != "") != isBlamed || strings.Contains(found, "minutes") {
			t.Errorf("%q: %q", stacks, found)
		}
	}
}
