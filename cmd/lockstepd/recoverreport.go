package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/base/safetext"
)

// How a run of "lockstepd recover" ends.
const (
	statusRecovered   = "recovered"
	statusUnconfirmed = "unconfirmed"
	statusRefused     = "refused"
	statusFailed      = "failed"
)

// recoveryReport is the output of "lockstepd recover".
type recoveryReport struct {
	Status    string           `json:"status"`
	Node      int32            `json:"node"`
	Survivors []survivorReport `json:"survivors,omitempty"`
	Topics    int              `json:"topics"`
	Brokers   int              `json:"brokers"`
	OldVoters []string         `json:"oldVoters,omitempty"`
	Voters    []string         `json:"voters,omitempty"`
	Lost      []lossReport     `json:"lost,omitempty"`
	MayBeLost []string         `json:"mayBeLost,omitempty"`
	Copy      string           `json:"copy,omitempty"`
	Confirm   string           `json:"confirm,omitempty"`
	Error     string           `json:"error,omitempty"`
}

// survivorReport is one copy of the metadata log. Numbers are -1 where they are unknown.
type survivorReport struct {
	Node      int32  `json:"node"`
	Where     string `json:"where"` // a directory, or the address of a controller
	Epoch     int32  `json:"epoch"` // of the last record
	EndOffset int64  `json:"endOffset"`
	Committed int64  `json:"committedOffset"`
	Chosen    bool   `json:"chosen"`
	State     string `json:"state"`
}

// lossReport is what one directory has, and the chosen log lacks.
type lossReport struct {
	Node          int32    `json:"node"`
	Where         string   `json:"where"`
	Items         []string `json:"items"`
	MayBeOutdated bool     `json:"mayBeOutdated"`
	Error         string   `json:"error,omitempty"` // why the list is incomplete
}

// describe fills in what a plan has found. dirs are the directories that it has read.
func (r *recoveryReport) describe(p *core.RecoveryPlan, dirs []string) {
	for i, s := range p.Survivors {
		row := survivorReport{Node: s.NodeID, Where: string(s.Addr), Epoch: s.End.Epoch,
			EndOffset: s.End.EndOffset, Committed: s.Committed, State: survivorState(s),
			Chosen: i == p.Source && p.Refusal == nil}
		if i < len(dirs) {
			row.Where = dirs[i]
		}
		if s.End.EndOffset < 0 {
			row.Epoch = -1
		}
		r.Survivors = append(r.Survivors, row)
	}
	r.Topics, r.Brokers = p.Image.NumTopics(), p.Image.NumBrokers()
	if p.Refusal != nil {
		return
	}
	r.OldVoters, r.Voters, r.MayBeLost = voterNames(p.OldVoters), voterNames(p.Voters), mayBeLost(p)
	for _, l := range p.Losses {
		loss := lossReport{Node: p.Survivors[l.Survivor].NodeID, Where: dirs[l.Survivor],
			Items: l.Items, MayBeOutdated: l.MayBeOutdated}
		if l.Err != nil {
			loss.Error = l.Err.Error()
		}
		r.Lost = append(r.Lost, loss)
	}
	if own := p.Survivors[0].End; own.EndOffset > 0 && own != p.At {
		r.Copy = filepath.Join(dirs[0], raft.CopyDir(own))
	}
	r.Confirm = fmt.Sprintf("%d:%d:%d", r.Node, p.From.Epoch, p.From.EndOffset)
}

func survivorState(s core.Survivor) string {
	switch {
	case errors.Is(s.Err, wire.ErrDisconnected):
		return "no response: stopped or unreachable"
	case errors.Is(s.Err, wire.ErrTimeout):
		return "no response: timed out"
	case s.Err != nil:
		reason, _, _ := strings.Cut(strings.Replace(s.Err.Error(), "network: ", "", 1), ": dial ")
		return "no response: " + reason
	case s.Leads:
		return "running, leads the quorum"
	case s.Addr != "":
		return "running"
	case s.Diverged:
		return "stopped, diverged"
	case s.Committed > s.End.EndOffset:
		return "stopped, corrupt"
	default:
		return "stopped"
	}
}

func voterNames(voters []raft.Voter) (names []string) {
	for _, v := range voters {
		names = append(names, fmt.Sprintf("%d@%s", v.ID, v.Addr))
	}
	return names
}

func mayBeLost(p *core.RecoveryPlan) []string {
	lost := []string{fmt.Sprintf("Metadata that was committed after offset %d, if there is any: new "+
		"topics and partitions, reassignments, configs, ACLs and credentials. Brokers keep the records "+
		"of partitions that become unknown, in directories named *-stray.", p.From.EndOffset)}
	if p.Image.NumTopics() == 0 {
		lost = slices.Insert(lost, 0, "All topics: the chosen log has none. If the cluster had "+
			"topics, do not confirm. Pass the log directory or the volume of a broker with --from.")
	}
	for _, s := range p.Survivors {
		if s.Diverged {
			lost = append(lost, fmt.Sprintf("Node %d has committed records of another history, which are "+
				"certainly lost. To continue that one, leave the chosen copy out: omit its --from, or move "+
				"%s and %s out of the log directory of node %d.", s.NodeID, raft.MetadataDir,
				raft.CommittedFile, p.Survivors[0].NodeID))
		} else if s.Committed > p.Survivors[p.Source].End.EndOffset {
			lost = append(lost, fmt.Sprintf("Node %d once had committed records up to offset %d, so %d "+
				"records are certainly lost.", s.NodeID, s.Committed, s.Committed-p.From.EndOffset))
		}
	}
	return append(lost,
		"Deletions after that offset are undone: topics, ACLs and credentials come back.",
		"Brokers and unreachable controllers may have more. Pass their log directories with --from.")
}

func (r *recoveryReport) text() string {
	var b strings.Builder
	if len(r.Survivors) > 0 {
		r.writeSurvivors(&b)
	}
	if r.Confirm != "" {
		fmt.Fprintf(&b, "\nThe chosen log has %d topics and %d brokers.\n", r.Topics, r.Brokers)
		if len(r.OldVoters) > 0 {
			fmt.Fprintf(&b, "Current voters: %s\n", strings.Join(r.OldVoters, ", "))
		}
		fmt.Fprintf(&b, "Voters after the recovery: %s\n\nWhat may be lost:\n- %s\n",
			strings.Join(r.Voters, ", "), strings.Join(r.MayBeLost, "\n- "))
		for _, l := range r.Lost {
			l.write(&b)
		}
	}
	if b.Len() > 0 {
		b.WriteString("\n")
	}
	switch r.Status {
	case statusRecovered:
		if r.Copy != "" {
			fmt.Fprintf(&b, "The old log is kept in %s.\n", r.Copy)
		}
		fmt.Fprintf(&b, "Recovered. Start node %d, then the others. Do not run recover on them.\n",
			r.Node)
	case statusUnconfirmed:
		fmt.Fprintf(&b, "Nothing was changed. To recover, repeat this with --confirm %s\n", r.Confirm)
	case statusRefused:
		fmt.Fprintf(&b, "Rejected, and nothing was changed: %s.\n", r.Error)
	default:
		fmt.Fprintf(&b, "Failed: %s.\n", r.Error)
	}
	return b.String()
}

func (l *lossReport) write(b *strings.Builder) {
	fate := "The recovery loses it"
	if l.MayBeOutdated {
		fate += ", unless a client had deleted or changed it already"
	}
	fmt.Fprintf(b, "\nNode %d (%s) has metadata that the chosen log lacks. %s:\n", l.Node, l.Where,
		fate)
	for _, item := range l.Items {
		fmt.Fprintf(b, "- %s\n", safetext.Line(item))
	}
	if l.Error != "" {
		fmt.Fprintf(b, "- records that cannot be read: %s\n", l.Error)
	}
}

func (r *recoveryReport) writeSurvivors(b *strings.Builder) {
	known := func(n int64) string {
		if n < 0 {
			return "?"
		}
		return fmt.Sprint(n)
	}
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "NODE\tWHERE\tEPOCH\tEND OFFSET\tCOMMITTED\tSTATE")
	for _, s := range r.Survivors {
		if s.Chosen {
			s.State += ", chosen"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", known(int64(s.Node)), s.Where, known(int64(s.Epoch)),
			known(s.EndOffset), known(s.Committed), s.State)
	}
	w.Flush() // a strings.Builder never fails
}
