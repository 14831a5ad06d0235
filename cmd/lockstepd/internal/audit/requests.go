package audit

import (
	"encoding/base64"
	"reflect"

	"github.com/lockstep/lockstep/core/env"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// describer turns a request and its response into items.
type describer struct {
	*env.Change
	visit func(item)
}

// add visits a resource with its error code.
func (d describer) add(code int16, what phrase, details ...phrase) {
	d.visit(item{outcome: outcomeOf(d.Change, code), what: what, details: details})
}

// describe visits nothing for a request that only validates.
func describe(c *env.Change, visit func(item)) {
	if f := reflect.ValueOf(c.Request).Elem().FieldByName("ValidateOnly"); f.IsValid() && f.Bool() {
		return
	}
	d, resp := describer{c, visit}, c.Response
	switch q := c.Request.(type) {
	case *kmsg.CreateTopicsRequest:
		d.createdTopics(q, resp.(*kmsg.CreateTopicsResponse))
	case *kmsg.DeleteTopicsRequest:
		d.deletedTopics(resp.(*kmsg.DeleteTopicsResponse))
	case *kmsg.CreatePartitionsRequest:
		d.createdPartitions(q, resp.(*kmsg.CreatePartitionsResponse))
	case *kmsg.DeleteRecordsRequest:
		d.deletedRecords(q)
	case *kmsg.AlterConfigsRequest:
		d.replacedConfigs(q, resp.(*kmsg.AlterConfigsResponse))
	case *kmsg.IncrementalAlterConfigsRequest:
		d.alteredConfigs(q, resp.(*kmsg.IncrementalAlterConfigsResponse))
	case *kmsg.CreateACLsRequest:
		d.createdACLs(q, resp.(*kmsg.CreateACLsResponse))
	case *kmsg.DeleteACLsRequest:
		d.deletedACLs(q, resp.(*kmsg.DeleteACLsResponse))
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		d.alteredUsers(q, resp.(*kmsg.AlterUserSCRAMCredentialsResponse))
	case *kmsg.AlterClientQuotasRequest:
		d.alteredQuotas(q, resp.(*kmsg.AlterClientQuotasResponse))
	case *kmsg.AlterPartitionAssignmentsRequest:
		d.reassignments(q, resp.(*kmsg.AlterPartitionAssignmentsResponse))
	case *kmsg.DeleteGroupsRequest:
		for _, g := range resp.(*kmsg.DeleteGroupsResponse).Groups {
			d.add(g.ErrorCode, words("group %s", g.Group))
		}
	case *kmsg.OffsetCommitRequest:
		d.resetOffsets(q, resp.(*kmsg.OffsetCommitResponse))
	case *kmsg.WriteTxnMarkersRequest:
		d.markers(q, resp.(*kmsg.WriteTxnMarkersResponse))
	case *kmsg.InitProducerIDRequest:
		r := resp.(*kmsg.InitProducerIDResponse)
		d.add(r.ErrorCode, words("transactional id %s", orElse(q.TransactionalID, "")),
			transactionEnd(false, r.ProducerID, r.ProducerEpoch))
	default:
		d.wholeRequest()
	}
}

func (d describer) createdTopics(q *kmsg.CreateTopicsRequest, resp *kmsg.CreateTopicsResponse) {
	asked := map[string]*kmsg.CreateTopicsRequestTopic{}
	for i := range q.Topics {
		asked[q.Topics[i].Topic] = &q.Topics[i]
	}
	for _, r := range resp.Topics {
		var settings []phrase
		if t := asked[r.Topic]; t != nil {
			if t.NumPartitions > 0 {
				settings = append(settings, words("%s partitions", t.NumPartitions))
			}
			for _, c := range t.Configs {
				setting := d.setting(kmsg.ConfigResourceTypeTopic, c.Name, c.Value, r.ErrorCode)
				settings = append(settings, setting)
			}
		}
		d.add(r.ErrorCode, words("topic %s", r.Topic), settings...)
	}
}

func (d describer) deletedTopics(resp *kmsg.DeleteTopicsResponse) {
	for _, t := range resp.Topics {
		d.add(t.ErrorCode, topicOf(orElse(t.Topic, ""), t.TopicID))
	}
}

func (d describer) createdPartitions(
	q *kmsg.CreatePartitionsRequest, resp *kmsg.CreatePartitionsResponse,
) {
	counts := map[string]int32{}
	for _, t := range q.Topics {
		counts[t.Topic] = t.Count
	}
	for _, t := range resp.Topics {
		d.add(t.ErrorCode, words("topic %s", t.Topic), words("%s partitions", counts[t.Topic]))
	}
}

// topicOf uses the id only for a topic without a name.
func topicOf(name string, id [16]byte) phrase {
	if name == "" && id != [16]byte{} {
		return words("topic id %s", base64.RawURLEncoding.EncodeToString(id[:]))
	}
	return words("topic %s", name)
}

func orElse(s *string, otherwise string) string {
	if s == nil {
		return otherwise
	}
	return *s
}
