package appfuzz

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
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
	s.Set(Properties()...)
	s.Options.Live.Brokers = "a:1,b:1,c:1"
	s.Options.Topics = []schedule.TopicOptions{{Name: "t", Partitions: 3, RF: replicas, MinISR: 1}}
	live, err := simrun.NewLive(s, simrun.LiveOptions{RunOptions: simrun.RunOptions{Unchecked: true}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(live.Close)
	var p Plan
	for _, line := range lines {
		line, isSequel := strings.CutPrefix(line, "then ")
		line, isRetry := strings.CutPrefix(line, "retry ")
		step, err := parseStep(strings.Fields(line))
		if err != nil {
			t.Fatal(err)
		}
		step.IsSequel, step.IsRetry = isSequel || isRetry, isRetry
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

func TestSequelCountsRequestsFromTheFaultBeforeIt(t *testing.T) {
	b := newBench(t, 3, "Produce 3 fault kind=lose-response client=sender for=1s",
		"then Produce 2 fault kind=kill target=receiver for=1s",
		"Produce 4 fault kind=cut-client client=sender for=1s")
	for _, want := range []int{0, 0, 1, 2, 3} {
		b.produce("app", 1, want)
	}
	if b.injected[1].kind() != "kill" {
		t.Errorf("the sequel does not follow its fault: %v", b.injected)
	}
	alone := without(b.injected, 0, 1)[0].String()
	if !strings.HasPrefix(alone, "at Produce 5 ") {
		t.Errorf("without the fault before it, the sequel is %s", alone)
	}
}

func TestRetryCountsOnlyTheRequestsToTheBrokerOfItsFault(t *testing.T) {
	b := newBench(t, 3, "Produce 1 fault kind=cut-client client=sender for=1s",
		"retry Produce 2 fault kind=lose-response client=sender for=1s")
	b.produce("app", 1, 1)
	b.produce("app", 2, 1)
	b.produce("app", 1, 1)
	b.produce("app", 3, 1)
	b.produce("app", 1, 2)
}

func (b *bench) brokersUp() (n int) {
	for _, node := range b.live.Cluster().Machines {
		if node.Up() {
			n++
		}
	}
	return n
}

func TestOutageKillsAllBrokersForItsDuration(t *testing.T) {
	b := newBench(t, 3, "Produce 1 fault kind=outage for=1m")
	b.produce("app", 1, 1)
	if b.pass(59 * time.Second); b.brokersUp() != 0 {
		t.Errorf("%d brokers are up", b.brokersUp())
	}
	if b.pass(30 * time.Second); !isHealthy(b.live) {
		t.Errorf("after the outage, %s", b.live.Cluster().Ailment())
	}
}

func TestBrokerStaysDownOnlyIfTheOthersSuffice(t *testing.T) {
	const line = "Produce 1 fault kind=broker-stays-down"
	newBench(t, 1, line).produce("app", 1, 0)
	b := newBench(t, 3, line, line)
	b.produce("app", 1, 1)
	b.pass(5 * time.Minute)
	if b.produce("app", 2, 1); b.brokersUp() != 2 {
		t.Errorf("%d brokers are up", b.brokersUp())
	}
}

func TestOutageWaitsUntilNoElectionNeedsTheBrokerThatStaysDown(t *testing.T) {
	b := newBench(t, 3, "Produce 1 fault kind=broker-stays-down", "Produce 2 fault kind=outage for=5s")
	b.produce("app", 3, 1)
	b.produce("app", 1, 1)
	b.pass(10 * time.Second)
	b.produce("app", 1, 2)
	b.pass(time.Minute)
	for index := range int32(3) {
		if b.live.Cluster().Leader(event.Partition{Topic: "t", Index: index}) == nil {
			t.Errorf("partition %d has no leader", index)
		}
	}
}

func TestLeadersMoveWithoutACrash(t *testing.T) {
	b := newBench(t, 3, "Produce 1 fault kind=move-leaders")
	c, p := b.live.Cluster(), event.Partition{Topic: "t"}
	first := c.Leader(p).ID
	b.produce("app", first, 1)
	if b.pass(time.Second); c.Leader(p).ID == first || b.brokersUp() != 3 {
		t.Errorf("broker %d leads after %d, and %d are up", c.Leader(p).ID, first, b.brokersUp())
	}
}
