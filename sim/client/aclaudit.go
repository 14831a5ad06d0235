package client

import (
	"fmt"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/model"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The operations that responses list as authorized (KIP-430).
var (
	topicOperations = []kmsg.ACLOperation{
		kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationCreate,
		kmsg.ACLOperationDelete, kmsg.ACLOperationAlter, kmsg.ACLOperationDescribe,
		kmsg.ACLOperationDescribeConfigs, kmsg.ACLOperationAlterConfigs,
	}
	clusterOperations = []kmsg.ACLOperation{
		kmsg.ACLOperationCreate, kmsg.ACLOperationAlter, kmsg.ACLOperationDescribe,
		kmsg.ACLOperationClusterAction, kmsg.ACLOperationDescribeConfigs,
		kmsg.ACLOperationAlterConfigs, kmsg.ACLOperationIdempotentWrite,
	}
)

// decision is what a response shows of one decision of the authorizer.
type decision struct {
	op      kmsg.ACLOperation
	kind    kmsg.ACLResourceType
	name    string // empty: any topic, or the cluster's IdempotentWrite
	allowed bool
}

// judge returns how the decision differs from the model's; empty if it does not.
func (d decision) judge(x model.Access) string {
	want := x.Allows(d.op, d.kind, d.name)
	if d.name == "" {
		want = x.AllowsSome(d.op, d.kind) ||
			x.Allows(kmsg.ACLOperationIdempotentWrite, kmsg.ACLResourceTypeCluster, auth.ClusterName)
	}
	if want == d.allowed {
		return ""
	}
	verb := map[bool]string{true: "allowed", false: "denied"}[d.allowed]
	return fmt.Sprintf("%s from %s was %s %s on %s %q, against the broker's ACLs",
		x.Principal, x.Host, verb, d.op, d.kind, d.name)
}

// audit has an auditor send a request that changes nothing, and checks the broker's decisions.
func (x *aclAdmin) audit(n *cluster.Node) {
	from := draw(x.administrator, x.auditors...)
	probe := draw(x.administrator, probeMetadata, probeMetadata, probeCluster, probeFetch,
		probeDeleteRecords, probeGroup, probeTransaction, probeProducerID)
	req, decisions := probe(draw(x.administrator, resourceNames...))
	x.query(from, n, req, func(resp kmsg.Response, img *metadata.Image) {
		access := model.Access{ACLs: aclsIn(img), Principal: auditor, Host: from.Name,
			AllowEveryone: x.all.schedule.Options.Property(schedule.KeyAllowEveryone) == "true"}
		for _, d := range decisions(resp) {
			x.report(n.ID, d.judge(access))
		}
	})
}

// decoder finds the decisions in a response.
type decoder func(kmsg.Response) []decision

func listed(set int32, ops []kmsg.ACLOperation, kind kmsg.ACLResourceType, name string) (all []decision) {
	for _, op := range ops {
		all = append(all, decision{op, kind, name, set>>op&1 == 1})
	}
	return all
}

func probeMetadata(string) (kmsg.Request, decoder) {
	req := kmsg.NewPtrMetadataRequest()
	req.Version, req.AllowAutoTopicCreation, req.IncludeTopicAuthorizedOperations = 12, false, true
	for i := range resourceNames {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &resourceNames[i]})
	}
	return req, func(resp kmsg.Response) (all []decision) {
		for _, t := range resp.(*kmsg.MetadataResponse).Topics {
			if t.ErrorCode == kerr.LeaderNotAvailable.Code {
				continue // a broker with stale metadata responds so for every name, without a decision
			}
			all = append(all, decision{
				kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, *t.Topic, !isRefused(t.ErrorCode)})
			if t.ErrorCode == 0 {
				all = append(all,
					listed(t.AuthorizedOperations, topicOperations, kmsg.ACLResourceTypeTopic, *t.Topic)...)
			}
		}
		return all
	}
}

func probeCluster(string) (kmsg.Request, decoder) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.Version, req.IncludeClusterAuthorizedOperations = 1, true
	return req, func(resp kmsg.Response) []decision {
		set, ops := resp.(*kmsg.DescribeClusterResponse).ClusterAuthorizedOperations, clusterOperations
		if set == 0 { // the set is empty without Describe
			ops = []kmsg.ACLOperation{kmsg.ACLOperationDescribe}
		}
		return listed(set, ops, kmsg.ACLResourceTypeCluster, auth.ClusterName)
	}
}

// noPartition is an index that no topic has. The broker authorizes before it looks for a partition.
const noPartition = 1 << 20

func probeFetch(topic string) (kmsg.Request, decoder) {
	req := FetchOne(event.Partition{Topic: topic, Index: noPartition})
	req.ReplicaID = -1
	return req, func(resp kmsg.Response) []decision {
		allowed := !isRefused(fetchedCode(resp))
		return []decision{{kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, topic, allowed}}
	}
}

func probeDeleteRecords(topic string) (kmsg.Request, decoder) {
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic,
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: noPartition}}}}
	return req, func(resp kmsg.Response) []decision {
		allowed := !isRefused(resp.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode)
		return []decision{{kmsg.ACLOperationDelete, kmsg.ACLResourceTypeTopic, topic, allowed}}
	}
}

func probeGroup(group string) (kmsg.Request, decoder) {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Version, req.Group, req.MemberID = 4, group, "auditor"
	return req, func(resp kmsg.Response) []decision {
		allowed := resp.(*kmsg.HeartbeatResponse).ErrorCode != kerr.GroupAuthorizationFailed.Code
		return []decision{{kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, group, allowed}}
	}
}

func probeTransaction(id string) (kmsg.Request, decoder) {
	req := kmsg.NewPtrDescribeTransactionsRequest()
	req.TransactionalIDs = []string{id}
	return req, func(resp kmsg.Response) []decision {
		code := resp.(*kmsg.DescribeTransactionsResponse).TransactionStates[0].ErrorCode
		allowed := code != kerr.TransactionalIDAuthorizationFailed.Code
		return []decision{{kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTransactionalId, id, allowed}}
	}
}

func probeProducerID(string) (kmsg.Request, decoder) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version = 4
	return req, func(resp kmsg.Response) []decision {
		allowed := resp.(*kmsg.InitProducerIDResponse).ErrorCode != kerr.ClusterAuthorizationFailed.Code
		return []decision{{kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTopic, "", allowed}}
	}
}
