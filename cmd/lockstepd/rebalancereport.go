package main

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/rebalance"
	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/lockstep/lockstep/internal/base/safetext"
)

const (
	movesShown    = 20
	progressEvery = 2 * time.Second
	retryEvery    = 10 * time.Second
)

// movePrinter writes the plan and the result of a moveCommand to stdout, and its progress to stderr.
type movePrinter struct {
	*moveCommand
	stdout, stderr io.Writer
	failed         error // of a write to stdout
	notes          int   // printed so far
	last           rebalance.Progress
	progressAt     time.Time
	retryAt        time.Time
}

func (p *movePrinter) printf(format string, args ...any) {
	if _, err := fmt.Fprintf(p.stdout, format, args...); err != nil {
		p.failed = err
	}
}

func (p *movePrinter) plan(r *rebalance.Report) {
	if p.json {
		return
	}
	var text bytes.Buffer
	w := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, "BROKER\tRACK\tREPLICAS\tLEADERS\tSIZE")
	for _, b := range r.Brokers {
		fmt.Fprintf(w, "%d%s\t%s\t%d -> %d\t%d -> %d\t%s -> %s\n", b.ID, stateOf(b), rackOf(b),
			b.Before.Replicas, b.After.Replicas, b.Before.Leaders, b.After.Leaders,
			sizeText(b.Before.Bytes), sizeText(b.After.Bytes))
	}
	if len(r.Moves) > 0 {
		fmt.Fprintln(w, "\nPARTITION\tREPLICAS\tTO COPY")
	}
	for _, m := range r.Moves[:min(len(r.Moves), movesShown)] {
		fmt.Fprintf(w, "%s\t%s -> %s\t%s\n", safetext.Line(m.ID.String()), event.IDs(m.From),
			event.IDs(m.To), sizeText(m.Bytes*int64(len(m.Adding()))))
	}
	_ = w.Flush() // a buffer takes everything
	p.printf("%s", &text)
	if more := len(r.Moves) - movesShown; more > 0 {
		p.printf("and %d more; --json lists all\n", more)
	}
	if len(r.Moves) == 0 {
		p.printf("\nplan: no partition moves\n")
	} else {
		p.printf("\nplan: reassign %s, copy %s (%s) at up to %s/s per broker\n",
			counted(len(r.Moves), "partition"), counted(r.CopiedReplicas, "replica"),
			sizeText(r.CopiedBytes), sizeText(p.Throttle))
	}
	p.newNotes(r)
}

func (p *movePrinter) newNotes(r *rebalance.Report) {
	for ; p.notes < len(r.Notes); p.notes++ {
		p.printf("note: %s\n", r.Notes[p.notes])
	}
}

func (p *movePrinter) progress(now rebalance.Progress) {
	isLast := now.Done == now.Total && now.Others == 0
	if now == p.last || !isLast && time.Since(p.progressAt) < progressEvery {
		return
	}
	p.last, p.progressAt = now, time.Now()
	if now.Total > 0 {
		fmt.Fprintf(p.stderr, "%d of %d partitions done, %d moving, %s of %s copied\n", now.Done,
			now.Total, now.Moving, sizeText(now.Copied), sizeText(now.Bytes))
	}
	if now.Others > 0 {
		fmt.Fprintf(p.stderr, "waiting for %s, %s left to copy\n",
			counted(now.Others, "earlier reassignment"), sizeText(now.OthersLeft))
	}
}

// retrying skips the first reason of each period: brokers often disagree for a moment.
func (p *movePrinter) retrying(reason error) {
	switch since := time.Since(p.retryAt); {
	case since > 2*retryEvery:
		p.retryAt = time.Now().Add(progressEvery - retryEvery)
	case since >= retryEvery:
		p.retryAt = time.Now()
		fmt.Fprintf(p.stderr, "lockstepd: %s: waiting: %v\n", p.name, reason)
	}
}

// result returns the exit code.
func (p *movePrinter) result(r *rebalance.Report, err error) int {
	if p.json {
		p.printJSON(r, err)
	} else if p.newNotes(r); err == nil {
		p.printSuccess(r)
	}
	if err == nil && p.failed != nil {
		err = fmt.Errorf("the output is incomplete: %w", p.failed)
	}
	if err == nil {
		return exitOK
	}
	lines := strings.Split(err.Error(), "\n")
	if r.Throttled && p.execute {
		lines = append(lines, "reassignments in progress continue, and the throttle is still "+
			"set. Run the same command to continue, or with --cancel instead of --execute to stop")
	}
	for _, line := range lines {
		fmt.Fprintf(p.stderr, "lockstepd: %s: %s\n", p.name, line)
	}
	return exitFailed
}

func (p *movePrinter) printJSON(r *rebalance.Report, err error) {
	out := struct {
		Status string `json:"status"`
		Error  string `json:"error,omitempty"`
		*rebalance.Report
	}{Status: "planned", Report: r}
	switch {
	case err != nil:
		out.Status, out.Error = "failed", err.Error()
	case p.execute:
		out.Status = "done"
	case p.cancel:
		out.Status = "cancelled"
	}
	p.failed = printJSON(p.stdout, out)
}

func (p *movePrinter) printSuccess(r *rebalance.Report) {
	switch {
	case p.cancel:
		p.printf("cancelled %s, removed the throttles\n", counted(r.Cancelled, "reassignment"))
		return
	case !p.execute:
		p.printf("nothing was changed; --execute runs the plan\n")
		return
	}
	p.printf("done: reassigned %s, elected %s, removed the throttles\n",
		counted(r.Moved, "partition"), counted(r.Elected, "preferred leader"))
	for _, id := range p.Goal.Remove {
		switch {
		case !slices.ContainsFunc(r.Brokers, func(b plan.Change) bool { return b.ID == id }):
			// It was unregistered before this run, and has a note.
		case slices.Contains(r.Unregistered, id):
			p.printf("broker %d has no replicas, is down, and was unregistered\n", id)
		case slices.Contains(r.Voters, id):
			p.printf("broker %d has no replicas, but its node is still a controller voter\n", id)
		default:
			p.printf("broker %d has no replicas. Stop it, and run this command again to "+
				"unregister it\n", id)
		}
	}
}

func stateOf(b plan.Change) string {
	switch {
	case b.Down:
		return " (down)"
	case b.Cordoned:
		return " (cordoned)"
	}
	return ""
}

func rackOf(b plan.Change) string {
	if b.Rack == "" {
		return "-"
	}
	return safetext.Line(b.Rack)
}

func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func sizeText(n int64) string {
	if n < 1024 {
		return fmt.Sprintf("%d B", n)
	}
	size, units := float64(n)/1024, "KMGTPE"
	for ; size >= 1024; size /= 1024 {
		units = units[1:]
	}
	return fmt.Sprintf("%.1f %ciB", size, units[0])
}
