package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/share"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ShareAcknowledge (key 79), versions 1 and 2: a member of a share group says what became of records
// that it has. With epoch -1 its session ends, and what it still has goes to others.
func (k *call) shareAcknowledge() {
	req := k.req.Body.(*kmsg.ShareAcknowledgeRequest)
	r, err := k.shareRequest(req.GroupID, req.MemberID, req.ShareSessionEpoch)
	if err != nil {
		k.replyShareAcknowledged(nil, err)
		return
	}
	r.OnlyAcks, r.Renews = true, req.IsRenewAck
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
	k.server.Shares.Serve(r, k.replyShareAcknowledged)
}

func shareAcknowledgeAPI() descriptor {
	return descriptor{
		handle: (*call).shareAcknowledge,
		needs:  access{auth.GroupResource: auth.Read, auth.TopicResource: auth.Read},
		about: about(func(req *kmsg.ShareAcknowledgeRequest) []subject {
			return aboutGroup(deref(req.GroupID))
		}),
		refuse: refusing(func(
			_ *kmsg.ShareAcknowledgeRequest, resp *kmsg.ShareAcknowledgeResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageBut(err, refusedByACLs...)
		}),
	}
}

func (k *call) replyShareAcknowledged(answers []share.Answer, err error) {
	resp := kmsg.NewPtrShareAcknowledgeResponse()
	resp.ErrorCode, resp.ErrorMessage = codeAndWords(err)
	if group := k.req.Body.(*kmsg.ShareAcknowledgeRequest).GroupID; err == nil {
		resp.AcquisitionLockTimeoutMillis = int32(k.server.Shares.LockTime(*group).Milliseconds())
	}
	hints := endpoints{server: k.server, listener: k.listener}
	for i := range answers {
		a := &answers[i]
		p := kmsg.NewShareAcknowledgeResponseTopicPartition()
		p.Partition = a.Key.Partition
		p.ErrorCode, p.ErrorMessage = codeAndWords(a.AckErr)
		leader := k.server.leaderFor(a)
		p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = leader.ID, leader.Epoch
		hints.add(leader.ID)
		if n := len(resp.Topics); n == 0 || resp.Topics[n-1].TopicID != a.Key.Topic {
			t := kmsg.NewShareAcknowledgeResponseTopic()
			t.TopicID = a.Key.Topic
			resp.Topics = append(resp.Topics, t)
		}
		t := &resp.Topics[len(resp.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	for _, n := range hints.forFetch() {
		x := kmsg.NewShareAcknowledgeResponseNodeEndpoint()
		x.NodeID, x.Host, x.Port, x.Rack = n.ID, n.Host, n.Port, n.Rack
		resp.NodeEndpoints = append(resp.NodeEndpoints, x)
	}
	k.reply(resp)
}
