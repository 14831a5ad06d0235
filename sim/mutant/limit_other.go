//go:build !linux

package mutant

import "time"

// limitProcess does nothing here. A mutant that hangs runs until its timeout, which is an error.
func limitProcess(int, time.Duration) {}
