package main

import (
	"errors"
	"testing"
	"time"
)

// TestRollingUpgradeLosesNothing replaces each released lockstepd by this one, node by node, and goes back.
func TestRollingUpgradeLosesNothing(t *testing.T) {
	t.Parallel()
	binary := needLockstepd(t)
	for _, released := range releases {
		t.Run(released, func(t *testing.T) {
			t.Parallel()
			work := t.TempDir()
			e, err := newEnv(&cluster{nodes: 3}, work, work, "upgrade", 5*time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			e.binary = binary
			if err := rollingUpgrade(t.Context(), e, released); errors.Is(err, errSkip) {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
		})
	}
}
