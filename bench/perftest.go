package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

func perfTestRow() row {
	return row{
		Name: "Kafka's perf-test tools", section: &toolsSection, measure: measurePerfTest,
		peers: kafkaOnly, Size: kib, Bytes: 1024 * mib, settings: promptRetention,
		warmed: true, needsJava: true,
		figures: []figure{
			{"producer", "MB/s", throughput.of},
			{"consumer", "MB/s", func(r *result) float64 { return r.ConsumedMBPerSecond }},
			cpuPerGB, compilers,
		},
	}
}

// The last lines of the tools. The groups are the number of records, and the records a second. The
// consumer's is the rate without the time to join its group.
var (
	producerSummary = regexp.MustCompile(`(?m)^(\d+) records sent, ([\d.]+) records/sec .*99\.9th`)
	consumerSummary = regexp.MustCompile(`(?m)^(?:[^,\n]+, ){4}(\d+), (?:[^,\n]+, ){4}([\d.]+)$`)
)

// measurePerfTest fills a topic with kafka-producer-perf-test, and then reads it with
// kafka-consumer-perf-test. Both have their default settings.
func measurePerfTest(ctx context.Context, t *trial) ([]result, error) {
	c := t.cluster
	if err := t.createTopic(ctx, t.row); err != nil {
		return nil, err
	}
	stop, err := t.prepareMachine(ctx, t.row.Bytes)
	if err != nil {
		return nil, err
	}
	defer stop()
	r := result{Bytes: t.row.Bytes}
	began, compiled := time.Now(), compilerCPU(c.pids()...)
	cpu, err := c.cpuFor(func() (err error) {
		r.MBPerSecond, err = t.perfTest(ctx, "ProducerPerformance", producerSummary,
			"--record-size", fmt.Sprint(t.row.Size), "--throughput", "-1")
		if err == nil {
			r.ConsumedMBPerSecond, err = t.perfTest(ctx, "ConsumerPerformance", consumerSummary,
				"--timeout", fmt.Sprint(t.runner.timeout.Milliseconds()))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	r.Seconds, r.CPUSecondsPerGB = time.Since(began).Seconds(), cpu.Seconds()*1e9/float64(r.Bytes)
	r.CompilerShare = (compilerCPU(c.pids()...) - compiled).Seconds() / r.Seconds
	return []result{r}, c.deleteTopic(ctx)
}

// perfTest runs a tool and returns its MB/s. The tool's own "MB/sec" are MiB/s.
func (t *trial) perfTest(
	ctx context.Context, class string, summary *regexp.Regexp, args ...string,
) (float64, error) {
	records := t.row.Bytes / int64(t.row.Size)
	args = append(args, "--topic", topic, "--num-records", fmt.Sprint(records),
		"--bootstrap-server", strings.Join(t.cluster.addrs(), ","))
	tools := harness.Kafka{Lib: t.runner.kafkaLib, JVM: toolJVM}
	cmd := tools.Tool(ctx, "org.apache.kafka.tools."+class, args...)
	out, err := cmd.CombinedOutput()
	var rate float64
	if err == nil {
		rate, err = recordRate(string(out), summary, records)
	}
	if err != nil {
		return 0, fmt.Errorf("%s: %w: %s", class, err, harness.Tail(string(out)))
	}
	return rate * float64(t.row.Size) / 1e6, nil
}

// recordRate reads a tool's summary. A tool exits with 0 even if it has not moved all records.
func recordRate(output string, summary *regexp.Regexp, records int64) (float64, error) {
	m := summary.FindStringSubmatch(output)
	if m == nil || m[1] != fmt.Sprint(records) {
		return 0, fmt.Errorf("it reports no total of %d records", records)
	}
	return strconv.ParseFloat(m[2], 64)
}
