package procgroup

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"
)

// Every descendant inherits a pipe, so the pipe's end shows that all have exited. Each prints a
// line once it has left the group or has dropped its environment.
func TestNoDescendantSurvives(t *testing.T) {
	const children = `setsid sh -c 'echo; exec sleep 120' & env -i sh -c 'echo; exec sleep 120' &
		read line`
	for _, isCancelled := range []bool{false, true} {
		output, w, _ := os.Pipe()
		r, input, _ := os.Pipe()
		cmd := exec.Command("sh", "-c", children)
		cmd.Stdin, cmd.Stdout = r, w
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			lines := bufio.NewScanner(output)
			lines.Scan()
			if lines.Scan(); isCancelled {
				cancel()
			} else {
				_, _ = input.WriteString("\n")
			}
		}()
		if started, err := Run(ctx, cmd); !started || (err != nil) != isCancelled {
			t.Errorf("cancelled %t: started %t, error %v", isCancelled, started, err)
		}
		w.Close()
		_ = output.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := io.Copy(io.Discard, output); err != nil {
			t.Errorf("cancelled %t: a descendant has survived: %v", isCancelled, err)
		}
		cancel()
		output.Close()
		r.Close()
		input.Close()
	}
}
