package api_test

import (
	"testing"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func creation(kind auth.ResourceType, name string, principal string) kmsg.CreateACLsRequestCreation {
	return kmsg.CreateACLsRequestCreation{
		ResourceType: kmsg.ACLResourceType(kind), ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: principal, Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
	}
}

func describeAll() *kmsg.DescribeACLsRequest {
	return &kmsg.DescribeACLsRequest{Version: 3, ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}
}

// The verdicts are those of Apache Kafka 4.4.0.
func TestACLsAreCheckedKeptAndRemoved(t *testing.T) {
	c := start(t, 1, authorized)
	x := c.admin()
	own := len(ask[*kmsg.DescribeACLsResponse](x, describeAll()).Resources)
	const topic, user = auth.TopicResource, "User:u"
	faults := map[string]func(*kmsg.CreateACLsRequestCreation){
		"no type": func(a *kmsg.CreateACLsRequestCreation) { a.ResourceType = 1 }, "no such type": func(a *kmsg.CreateACLsRequestCreation) { a.ResourceType = 8 },
		"a filter's pattern": func(a *kmsg.CreateACLsRequestCreation) { a.ResourcePatternType = 2 }, "any operation": func(a *kmsg.CreateACLsRequestCreation) { a.Operation = 1 },
		"any permission": func(a *kmsg.CreateACLsRequestCreation) { a.PermissionType = 1 }, "no name": func(a *kmsg.CreateACLsRequestCreation) { a.ResourceName = "" },
		"no principal": func(a *kmsg.CreateACLsRequestCreation) { a.Principal = "u" }, "no host": func(a *kmsg.CreateACLsRequestCreation) { a.Host = "" },
		"another cluster": func(a *kmsg.CreateACLsRequestCreation) { a.ResourceType = 4 }, "no network": func(a *kmsg.CreateACLsRequestCreation) { a.Host = "10.0.0.0/33" },
	}
	for what, spoil := range faults {
		a := creation(topic, "t", user)
		spoil(&a)
		resp := ask[*kmsg.CreateACLsResponse](x, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{a}})
		x.code(what, resp.Results[0].ErrorCode, kerr.InvalidRequest)
	}
	network := creation(topic, "t", user)
	network.Host = "10.0.0.0/8"
	resp := ask[*kmsg.CreateACLsResponse](x, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{
		creation(topic, "t", user), creation(topic, "t", user), network, creation(topic, "t", "User:v"), creation(auth.GroupResource, "g", user),
	}})
	for i, want := range []*kerr.Error{nil, nil, kerr.UnsupportedVersion, nil, nil} {
		x.code("create", resp.Results[i].ErrorCode, want)
	}
	ask[*kmsg.CreateACLsResponse](x, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{creation(topic, "t", user)}})
	if err := c.restart(1); err != nil {
		t.Fatal(err)
	}
	x = x.beside(1, clientPort)
	told := ask[*kmsg.DescribeACLsResponse](x, describeAll())
	if len(told.Resources) != own+2 {
		t.Fatalf("%+v", told)
	}
	if acls := c.nodes[0].broker.Image().ACLs(); acls.Len() != own+3 {
		t.Errorf("%d ACLs, of which %d were there before; one that says the same is no other", acls.Len(), own)
	}
	name, principal := "t", user
	matching := kmsg.DeleteACLsRequestFilter{ResourceType: 1, ResourceName: &name, ResourcePatternType: 3, Operation: 1, PermissionType: 1}
	both := matching
	both.Principal = &principal
	unknown := matching
	unknown.Operation = 99
	removed := ask[*kmsg.DeleteACLsResponse](x, &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{matching, both, unknown}}).Results
	if len(removed[0].MatchingACLs) != 2 || len(removed[1].MatchingACLs) != 1 || removed[1].MatchingACLs[0].Principal != user {
		t.Errorf("%+v", removed)
	}
	x.code("an unknown operation", removed[2].ErrorCode, kerr.InvalidRequest)
	x.until("they are gone", func() bool { return c.nodes[0].broker.Image().ACLs().Len() == own+1 })
	bad := describeAll()
	bad.ResourceType = 99
	x.code("an unknown type", ask[*kmsg.DescribeACLsResponse](x, bad).ErrorCode, kerr.InvalidRequest)
}

// A broker's rights are its own: a request that it forwards has the rights of the client.
func TestAnEnvelopeHasTheRightsOfWhomItNames(t *testing.T) {
	c := start(t, 1, authorized)
	c.allow(1, "ClusterAction Cluster", "Create Cluster")
	broker := c.controllerClient()
	c.allow(99, "Create Cluster")
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.ValidateOnly = 7, true
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "t", 1, 1
	create.Topics = append(create.Topics, topic)
	envelope := kmsg.NewPtrEnvelopeRequest()
	envelope.RequestData, envelope.ClientHostAddress = encode(create, 5), []byte{10, 0, 0, 7}
	for who, want := range map[auth.Principal]*kerr.Error{auth.User("creator"): nil, auth.Anonymous: kerr.TopicAuthorizationFailed} {
		acl := creation(auth.TopicResource, "t", "User:creator")
		acl.Operation, acl.Host = kmsg.ACLOperationCreate, "10.0.0.7"
		n, done := c.active(), false
		n.loop.After(0, func() {
			req := &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{acl}}
			n.broker.Controller().CreateACLs(req, func(*kmsg.CreateACLsResponse) { done = true })
		})
		c.until("there is an ACL", func() bool { return done })
		envelope.RequestPrincipal = auth.AppendPrincipalData(nil, who, false)
		resp := ask[*kmsg.EnvelopeResponse](broker, envelope)
		broker.code("the envelope", resp.ErrorCode, nil)
		inner := decode(t, create, resp.ResponseData, 5).(*kmsg.CreateTopicsResponse)
		broker.code(who.String(), inner.Topics[0].ErrorCode, want)
	}
	envelope.RequestPrincipal = []byte{0, 1}
	broker.code("a broken principal", ask[*kmsg.EnvelopeResponse](broker, envelope).ErrorCode, kerr.PrincipalDeserializationFailure)
	envelope.RequestPrincipal, envelope.ClientHostAddress = auth.AppendPrincipalData(nil, auth.Anonymous, false), []byte{1}
	broker.code("a broken address", ask[*kmsg.EnvelopeResponse](broker, envelope).ErrorCode, kerr.InvalidRequest)
}

// Brokers need rights among themselves and with their controllers, too. A request that a broker
// forwards has the rights of its client.
func TestClusterOfThreeWorksWithSuperUsersOnly(t *testing.T) {
	c := start(t, 3, authorized, "super.users=User:ANONYMOUS")
	x := c.dial(c.follower().id, clientPort)
	id := x.topicOf("t", 3, 3)
	if p := x.produceAnywhere("t", id); p.ErrorCode != 0 {
		t.Errorf("%+v", p)
	}
	created := ask[*kmsg.CreateACLsResponse](x, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{creation(auth.TopicResource, "t", "User:u")}})
	x.code("create an ACL", created.Results[0].ErrorCode, nil)
	x.until("every node has it", func() bool {
		for _, n := range c.nodes {
			if n.broker.Image().ACLs().Len() != 1 {
				return false
			}
		}
		return true
	})
}

func (x *client) produceAnywhere(topic string, id [16]byte) kmsg.ProduceResponseTopicPartition {
	leader := x.nodes[0].broker.Image().Topic(topic).Partitions[0].Leader
	return x.beside(leader, clientPort).produce(13, -1, topic, id, plain("v"))
}

// Brokers are super users here, and forward requests of clients. The client's rights count.
func TestABrokerLendsNobodyItsRights(t *testing.T) {
	c := start(t, 3, append(tlsEverywhere, authorized, "super.users=User:CN=n1;User:CN=n2;User:CN=n3;User:CN=client1")...)
	admin, x := c.dial(c.follower().id, clientPort), c.dial(c.follower().id, clientPort)
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.ValidateOnly, create.TimeoutMillis = 7, true, 1000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "t", 1, 1
	create.Topics = append(create.Topics, topic)
	code := func() int16 { return ask[*kmsg.CreateTopicsResponse](x, create).Topics[0].ErrorCode }
	x.code("without a right", code(), kerr.TopicAuthorizationFailed)
	acl := creation(auth.TopicResource, "t", "User:CN=client2")
	acl.Operation = kmsg.ACLOperationCreate
	created := ask[*kmsg.CreateACLsResponse](admin, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{acl}})
	admin.code("create an ACL", created.Results[0].ErrorCode, nil)
	x.code("with a right", code(), nil)
	x.code("an ACL of its own", ask[*kmsg.CreateACLsResponse](x, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{acl}}).Results[0].ErrorCode, kerr.ClusterAuthorizationFailed)
	read := x.beside(1, clientPort)
	read.code("read", ask[*kmsg.FetchResponse](read, fetchRequest(12, "secret", [16]byte{}, 0, 0)).Topics[0].Partitions[0].ErrorCode, kerr.TopicAuthorizationFailed)
	const want = `"User:CN=client2" at client2 was denied a Fetch request, which needs an ACL for Read on topic "secret"`
	if said := c.nodes[0].events; len(said) == 0 || said[len(said)-1].Note != want {
		t.Errorf("the operator is told %+v, want %s", said, want)
	}
}
