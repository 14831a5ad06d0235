package raft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrClusterID is the failure of a node that has the quorum's metadata log and another cluster id.
var ErrClusterID = errors.New("raft: meta.properties has a wrong cluster.id")

// checkClusterID takes the response to a fetch. A controller that rejects the cluster id may be new,
// or of another cluster. If its log has this node's origin, one of the two ids is corrupt. A
// majority of at least two voters shows that it is this node's.
func (f *fetcher) checkClusterID(from network.Addr, resp kmsg.Response) {
	n, generation, origin := f.n, f.generation, f.n.history.lineage.origin
	if !isOfAnotherCluster(resp) || origin == 0 {
		f.rejectedBy = nil
		return
	}
	n.peers.send(from, probeRequest(nil), n.cfg.RequestTimeout, func(r reply, _ error) {
		resp, ok := r.body.(*kmsg.VoteResponse)
		if !ok {
			return
		}
		defer r.release()
		if s, err := readStanding(resp); err == nil {
			theirs := tagged.Find(&resp.Topics[0].Partitions[0].UnknownTags, lineageTag)
			if len(theirs) == 8 && binary.BigEndian.Uint64(theirs) == origin {
				n.step(func() { f.onRejectedBy(s.NodeID, generation) })
			}
		}
	})
}

func (f *fetcher) onRejectedBy(id int32, generation int) {
	n := f.n
	if generation != f.generation || n.voter(id) == nil || slices.Contains(f.rejectedBy, id) {
		return
	}
	if f.rejectedBy = append(f.rejectedBy, id); len(f.rejectedBy) >= max(2, majority(len(n.voters))) {
		n.fail(fmt.Errorf("%w: the voters %s have this node's metadata log, and reject the id %q. "+
			"Copy the line with cluster.id from their meta.properties to this node's",
			ErrClusterID, event.IDs(f.rejectedBy), n.cfg.ClusterID))
	}
}
