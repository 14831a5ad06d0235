package apprun

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
)

// check runs the user's command. $LOCKSTEP_INPUT has a line for each input record that counts.
func (r *Run) check(ctx context.Context, dir string, env []string) (*finding, error) {
	var lines, output strings.Builder
	for _, it := range r.ledger.inputs() {
		if r.options.readsTopic() || it.consumedAt != 0 {
			lines.WriteString(r.options.Samples.line(it.id) + "\n")
		}
	}
	file := filepath.Join(dir, "lockstep-input.txt")
	if err := os.WriteFile(file, []byte(lines.String()), 0o644); err != nil {
		return nil, err
	}
	var mu sync.Mutex
	p, err := startProcess(r.options.Check, append(env, "LOCKSTEP_INPUT="+file),
		func(text string, _ bool) {
			r.journal.print("check", text, r.options.Samples.find(nil, []byte(text)), "")
			mu.Lock()
			defer mu.Unlock()
			if output.Len() < appfuzz.MaxKept {
				output.WriteString(text + "\n")
			}
		})
	if err != nil {
		return nil, fmt.Errorf("cannot run --check: %w", err)
	}
	close(p.input)
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	defer context.AfterFunc(limited, p.Kill)()
	switch <-p.done; {
	case ctx.Err() != nil || p.err == nil:
		return nil, ctx.Err()
	case isNotRunnable(p.status()):
		return nil, fmt.Errorf("cannot run --check: %s", r.journal.lastMessage())
	case limited.Err() != nil:
		return &finding{reason: "the check timed out after " + checkTimeout.String()}, nil
	}
	return r.checkFinding(p.status(), output.String()), nil
}

const checkTimeout = 10 * time.Minute

// checkFinding takes the reason from a failed assertion, or else from the last line. The first id
// in it is the record in question.
func (r *Run) checkFinding(status, output string) *finding {
	reason := appfuzz.WithAssertion(status, output)
	if lines := strings.Split(strings.TrimSpace(output), "\n"); reason == status && lines[0] != "" {
		reason = appfuzz.WithMessage(status, lines[len(lines)-1])
	}
	f := &finding{reason: "the check fails with " + reason}
	if ids := r.options.Samples.find(nil, []byte(reason)); ids != nil {
		f.item = r.ledger.item(ids[0])
	}
	return f
}
