package harness

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// Command returns a command that is killed when ctx ends. On Linux it also dies with this process.
func Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	dieWithParent(cmd)
	return cmd
}

// Run runs a command whose output matters only if it fails.
func Run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(cmd.Args, " "), err, Tail(string(out)))
	}
	return nil
}

// Tail returns the end of a program's output, for the message of a failure.
func Tail(output string) string { return strings.TrimSpace(output[max(0, len(output)-4000):]) }
