package harness

import (
	"context"
	"fmt"
	"time"
)

// Poll calls try until it succeeds or ctx ends. A slow try is repeated less often.
// The error reads "waiting for <what>", and wraps the last error of try.
func Poll(ctx context.Context, what string, try func() error) error {
	for {
		began := time.Now()
		err := try()
		if err == nil {
			return nil
		}
		time.Sleep(min(5*time.Millisecond+time.Since(began), 100*time.Millisecond))
		if ctx.Err() != nil {
			return fmt.Errorf("waiting for %s: %w", what, err)
		}
	}
}
