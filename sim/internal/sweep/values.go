package sweep

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/sharestate"
)

// ClientID is the client id that the sweep expects its requests to have.
const ClientID = scratch

// Scratch resources, and names and ids that no cluster has.
const (
	scratch       = "sweep"
	stableTopic   = scratch + "-topic" // never deleted
	missingTopic  = scratch + "-missing"
	classicGroup  = scratch + "-classic"
	consumerGroup = scratch + "-consumer"
	shareGroup    = scratch + "-share"
	streamsGroup  = scratch + "-streams"
	simpleGroup   = scratch + "-offsets" // commits without members
	stateGroup    = scratch + "-state"   // exists only in the share coordinator
	transactional = scratch + "-txn"
	otherCluster  = "b3RoZXItY2x1c3Rlci1pZA"
	strangerID    = 900 // of a node
	hugeIndex     = 1 << 30
	timeoutMs     = 300
)

var (
	scratchGroups  = []string{classicGroup, consumerGroup, shareGroup, streamsGroup, simpleGroup}
	illegalTopics  = []string{"", ".", scratch + " topic", strings.Repeat("s", 250)}
	missingTopicID = [16]byte{0xee, 15: 1} // its last byte varies
)

func isScratch(name string) bool { return strings.HasPrefix(name, scratch) }

// constants are the values of fields that need no context.
var constants = map[string]any{
	"Acks": -1, "TimeoutMillis": timeoutMs, "MaxWaitMillis": 20, "MinBytes": 1,
	"MaxBytes": 4096, "PartitionMaxBytes": 2048, "MaxRecords": 5, "BatchSize": 5,
	"SessionTimeoutMillis": 300, "RebalanceTimeoutMillis": 150, "TransactionTimeoutMillis": 1000,
	"ReplicaID": -1, "ProtocolType": "consumer", "Protocol": "range", "Name": "range",
	"Reason": "sweep", "ProcessID": scratch, "SubtopologyID": "0",
	"ClientSoftwareName": "lockstep-sweep", "ClientSoftwareVersion": "1", "Mechanism": "PLAIN",
	"Host": scratch, "Port": 1, "PrincipalType": "User", "PrincipalName": scratch,
	"SASLAuthBytes": []byte("\x00sweep\x00sweep"), "HMAC": []byte(scratch), "Metrics": []byte{0},
	"BrokerID": strangerID, "ControllerID": strangerID, "VoterID": strangerID,
	"CandidateID": strangerID, "LeaderID": strangerID, "BrokerEpoch": -1,
}

// value returns the value of a field by its name; nil keeps the field's default.
func (d *draw) value(name string) any {
	switch name {
	case "Topic":
		return d.topic.Name
	case "TopicID":
		return d.topic.ID
	case "Partition":
		return d.choosePartition()
	case "CurrentLeaderEpoch", "LeaderEpoch":
		if d.partition != nil {
			return d.partition.LeaderEpoch + pick[int32](d, 0, 0, 0, 0, 0, -1, 1)
		}
	case "Group", "GroupID", "CoordinatorKey":
		return d.chooseGroup()
	case "TransactionalID":
		return d.chooseTransaction()
	case "ClusterID":
		return pick(d, d.view.ClusterID, d.view.ClusterID, d.view.ClusterID, otherCluster)
	case "Metadata":
		return scratch + strconv.FormatInt(d.unique(), 10)
	case "FetchOffset", "FirstOffset", "LastOffset":
		return pick(d, 0, 0, 1, 2)
	case "Timestamp":
		return pick(d, -1, -2, -3, -4, -5, -6, 0, d.view.UnixMilli)
	case "IsolationLevel", "ShareAcquireMode", "CoordinatorType", "CompressionType":
		return d.rand.IntN(2)
	case "ResponsePartitionLimit":
		return pick(d, 1, 1, 2, 3, 100)
	case "EndpointType":
		return pick(d, 1, 1, 2)
	case "InstanceID", "RackID":
		return pick[any](d, nil, nil, nil, nil, nil, scratch)
	case "ServerAssignor":
		return pick[any](d, nil, nil, "range", "uniform")
	case "TransactionalIDPattern":
		return pick[any](d, nil, "sweep.*", "t[0-9]+", "(")
	case "DurationFilterMillis":
		return pick(d, -1, 0, 500)
	case "IncarnationID", "VoterDirectoryID", "CandidateDirectoryID":
		return d.uuid()
	}
	if known := d.memory.value(d, name); known != nil {
		return known
	}
	return constants[name]
}

// element returns an element of a list of names or numbers.
func (d *draw) element(list string) any {
	switch list {
	case "Partitions":
		return d.choosePartition()
	case "TopicNames", "SubscribedTopicNames", "SourceTopics":
		d.chooseTopic()
		return d.topic.Name
	case "Groups", "GroupIDs", "CoordinatorKeys":
		return d.chooseGroup()
	case "TransactionalIDs":
		return d.chooseTransaction()
	case "StatesFilter":
		return pick(d, "Stable", "Empty", "reconciling", "nonsense")
	case "TypesFilter":
		return pick(d, "classic", "Consumer", "share", "streams", "nonsense")
	case "StateFilters":
		return pick(d, "Ongoing", "Empty", "CompleteCommit", "nonsense")
	case "ProducerIDFilters":
		return d.memory.producerID
	case "ResourceTypes":
		return pick(d, 2, 4, 8, 16, 32, 32, 3)
	case "AcknowledgeTypes":
		return pick(d, 1, 1, 2, 3)
	case "LogDirs", "OfflineLogDirs", "CordonedLogDirs":
		return d.uuid()
	}
	return nil
}

func (d *draw) uuid() (id [16]byte) {
	binary.BigEndian.PutUint64(id[:], d.rand.Uint64()|1<<62)
	return id
}

// topics returns the topics that the request may name.
func (d *draw) topics() (all []*metadata.Topic) {
	d.view.Newest.Topics(func(t *metadata.Topic) bool {
		if t.Name != missingTopic && (d.api.reads || isScratch(t.Name)) {
			all = append(all, t)
		}
		return true
	})
	return all
}

// chooseTopic sets the topic of the current element: an invalid one, or one not named so far.
func (d *draw) chooseTopic() {
	fresh := slices.DeleteFunc(d.topics(), func(t *metadata.Topic) bool { return d.named[t.Name] })
	stable := d.view.Newest.Topic(stableTopic)
	switch {
	case d.bad || len(fresh) == 0:
		d.exhausted = !d.bad
		id := missingTopicID
		id[15] += byte(d.rand.IntN(100))
		d.choose(&metadata.Topic{Name: pick(d, missingTopic, pick(d, illegalTopics...)), ID: id})
	case slices.Contains(fresh, stable) && (!d.api.reads || d.oneIn(2)):
		d.choose(stable) // the requests of one protocol should meet in one partition
	default:
		d.choose(pick(d, fresh...))
	}
}

func (d *draw) choose(t *metadata.Topic) {
	d.topic, d.partition, d.named[t.Name] = t, nil, true
}

// choosePartition returns an invalid index, or the first one of the topic not named so far.
func (d *draw) choosePartition() int32 {
	if d.partition = nil; d.bad || d.topic == nil {
		return pick[int32](d, -1, hugeIndex, 1<<31-1, -1<<31)
	}
	for i := range int32(max(len(d.topic.Partitions), 1)) {
		if name := d.topic.Name + "/" + strconv.Itoa(int(i)); !d.named[name] {
			d.named[name], d.partition = true, d.topic.Partition(i)
			if d.first == nil {
				d.first = d.partition
			}
			return i
		}
	}
	d.exhausted = true
	return 0
}

// chooseGroup prefers the group of the API's protocol, or that of the request before.
func (d *draw) chooseGroup() string {
	name := pick(d, scratchGroups...)
	switch {
	case d.api.group == stateGroup:
		name = stateGroup // the other groups' share state belongs to their coordinator
	case d.bad || d.spoil(12):
		name = pick(d, "", scratch+"-unknown", name)
	case d.named["group"]:
	case d.api.group != "" && !d.spoil(6):
		name = d.api.group
	case d.group != "":
		name = d.group
	}
	if d.api.reads && len(d.Groups) > 0 && (d.OnlyReads && !d.bad || d.oneIn(3)) {
		name = pick(d, d.Groups...)
	}
	if !d.named["group"] {
		d.group, d.named["group"] = name, true
	}
	return name
}

func (d *draw) chooseTransaction() string {
	name := transactional
	switch {
	case d.bad || d.transaction != "":
		name = pick(d, "", scratch+"-unknown")
	case d.api.reads && len(d.TransactionalIDs) > 0 && (d.OnlyReads || d.oneIn(2)):
		name = pick(d, d.TransactionalIDs...)
	}
	if d.transaction == "" {
		d.transaction = name
	}
	return name
}

// stateKey is the share coordinator's key of the request's first partition.
func (d *draw) stateKey() string {
	k := sharestate.Key{Group: stateGroup, Topic: missingTopicID}
	if d.first != nil {
		k.Topic, k.Partition = d.first.TopicID, d.first.Index
	}
	return k.String()
}

// brokers returns the ids of the registered brokers in a random order.
func (d *draw) brokers() (ids []int32) {
	d.view.Newest.Brokers(func(b *metadata.Broker) bool {
		ids = append(ids, b.ID)
		return true
	})
	d.rand.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return ids
}

func (d *draw) replicationFactor() int16 {
	return int16(max(min(d.view.Newest.NumBrokers(), 2), 1))
}
