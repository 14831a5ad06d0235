package cli

import (
	"bufio"
	"errors"
	"os"

	"github.com/lockstep/lockstep/metrics"
	"github.com/lockstep/lockstep/sim"
)

// measure has a run measured for --metrics. done writes the file.
func (o *replayOptions) measure(run *sim.RunOptions) (done func() error) {
	if o.metrics == "" {
		return func() error { return nil }
	}
	var history metrics.History
	var failed error
	run.Measure = func(m sim.Measurement) { failed = errors.Join(failed, history.Add(m.At, m.Nodes)) }
	return func() error {
		f, err := os.Create(o.metrics)
		if err = errors.Join(failed, err); err != nil {
			return err
		}
		w := bufio.NewWriter(f)
		return errors.Join(history.Write(w), w.Flush(), f.Close())
	}
}
