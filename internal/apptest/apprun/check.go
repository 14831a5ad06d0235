package apprun

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
)

// writeInput writes a line for each input record that counts, and returns the file's name. With
// several inputs, each also has a file with its topic as the extension.
func (r *Run) writeInput(dir string) (name string, err error) {
	o := r.options
	name = filepath.Join(dir, "lockstep-input.txt")
	files := map[string][]byte{name: nil}
	add := func(file, line string) { files[file] = append(files[file], line+"\n"...) }
	for _, it := range r.ledger.inputs() {
		switch {
		case it.consumedAt != 0 && o.readsLines():
			add(name, o.Samples.line(it))
		case it.consumedAt != 0 && o.Request != nil:
			add(name, o.Samples.format(place{}, it))
		}
		for _, p := range it.places {
			if add(name, o.Samples.format(p, it)); len(o.Inputs) > 1 {
				add(name+"."+p.Topic, o.Samples.format(p, it))
			}
		}
	}
	for file, lines := range files {
		err = errors.Join(err, os.WriteFile(file, lines, 0o644))
	}
	return name, err
}

// check runs the user's command.
func (r *Run) check(ctx context.Context, env []string) (*finding, error) {
	var output strings.Builder
	var mu sync.Mutex
	p, err := startProcess(r.options.Check, env, false,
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
	p.stdin.Close()
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	defer context.AfterFunc(limited, p.Kill)()
	switch <-p.lifetime.Done(); {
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

// checkFinding takes the first id in the reason for the record in question. The symptom omits the
// message, because each run may hit another row.
func (r *Run) checkFinding(status, output string) *finding {
	const fails = "the check fails with "
	reason := appfuzz.WithCause(status, output)
	f := &finding{symptom: fails + status, reason: fails + reason}
	if ids := r.options.Samples.find(nil, []byte(reason)); ids != nil {
		f.item = r.ledger.item(ids[0])
	}
	return f
}
