package sweep

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetchMetadataLog reads the metadata log from its start, in one of the first epochs of the quorum.
func fetchMetadataLog(d *draw, req *kmsg.FetchRequest) {
	aboutMetadataLog(d, req)
	if len(req.Topics) == 1 && len(req.Topics[0].Partitions) == 1 && !d.spoil(2) {
		p := &req.Topics[0].Partitions[0]
		p.FetchOffset, p.LastFetchedEpoch, p.CurrentLeaderEpoch = 0, 0, d.rand.Int32N(4)
		d.forQuorum = true
	}
}

// checkQuorumEpoch fails if the quorum's leader serves a Fetch of another epoch than its own.
func (x *exchange) checkQuorumEpoch() string {
	const firstVersionWithLeader = 12
	req, isFetch := x.Body.(*kmsg.FetchRequest)
	if !isFetch || !x.ToController || x.code != 0 || req.Version < firstVersionWithLeader ||
		len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 {
		return ""
	}
	asked := req.Topics[0].Partitions[0].CurrentLeaderEpoch
	for _, t := range x.resp.(*kmsg.FetchResponse).Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 && p.CurrentLeader.LeaderEpoch != asked {
				return fmt.Sprintf("returned no error for quorum epoch %d, though it leads epoch %d",
					asked, p.CurrentLeader.LeaderEpoch)
			}
		}
	}
	return ""
}
