package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

const p99Goal = 100 // ms

// underLoad is one measurement of a node with a memory budget.
type underLoad struct {
	Load    string
	PeakMiB int // resident
	latency
	CPUSeconds float64 // of the node
}

// memoryReport is what goes to the JSON file.
type memoryReport struct {
	Go        string
	CPUs      int
	Time      time.Time
	BudgetMiB int
	Results   []underLoad
}

// measureMemory puts each of memoryLoads on a fresh node, while another client produces. It fails
// if the node exceeds its budget or that client's 99th percentile exceeds p99Goal.
func measureMemory(ctx context.Context, o *options, program, dir string) error {
	loads := slices.DeleteFunc(append(slices.Clone(memoryLoads), allLoads),
		func(l memoryLoad) bool { return !o.selects(l.name) })
	if len(loads) == 0 {
		return fmt.Errorf("--rows %q matches no load of --memory", o.only)
	}
	r := memoryReport{
		Go: runtime.Version(), CPUs: runtime.NumCPU(), Time: time.Now(), BudgetMiB: o.memory,
	}
	var failed []error
	for i, l := range loads {
		var m underLoad
		err := within(ctx, o.timeout, func(ctx context.Context) (err error) {
			m, err = l.measure(ctx, program, dir, o.memory)
			return err
		})
		if err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", l.name, err))
			if ctx.Err() != nil {
				break
			}
			continue
		}
		fmt.Fprintf(o.stdout, "[%d/%d] %s: %d MiB, p99 %s ms\n",
			i+1, len(loads), l.name, m.PeakMiB, number(m.P99Ms))
		if m.PeakMiB >= o.memory || m.P99Ms >= p99Goal && l.name != allLoads.name {
			failed = append(failed, fmt.Errorf("%s: the goal is below %d MiB and %d ms",
				l.name, o.memory, p99Goal))
		}
		r.Results = append(r.Results, m)
		failed = append(failed, recorded.Write(o.out, &r))
	}
	r.print(o.stdout)
	return errors.Join(failed...)
}

func (l memoryLoad) measure(
	ctx context.Context, program, dir string, budgetMiB int,
) (underLoad, error) {
	m := underLoad{Load: l.name}
	c, t, err := startWithBudget(ctx, program, dir, budgetMiB)
	if err != nil {
		return m, err
	}
	defer c.stop()
	n := c.nodes[0]
	go n.killAbove(2 * budgetMiB)
	if err := c.createTopic(ctx, &row{Partitions: loadPartitions}); err != nil {
		return m, err
	}
	run, err := l.prepare(ctx, t)
	if err != nil {
		return m, err
	}
	loading, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		sleep(loading, probeStart)
		run(loading)
	}()
	m.latency, err = probe(ctx, t.open)
	stop()
	<-ended
	if err != nil {
		return m, fmt.Errorf("the other client failed: %w", err)
	}
	if m.PeakMiB, err = n.peakMiB(); err != nil {
		return m, err
	}
	cpu, err := cpuOf(n.PID())
	m.CPUSeconds = cpu.Seconds()
	return m, err
}

// target is the listeners of a node: open needs no authentication and allows everything. sasl has
// one user, who has no ACL.
type target struct{ open, sasl string }

func startWithBudget(ctx context.Context, program, dir string, mib int) (*cluster, target, error) {
	s := server{name: lockstepd, program: lockstepd, binary: program, noMetrics: true, sasl: true}
	c, err := s.startCluster(ctx, dir, 1,
		fmt.Sprint("memory.max.bytes=", mib<<20),
		"sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl.plain.sasl.jaas.config="+
			`org.apache.kafka.common.security.plain.PlainLoginModule required user_app="bench";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS")
	if err != nil {
		return nil, target{}, err
	}
	return c, target{c.nodes[0].Addr, c.nodes[0].SecondAddr}, nil
}

// connect dials a connection that is closed when ctx ends.
func connect(ctx context.Context, addr string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err == nil {
		context.AfterFunc(ctx, func() { c.Close() })
	}
	return c, err
}

// peakMiB is the most resident memory that the process has had.
func (n *node) peakMiB() (int, error) {
	bytes, err := procBytes(fmt.Sprint(n.PID(), "/status"), "VmHWM")
	if err != nil {
		return 0, fmt.Errorf("lockstepd has exited: %w", err)
	}
	return int(bytes >> 20), nil
}

// killAbove keeps a node that ignores its budget from taking the machine's memory.
func (n *node) killAbove(mib int) {
	for peak, err := n.peakMiB(); err == nil; peak, err = n.peakMiB() {
		if peak > mib {
			fmt.Fprintf(os.Stderr, "killed lockstepd at %d MiB\n", peak)
			n.Kill()
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func (r *memoryReport) print(w io.Writer) {
	t := table{{"load", "peak resident MiB", "other client: p99 ms", "worst ms", "node CPU s"}}
	for _, m := range r.Results {
		t = append(t, []string{
			m.Load, fmt.Sprint(m.PeakMiB), number(m.P99Ms), number(m.WorstMs), number(m.CPUSeconds),
		})
	}
	fmt.Fprint(w, "\n", t.aligned())
}
