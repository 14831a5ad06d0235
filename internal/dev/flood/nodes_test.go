//go:build memory && linux

package flood

import (
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func controllerRegistrations(_ *cluster, s *step) {
	s.send(&kmsg.ControllerRegistrationRequest{ControllerID: int32(s.serial),
		Listeners: []kmsg.ControllerRegistrationRequestListener{{Name: "C", Host: "127.0.0.1"}}})
}

func brokerRegistrations(_ *cluster, s *step) {
	at := s.node.member.Addr
	described, _ := s.request(at, "admin", &kmsg.DescribeClusterRequest{EndpointType: 1})
	versions, _ := s.request(at, "admin",
		&kmsg.ApiVersionsRequest{Version: 4, ClientSoftwareName: "a", ClientSoftwareVersion: "1"})
	var dir [16]byte
	binary.BigEndian.PutUint64(dir[:], uint64(s.serial))
	req := &kmsg.BrokerRegistrationRequest{
		BrokerID: int32(s.serial), LogDirs: [][16]byte{dir}, Rack: &s.id,
		ClusterID: described.(*kmsg.DescribeClusterResponse).ClusterID,
	}
	for _, f := range versions.(*kmsg.ApiVersionsResponse).SupportedFeatures {
		req.Features = append(req.Features,
			kmsg.BrokerRegistrationRequestFeature{Name: f.Name, MaxSupportedVersion: f.MaxVersion})
	}
	s.send(req)
}

func TestMemoryStaysBoundedUnderRegistrations(t *testing.T) {
	t.Parallel()
	for _, f := range []flood{
		{name: "brokers", run: brokerRegistrations},
		{name: "controllers", run: controllerRegistrations},
	} {
		t.Run(f.name, func(t *testing.T) {
			var b bench
			defer b.close()
			c := b.take(t)
			c.fill(flood{run: offsets(widePartitions), weight: 10}, []variant{nil})
			c.must(c.try(f, nil, nil)) // a new node joins although the clients' state is full
			c.fill(f, []variant{nil, {"Rack": long}, {"Name": long}, {padding: long}})
			if err := c.try(f, nil, nil); !errors.Is(err, kerr.PolicyViolation) {
				t.Errorf("one more registration got %v", err)
			}
			b.retire() // the real node registers again
		})
	}
}

// The topic far has all its partitions on the second node.
const (
	far           = "far"
	farPartitions = 200
)

// wanderingTransactions has one id end empty transactions, each with other partitions.
func wanderingTransactions(_ *cluster, s *step) {
	const each = 10
	p := s.initProducer(&s.id)
	for first := int32(0); first < farPartitions && s.err == nil; {
		s.send(&kmsg.AddPartitionsToTxnRequest{
			Version: 3, TransactionalID: s.id, ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{
				{Topic: far, Partitions: elements(each, func(i int32) int32 { return first + i })},
			},
		})
		s.send(&kmsg.EndTxnRequest{Version: 3, TransactionalID: s.id, Commit: true,
			ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch})
		if s.err == nil {
			first += each
		}
		s.tolerate(kerr.ConcurrentTransactions)
		time.Sleep(pause / 4)
	}
}

func TestMemoryOfALeaderHoldsTheMarkersOfOtherCoordinators(t *testing.T) {
	t.Parallel()
	c, err := newCluster(t, 3, fewCoordinators)
	defer c.close()
	c.must(err)
	c.awaitAcceptance(flood{run: func(_ *cluster, s *step) {
		type assignment = kmsg.CreateTopicsRequestTopicReplicaAssignment
		onSecond := func(i int32) assignment { return assignment{Partition: i, Replicas: []int32{2}} }
		s.send(&kmsg.CreateTopicsRequest{TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: far, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: elements(farPartitions, onSecond),
		}}})
	}})
	f := flood{run: wanderingTransactions, weight: 6}
	c.awaitAcceptance(f)
	all := c.repeat(f, []variant{nil}, roundSteps, func(last tally) bool {
		counted, err := c.nodes[1].counted()
		if c.must(err); counted > stateLimit {
			t.Fatalf("the leader has %d bytes of state; the limit is %d", counted, stateLimit)
		}
		return last[""] == 0
	})
	t.Logf("steps by error: %v", all)
	c.report("at the end")
}
