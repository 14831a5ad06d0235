package standby

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// quietFor is how long no log of the source may have grown before a planned promotion.
const quietFor = 2 * time.Second

// Report is the status of a whole standby, as one node sees it.
type Report struct {
	Identity *Identity
	// Nodes has the status of the nodes that respond, this one's first.
	Nodes []*Status
	// Silent says why the others do not.
	Silent []error
	// Cut is the newest one that all of Nodes have; nil: there is none.
	Cut *Kept
}

// Inspect reads the status of this node from its disk, and asks the other nodes except some.
func Inspect(n Node, without []int32) (*Report, error) {
	id, err := n.ReadIdentity()
	if err != nil {
		return &Report{Identity: id}, err
	}
	own, err := n.readState(id)
	if err != nil {
		return nil, err
	}
	others, errs := n.statusOf(id.Layout.without(without...).without(id.Node), &own.Status)
	others = slices.DeleteFunc(others, func(s *Status) bool { return s == nil })
	return &Report{
		Identity: id, Nodes: append([]*Status{&own.Status}, others...),
		Silent: slices.DeleteFunc(errs, func(err error) bool { return err == nil }),
		Cut:    own.Find(newestCommon(&own.Status, others)),
	}, nil
}

// NotQuiet says why a promotion with PromoteOptions.QuietAfter would fail now; empty: it would not.
func (r *Report) NotQuiet(after time.Time) string {
	for _, s := range r.Nodes {
		if s.Conflict != "" {
			return fmt.Sprintf("node %d has stopped following, because of %s", s.Node, s.Conflict)
		}
	}
	switch {
	case len(r.Silent) > 0:
		return r.Silent[0].Error()
	case r.Cut == nil:
		return "the standby has not caught up with the source yet"
	}
	return notQuiet(r.Nodes, r.Cut.ID, after)
}

// notQuiet takes a cut that all nodes have.
func notQuiet(nodes []*Status, id int64, after time.Time) string {
	for _, s := range nodes {
		switch k := s.Find(id); {
		case k.Taken.Before(after) && s.Failure != "":
			return fmt.Sprintf("node %d gets no new cut: %s", s.Node, s.Failure)
		case k.Moving != nil:
			return "the source still takes writes to " + strings.Join(k.Moving, ", ")
		case k.Taken.Before(after) || k.SettingsRead.Before(after):
			return "the standby has no new cut yet. Its followers must be running"
		case k.Taken.Sub(k.QuietSince) < quietFor:
			return fmt.Sprintf("the source has not been without writes for %s yet", quietFor)
		}
	}
	return ""
}
