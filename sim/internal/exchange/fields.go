package exchange

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// labels names the fields of kmsg's messages for which 0 and false are values, too. Any other field
// appears under its own name, unless it is 0, -1 or skipped.
var labels = map[string]string{
	"ProducerID": "producer-id", "ProducerEpoch": "producer-epoch", "Commit": "commit",
	"Committed": "commit", "CoordinatorEpoch": "coordinator-epoch",
	"MemberID": "member", "InstanceID": "instance", "Generation": "generation",
	"MemberEpoch": "member-epoch", "Offset": "offset", "BaseOffset": "offset",
	"FetchOffset": "offset", "EndOffset": "end-offset", "HighWatermark": "hw",
	"CurrentLeaderEpoch": "leader-epoch", "LeaderEpoch": "leader-epoch",
	"LastFetchedEpoch": "last-epoch", "PartitionEpoch": "partition-epoch",
	"NewISR": "isr", "ISR": "isr", "BrokerID": "broker", "BrokerEpoch": "broker-epoch",
	"CandidateEpoch": "epoch", "LastOffsetEpoch": "last-epoch", "FirstOffset": "first-offset",
	"LastOffset": "last-offset", "VoteGranted": "granted", "DeliveryCount": "delivery",
	"LeaderID": "leader", "Leader": "leader",
	"Groups": "group", "GroupID": "group",
}

// skipped are the fields that hardly ever decide anything, those that this package reads in another
// way, and nested structures whose fields would be mistaken for the partition's own.
var skipped = map[string]bool{
	"UnknownTags": true, "CurrentLeader": true, "SnapshotID": true, "DivergingEpoch": true,
	"ReplicaState": true, "ForgottenTopics": true, "Brokers": true, "NodeEndpoints": true,
	"AbortedTransactions": true, "LastStableOffset": true, "GroupAssignment": true, "Version": true,
	"Topic": true, "Partition": true, "ReplicaID": true, "ForgottenTopicsData": true, "Host": true,
	"Port": true, "ClusterID": true, "SessionID": true, "SessionEpoch": true, "ApiKeys": true,
	"TimeoutMillis": true, "MaxWaitMillis": true, "HeartbeatIntervalMillis": true, "Rack": true,
	"MinBytes": true, "MaxBytes": true, "PartitionMaxBytes": true, "ErrorMessage": true,
	"AcquisitionLockTimeoutMillis": true, "AuthorizedOperations": true, "Documentation": true,
	"ClusterAuthorizedOperations": true, "MaxNumOffsets": true, "ClientSoftwareName": true,
	"ClientSoftwareVersion": true, "AllowReplicationFactorChange": true,
}

var (
	naming  = regexp.MustCompile(`(Name|ID|Group|Principal|User|Feature|Key)s?$`)
	wordEnd = regexp.MustCompile(`([a-z])([A-Z])`)
)

// reader fills a Message from a message of kmsg. All APIs use the same field names.
type reader struct {
	message *Message
	topics  map[[16]byte]string
}

// read adds the fields of a structure to a part, or to a new one if the structure is a partition's.
func (r *reader) read(v reflect.Value, topic string, into *Part) {
	outer, parts, fields := topic, len(r.message.Parts), len(into.Fields)
	name := reflect.Indirect(v.FieldByName("Topic"))
	id := cmp.Or(v.FieldByName("TopicID"), v.FieldByName("TopidID")) // kmsg has both spellings
	if name.Kind() == reflect.String && name.Len() > 0 {
		topic = name.String()
	} else if id.Kind() == reflect.Array {
		topic = r.topicName("", id.Interface().([16]byte))
	}
	if index := v.FieldByName("Partition"); index.Kind() == reflect.Int32 {
		into = r.addPart(topic, int32(index.Int()))
	}
	for i := range v.NumField() {
		if f := v.Type().Field(i); f.IsExported() && !skipped[f.Name] {
			r.readField(f.Name, v.Field(i), topic, into)
		}
	}
	if topic != outer && len(r.message.Parts) == parts { // no partition names the topic
		into.Fields = slices.Insert(into.Fields, fields, "topic="+topic)
		r.message.Names = append(r.message.Names, topic)
	}
}

func (r *reader) readField(name string, v reflect.Value, topic string, into *Part) {
	if v.Kind() == reflect.Pointer && v.IsNil() {
		return
	}
	v = reflect.Indirect(v)
	isList := v.Kind() == reflect.Slice
	switch {
	case v.Kind() == reflect.Struct:
		r.read(v, topic, into)
	case isList && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			r.read(v.Index(i), topic, into)
		}
	case isList && name == "Partitions" && v.Type().Elem().Kind() == reflect.Int32:
		for i := range v.Len() {
			r.addPart(topic, int32(v.Index(i).Int())).isListed = true
		}
	case isList && v.Type().Elem().Kind() == reflect.String:
		for i := range v.Len() {
			r.readField(name, v.Index(i), topic, into)
		}
	case v.Kind() == reflect.Array || isList && (v.Len() == 0 || !v.Index(0).CanInt()): // ids, bytes
	case strings.HasSuffix(name, "ErrorCode") && v.Int() != 0:
		into.Error = errorName(int16(v.Int()))
	case name == "MemberEpoch" && v.Int() == -1 && r.message.key != kmsg.OffsetFetch.Int16():
		into.Fields = append(into.Fields, "leaves")
	case name == "Offset" && v.Int() == -1, // none is committed
		name == "Timestamp" && r.message.key == kmsg.ListOffsets.Int16() && v.Int() == -1: // the latest
		into.Fields = append(into.Fields, strings.ToLower(name)+"=-1")
	case labels[name] != "":
		r.remember(name, v, into)
		into.add(labels[name], v.Interface())
	case !v.IsZero():
		r.remember(name, v, into)
		into.add(strings.ToLower(wordEnd.ReplaceAllString(name, "$1-$2")), v.Interface())
	}
}

// remember keeps the values that relate a message to a violation.
func (r *reader) remember(name string, v reflect.Value, into *Part) {
	m := r.message
	if v.Kind() == reflect.String && naming.MatchString(name) {
		m.Names = append(m.Names, strings.TrimPrefix(v.String(), "User:"))
	}
	switch {
	case name == "FirstOffset" && into.To == 0:
		into.From = v.Int()
	case name == "LastOffset":
		into.To = v.Int() + 1
	case name == "Offset": // a position between two records
		into.From, into.To = v.Int()-1, v.Int()+1
	case name == "TransactionalID":
		m.TransactionalID = v.String()
	case name == "Group" || labels[name] == "group":
		m.Groups = append(m.Groups, v.String())
	}
}

func (r *reader) addPart(topic string, index int32) *Part {
	p := &Part{Partition: event.Partition{Topic: topic, Index: index}.String(), ProducerID: -1}
	r.message.Parts = append(r.message.Parts, p)
	return p
}

func (r *reader) topicName(name string, id [16]byte) string {
	switch {
	case name != "":
		return name
	case id == [16]byte{15: 1}: // Kafka's constant
		return event.MetadataPartition.Topic
	case r.topics[id] != "":
		return r.topics[id]
	}
	return "unknown-topic"
}

// add adds a field, unless its value means "none".
func (p *Part) add(label string, value any) {
	text := safetext.Line(fmt.Sprint(value))
	if ids, ok := value.([]int32); ok {
		text = event.IDs(ids)
	}
	if label == "member" || label == "leader" {
		text = shortMember(text)
	}
	if text != "" && text != "-1" && value != int64(math.MaxInt64) {
		p.Fields = append(p.Fields, label+"="+text)
	}
}

// shortMember abbreviates a member id. Its start tells the members of a run apart.
func shortMember(id string) string {
	const length = 10
	if len(id) <= length+2 {
		return id
	}
	return strings.ToValidUTF8(id[:length], "") + ".."
}

func errorName(code int16) string {
	if code == kerr.NotLeaderForPartition.Code {
		return "NOT_LEADER_OR_FOLLOWER" // kerr has the old name
	}
	return kerr.TypedErrorForCode(code).Message
}
