package sweep

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// facts are the statements of a response, and those that the node's metadata calls for.
type facts struct{ got, want []string }

func (f *facts) said(values ...any)   { f.got = append(f.got, sentence(values)) }
func (f *facts) expect(values ...any) { f.want = append(f.want, sentence(values)) }

func sentence(values []any) string {
	s := fmt.Sprintln(values...)
	return s[:len(s)-1]
}

// difference names a fact that only one side has, in any order.
func (f *facts) difference() string {
	slices.Sort(f.got)
	slices.Sort(f.want)
	for i := range max(len(f.got), len(f.want)) {
		switch {
		case i == len(f.got):
			return fmt.Sprintf("left out %q, which the node's metadata has", f.want[i])
		case i == len(f.want):
			return fmt.Sprintf("returned %q, which the node's metadata does not have", f.got[i])
		case f.got[i] != f.want[i]:
			return fmt.Sprintf("returned %q where the node's metadata has %q", f.got[i], f.want[i])
		}
	}
	return ""
}

// checkDescription compares the response of a describe API with the node's metadata, if that did
// not change in between.
func (x *exchange) checkDescription() string {
	if x.api.describe == nil || x.Denied || x.code != 0 || !x.isSteady() {
		return ""
	}
	var f facts
	x.api.describe(x, x.now.node(x.Node).Image, &f)
	x.compared = x.compared || len(f.want) > 0
	return f.difference()
}

// describes adapts a function with typed messages. It gets the request as the node decoded it.
func describes[Q kmsg.Request, R kmsg.Response](
	f func(*exchange, Q, R, *metadata.Image, *facts),
) func(*exchange, *metadata.Image, *facts) {
	return func(x *exchange, img *metadata.Image, all *facts) {
		f(x, copyOf(x.Body).(Q), x.resp.(R), img, all)
	}
}

// liveLeader is the leader that clients are told: none while its broker is fenced.
func liveLeader(img *metadata.Image, p *metadata.Partition) int32 {
	if b := img.Broker(p.Leader); b == nil || b.Fenced {
		return -1
	}
	return p.Leader
}

func describeMetadata(
	x *exchange, req *kmsg.MetadataRequest, resp *kmsg.MetadataResponse,
	img *metadata.Image, f *facts,
) {
	if len(resp.Brokers) == 0 {
		return // the node rejected the request, or knows that its metadata is stale
	}
	for _, b := range resp.Brokers {
		f.said("broker", b.NodeID)
	}
	isLast := true
	img.Brokers(func(b *metadata.Broker) bool {
		if !b.Fenced {
			f.expect("broker", b.ID)
			isLast = false
		}
		return true
	})
	if isLast { // all brokers are fenced, so the node lists itself
		f.expect("broker", x.Node)
	}
	v := req.Version
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			f.said(text(t.Topic), p.Partition, "leader", p.Leader, since(v, 10, t.TopicID),
				since(v, 7, p.LeaderEpoch), since(v, 1, p.Replicas), since(v, 1, p.ISR))
		}
	}
	img.Partitions(func(p *metadata.Partition) bool {
		isIt := func(t kmsg.MetadataRequestTopic) bool {
			return text(t.Topic) == p.Topic || t.TopicID == p.TopicID
		}
		all := req.Topics == nil || v == 0 && len(req.Topics) == 0
		if all || slices.ContainsFunc(req.Topics, isIt) {
			f.expect(p.Topic, p.Index, "leader", liveLeader(img, p), since(v, 10, p.TopicID),
				since(v, 7, p.LeaderEpoch), since(v, 1, p.Replicas), since(v, 1, p.ISR))
		}
		return true
	})
}

// since hides a value from the versions that do not have it.
func since(version, first int16, value any) any {
	if version < first {
		return "-"
	}
	return value
}

// describePartitions expects the partitions from the cursor on, up to the limit, and then a cursor.
func describePartitions(
	x *exchange, req *kmsg.DescribeTopicPartitionsRequest, resp *kmsg.DescribeTopicPartitionsResponse,
	img *metadata.Image, f *facts,
) {
	isRejected := func(p part) bool { return p.code == kerr.InvalidRequest.Code }
	var from kmsg.DescribeTopicPartitionsRequestCursor
	if req.Cursor != nil {
		from = *req.Cursor
	}
	if from.Partition < 0 || slices.ContainsFunc(x.results, isRejected) {
		return
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			f.said(text(t.Topic), p.Partition, t.TopicID, "leader", p.LeaderID, p.LeaderEpoch,
				p.Replicas, p.ISR, p.EligibleLeaderReplicas, p.LastKnownELR)
		}
	}
	room := max(int(req.ResponsePartitionLimit), 1)
	img.Partitions(func(p *metadata.Partition) bool {
		isIt := func(t kmsg.DescribeTopicPartitionsRequestTopic) bool { return t.Topic == p.Topic }
		if len(req.Topics) > 0 && !slices.ContainsFunc(req.Topics, isIt) ||
			p.Topic < from.Topic || p.Topic == from.Topic && p.Index < from.Partition {
			return true
		}
		if room--; room < 0 {
			next := resp.NextCursor
			f.said("the cursor skips nothing:", next != nil &&
				(next.Topic < p.Topic || next.Topic == p.Topic && next.Partition == p.Index))
			f.expect("the cursor skips nothing:", true)
			return false
		}
		f.expect(p.Topic, p.Index, p.TopicID, "leader", liveLeader(img, p), p.LeaderEpoch,
			p.Replicas, p.ISR, p.ELR, p.LastKnownELR)
		return true
	})
}

func describeCluster(
	x *exchange, req *kmsg.DescribeClusterRequest, resp *kmsg.DescribeClusterResponse,
	img *metadata.Image, f *facts,
) {
	if x.ToController {
		return // the voters are not in the image
	}
	for _, b := range resp.Brokers {
		f.said("broker", b.NodeID, "fenced", b.IsFenced)
	}
	img.Brokers(func(b *metadata.Broker) bool {
		if !b.Fenced || req.IncludeFencedBrokers {
			f.expect("broker", b.ID, "fenced", b.Fenced)
		}
		return true
	})
}

func describeCoordinators(
	_ *exchange, req *kmsg.FindCoordinatorRequest, resp *kmsg.FindCoordinatorResponse,
	img *metadata.Image, f *facts,
) {
	found := resp.Coordinators
	if req.Version < 4 {
		found = []kmsg.FindCoordinatorResponseCoordinator{
			{Key: req.CoordinatorKey, NodeID: resp.NodeID},
		}
	}
	for _, c := range found {
		if c.ErrorCode != 0 {
			continue
		}
		f.said("coordinator of", c.Key, c.NodeID)
		if kind := int(req.CoordinatorType); kind >= 0 && kind < len(coordinatorTopics) {
			if p := coordinatorIn(img, coordinatorTopics[kind], c.Key); p != nil {
				f.expect("coordinator of", c.Key, liveLeader(img, p))
			}
		}
	}
}

// describeVersions compares the advertised versions with the table, and the finalized features.
func describeVersions(
	x *exchange, _ *kmsg.ApiVersionsRequest, resp *kmsg.ApiVersionsResponse,
	img *metadata.Image, f *facts,
) {
	for _, k := range resp.ApiKeys {
		a, _ := wire.Lookup(k.ApiKey)
		if k.MaxVersion != a.Max || x.ToController && !a.Controller || !x.ToController && !a.Broker {
			f.said("key", k.ApiKey, "up to version", k.MaxVersion)
		}
	}
	for _, level := range resp.FinalizedFeatures {
		if level.Name != "kraft.version" { // the quorum keeps it
			f.said(level.Name, level.MaxVersionLevel)
			f.expect(level.Name, img.Feature(level.Name))
		}
	}
}

// dynamicSources are the sources of the configs that the metadata sets for a resource itself.
var dynamicSources = map[kmsg.ConfigResourceType]kmsg.ConfigSource{
	kmsg.ConfigResourceTypeTopic:         kmsg.ConfigSourceDynamicTopicConfig,
	kmsg.ConfigResourceTypeClientMetrics: 7,
	kmsg.ConfigResourceTypeGroupConfig:   8,
}

func describeConfigs(
	_ *exchange, req *kmsg.DescribeConfigsRequest, resp *kmsg.DescribeConfigsResponse,
	img *metadata.Image, f *facts,
) {
	for _, r := range resp.Resources {
		source, ok := dynamicSources[r.ResourceType]
		at := slices.IndexFunc(req.Resources, func(q kmsg.DescribeConfigsRequestResource) bool {
			return q.ResourceType == r.ResourceType && q.ResourceName == r.ResourceName
		})
		if !ok || r.ErrorCode != 0 || at < 0 {
			continue
		}
		for _, c := range r.Configs {
			if c.Source == source {
				f.said(r.ResourceName, c.Name, text(c.Value))
			}
		}
		for _, e := range img.Config(int8(r.ResourceType), r.ResourceName) {
			if names := req.Resources[at].ConfigNames; len(names) == 0 || slices.Contains(names, e.Key) {
				f.expect(r.ResourceName, e.Key, e.Value)
			}
		}
	}
}

// describeResources checks the topics and the client metrics subscriptions.
func describeResources(
	_ *exchange, req *kmsg.ListConfigResourcesRequest, resp *kmsg.ListConfigResourcesResponse,
	img *metadata.Image, f *facts,
) {
	const topic, metrics = metadata.ResourceTopic, metadata.ResourceClientMetrics
	for _, r := range resp.ConfigResources {
		if req.Version == 0 || r.Type == metrics {
			f.said("subscription", r.Name)
		} else if r.Type == topic {
			f.said("topic", r.Name)
		}
	}
	all := len(req.ResourceTypes) == 0
	if all || slices.Contains(req.ResourceTypes, metrics) {
		img.ConfigResources(metrics, func(name string) { f.expect("subscription", name) })
	}
	if all && req.Version > 0 || slices.Contains(req.ResourceTypes, topic) {
		img.Topics(func(t *metadata.Topic) bool {
			f.expect("topic", t.Name)
			return true
		})
	}
}

func describeCredentials(
	x *exchange, req *kmsg.DescribeUserSCRAMCredentialsRequest,
	resp *kmsg.DescribeUserSCRAMCredentialsResponse, img *metadata.Image, f *facts,
) {
	for _, r := range resp.Results {
		for _, c := range r.CredentialInfos {
			f.said(r.User, c.Mechanism, c.Iterations)
		}
	}
	img.ScramCredentials(func(c *metadata.UserScramCredentialRecord) bool {
		if len(req.Users) == 0 || countKey(x.parts, "/"+c.User) == 1 {
			f.expect(c.User, c.Mechanism, c.Iterations)
		}
		return true
	})
}

func describeQuotas(
	_ *exchange, req *kmsg.DescribeClientQuotasRequest, resp *kmsg.DescribeClientQuotasResponse,
	img *metadata.Image, f *facts,
) {
	for _, e := range resp.Entries {
		var entity []metadata.EntityPart
		for _, p := range e.Entity {
			entity = append(entity, metadata.EntityPart{Type: p.Type, Name: p.Name})
		}
		for _, v := range e.Values {
			f.said(metadata.EntityKey(metadata.NormalEntity(entity)), v.Key, v.Value)
		}
	}
	img.ClientQuotas(func(q *metadata.ClientQuota) bool {
		matches := !req.Strict || len(q.Entity) == len(req.Components)
		for _, c := range req.Components {
			name, has := q.Part(c.EntityType)
			matches = matches && has && (c.MatchType == kmsg.QuotasMatchTypeAny ||
				(name == nil) == (c.Match == nil) && text(name) == text(c.Match))
		}
		for i := 0; matches && i < len(q.Values); i++ {
			f.expect(metadata.EntityKey(q.Entity), q.Values[i].Name, q.Values[i].Value)
		}
		return true
	})
}

func describeACLs(
	_ *exchange, req *kmsg.DescribeACLsRequest, resp *kmsg.DescribeACLsResponse,
	img *metadata.Image, f *facts,
) {
	for _, r := range resp.Resources {
		for _, a := range r.ACLs {
			f.said(int8(r.ResourceType), r.ResourceName, int8(r.ResourcePatternType), a.Principal,
				a.Host, int8(a.Operation), int8(a.PermissionType))
		}
	}
	img.ACLs().Each(func(a *auth.ACL) bool {
		if filterTakes(req, a) {
			f.expect(int8(a.Type), a.Name, int8(a.Pattern), a.Principal,
				a.Host, int8(a.Operation), int8(a.Permission))
		}
		return true
	})
	slices.Sort(f.want)
	slices.Sort(f.got)
	f.got, f.want = slices.Compact(f.got), slices.Compact(f.want) // two ids can say the same
}

// filterTakes is KIP-290's rule for the ACLs that a filter selects.
func filterTakes(f *kmsg.DescribeACLsRequest, a *auth.ACL) bool {
	const anyValue, match, literal, prefixed = 1, 2, 3, 4
	number := func(filter, value int8) bool { return filter == anyValue || filter == value }
	word := func(filter *string, value string) bool { return *cmp.Or(filter, &value) == value }
	named := word(f.ResourceName, a.Name) && number(int8(f.ResourcePatternType), int8(a.Pattern))
	if name := text(f.ResourceName); f.ResourcePatternType == match {
		named = word(f.ResourceName, a.Name) || a.Pattern == literal && a.Name == "*" ||
			a.Pattern == prefixed && len(name) >= len(a.Name) && name[:len(a.Name)] == a.Name
	}
	return named && number(int8(f.ResourceType), int8(a.Type)) &&
		word(f.Principal, a.Principal) && word(f.Host, a.Host) &&
		number(int8(f.Operation), int8(a.Operation)) &&
		number(int8(f.PermissionType), int8(a.Permission))
}
