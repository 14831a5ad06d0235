package halt

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"
)

// Print writes the state as tables for people. It leaves out empty tables, and some fields of the
// JSON form.
func (s *State) Print(w io.Writer) {
	table.Paragraph(w, "", "state at "+trace.Clock(s.T)+", after "+s.StoppedAt)
	table.Paragraph(w, "faults in progress: ", list(s.Faults))
	var nodes, replicas, producers, groups, members, transactions rows
	for i := range s.Nodes {
		n := &s.Nodes[i]
		nodes.addNode(n)
		for i := range n.Replicas {
			r := &n.Replicas[i]
			replicas.addReplica(n, r)
			for _, p := range r.Producers {
				producers.add(r.Partition, p.ID, n.Name, p.Epoch, p.LastSequence, p.LastOffset,
					p.TransactionStart)
			}
		}
		for _, g := range n.Groups {
			groups.add(g.ID, n.Name, g.Type, g.State, g.Epoch, offsetList(g.Offsets))
			for _, m := range g.Members {
				members.add(g.ID, n.Name, m.ID, m.Epoch, list(m.Assigned), list(m.Revoking))
			}
		}
		for _, t := range n.Transactions {
			transactions.add(t.ID, n.Name, t.ProducerID, t.Epoch, t.State, list(t.Partitions))
		}
	}
	nodes.print(w, "node", "status", "roles", "broker epoch", "quorum role", "epoch", "leader",
		"applied", "hw", "end")
	replicas.sorted(1).print(w, "partition", "node", "role", "leader", "epoch", "isr", "start",
		"lso", "hw", "end", "epoch@start")
	producers.sorted(2).print(w, "partition", "producer id", "node", "epoch", "last sequence",
		"last offset", "transaction start")
	groups.sorted(1).print(w, "group", "node", "type", "state", "epoch", "offsets")
	members.sorted(1).print(w, "group", "node", "member", "epoch", "assigned", "revoking")
	transactions.sorted(1).print(w, "transactional id", "node", "producer id", "epoch", "state",
		"partitions")
	for _, n := range s.Nodes {
		if n.Error != "" {
			table.Paragraph(w, "", "the state of "+n.Name+" is incomplete: "+n.Error)
		}
	}
}

// rows are the rows of a table.
type rows [][]string

// add adds a row. An unknown number becomes a dash.
func (t *rows) add(values ...any) {
	row := make([]string, len(values))
	for i, v := range values {
		if row[i] = fmt.Sprint(v); row[i] == "-1" || row[i] == "" {
			row[i] = "-"
		}
	}
	*t = append(*t, row)
}

func (t *rows) addNode(n *Node) {
	status := n.Status
	if n.Fenced {
		status += ",fenced"
	}
	q := cmp.Or(n.Quorum, &Quorum{Leader: -1, Epoch: -1, HighWatermark: -1, LogEndOffset: -1})
	t.add(n.Name, status, strings.Join(n.Roles, ","), n.BrokerEpoch, q.Role, q.Epoch, q.Leader,
		n.MetadataOffset, q.HighWatermark, q.LogEndOffset)
}

func (t *rows) addReplica(n *Node, r *Replica) {
	isr := event.IDs(r.ISR)
	for _, id := range r.MaximalISR {
		if !slices.Contains(r.ISR, id) {
			isr += fmt.Sprintf("(+%d)", id)
		}
	}
	const shown = 3
	var epochs []string
	if len(r.Epochs) > shown {
		epochs = append(epochs, "...")
	}
	for _, e := range r.Epochs[max(len(r.Epochs)-shown, 0):] {
		epochs = append(epochs, fmt.Sprintf("%d@%d", e.Epoch, e.StartOffset))
	}
	role := strings.Join(append([]string{r.Role}, r.Impairments...), ",")
	t.add(r.Partition, n.Name, role, r.Leader, r.LeaderEpoch, isr, r.LogStartOffset,
		r.LastStableOffset, r.HighWatermark, r.LogEndOffset, list(epochs))
}

// sorted orders the rows by their first columns, so that the nodes' views of one thing are adjacent.
func (t rows) sorted(columns int) rows {
	slices.SortStableFunc(t, func(a, b []string) int {
		return slices.Compare(a[:columns], b[:columns])
	})
	return t
}

func (t rows) print(w io.Writer, header ...string) {
	if len(t) == 0 {
		return
	}
	fmt.Fprintln(w)
	out := table.New(w, tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAlignment(tw.AlignLeft), tablewriter.WithRowAlignment(tw.AlignLeft))
	out.Header(header)
	for _, row := range t {
		_ = out.Append(row)
	}
	_ = out.Render()
}

func list(names []string) string { return cmp.Or(strings.Join(names, " "), "-") }

func offsetList(offsets []Offset) string {
	var all []string
	for _, o := range offsets {
		text := fmt.Sprintf("%s@%d", o.Partition, o.Offset)
		if o.PendingProducerID >= 0 {
			text += "(pending)"
		}
		all = append(all, text)
	}
	return list(all)
}
