package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/olekukonko/tablewriter"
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
func measureMemory(ctx context.Context, o *options, dir string) error {
	program, err := buildLockstepd(dir)
	if err != nil {
		return err
	}
	r := memoryReport{
		Go: runtime.Version(), CPUs: runtime.NumCPU(), Time: time.Now(), BudgetMiB: o.memory,
	}
	var missed []error
	for _, l := range append(slices.Clip(memoryLoads), allLoads) {
		if !strings.Contains(l.name, o.only) {
			continue
		}
		fmt.Fprintln(os.Stderr, l.name)
		err := within(ctx, o.timeout, func(ctx context.Context) error {
			m, err := l.measure(ctx, program, dir, o.memory)
			r.Results = append(r.Results, m)
			if m.PeakMiB >= o.memory || m.P99Ms >= p99Goal && l.name != allLoads.name {
				missed = append(missed, fmt.Errorf("%s: the goal is below %d MiB and %d ms",
					l.name, o.memory, p99Goal))
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", l.name, err)
		}
	}
	r.print(os.Stdout)
	return errors.Join(append(missed, write(o.out, &r))...)
}

func (l memoryLoad) measure(
	ctx context.Context, program, dir string, budgetMiB int,
) (underLoad, error) {
	m := underLoad{Load: l.name}
	p, t, err := startWithBudget(ctx, program, dir, budgetMiB)
	if err != nil {
		return m, err
	}
	defer p.stop()
	go p.killAbove(2 * budgetMiB)
	createTopic(job{Addr: t.open, Partitions: loadPartitions})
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
	if m.PeakMiB, err = p.peakMiB(); err != nil {
		return m, err
	}
	cpu, err := p.cpu()
	m.CPUSeconds = cpu.Seconds()
	return m, err
}

// target is the listeners of a node: open needs no authentication and allows everything. sasl has
// one user, who has no ACL.
type target struct{ open, sasl string }

func startWithBudget(ctx context.Context, program, dir string, mib int) (*process, target, error) {
	port, err := freePorts(2)
	if err != nil {
		return nil, target{}, err
	}
	t := target{fmt.Sprint("127.0.0.1:", port), fmt.Sprint("127.0.0.1:", port+1)}
	var flags []string
	for _, setting := range []string{
		fmt.Sprint("memory.max.bytes=", mib<<20),
		"listeners=OPEN://" + t.open + ",SASL://" + t.sasl + ",CONTROLLER://127.0.0.1:0",
		"listener.security.protocol.map=OPEN:PLAINTEXT,SASL:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name=OPEN", "http.listeners=", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl.plain.sasl.jaas.config=" +
			`org.apache.kafka.common.security.plain.PlainLoginModule required user_app="bench";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS",
	} {
		flags = append(flags, "--set", setting)
	}
	p := &process{}
	if p.dir, err = os.MkdirTemp(dir, "data-"); err == nil {
		err = p.startLockstepd(ctx, program, 1, flags...)
	}
	if err != nil {
		p.stop()
	}
	return p, t, err
}

// connect dials a connection that is closed when ctx ends.
func connect(ctx context.Context, addr string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err == nil {
		context.AfterFunc(ctx, func() { c.Close() })
	}
	return c, err
}

var peakLine = regexp.MustCompile(`VmHWM:\s+(\d+) kB`)

// peakMiB is the most resident memory that the process has had.
func (p *process) peakMiB() (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	m := peakLine.FindSubmatch(status)
	if m == nil {
		return 0, errors.Join(errors.New("lockstepd has exited"), err)
	}
	kib, err := strconv.Atoi(string(m[1]))
	return kib >> 10, err
}

// killAbove keeps a node that ignores its budget from taking the machine's memory.
func (p *process) killAbove(mib int) {
	for peak, err := p.peakMiB(); err == nil; peak, err = p.peakMiB() {
		if peak > mib {
			fmt.Fprintf(os.Stderr, "killed lockstepd at %d MiB\n", peak)
			p.cmd.Process.Kill()
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func (r *memoryReport) print(w io.Writer) {
	table := tablewriter.NewWriter(w)
	table.Header("load", "peak resident MiB", "other client: p99 ms", "worst ms", "node CPU s")
	for _, m := range r.Results {
		table.Append(m.Load, fmt.Sprint(m.PeakMiB), short(m.P99Ms), short(m.WorstMs), short(m.CPUSeconds))
	}
	table.Render()
}
