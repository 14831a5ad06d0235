package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/share"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// What a member of a share group wants of a batch that has more records than it asks for (KIP-1206).
const (
	batchOptimized = 0 // all of them
	recordLimit    = 1 // as many as it asks for
)

// ShareFetch (key 78), versions 1 and 2: a member of a share group says what became of records that it
// has, and gets others for a while. Records never pass through here; see fetch.
func (k *call) shareFetch() {
	req := k.req.Body.(*kmsg.ShareFetchRequest)
	r, err := k.shareRequest(req.GroupID, req.MemberID, req.ShareSessionEpoch)
	if err != nil {
		k.replyShareFetched(nil, err)
		return
	}
	if req.IsRenewAck && (req.MaxBytes != 0 || req.MinBytes != 0 || req.MaxRecords != 0 || req.MaxWaitMillis != 0) {
		k.replyShareFetched(nil, kerr.InvalidRequest) // the wait could outlast the new lock
		return
	}
	if req.ShareAcquireMode != batchOptimized && req.ShareAcquireMode != recordLimit {
		k.replyShareFetched(nil, kerr.InvalidRequest)
		return
	}
	r.Renews = req.IsRenewAck
	r.MaxWait = k.pollFor(req.MaxWaitMillis, 0)
	r.MaxBytes, r.MaxRecords = min(int(req.MaxBytes), k.server.maxFetchBytes), int(req.MaxRecords)
	r.MinBytes, r.WholeBatches = min(int(req.MinBytes), r.MaxBytes), req.ShareAcquireMode == batchOptimized
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			part := share.Part{Key: sharestate.Key{Group: r.Group, Topic: t.TopicID, Partition: p.Partition}}
			for _, a := range p.AcknowledgementBatches {
				part.Acks = append(part.Acks, share.Ack{First: a.FirstOffset, Last: a.LastOffset, Types: a.AcknowledgeTypes})
			}
			r.Parts = append(r.Parts, part)
		}
	}
	for i := range req.ForgottenTopicsData {
		t := &req.ForgottenTopicsData[i]
		for _, p := range t.Partitions {
			r.Forgotten = append(r.Forgotten, sharestate.Key{Group: r.Group, Topic: t.TopicID, Partition: p})
		}
	}
	k.server.Shares.Serve(r, k.replyShareFetched)
}

func shareFetchAPI() descriptor {
	return descriptor{
		handle: (*call).shareFetch,
		needs:  access{auth.GroupResource: auth.Read, auth.TopicResource: auth.Read},
		about: about(func(req *kmsg.ShareFetchRequest) []subject {
			return aboutGroup(deref(req.GroupID))
		}),
		refuse: refusing(func(
			_ *kmsg.ShareFetchRequest, resp *kmsg.ShareFetchResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageBut(err, refusedByACLs...)
		}),
	}
}

// shareRequest is what requests of share consumers have in common.
func (k *call) shareRequest(groupID, member *string, epoch int32) (*share.Request, error) {
	switch {
	case !k.hasShareGroups():
		return nil, kerr.UnsupportedVersion
	case groupID == nil || member == nil || *member == "" || len(*member) > group.LongestShareMember:
		return nil, kerr.InvalidRequest
	}
	return &share.Request{
		Group: *groupID, Member: *member, Conn: k.conn, Epoch: epoch, MayRead: k.mayWithTopic,
	}, nil
}

func (k *call) replyShareFetched(answers []share.Answer, err error) {
	resp := &wire.ShareFetchResponse{ErrorCode: wire.Code(err)}
	if group := k.req.Body.(*kmsg.ShareFetchRequest).GroupID; err == nil {
		resp.LockMs = int32(k.server.Shares.LockTime(*group).Milliseconds())
	}
	hints := endpoints{server: k.server, listener: k.listener}
	isEmpty := true
	for i := range answers {
		a := &answers[i]
		isEmpty = isEmpty && len(a.Acquired) == 0
		p := wire.ShareFetchPartition{
			Index: a.Key.Partition, ErrorCode: wire.Code(toldOfShare(a.Err)), AckErrorCode: wire.Code(a.AckErr),
			CurrentLeader: k.server.leaderFor(a), Records: a.Slice.Chunks,
		}
		hints.add(p.CurrentLeader.ID)
		for _, b := range a.Acquired {
			p.Acquired = append(p.Acquired, wire.ShareAcquired{First: b.First, Last: b.Last, Deliveries: b.Count})
		}
		if n := len(resp.Topics); n == 0 || resp.Topics[n-1].TopicID != a.Key.Topic {
			resp.Topics = append(resp.Topics, wire.ShareFetchTopic{TopicID: a.Key.Topic})
		}
		t := &resp.Topics[len(resp.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	resp.NodeEndpoints = hints.forFetch()
	if isEmpty {
		k.pauseEmptyPoll()
	}
	k.replyRecords(wire.EncodeShareFetch(resp, k.req.Version, k.req.CorrelationID), func() {
		for i := range answers {
			answers[i].Slice.Release()
		}
	})
}

// toldOfShare is an error as consumers know them. Java's stop at one that they do not expect.
func toldOfShare(err error) error {
	switch err {
	case nil, kerr.NotLeaderForPartition, kerr.UnknownTopicID, kerr.UnknownTopicOrPartition,
		kerr.TopicAuthorizationFailed, kerr.KafkaStorageError:
		return err
	}
	return kerr.UnknownServerError
}

// leaderFor tells who leads where this broker does not.
func (s *Server) leaderFor(a *share.Answer) wire.Leader {
	none := wire.Leader{ID: -1, Epoch: -1}
	if a.Err != kerr.NotLeaderForPartition && a.AckErr != kerr.NotLeaderForPartition {
		return none
	}
	t := s.Image().TopicByID(a.Key.Topic)
	if t == nil {
		return none
	}
	if p := s.Image().Partition(event.Partition{Topic: t.Name, Index: a.Key.Partition}); p != nil {
		return wire.Leader{ID: p.Leader, Epoch: p.LeaderEpoch}
	}
	return none
}
