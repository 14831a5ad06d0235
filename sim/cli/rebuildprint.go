package cli

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/rebuild"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
)

// mostListed is how many partitions are listed that have everything.
const mostListed = 40

func printRebuilt(w io.Writer, r *rebuild.Report, all bool) {
	fmt.Fprintf(w, "cluster %s, last alive at %s\n\n", r.Cluster, r.LastAlive.Format(time.RFC3339))
	nodes := newLeftTable(w, "node", "roles", "copy", "after the start")
	for _, n := range r.Nodes {
		_ = nodes.Append(n.ID, n.Roles, strings.Join(n.Copies, "\n"), n.State)
	}
	_ = nodes.Render()
	fmt.Fprintln(w)
	printPartitions(w, r, all)
	printSkippedJournals(w, r)
	printLost(w, r)
	printRemote(w, r)
	printOffline(w, r)
	printOrders(w, r)
	printHindsight(w, r)
	if len(r.Played) > 1 || r.Played[0].Next != nil {
		printPlayed(w, r)
	}
	fmt.Fprintln(w)
	table.Paragraph(w, "", electionrule.Describe(r.ElectionRule))
	fmt.Fprintf(w, "digest %s\n", r.Digest)
}

func printPartitions(w io.Writer, r *rebuild.Report, all bool) {
	t := newLeftTable(w, "partition", "ISR", "offsets in the copies", "leader then", "offsets")
	whole := 0
	for i := range r.Partitions {
		p := &r.Partitions[i]
		if p.IsWhole() {
			if whole++; whole > mostListed && !all {
				continue
			}
		}
		leader, offsets := "none", "not readable"
		if p.After.Node >= 0 {
			leader = fmt.Sprint(p.After.Node)
			offsets = fmt.Sprintf("%d to %d", p.After.Start, p.After.End)
		}
		name := fmt.Sprintf("%s-%d", p.Topic, p.Index)
		_ = t.Append(name, event.IDs(p.ISR), describeCopies(p), leader, offsets)
	}
	_ = t.Render()
	if whole > mostListed && !all {
		fmt.Fprintf(w, "%s more lost nothing: --all lists them\n",
			sim.Count(whole-mostListed, "partition"))
	}
}

// describeCopies has a line for each replica.
func describeCopies(p *rebuild.Partition) string {
	var lines []string
	for _, id := range p.Replicas {
		line := fmt.Sprintf("%d: no copy", id)
		for _, b := range p.Before {
			if b.Node != id {
				continue
			}
			line = fmt.Sprintf("%d: %d to %d, epoch %d", id, b.Start, b.End, b.Epoch)
			if b.Remote > 0 {
				line += fmt.Sprintf(", on disk from %d", b.Start+b.Remote)
			}
			if b.Damaged > 0 {
				line += fmt.Sprintf(", then %s of no record", sim.Count(b.Damaged, "byte"))
			}
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func printSkippedJournals(w io.Writer, r *rebuild.Report) {
	for i := range r.Partitions {
		for _, b := range r.Partitions[i].Before {
			if b.JournalSkipped {
				fmt.Fprintf(w, "%s: the start skips the journal's records, because the last "+
					"segment has changed since they were written\n", b.Path)
			}
		}
	}
}

// printLost says which records the leaders do not have, and where they are.
func printLost(w io.Writer, r *rebuild.Report) {
	const begin = "\nRecords that no leader has:\n"
	if !r.Played[0].HasController {
		fmt.Fprintln(w, "\nNo controller was elected: too few of the quorum's voters have a copy.")
		return
	}
	head := begin
	for i := range r.Partitions {
		p := &r.Partitions[i]
		for _, l := range p.Lost {
			fmt.Fprintf(w, "%s  %s-%d: %s, offsets %d to %d", head,
				p.Topic, p.Index, sim.Count(l.Records(), "record"), l.From, l.To-1)
			head = ""
			if l.Committed > 0 {
				fmt.Fprintf(w, ", %d of them certainly acknowledged", l.Committed)
			}
			if l.Uncommitted {
				fmt.Fprint(w, ", which were not replicated to the ISR yet: only acks=1 "+
					"acknowledged them")
			}
			fmt.Fprintf(w, "; %s\n", whereLost(&l))
		}
	}
	if head != "" {
		fmt.Fprintln(w, "\nNo leader lacks a record that a copy has.")
	}
}

// printOffline says what can be done for partitions that have copies and no leader.
func printOffline(w io.Writer, r *rebuild.Report) {
	waiting := 0
	for i := range r.Partitions {
		if p := &r.Partitions[i]; p.After.Node < 0 && len(p.Before) > 0 {
			waiting++
		}
	}
	if waiting > 0 {
		fmt.Fprintf(w, "\n%s with a copy, but the eligible replica has no copy, or its node "+
			"does not start. --set unclean.leader.election.enable=true shows what another "+
			"replica has.\n",
			sim.Count(waiting, "partition"))
	}
}

// printOrders says which node should start last.
func printOrders(w io.Writer, r *rebuild.Report) {
	if len(r.Orders) == 0 {
		return
	}
	fmt.Fprintln(w, "\nA node has lost committed records but is still eligible to lead, so the "+
		"start order can matter:")
	t := newLeftTable(w, "node that starts last", "records lost", "partitions without a leader")
	for _, o := range r.Orders {
		_ = t.Append(o.Last, o.Lost, o.Offline)
	}
	_ = t.Render()
}

func printHindsight(w io.Writer, r *rebuild.Report) {
	for i, a := range r.Hindsight {
		if i == 0 {
			fmt.Fprintln(w, "\nSettings that would have helped:")
		}
		fmt.Fprintf(w, "  %s: %s (%s)\n", a.Setting, a.Because, strings.Join(a.Partitions, ", "))
	}
}

// printPlayed compares the settings.
func printPlayed(w io.Writer, r *rebuild.Report) {
	fmt.Fprintln(w)
	header := []string{"run with", "partitions without a leader", "records lost at the start"}
	if r.Played[0].Next != nil {
		header = append(header, "new records acknowledged", "of these lost", "rejected",
			"longest outage")
	}
	t := newLeftTable(w, header...)
	for _, o := range r.Played {
		name := o.Setting
		if name == "" {
			name = "current settings"
		}
		row := []any{name, o.Offline, o.Lost + o.RemoteMissing}
		if n := o.Next; n != nil {
			row = append(row, n.Acknowledged, n.Gone, n.Refused, fmt.Sprintf("%.1f s", n.SilentFor))
		}
		_ = t.Append(row...)
	}
	_ = t.Render()
	if n := r.Played[0].Next; n != nil && len(n.Idle) > 0 {
		fmt.Fprintf(w, "Changed nothing: %s\n", strings.Join(n.Idle, ", "))
	}
}
