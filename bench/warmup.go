package main

import (
	"context"
	"fmt"
	"io"
	"time"
)

// nearlyIdle is the number of cores below which the JIT compilers of all nodes count as done.
const nearlyIdle = 0.1

// warmUp runs the row without a result: once, and on a JVM until its compilers are nearly idle or
// the time of --warm-up is over. Each pass has the timeout of a round.
func (t *trial) warmUp(ctx context.Context) error {
	if !t.row.warmed {
		return nil
	}
	limit := t.row.limit(t.runner.timeout)
	err := within(ctx, limit, func(ctx context.Context) error { return t.open(ctx, false) })
	if err != nil {
		return err
	}
	t.warming = true
	defer func() { t.warming = false }()
	idle := 0.0 // seconds of load since the compilers were last busy
	for began := time.Now(); ; {
		var results []result
		err := within(ctx, limit, func(ctx context.Context) (err error) {
			results, err = t.row.measure(ctx, t)
			return err
		})
		if err != nil {
			return err
		}
		t.say("warm-up: " + t.row.describe(&results[0]))
		if idle += results[0].Seconds; results[0].CompilerShare >= nearlyIdle {
			idle = 0
		}
		const enough = 2 // a single short pass may fall between two compilations
		if idle >= enough || time.Since(began) > t.warmUpLimit() {
			return nil
		}
	}
}

// warmUpLimit is the time after which no further pass of a warm-up begins.
func (t *trial) warmUpLimit() time.Duration {
	if t.server.program != kafka {
		return 0
	}
	return t.runner.scaled(t.runner.longestWarmUp)
}

// printCold names the rows in which Kafka was still compiling.
func (r *report) printCold(w io.Writer, rows []row) {
	for _, row := range rows {
		if s := compilers.sample(r.of(row.Name, kafka)); len(s) > 0 && s.median() >= nearlyIdle {
			fmt.Fprintf(w, "Apache Kafka was not warm in %q: its JIT compilers used %s. See --warm-up.\n",
				row.Name, r.cell(row.Name, kafka, compilers))
		}
	}
}
