package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/procgroup"
	"github.com/lockstep/lockstep/internal/testkit/skips"
)

// progressEvery is the time between two lines about a running command.
const progressEvery = 30 * time.Second

// clone is a checkout of one commit, with a directory for the logs and the state of its steps.
type clone struct {
	commit string
	work   string
	out    io.Writer
}

func git(args ...string) (string, error) {
	out, err := exec.Command("git", args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// newClone returns the clone of a revision below dir. It makes and prepares it the first time.
func newClone(ctx context.Context, dir, revision, prepare string, out io.Writer) (*clone, error) {
	commit, err := git("rev-parse", "--verify", revision+"^{commit}")
	if err != nil {
		return nil, fmt.Errorf("commit %s is missing; fetch it, or use --new: %w", revision, err)
	}
	c := &clone{commit: commit, out: out}
	if c.work, err = filepath.Abs(filepath.Join(dir, commit[:8])); err != nil {
		return nil, err
	}
	fmt.Fprintf(out, "checking commit %.8s, without later changes; logs: %s\n", commit, c.work)
	marker := filepath.Join(c.work, "prepared")
	if _, err := os.Stat(marker); err == nil {
		return c, nil
	}
	if err := c.checkOut(); err != nil {
		return nil, err
	}
	o, err := c.run(ctx, "prepare", prepare)
	if err = errors.Join(err, o.err); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", prepare, err, o.stderr)
	}
	return c, os.WriteFile(marker, nil, 0o644)
}

func (c *clone) source() string { return filepath.Join(c.work, "source") }

func (c *clone) checkOut() error {
	if err := os.RemoveAll(c.source()); err != nil { // of an interrupted call
		return err
	}
	if _, err := git("clone", "--quiet", "--no-checkout", ".", c.source()); err != nil {
		return err
	}
	_, err := git("-C", c.source(), "checkout", "--quiet", c.commit)
	return err
}

// restore removes the pages that a step has written. Later builds would count as modified.
func (c *clone) restore() error {
	_, resetErr := git("-C", c.source(), "reset", "--quiet", "--hard")
	_, cleanErr := git("-C", c.source(), "clean", "--quiet", "--force", "docs")
	return errors.Join(resetErr, cleanErr)
}

// run runs a shell command with the logs NAME.out and NAME.err. If the command fails, the output
// has that error. An error that run returns means that there is no result.
func (c *clone) run(ctx context.Context, name, command string) (output, error) {
	log := filepath.Join(c.work, name)
	cmd := exec.Command("sh", "-c", `exec >"$0.out" 2>"$0.err"; : >"$0.skips"; `+command, log)
	cmd.Dir = c.source()
	// Without $CI a script reports a skip. Without $MAKEFLAGS a step has the Makefile's defaults.
	cmd.Env = append(cmd.Environ(), "CI=", "MAKEFLAGS=", "MAKELEVEL=", "WORK="+c.work,
		skips.Variable+"="+log+".skips",
		"PATH="+filepath.Join(c.work, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	p, err := procgroup.Start(cmd)
	if err != nil {
		return output{}, err
	}
	watch := startStopwatch(log + ".time")
	c.follow(ctx, p, name, watch)
	o := output{err: p.Close(), took: watch.lap()}
	if ctx.Err() != nil {
		return output{}, ctx.Err()
	}
	o.stdout, o.stderr = c.text(name+".out"), c.text(name+".err")
	o.skips, err = skips.Read(log + ".skips")
	return o, errors.Join(err, watch.reset())
}

// follow prints progress until the process exits or ctx ends.
func (c *clone) follow(ctx context.Context, p *procgroup.Process, name string, watch stopwatch) {
	for {
		select {
		case <-p.Exited():
			return
		case <-ctx.Done():
			p.Terminate()
			for i := 0; i < 100 && p.HasMembers(); i++ { // the step removes its temporary files
				time.Sleep(100 * time.Millisecond)
			}
			return
		case <-time.After(progressEvery):
			fmt.Fprintf(c.out, "  %s, %s: %.100s\n",
				name, watch.lap().Round(time.Second), c.progress(name))
		}
	}
}

// progress counts a command's results, or is the end of the log that it wrote last.
func (c *clone) progress(name string) (line string) {
	if results := c.text(name + ".ndjson"); results != "" {
		return thousands(strings.Count(results, "\n")) + " results"
	}
	var latest time.Time
	for _, log := range []string{name + ".out", name + ".err"} {
		info, err := os.Stat(filepath.Join(c.work, log))
		if err == nil && info.Size() > 0 && info.ModTime().After(latest) {
			text := strings.TrimSpace(c.text(log))
			latest, line = info.ModTime(), text[strings.LastIndexByte(text, '\n')+1:]
		}
	}
	return line
}

// text is a log without the clone's path, on which a record must not depend.
func (c *clone) text(log string) string {
	data, _ := os.ReadFile(filepath.Join(c.work, log)) // sh fails if it cannot create the file
	return strings.NewReplacer(c.source()+"/", "", c.work, "$WORK").Replace(string(data))
}

// publish copies a record to the working tree, and renders the pages there.
func (c *clone) publish(ctx context.Context, record string) error {
	if changes, err := git("-C", c.source(), "status", "--porcelain", record); changes == "" {
		return err // the step has failed before it wrote the record
	}
	data, err := os.ReadFile(filepath.Join(c.source(), record))
	if err == nil {
		err = os.WriteFile(record, data, 0o644)
	}
	if err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "make", "pages").CombinedOutput(); err != nil {
		return fmt.Errorf("make pages: %w\n%s", err, out)
	}
	return nil
}
