package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// measureSimulator runs default seeds in the simulator, on all cores.
func measureSimulator(ctx context.Context, t *trial) ([]result, error) {
	program := t.simulator()
	if program == "" {
		var err error
		if program, err = harness.Build(ctx, "lockstep", t.runner.dir); err != nil {
			return nil, err
		}
	}
	cmd := harness.Command(ctx, program, "fuzz", "--json",
		"--seeds", fmt.Sprint("1..", t.row.seeds))
	cmd.Dir = t.runner.dir
	began := time.Now()
	out, err := cmd.Output()
	seconds := time.Since(began).Seconds()
	const inconclusive = 3 // such seeds have run too, and only their speed matters here
	if cmd.ProcessState.ExitCode() == inconclusive {
		err = nil
	}
	var campaign struct{ Seeds, SimulatedHours float64 }
	if err = errors.Join(err, json.Unmarshal(out, &campaign)); err != nil {
		return nil, fmt.Errorf("%s: %w", cmd, err)
	}
	return []result{{
		SeedsPerSecond: campaign.Seeds / seconds,
		SimulatedSpeed: campaign.SimulatedHours * 3600 / seconds,
	}}, nil
}

// simulator is the trial's lockstep, or empty if it must be built. That of the other build is next
// to its lockstepd.
func (t *trial) simulator() string {
	if t.server.name == otherBuild {
		return filepath.Join(filepath.Dir(t.server.binary), "lockstep")
	}
	return t.runner.simulator
}
