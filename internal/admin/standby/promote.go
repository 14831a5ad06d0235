package standby

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// PromoteOptions say how a node becomes one of a new cluster.
type PromoteOptions struct {
	Node
	// Cut is the id that the first node has chosen; 0: this is the first node.
	Cut int64
	// Without are nodes that are lost. The chosen cut need not be on them.
	Without        []int32
	WithoutTiering bool
	// AcceptDeletions lets a node proceed that may delete records or offsets which the source kept.
	AcceptDeletions bool
	Formatting      core.Formatting   // names the voters
	Users           []metadata.Record // credentials besides those of the source
	// QuietAfter makes the promotion fail unless it loses nothing that was written before that
	// time, and the source has stopped taking writes. It may be zero.
	QuietAfter time.Time
	// Confirm is called before anything changes. Its error ends the promotion.
	Confirm func(*Promotion) error
}

// Promotion says which cluster a standby becomes.
type Promotion struct {
	Source     string    `json:"source"`
	Cluster    string    `json:"cluster"`
	Cut        int64     `json:"cut"`
	AsOf       time.Time `json:"asOf"` // all that was acknowledged before is in the new cluster
	Topics     int       `json:"topics"`
	Partitions int       `json:"partitions"`
	Nodes      []int32   `json:"nodes"` // that are to be promoted
	Without    []int32   `json:"without,omitempty"`
	Warnings   []string  `json:"warnings,omitempty"`
	// IsSealed is set when only the standby's own files are left to remove.
	IsSealed bool `json:"sealed"`
}

// promoter is a Promote under way.
type promoter struct {
	PromoteOptions
	loop seam.Core
	id   *Identity
}

// Promote cuts a node's logs and formats its directories, so that it can start. No follower may be
// running there. It continues a promotion that was interrupted, and fails with ErrPromoted after
// one that has finished.
func Promote(o PromoteOptions) (*Promotion, error) {
	if id, err := o.ReadIdentity(); err != nil {
		return cmp.Or(id, &Identity{}).Promotion, err
	}
	loop, err := o.Host.StartCore(o.Dirs)
	if err != nil {
		return nil, err
	}
	defer loop.Close()
	p := &promoter{PromoteOptions: o, loop: loop}
	if p.id, err = o.ReadIdentity(); err != nil {
		return cmp.Or(p.id, &Identity{}).Promotion, err
	}
	if begun := p.id.Promotion; begun != nil && o.Cut != 0 && o.Cut != begun.Cut {
		return nil, fmt.Errorf("this node has begun its promotion at cut %d, not %d", begun.Cut, o.Cut)
	}
	if p.id.Promotion == nil || !p.id.Promotion.IsSealed {
		if err := p.seal(); err != nil {
			return nil, err
		}
	}
	return p.id.Promotion, p.finish()
}

func (p *promoter) seal() error {
	state, err := p.readState(p.id)
	if err != nil {
		return err
	}
	kept, err := p.choose(state)
	if err != nil {
		return err
	}
	c := state.Content[kept.ID]
	adoption, promotion, err := p.plan(kept, c)
	if err != nil {
		return err
	}
	s, err := openStore(&p.Node, p.loop, p.id.Layout)
	if err != nil {
		return err
	}
	if p.id.Promotion == nil {
		promotion.Warnings = append(promotion.Warnings, lossWarnings(&state.Status)...)
		if err := p.begin(s, c, promotion); err != nil {
			return errors.Join(err, s.close(-1))
		}
	}
	for _, step := range []func() error{
		func() error { return s.cutLogs(c) },
		s.deleteStrays,
		func() error { return s.close(backup.CleanEpoch) },
		func() error { return adoption.Format(p.loop) },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("%w. The promotion has begun: remove the cause and run it again", err)
		}
	}
	p.id.Promotion.IsSealed = true
	return writeFile(p.Dirs[0], MarkerFile, p.id)
}

// choose returns the cut to promote the node at.
func (p *promoter) choose(own *State) (*Kept, error) {
	if begun := p.id.Promotion; begun != nil {
		p.Cut, p.Without = begun.Cut, begun.Without
	}
	for _, id := range p.Without {
		if id == own.Node || len(p.id.Layout.without(id)) == len(p.id.Layout) {
			return nil, fmt.Errorf("--without lists %d, which is not another node of this standby", id)
		}
	}
	if p.Cut != 0 {
		if kept := own.Find(p.Cut); kept != nil {
			return kept, nil
		}
		return nil, fmt.Errorf("this node does not have cut %d: %s", p.Cut, own.describeCuts())
	}
	if lead := p.id.Layout.Lead().ID; lead != own.Node && !slices.Contains(p.Without, lead) {
		return nil, fmt.Errorf("pass the --cut that the promotion of node %d has printed: that "+
			"node comes first. Only if it is lost, pass --without %[1]d", lead)
	}
	return p.chooseCommon(&own.Status)
}

func (p *promoter) chooseCommon(own *Status) (*Kept, error) {
	others, errs := p.statusOf(p.id.Layout.without(p.Without...).without(own.Node), own)
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("%w\nStart the follower there, or pass --without for a lost node. If "+
			"a node was promoted already, pass the --cut that it printed", err)
	}
	all := append([]*Status{own}, others...)
	kept := own.Find(newestCommon(own, others))
	if kept == nil {
		why := ""
		for _, s := range all {
			why += fmt.Sprintf("\nnode %d: %s", s.Node, s.describeCuts())
		}
		return nil, fmt.Errorf("the standby has no cut to be promoted at%s", why)
	}
	if why := notQuiet(all, kept.ID, p.QuietAfter); !p.QuietAfter.IsZero() && why != "" {
		return nil, fmt.Errorf("a promotion would lose writes: %s", why)
	}
	return kept, nil
}

func (s *Status) describeCuts() string {
	switch len(s.Cuts) {
	case 0:
		return "it has not caught up with the source yet"
	case 1:
		return fmt.Sprintf("it has only cut %d", s.Newest())
	}
	return fmt.Sprintf("it has %d cuts, from %d to %d", len(s.Cuts), s.Cuts[0].ID, s.Newest())
}

func (p *promoter) plan(kept *Kept, c *backup.Cut) (*backup.Adoption, *Promotion, error) {
	settings := &backup.Settings{}
	if err := readFile(p.Dirs[0], kept.Settings, settings); err != nil {
		return nil, nil, err
	}
	o := p.adoptOptions(p.id, c, settings)
	o.Formatting, o.Users = p.Formatting, p.Users
	o.WithoutTiering, o.Absent, o.Now = p.WithoutTiering, p.Without, p.Host.Now()
	o.AcceptDeletions = p.AcceptDeletions || p.id.Promotion != nil
	promotion := &Promotion{
		Source: p.id.Source, Cut: kept.ID, AsOf: c.Taken, Topics: len(c.Topics), Without: p.Without,
	}
	var lost error
	c.Each(func(at event.Partition, topicID [16]byte, _ *backup.CutPartition) {
		promotion.Partitions++
		isLeft := func(broker int32) bool { return !slices.Contains(p.Without, broker) }
		if replicas := o.Replicas(at, topicID); lost == nil && !slices.ContainsFunc(replicas, isLeft) {
			lost = fmt.Errorf("%s is only on brokers %v, and --without lists them all", at, replicas)
		}
	})
	for _, m := range p.id.Layout.without(p.Without...) {
		promotion.Nodes = append(promotion.Nodes, m.ID)
	}
	a, err := backup.PlanAdoption(o)
	if err = cmp.Or(lost, err); err != nil {
		return nil, nil, err
	}
	promotion.Cluster, promotion.Warnings = a.Cluster, a.Warnings
	return a, promotion, a.Refusal
}

func lossWarnings(s *Status) (warnings []string) {
	if s.Conflict != "" {
		warnings = append(warnings, "the standby has stopped following, because of "+s.Conflict)
	}
	for _, corrupt := range s.Corrupt {
		warnings = append(warnings, fmt.Sprintf("%s. If other nodes have the partition, promote them "+
			"with --without %d", corrupt, s.Node))
	}
	return append(warnings, s.Remarks...)
}

// begin is the last step that changes nothing if it fails.
func (p *promoter) begin(s *store, c *backup.Cut, promotion *Promotion) error {
	what, err := s.lacking(c)
	if err != nil {
		return err
	}
	if what != "" {
		return fmt.Errorf("this node has lost records of cut %d: %s. Promote the other nodes with "+
			"--without %d, or follow the source again", promotion.Cut, what, p.id.Node)
	}
	if err := p.Confirm(promotion); err != nil {
		return err
	}
	p.id.Promotion = promotion
	return writeFile(p.Dirs[0], MarkerFile, p.id)
}

// finish removes the standby's files. The node can start after the last step.
func (p *promoter) finish() error {
	first := p.Dirs[0]
	if err := errors.Join(removeSettings(first, nil), removeFile(first, stateFile)); err != nil {
		return err
	}
	for _, dir := range p.Dirs[1:] {
		if err := cmp.Or(dir.Protect(), removeFile(dir, MarkerFile), dir.SyncDir(".")); err != nil {
			return err
		}
	}
	if err := first.Protect(); err != nil {
		return err
	}
	if err := first.Rename(MarkerFile, PromotedFile); err != nil {
		return err
	}
	return first.SyncDir(".")
}
