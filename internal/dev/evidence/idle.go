package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"
)

// idleLoad is the load average of a minute below which a machine counts as idle.
const idleLoad = 0.3

// awaitIdle waits until the machine is idle. It does not wait on a system without /proc, on which
// the benchmarks do not run either.
func awaitIdle(ctx context.Context, out io.Writer) error {
	for {
		var load float64
		text, _ := os.ReadFile("/proc/loadavg")
		if _, err := fmt.Sscan(string(text), &load); err != nil || load < idleLoad {
			return nil
		}
		fmt.Fprintf(out, "  the load is %.2f; waiting until it is below %.1f\n", load, idleLoad)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(progressEvery):
		}
	}
}
