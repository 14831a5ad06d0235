package sweep

import (
	"math"
	"reflect"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Controllers trust the requests that nodes send each other. The sweep therefore sends them as a
// node that does not exist, or with an epoch that is over.

// aboutMetadataLog mostly makes the metadata log the request's only partition.
func aboutMetadataLog(d *draw, req kmsg.Request) {
	topics := fieldOf(reflect.ValueOf(req).Elem(), "Topics")
	if topics.Len() == 0 || d.spoil(2) {
		return
	}
	topics.SetLen(1)
	set(fieldOf(topics.Index(0), "Topic"), event.MetadataPartition.Topic)
	set(fieldOf(topics.Index(0), "TopicID"), [16]byte{15: 1})
	if partitions := fieldOf(topics.Index(0), "Partitions"); partitions.Len() > 0 {
		partitions.SetLen(1)
		set(fieldOf(partitions.Index(0), "Partition"), 0)
	}
}

// staleEpochs is for the quorum's requests. A voter with a new disk is in epoch 0.
func staleEpochs(d *draw, req kmsg.Request) {
	aboutMetadataLog(d, req)
	eachStruct(reflect.ValueOf(req).Elem(), func(v reflect.Value) {
		if f := fieldOf(v, "CandidateEpoch", "LeaderEpoch", "CurrentLeaderEpoch"); f.IsValid() {
			f.SetInt(-1)
		}
		if f := fieldOf(v, "VoterID"); f.IsValid() && d.oneIn(2) {
			f.SetInt(-1) // any voter
		}
	})
}

// updateVoter has the leader's epoch, so that the leader reads the request. It must then reject a
// voter without a directory id.
func updateVoter(d *draw, req *kmsg.UpdateRaftVoterRequest) {
	req.CurrentLeaderEpoch, req.VoterDirectoryID = d.view.QuorumEpoch, [16]byte{}
	d.invalid = append(d.invalid, req)
}

// envelope forwards a request that changes nothing, or one that may not be forwarded.
func envelope(d *draw, req *kmsg.EnvelopeRequest) {
	inner := pick[kmsg.Request](d,
		kmsg.NewPtrListPartitionReassignmentsRequest(), kmsg.NewPtrMetadataRequest())
	req.RequestData = wire.AppendRequest(nil, inner, 1, scratch)
	req.RequestPrincipal = auth.AppendPrincipalData(nil, auth.User(scratch), false)
	req.ClientHostAddress = []byte{192, 0, 2, 1}
	if d.spoils {
		field := pick(d, &req.RequestData, &req.RequestPrincipal, &req.ClientHostAddress)
		*field = (*field)[:d.rand.IntN(len(*field))]
	}
}

// registerBroker supports only a metadata.version that no cluster has.
func registerBroker(_ *draw, req *kmsg.BrokerRegistrationRequest) {
	req.BrokerID = strangerID
	req.Features = []kmsg.BrokerRegistrationRequestFeature{{
		Name: "metadata.version", MinSupportedVersion: 1000, MaxSupportedVersion: 1000,
	}}
}

// registerController supports every level of every feature, so that it blocks no upgrade.
func registerController(d *draw, req *kmsg.ControllerRegistrationRequest) {
	req.ControllerID, req.Features = strangerID, nil
	for _, name := range d.features() {
		req.Features = append(req.Features, kmsg.ControllerRegistrationRequestFeature{
			Name: name, MaxSupportedVersion: math.MaxInt16,
		})
	}
}

func unregisterBroker(d *draw, req *kmsg.UnregisterBrokerRequest) {
	req.BrokerID = pick[int32](d, strangerID, -1)
}

func unregisterController(d *draw, req *kmsg.UnregisterControllerRequest) {
	req.ControllerID = pick[int32](d, strangerID, strangerID, -1)
}

// asLeader returns the id and epoch of the broker that leads the request's first partition.
func (d *draw) asLeader() (id int32, epoch int64) {
	if d.first == nil || d.view.Newest.Broker(d.first.Leader) == nil {
		return strangerID, -1
	}
	return d.first.Leader, d.view.Newest.Broker(d.first.Leader).Epoch - pick[int64](d, 0, 0, 0, 1)
}

// alterPartition proposes an ISR of brokers that do not exist, which the controller must reject.
func alterPartition(d *draw, req *kmsg.AlterPartitionRequest) {
	req.BrokerID, req.BrokerEpoch = d.asLeader()
	for i := range req.Topics {
		t := d.view.Newest.TopicByID(req.Topics[i].TopicID)
		for j := range req.Topics[i].Partitions {
			p := &req.Topics[i].Partitions[j]
			if t != nil && t.Partition(p.Partition) != nil {
				p.PartitionEpoch = t.Partition(p.Partition).PartitionEpoch + pick[int32](d, 0, 0, -1, 1)
			}
			p.NewISR, p.NewEpochISR = []int32{req.BrokerID, strangerID}, nil
			for _, id := range p.NewISR {
				member := kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: -1}
				p.NewEpochISR = append(p.NewEpochISR, member)
			}
			d.invalid = append(d.invalid, p)
		}
	}
}

// assignDirs names only partitions that do not exist.
func assignDirs(d *draw, req *kmsg.AssignReplicasToDirsRequest) {
	req.BrokerID, req.BrokerEpoch = d.asLeader()
	for i := range req.Directories {
		req.Directories[i].ID = d.uuid()
		for _, t := range req.Directories[i].Topics {
			for j := range t.Partitions {
				t.Partitions[j].Partition = hugeIndex + int32(j)
			}
		}
	}
}
