package main

import (
	"errors"
	"os"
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
			err = rollingUpgrade(t.Context(), e, released)
			if errors.Is(err, errSkip) && os.Getenv("CI") == "" {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
		})
	}
}
