package appfuzz

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/serve"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// bench is an injector on a cluster whose time the test advances.
type bench struct {
	*injector
	t    *testing.T
	live *simrun.Live
}

func newBench(t *testing.T, replicas int, lines ...string) *bench {
	s := serve.Plain(3, 1)
	s.Options.Live.Brokers = "a:1,b:1,c:1"
	s.Options.Topics = []schedule.TopicOptions{{Name: "t", Partitions: 3, RF: replicas, MinISR: 1}}
	live, err := simrun.NewLive(s, simrun.LiveOptions{RunOptions: simrun.RunOptions{Unchecked: true}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(live.Close)
	var p Plan
	for _, line := range lines {
		step, err := parseStep(strings.Fields(line))
		if err != nil {
			t.Fatal(err)
		}
		p.Steps = append(p.Steps, step)
	}
	return &bench{newInjector(p), t, live}
}

// produce shows the injector a request, and checks how many faults have begun by then.
func (b *bench) produce(client string, broker int32, want int) {
	b.t.Helper()
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID(client))
	b.OnRequest(b.live, broker, formatter.AppendRequest(nil, kmsg.NewPtrProduceRequest(), 1)[4:])
	if len(b.injected) != want || b.err != nil {
		b.t.Fatalf("%d faults have begun, want %d; error %v", len(b.injected), want, b.err)
	}
}

func (b *bench) pass(d time.Duration) {
	if err := b.live.Advance(b.live.Now() + d); err != nil {
		b.t.Fatal(err)
	}
}

func TestFaultBeginsAtItsRequestOnItsReceiver(t *testing.T) {
	b := newBench(t, 3, "Produce 2 from app fault kind=kill target=receiver for=1s",
		"Produce 4 fault kind=pause target=receiver for=1s")
	b.OnRequest(b.live, 1, []byte{0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 0xff}) // a truncated client id
	b.produce("app", 1, 0)
	b.produce("other", 1, 0)
	b.produce("lockstep-feeder", 1, 0)
	b.produce("app", 2, 1)
	if b.live.Cluster().ByID(2).Up() {
		t.Error("the receiver is up")
	}
	b.OnHealAll()
	b.produce("app", 1, 1)
}

func TestPowerLossOverlapsNoOtherBrokerFault(t *testing.T) {
	b := newBench(t, 3, "Produce 1 fault kind=kill target=receiver for=1s",
		"Produce 2 fault kind=power-loss target=receiver size=1 for=1s",
		"Produce 4 fault kind=kill target=receiver for=1s")
	b.produce("app", 1, 1)
	b.produce("app", 2, 1)
	b.pass(20 * time.Second)
	b.produce("app", 2, 2)
	b.pass(time.Second + time.Millisecond) // the fault has ended, but the broker has not caught up
	b.produce("app", 3, 2)
	b.pass(20 * time.Second)
	b.produce("app", 3, 3)
}

func TestPowerLossSparesAnOnlyReplica(t *testing.T) {
	b := newBench(t, 1, "Produce 1 fault kind=power-loss target=receiver size=1 for=1s")
	b.produce("app", 1, 0)
}
