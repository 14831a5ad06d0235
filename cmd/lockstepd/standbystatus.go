package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/internal/admin/standby"
)

// standbyStatus is the output of "lockstepd standby status".
type standbyStatus struct {
	Source string `json:"source"`
	OK     bool   `json:"ok"`
	// The cut is the newest one of the nodes that respond.
	Cut        int64              `json:"cut,omitempty"`
	AsOf       time.Time          `json:"asOf,omitzero"`
	AgeSeconds float64            `json:"ageSeconds,omitempty"`
	Nodes      []*standby.Status  `json:"nodes,omitempty"`
	Silent     []string           `json:"silent,omitempty"`
	Promotion  *standby.Promotion `json:"promotion,omitempty"`
}

// runStandbyStatus is "lockstepd standby status": exit code 0 if the standby is current, 1 if not.
func runStandbyStatus(args []string, stdout, stderr io.Writer) int {
	n := &standbyNode{}
	flags := newStandbyFlags("status", "Print the age of a standby's last cut, and what holds it "+
		"back. The exit code is 1 unless all\nnodes respond and have a recent cut.\n\nUsage: "+
		"lockstepd standby status [--config FILE]", n, stdout)
	maxAge := flags.Duration("max-age", time.Minute, "the `age` up to which a cut is recent")
	asJSON := flags.Bool("json", false, "print the status as JSON")
	node, release, err := n.open(flags, args)
	if err != nil {
		return standbyUsageError(stderr, err)
	}
	defer release()
	r, err := standby.Inspect(node, nil)
	if err != nil && !errors.Is(err, standby.ErrPromoted) {
		return standbyFailure(stderr, "status", err)
	}
	s := newStandbyStatus(r, *maxAge)
	if *asJSON {
		_ = printJSON(stdout, s) // the reader may be gone
	} else {
		s.print(stdout, errors.Is(err, standby.ErrPromoted))
	}
	if !s.OK {
		return exitFailed
	}
	return exitOK
}

func newStandbyStatus(r *standby.Report, maxAge time.Duration) *standbyStatus {
	s := &standbyStatus{Source: r.Identity.Source, Nodes: r.Nodes, Promotion: r.Identity.Promotion}
	for _, err := range r.Silent {
		s.Silent = append(s.Silent, err.Error())
	}
	if r.Cut != nil {
		age := time.Since(r.Cut.Taken)
		s.Cut, s.AsOf, s.AgeSeconds = r.Cut.ID, r.Cut.Taken, age.Round(time.Millisecond).Seconds()
		needsHelp := func(n *standby.Status) bool { return n.Conflict != "" || n.Corrupt != nil }
		isFollowing := !slices.ContainsFunc(r.Nodes, needsHelp) && s.Promotion == nil
		s.OK = age.Abs() <= maxAge && isFollowing && s.Silent == nil
	}
	return s
}

func (s *standbyStatus) print(w io.Writer, isPromoted bool) {
	switch p := s.Promotion; {
	case isPromoted:
		fmt.Fprintf(w, "this node was promoted at cut %d to cluster %s, with cluster %s as of %s\n",
			p.Cut, p.Cluster, p.Source, formatMoment(p.AsOf))
		return
	case p != nil:
		fmt.Fprintf(w, "the promotion at cut %d has not finished: run lockstepd standby promote\n", p.Cut)
		return
	case s.Cut == 0:
		fmt.Fprintf(w, "standby of cluster %s: no cut yet, so it cannot be promoted\n", s.Source)
	case s.Silent != nil:
		fmt.Fprintf(w, "standby of cluster %s: the nodes that respond have cut %d, as of %s\n", s.Source,
			s.Cut, describeAsOf(s.AsOf))
	default:
		fmt.Fprintf(w, "standby of cluster %s: cut %d is as of %s\n", s.Source, s.Cut,
			describeAsOf(s.AsOf))
	}
	var warnings []string
	for _, n := range s.Nodes {
		fmt.Fprintf(w, "node %d: %s\n", n.Node, describeFollower(n))
		if n.Overtaken > 0 {
			fmt.Fprintf(w, "node %d: overtaken by %d offsets so far; last, %s\n", n.Node, n.Overtaken,
				n.LastOvertaken)
		}
		for _, warning := range n.Warnings {
			if !slices.Contains(warnings, warning) {
				warnings = append(warnings, warning)
			}
		}
	}
	for _, why := range s.Silent {
		fmt.Fprintln(w, why)
	}
	for _, warning := range warnings {
		fmt.Fprintf(w, "warning: %s\n", warning)
	}
}

// followsWithin is the age of a node's newest cut up to which it counts as following.
const followsWithin = 10 * time.Second

func describeFollower(n *standby.Status) string {
	newest := n.Find(n.Newest())
	switch {
	case n.Conflict != "" || n.Failure != "":
		return daemon.WhyNoCut(n)
	case newest != nil && time.Since(newest.Taken) <= followsWithin:
		return "following"
	case n.PeerFailure != "":
		return daemon.WhyNoCut(n)
	case newest == nil:
		return "copying, if its follower runs"
	}
	return fmt.Sprintf("its newest cut is %s old: its follower is catching up, paused or down",
		time.Since(newest.Taken).Round(time.Second))
}

func formatMoment(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func describeAsOf(t time.Time) string {
	return fmt.Sprintf("%s (%s ago)", formatMoment(t), time.Since(t).Round(100*time.Millisecond))
}
