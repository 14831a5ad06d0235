package client

import (
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// query is a request of the prober, with the check of its response.
type query struct {
	req   kmsg.Request
	check func(kmsg.Response)
}

// queries returns one round of requests, in a random order: the first one meets the node earliest.
func (x *probe) queries() []query {
	all := []query{x.features()}
	if topics := x.Client.topics; len(topics) > 0 {
		topic := topics[x.rand.IntN(len(topics))].name
		all = append(all, x.topicConfigs(topic))
		if !x.toController {
			all = append(all, x.allTopics(topic), x.oneTopic(topic), x.logEnd(topic))
		}
	}
	if !x.toController {
		all = append(all, x.groupList(), x.transactionList())
	}
	x.rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// aboutTopic is a query whose response has an error code for the topic.
func aboutTopic[R kmsg.Response](x *probe, req kmsg.Request, topic string, code func(R) int16) query {
	return query{req, func(resp kmsg.Response) {
		if code(resp.(R)) == kerr.UnknownTopicOrPartition.Code {
			x.start.Denied(kmsg.NameForKey(req.Key()), topic, x.all.world.Now())
		}
	}}
}

func (x *probe) oneTopic(topic string) query {
	req := kmsg.NewPtrMetadataRequest()
	req.Version, req.Topics = 12, []kmsg.MetadataRequestTopic{{Topic: &topic}}
	return aboutTopic(x, req, topic, func(r *kmsg.MetadataResponse) int16 {
		return r.Topics[0].ErrorCode
	})
}

func (x *probe) allTopics(topic string) query {
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 13 // the first with an error code for the whole response
	return aboutTopic(x, req, topic, func(r *kmsg.MetadataResponse) int16 {
		isTopic := func(t kmsg.MetadataResponseTopic) bool { return *t.Topic == topic }
		if r.ErrorCode == 0 && !slices.ContainsFunc(r.Topics, isTopic) {
			return kerr.UnknownTopicOrPartition.Code
		}
		return r.ErrorCode
	})
}

func (x *probe) topicConfigs(topic string) query {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Version = 4
	req.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		ConfigNames: []string{"retention.ms"},
	}}
	return aboutTopic(x, req, topic, func(r *kmsg.DescribeConfigsResponse) int16 {
		return r.Resources[0].ErrorCode
	})
}

func (x *probe) logEnd(topic string) query {
	req, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	req.Version, p.Timestamp = 7, -1
	req.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}},
	}
	return aboutTopic(x, req, topic, func(r *kmsg.ListOffsetsResponse) int16 {
		return r.Topics[0].Partitions[0].ErrorCode
	})
}

// features checks that finalized features are either marked as unknown, by a negative epoch, or
// have metadata.version. A cluster that has ever had a topic has that feature.
func (x *probe) features() query {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = 4, "lockstep-sim", "1"
	return query{req, func(resp kmsg.Response) {
		r := resp.(*kmsg.ApiVersionsResponse)
		isVersion := func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
			return f.Name == metadata.MetadataVersion
		}
		isKnown := r.FinalizedFeaturesEpoch >= 0 || !x.toController
		if isKnown && !slices.ContainsFunc(r.FinalizedFeatures, isVersion) {
			claim := "that the cluster has no " + metadata.MetadataVersion
			x.report(x.start.Wrong("ApiVersions", claim, x.all.world.Now()))
		}
	}}
}

func (x *probe) groupList() query {
	req := kmsg.NewPtrListGroupsRequest()
	req.Version = 5
	return x.listing(req, config.ConsumerOffsets, func(r kmsg.Response) int16 {
		return r.(*kmsg.ListGroupsResponse).ErrorCode
	})
}

func (x *probe) transactionList() query {
	return x.listing(kmsg.NewPtrListTransactionsRequest(), config.TransactionState,
		func(r kmsg.Response) int16 { return r.(*kmsg.ListTransactionsResponse).ErrorCode })
}

// listing checks that a coordinator returns no list as complete while its own metadata makes it
// the leader of a partition of the internal topic that it is still loading, or that no broker has
// loaded since the node started.
func (x *probe) listing(req kmsg.Request, topic string, code func(kmsg.Response) int16) query {
	asked := x.ledPartitions(topic)
	return query{req, func(resp kmsg.Response) {
		if code(resp) != 0 {
			return
		}
		for _, p := range x.ledPartitions(topic) {
			isSame := func(q metadata.Partition) bool {
				return q.Index == p.Index && q.LeaderEpoch == p.LeaderEpoch
			}
			l := x.all.Loads[p.Key()]
			isLoading := l.epoch == p.LeaderEpoch && l.begun > l.done
			if slices.ContainsFunc(asked, isSame) && (isLoading || l.done < x.began) {
				claim := "with a list that lacks all of " + p.Key().String()
				x.report(x.start.Wrong(kmsg.NameForKey(req.Key()), claim, x.all.world.Now()))
				return
			}
		}
	}}
}

// ledPartitions returns the partitions of a topic that the node leads by its own metadata.
func (x *probe) ledPartitions(topic string) (led []metadata.Partition) {
	img := x.all.cluster.Image(x.node.ID)
	if img == nil || img.Topic(topic) == nil {
		return nil
	}
	for _, p := range img.Topic(topic).Partitions {
		if p != nil && p.Leader == x.node.ID {
			led = append(led, *p)
		}
	}
	return led
}
