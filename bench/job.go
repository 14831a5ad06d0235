package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// job is a load for a process of its own. That process ends with log.Fatal if the server fails.
type job struct {
	Row     row
	Addrs   []string // of all nodes; partition p has its leader at p modulo their number
	PIDs    []int    // of all nodes
	Store   []int    // the pids of the remote store's server
	Ceiling bool
	Bare    bool
	Dir     string // on the file system of the nodes' data
	Filled  int64  // records (share, catch-up) or batches (fetch) that the topic has

	WarmUpLimit time.Duration

	namespace string // the network namespace of the load's process; empty is that of the nodes
}

// run runs the job and returns the results that it prints.
func (j job) run(ctx context.Context) (results []result, err error) {
	arg, err := json.Marshal(j)
	if err != nil {
		return nil, err
	}
	var message bytes.Buffer
	cmd := child(ctx, "load", string(arg))
	if j.namespace != "" {
		args := append([]string{"netns", "exec", j.namespace}, cmd.Args...)
		cmd = harness.Command(ctx, "ip", args...)
	}
	cmd.Stderr = &message
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("the load failed (%w): %s", err, harness.Tail(message.String()))
	}
	return results, json.Unmarshal(out, &results)
}

// runJob is the load's process.
func runJob(arg string) {
	var j job
	if err := json.Unmarshal([]byte(arg), &j); err != nil {
		log.Fatal(err)
	}
	if err := json.NewEncoder(os.Stdout).Encode(j.load()); err != nil {
		log.Fatal(err)
	}
}

func (j job) load() []result {
	switch j.Row.Kind {
	case franzKind, keyedKind:
		return []result{franzProduce(j)}
	case scatteredKind:
		return []result{scatteredProduce(j)}
	case commitKind:
		return []result{commitOffsets(j)}
	case offsetFetchKind:
		return []result{fetchOffsets(j)}
	case transactionKind:
		return []result{commitTransactions(j)}
	case rawKind:
		return []result{rawProduce(j)}
	case fetchKind:
		return []result{rawFetch(j)}
	case tailKind:
		return []result{consumeTail(j)}
	case roundRobinKind:
		return []result{produceRoundRobin(j)}
	case backlogKind:
		return []result{consumeBacklog(j)}
	case shareKind:
		return []result{sharedConsume(j)}
	case pacedKind:
		return []result{pacedProduce(j)}
	case serialKind:
		return []result{serialWrites(j)}
	case lightKind:
		return []result{lightWrites(j)}
	case loneKind:
		return []result{loneWrites(j)}
	case numberedKind:
		return []result{produceNumbered(j)}
	case catchUpKind:
		return []result{consumeNumbered(j)}
	case mixedKind:
		return startMixed(j).run(j.Row.Rate, j.Row.For, windows)
	case endToEndKind:
		return endToEnd(j)
	}
	panic("no load of kind " + j.Row.Kind)
}

// client is a stock client of the job's server.
func (j *job) client(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(j.Addrs...))
	if j.Row.TLS {
		options = append(options, kgo.DialTLSConfig(strangers))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}

// connect dials the leader of a partition.
func (j *job) connect(partition int32) (c net.Conn) {
	addr := j.Addrs[int(partition)%len(j.Addrs)]
	var err error
	if j.Row.TLS {
		c, err = tls.Dial("tcp", addr, strangers)
	} else {
		c, err = net.Dial("tcp", addr)
	}
	if err != nil {
		log.Fatal(err)
	}
	return c
}

// meter measures the time of a load, and the CPU time of the server meanwhile.
type meter struct {
	job           *job
	began         time.Time
	cpu, compiler time.Duration
	late          atomic.Bool // the row's time is up
}

func (j *job) startMeter() *meter {
	m := &meter{job: j, compiler: compilerCPU(j.PIDs...), cpu: j.cpu(), began: time.Now()}
	time.AfterFunc(j.Row.For, func() { m.late.Store(true) })
	return m
}

func (j *job) cpu() time.Duration { return mustCPUOf(j.PIDs...) }

func mustCPUOf(pids ...int) time.Duration {
	cpu, err := cpuOf(pids...)
	if err != nil {
		log.Fatal(err)
	}
	return cpu
}

// enough reports whether a load that has moved so many bytes ends: at the row's volume, which bounds
// disk use, or at its time, which bounds the run.
func (m *meter) enough(bytes int64) bool {
	return bytes >= m.job.Row.Bytes || bytes >= leastBytes && m.late.Load()
}

// result ends the measurement of a load that has moved so many bytes in count records or requests.
func (m *meter) result(bytes, count int64) result {
	seconds := time.Since(m.began).Seconds()
	cpu := m.job.cpu() - m.cpu
	if bytes == 0 {
		log.Fatal("no record was moved")
	}
	return result{
		Seconds: seconds, Bytes: bytes, Count: count,
		MBPerSecond:       float64(bytes) / 1e6 / seconds,
		RequestsPerSecond: float64(count) / seconds,
		CPUSecondsPerGB:   cpu.Seconds() / (float64(bytes) / 1e9),
		Cores:             cpu.Seconds() / seconds,
		CompilerShare:     (compilerCPU(m.job.PIDs...) - m.compiler).Seconds() / seconds,
	}
}
