package client

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// visitor asks for what a principal may do, and for what it may not.
//
// Each answer is judged by the ACLs of the node that decided. They lag behind the host's changes, for how long depends on the faults; so an
// answer counts only if the node had the same ACLs when it was asked and when the answer came.
type visitor struct {
	*Client
	who       string // as a violation calls it
	principal string
	topic     string
}

// question draws a request, with what judges its answer.
func (v *visitor) question(broker int32) (kmsg.Request, func(kmsg.Response)) {
	there := v.all.cluster.ByID(broker)
	reads := v.expect([]*cluster.Node{there}, mayRead(v.principal, v.topic))
	switch v.rand.IntN(4) {
	case 0:
		return v.fetch(-1), func(resp kmsg.Response) {
			reads("was allowed to fetch "+v.topic, broker, !isRefused(fetchedCode(resp)))
		}
	case 1:
		return v.fetch(1), func(resp kmsg.Response) {
			if code := fetchedCode(resp); !isRefused(code) {
				v.all.checks.Compare(judge.I16).Fail("P10", v.answeredBy(broker),
					"%s was treated as a follower", v.who)
			}
		}
	case 2:
		all := kmsg.NewPtrMetadataRequest()
		all.Version = 12
		return all, func(resp kmsg.Response) {
			if topics := resp.(*kmsg.MetadataResponse).Topics; len(topics) > 0 { // else the broker may know of none
				reads("received information about "+v.topic, broker, true)
			}
		}
	}
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.ValidateOnly, create.TimeoutMillis = 7, true, int32(v.Timeout.Milliseconds())
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = createdTopic, 1, 1
	create.Topics = append(create.Topics, t)
	creates := v.expect(v.all.cluster.Controllers(), mayCreate(v.principal))
	return create, func(resp kmsg.Response) {
		if code := resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode; code == 0 {
			creates("might create "+createdTopic+" through broker", broker, true)
		}
	}
}

func isRefused(code int16) bool { return code == kerr.TopicAuthorizationFailed.Code }

func fetchedCode(resp kmsg.Response) int16 {
	topics := resp.(*kmsg.FetchResponse).Topics
	if len(topics) == 0 || len(topics[0].Partitions) == 0 {
		return kerr.TopicAuthorizationFailed.Code // throttled, or the like: nothing was told
	}
	return topics[0].Partitions[0].ErrorCode
}

// fetch asks for the topic's first partition, as a consumer or as a follower.
func (v *visitor) fetch(replica int32) kmsg.Request {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaID, req.MaxBytes, req.SessionEpoch = 12, replica, 1<<20, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic = v.topic
	p := kmsg.NewFetchRequestTopicPartition()
	p.PartitionMaxBytes = 1 << 20
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return req
}

// expect looks at the ACLs of those who may decide, and returns what compares an answer with them, unless they have changed since.
func (v *visitor) expect(deciders []*cluster.Node, right auth.ACL) func(did string, broker int32, allowed bool) {
	before := make([]*auth.ACLs, len(deciders))
	for i, n := range deciders {
		before[i] = n.ACLs()
	}
	return func(did string, broker int32, allowed bool) {
		could, knows := false, true
		for i, n := range deciders {
			acls := n.ACLs()
			if acls == nil || acls != before[i] {
				return
			}
			could = could || allows(acls, &right)
			knows = knows && n.Ready
		}
		switch c := v.all.checks.Compare(judge.I16); {
		case allowed && !could:
			c.Fail("P10", v.answeredBy(broker), "%s %s, for which it had no permission", v.who, did)
		case !allowed && could && knows:
			c.Fail("P10", v.answeredBy(broker),
				"%s was denied an operation that its ACLs allow", v.who)
		}
	}
}

// allows is the rule for the ACLs that such a client can have, in its simplest form.
func allows(acls *auth.ACLs, right *auth.ACL) (allowed bool) {
	acls.Each(func(a *auth.ACL) bool {
		allowed = a.Type == right.Type && a.Operation == right.Operation && a.Name == right.Name && a.Principal == right.Principal
		return !allowed
	})
	return allowed
}
