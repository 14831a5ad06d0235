package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	retryAfter = 100 * time.Millisecond
	retryFor   = 2 * time.Minute // a partition without a leader for so long ends the backup
)

// cluster is a running cluster as a client sees it.
type cluster struct {
	client   seam.Client
	host     seam.Host
	retrying func(reason error)
	patience time.Duration // how long persist tries without progress
	id       string        // empty until a broker has responded
	view     *view         // the latest complete one; nil before the first
	known    []int32       // the brokers that were listed last, even if that view was not complete

	// After resetAfter with only older views, the cluster counts as reset. 0: never.
	resetAfter    time.Duration
	outdatedSince time.Time
}

// view is the cluster's metadata. It does not change.
type view struct {
	id      string
	brokers []int32 // that are not fenced, sorted
	topics  map[string]*sourceTopic
	// remoteMetadata is not among the topics. It is nil in a cluster without tiered topics.
	remoteMetadata *sourceTopic
}

// sourceTopic is a topic as the cluster describes it.
type sourceTopic struct {
	id         [16]byte
	partitions []kmsg.MetadataResponseTopicPartition // sorted by their index
}

// partition returns nil if the view has no such partition in a topic of that id.
func (v *view) partition(p event.Partition, id [16]byte) *kmsg.MetadataResponseTopicPartition {
	t := v.topics[p.Topic]
	if t == nil || t.id != id || p.Index < 0 || int(p.Index) >= len(t.partitions) {
		return nil
	}
	return &t.partitions[p.Index]
}

func (v *view) names() []string { return slices.Sorted(maps.Keys(v.topics)) }

// refresh asks every live broker for the metadata, and keeps the newest of each partition. It
// fails unless all of them respond.
//
// Counter-example with one broker: a leader is cut off from the other nodes but not from the
// backup. It still says that it leads, and its log lacks what its successor has acknowledged.
func (c *cluster) refresh() error {
	answers, failures := map[int32]*view{}, map[int32]error{}
	c.askViews(c.known, answers, failures)
	if len(answers) == 0 {
		c.askViews([]int32{seam.AnyBroker}, answers, failures)
		if err := failures[seam.AnyBroker]; err != nil {
			return err
		}
	}
	for {
		merged, err := merge(answers)
		if err != nil {
			return err
		}
		c.known = merged.brokers
		unasked := slices.DeleteFunc(slices.Clone(merged.brokers), func(id int32) bool {
			return answers[id] != nil || failures[id] != nil
		})
		if len(unasked) == 0 {
			return c.accept(merged, failures)
		}
		c.askViews(unasked, answers, failures)
	}
}

func (c *cluster) accept(v *view, failures map[int32]error) error {
	for _, id := range v.brokers {
		if err := failures[id]; err != nil {
			return fmt.Errorf("broker %d: %w", id, err)
		}
	}
	if c.view != nil && c.view.hasNewerEpoch(v) && !c.isReset() {
		return errors.New("the brokers that respond have outdated metadata")
	}
	c.view, c.id, c.outdatedSince = v, v.id, time.Time{}
	return nil
}

func (c *cluster) isReset() bool {
	if c.outdatedSince.IsZero() {
		c.outdatedSince = c.host.Now()
	}
	return c.resetAfter > 0 && c.host.Now().Sub(c.outdatedSince) >= c.resetAfter
}

func (c *cluster) askViews(brokers []int32, answers map[int32]*view, failures map[int32]error) {
	views, errs := make([]*view, len(brokers)), make([]error, len(brokers))
	c.host.Parallel(len(brokers), len(brokers), func(i int) {
		views[i], errs[i] = c.askView(brokers[i])
	})
	for i, id := range brokers {
		if failures[id] = errs[i]; errs[i] == nil {
			answers[id] = views[i]
		}
	}
}

func (c *cluster) askView(broker int32) (*view, error) {
	req := kmsg.NewPtrMetadataRequest() // nil topics: all that the client may describe
	resp, err := request[*kmsg.MetadataResponse](c, broker, req)
	if err != nil {
		return nil, err
	}
	if seam.HasNoActiveBroker(resp) {
		return nil, errors.New("the broker knows no active broker yet")
	}
	v := &view{id: deref(resp.ClusterID), topics: map[string]*sourceTopic{}}
	if c.id != "" && v.id != c.id {
		return nil, fmt.Errorf("the broker belongs to cluster %s, and the copy is of cluster %s",
			v.id, c.id)
	}
	for _, t := range resp.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return nil, fmt.Errorf("topic %s: %w", deref(t.Topic), err)
		}
		slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int {
			return cmp.Compare(a.Partition, b.Partition)
		})
		v.topics[deref(t.Topic)] = &sourceTopic{id: t.TopicID, partitions: t.Partitions}
	}
	v.remoteMetadata = v.topics[remoteMetadataTopic]
	delete(v.topics, remoteMetadataTopic)
	for _, b := range resp.Brokers {
		v.brokers = append(v.brokers, b.NodeID)
	}
	return v, nil
}

// hasNewerEpoch reports whether v knows a later leader epoch of some partition than other.
func (v *view) hasNewerEpoch(other *view) bool {
	for name, t := range v.topics { // order: any
		o := other.topics[name]
		if o == nil || o.id != t.id {
			continue
		}
		for i := range min(len(t.partitions), len(o.partitions)) {
			if t.partitions[i].LeaderEpoch > o.partitions[i].LeaderEpoch {
				return true
			}
		}
	}
	return false
}

// merge combines the views that have the newest leader epochs. They may still differ in topics,
// partitions and brokers that came or went a moment ago: the result has all of them.
func merge(answers map[int32]*view) (*view, error) {
	var views []*view
	for _, id := range slices.Sorted(maps.Keys(answers)) {
		views = append(views, answers[id])
	}
	merged := &view{topics: map[string]*sourceTopic{}}
	for _, v := range views {
		if slices.ContainsFunc(views, func(o *view) bool { return o.hasNewerEpoch(v) }) {
			continue
		}
		merged.id, merged.brokers = v.id, append(merged.brokers, v.brokers...)
		merged.remoteMetadata = cmp.Or(merged.remoteMetadata, v.remoteMetadata)
		for _, name := range v.names() {
			switch t, had := v.topics[name], merged.topics[name]; {
			case had != nil && had.id != t.id:
				return nil, fmt.Errorf("the brokers disagree on the id of topic %s", name)
			case had == nil || len(t.partitions) > len(had.partitions):
				merged.topics[name] = t
			}
		}
	}
	if len(merged.brokers) == 0 {
		return nil, errors.New("the brokers disagree on the leader epochs")
	}
	slices.Sort(merged.brokers)
	merged.brokers = slices.Compact(merged.brokers)
	return merged, nil
}

func deref(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// errProgress is wrapped by the error of a try that got something done before it failed.
var errProgress = errors.New("interrupted")

// persist repeats try until it succeeds, with fresh metadata each time. It fails after c.patience
// without progress, and at once on a permanent error.
func (c *cluster) persist(what string, try func() error) error {
	for since := c.host.Now(); ; {
		err := try()
		if errors.Is(err, errProgress) {
			since = c.host.Now()
		}
		switch {
		case err == nil:
			return nil
		case seam.IsPermanent(err) || c.host.Now().Sub(since) > c.patience:
			return fmt.Errorf("%s: %w", what, err)
		}
		c.retrying(fmt.Errorf("%s: %w", what, err))
		if err := c.host.Sleep(retryAfter); err != nil {
			return err
		}
		_ = c.refresh() // the old view stays, and the next try reports what is wrong
	}
}

// update waits for a complete view.
func (c *cluster) update() error { return c.persist("listing the topics", c.refresh) }

// request sends a request whose response has type R.
func request[R kmsg.Response](c *cluster, broker int32, req kmsg.Request) (resp R, err error) {
	got, err := c.client.Request(broker, req)
	if err != nil {
		return resp, err
	}
	return got.(R), nil
}
