package client

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// configAdmin changes configs of its own topic, of single brokers and of all brokers (KIP-226).
// I37: a valid change is stored and an invalid one is not; DescribeConfigs and Produce follow the
// most specific value in the broker's metadata.
type configAdmin struct {
	*administrator
	created bool
	keys    []dynamicKey // a few, so that the values of topic, broker and cluster meet
	probes  int
	huge    bool     // one of its next batches is to be huge
	planned []func() // the next steps

	mutations map[int32]*mutations // by controller
}

const (
	configTopic = "configured"
	dayMs       = 24 * 3_600_000
)

// dynamicKey is a topic config with its broker synonym. The brokers' values also apply to the
// topics of other clients, so they reject nothing that those clients send.
type dynamicKey struct {
	topic, broker             string // topic is empty for a config of brokers only
	fallback                  string // Kafka's default
	topicValues, brokerValues []string
}

var (
	compressionTypes = append(schedule.Codecs(), schedule.ProducerCodec, schedule.Uncompressed)
	timestampTypes   = []string{schedule.CreateTime, schedule.CreateTime, schedule.LogAppendTime}
	month            = []string{strconv.Itoa(30 * dayMs)}

	compressionKey = dynamicKey{keyCompression, keyCompression, schedule.ProducerCodec,
		compressionTypes, compressionTypes}
	timestampTypeKey = dynamicKey{keyTimestampType, "log." + keyTimestampType, schedule.CreateTime,
		timestampTypes, timestampTypes}
	beforeMaxKey = dynamicKey{"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms",
		"9223372036854775807", []string{"60000"}, month}
	afterMaxKey = dynamicKey{"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms",
		"3600000", []string{"60000"}, month}
	maxBytesKey = dynamicKey{"max.message.bytes", "message.max.bytes", "1048588",
		[]string{"600"}, []string{"2000000", "3000000"}}

	dynamicKeys = []dynamicKey{
		compressionKey, compressionKey, timestampTypeKey, beforeMaxKey, afterMaxKey, maxBytesKey,
		{"segment.index.bytes", "log.index.size.max.bytes", "10485760",
			[]string{"24"}, []string{"1048576", "2097152"}},
		{"", "max.connections", "2147483647", nil, []string{"10000", "20000"}},
		{"", "max.connections.per.ip", "2147483647", nil, []string{"10000", "20000"}},
		{"", "max.connection.creation.rate", "2147483647", nil, []string{"100000", "200000"}},
	}
)

// effective is the key's value for the admin's topic on a broker.
func (x *configAdmin) effective(k dynamicKey, img *metadata.Image, broker int32) string {
	ofTopic, _ := img.ConfigValue(metadata.ResourceTopic, configTopic, k.topic)
	ofBroker, _ := img.ConfigValue(metadata.ResourceBroker, strconv.Itoa(int(broker)), k.broker)
	ofCluster, _ := img.ConfigValue(metadata.ResourceBroker, "", k.broker)
	return cmp.Or(ofTopic, ofBroker, ofCluster, x.all.schedule.Options.Property(k.broker), k.fallback)
}

func newConfigAdmin(a *administrator) func() {
	x := &configAdmin{administrator: a, huge: a.rand.IntN(3) > 0, mutations: map[int32]*mutations{}}
	for range 3 {
		x.keys = append(x.keys, draw(a, dynamicKeys...))
	}
	return x.step
}

func (x *configAdmin) step() {
	n, k := x.readyBroker(), draw(x.administrator, x.keys...)
	switch at := x.rand.IntN(9); {
	case !x.created:
		x.create(n)
	case len(x.planned) > 0:
		next := x.planned[0]
		x.planned = x.planned[1:]
		next()
	case at < 1:
		x.alterBothBrokerLevels(n, k)
	case at < 3:
		x.alterAnyLevel(n, k)
	case at < 4:
		x.describe(n, k)
	case at < 5:
		x.mutate(n)
	default:
		x.produce()
	}
}

func (x *configAdmin) create(n *cluster.Node) {
	t := schedule.TopicOptions{Name: configTopic, Partitions: 1, RF: min(3, len(x.brokers)), MinISR: 1}
	if x.all.schedule.Options.IsSafe() {
		t.MinISR = 2
	}
	req, code := CreateRequest(&t, x.Timeout)
	x.Send(n.ID, req, x.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		x.created = err == nil && (code(resp) == 0 || code(resp) == kerr.TopicAlreadyExists.Code)
		x.next()
	}), false)
}

// alterAnyLevel alters a key for the topic, for one broker or for all brokers.
func (x *configAdmin) alterAnyLevel(n *cluster.Node, k dynamicKey) {
	name := configTopic
	if k.topic == "" || x.rand.IntN(2) == 0 {
		name = draw(x.administrator, "", strconv.Itoa(int(n.ID)))
	}
	x.alter(n, k, name)
}

// alterBothBrokerLevels alters a key for all brokers and for one, and then asks that one for it.
func (x *configAdmin) alterBothBrokerLevels(n *cluster.Node, k dynamicKey) {
	x.planned = []func(){
		func() { x.alter(n, k, strconv.Itoa(int(n.ID))) },
		func() { x.describe(n, k) },
	}
	x.alter(n, k, "")
}

// configSet is the effect of a change. An empty value deletes the key.
type configSet struct{ resource, key, value string }

// alter sets or deletes a key of a resource: the topic, a broker, or with no name all brokers.
func (x *configAdmin) alter(n *cluster.Node, k dynamicKey, name string) {
	const invalid = "invalid"
	kind, key, values := int8(metadata.ResourceTopic), k.topic, k.topicValues
	if name != configTopic {
		kind, key, values = metadata.ResourceBroker, k.broker, k.brokerValues
	}
	valid := draw(x.administrator, values...)
	value := draw(x.administrator, valid, valid, valid, valid, "", "", invalid)
	req, code := ConfigRequest(name, key, value)
	req.(*kmsg.IncrementalAlterConfigsRequest).Resources[0].ResourceType = kmsg.ConfigResourceType(kind)
	type stored struct {
		value      string
		registered bool // the controller rejects the configs of a broker that it does not know
	}
	metadataWrite[stored]{req: req, code: code, effects: []any{configSet{name, key, value}},
		read: func(img *metadata.Image) stored {
			v, _ := img.ConfigValue(kind, name, key)
			return stored{v, img.Broker(n.ID) != nil}
		},
		compare: func(resp kmsg.Response, before, after stored) {
			if x.exempt(judge.MetadataChanged, !before.registered || !after.registered) {
				return
			}
			want, wrong := value, ""
			if value == invalid {
				want = before.value
			}
			isStored := func(e configSet) bool { return e == configSet{name, key, after.value} }
			if after.value != want && !isLateEffect(x.administrator, isStored) ||
				(code(resp) != 0) != (value == invalid) {
				wrong = fmt.Sprintf("setting %s of %s %q to %q returned the error code %d and left %q",
					key, kmsg.ConfigResourceType(kind), name, value, code(resp), after.value)
			}
			x.report(n.ID, wrong)
		},
	}.send(x.administrator, n)
}

func (x *configAdmin) describe(n *cluster.Node, k dynamicKey) {
	resource := kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic,
		ResourceName: configTopic, ConfigNames: []string{k.topic}}
	if k.topic == "" {
		resource = kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeBroker,
			ResourceName: strconv.Itoa(int(n.ID)), ConfigNames: []string{k.broker}}
	}
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Version, req.IncludeSynonyms = 4, true
	req.Resources = append(req.Resources, resource)
	x.query(x.Client, n, req, func(resp kmsg.Response, img *metadata.Image) {
		if k.topic != "" && img.Topic(configTopic) == nil {
			return // the broker does not know the topic yet
		}
		got, want, wrong := "", x.effective(k, img, n.ID), ""
		for _, c := range resp.(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
			if c.Value != nil {
				got += *c.Value
			}
		}
		if got != want {
			wrong = fmt.Sprintf("DescribeConfigs returned %s=%q, but the broker's metadata gives %q",
				resource.ConfigNames[0], got, want)
		}
		x.report(n.ID, wrong)
	})
}
