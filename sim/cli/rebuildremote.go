package cli

import (
	"fmt"
	"io"

	"github.com/lockstep/lockstep/rebuild"
	"github.com/lockstep/lockstep/sim/table"
)

// whereLost says where the records are that a leader lacks.
func whereLost(l *rebuild.Loss) string {
	switch {
	case l.Remote >= l.Records():
		return "they were copied to the remote store, but the leader's log ends before them"
	case l.Remote > 0:
		return fmt.Sprintf("the older ones were moved to the remote store, and from offset %d on "+
			"the copy of node %d has them: %s", l.From+l.Remote, l.Node, l.Path)
	}
	return fmt.Sprintf("the copy of node %d has them: %s", l.Node, l.Path)
}

var remoteStates = map[rebuild.RemoteState]string{
	rebuild.RemoteVerified: "verified in the copy of the store",
	rebuild.RemoteListed:   "listed in __remote_log_metadata, but not read",
	rebuild.RemoteUnknown:  "unknown, because their partition of __remote_log_metadata has no leader",
}

// printRemote says what is known of the records that the leaders have only in the remote store.
func printRemote(w io.Writer, r *rebuild.Report) {
	head := "\nRecords that are only in the remote store:\n"
	for i := range r.Partitions {
		p := &r.Partitions[i]
		if p.Remote == nil {
			continue
		}
		line := func(from, to int64, text string) {
			if from < to {
				fmt.Fprintf(w, "%s  %s-%d: offsets %d to %d are %s\n", head, p.Topic, p.Index,
					from, to-1, text)
				head = ""
			}
		}
		next := p.Remote.From
		for _, gap := range p.Remote.Missing {
			line(next, gap.From, remoteStates[p.Remote.State])
			line(gap.From, gap.To, "missing: "+gap.Reason)
			next = gap.To
		}
		line(next, p.Remote.To, remoteStates[p.Remote.State])
	}
	if head == "" && r.Store == "" {
		table.Paragraph(w, "", "The simulated store was down, so a replica that needs it stayed "+
			"out of the ISR. Pass a copy of the store with --store DIR to verify these records.")
	}
}
