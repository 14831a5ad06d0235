package oracle

import (
	"testing"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// everyRecord has each type of record. Each record changes the image.
func everyRecord() []metadata.Record {
	topic, dir, value := [16]byte{1}, [][16]byte{{2}}, "v"
	change := metadata.NewPartitionChange(topic, 0)
	change.Leader, change.Isr, change.EligibleLeaderReplicas = -1, []int32{}, []int32{1}
	entity := []metadata.EntityPart{{Type: "user", Name: &value}, {Type: "client-id"}}
	return []metadata.Record{
		&metadata.RegisterBrokerRecord{BrokerID: 1, Rack: &value},
		&metadata.FenceBrokerRecord{ID: 1},
		&metadata.BrokerRegistrationChangeRecord{BrokerID: 1, Fenced: -1, LogDirs: dir},
		&metadata.BrokerRegistrationChangeRecord{BrokerID: 1, Fenced: 1, CordonedLogDirs: dir},
		&metadata.UnfenceBrokerRecord{ID: 1},
		&metadata.RegisterControllerRecord{ControllerID: 2},
		&metadata.TopicRecord{Name: "t", TopicID: topic},
		&metadata.PartitionRecord{TopicID: topic, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
		change,
		&metadata.ClearElrRecord{TopicName: "t"},
		&metadata.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "a", Value: &value},
		&metadata.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "b", Value: &value},
		&metadata.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "a"},
		&metadata.FeatureLevelRecord{Name: "f", FeatureLevel: 1},
		&metadata.ClientQuotaRecord{Entity: entity, Name: "rate", Value: 1.5},
		&metadata.ProducerIdsRecord{NextProducerID: 1000},
		&metadata.AccessControlEntryRecord{ACL: &auth.ACL{ID: topic, Name: "t"}},
		&metadata.UserScramCredentialRecord{User: "u", Mechanism: 1, Salt: []byte{1}},
		&metadata.DelegationTokenRecord{ID: "token", Renewers: []string{"r"}},

		&metadata.RemoveDelegationTokenRecord{ID: "token"},
		&metadata.RemoveUserScramCredentialRecord{User: "u", Mechanism: 1},
		&metadata.RemoveAccessControlEntryRecord{ID: topic},
		&metadata.ClientQuotaRecord{Entity: entity, Name: "rate", Remove: true},
		&metadata.FeatureLevelRecord{Name: "f"},
		&metadata.RemoveTopicRecord{TopicID: topic},
		&metadata.UnregisterControllerRecord{ControllerID: 2},
		&metadata.UnregisterBrokerRecord{BrokerID: 1},
	}
}

func apply(t *testing.T, m *Metadata, records ...metadata.Record) {
	t.Helper()
	for _, value := range metadata.MarshalAll(records, metadata.LatestVersion) {
		if err := m.Apply(encode(kmsg.RecordBatch{}, kmsg.Record{Value: value})); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReplayAgreesWithTheImageAndNoticesEachMissedRecord(t *testing.T) {
	m, img := NewMetadata(Decoder{}), metadata.NewImage()
	check := func() error { return m.Check(metadata.MarshalAll(img.Records(), metadata.LatestVersion)) }
	for _, r := range everyRecord() {
		if apply(t, m, r); check() == nil {
			t.Errorf("an image without %#v passes", r)
		}
		if err := img.Apply(r); err != nil {
			t.Fatal(err)
		}
		if err := check(); err != nil {
			t.Fatalf("after %#v the image %v", r, err)
		}
	}
}

func TestOnlyEndedMetadataTransactionsCount(t *testing.T) {
	m, feature := NewMetadata(Decoder{}), &metadata.FeatureLevelRecord{Name: "f", FeatureLevel: 1}
	apply(t, m, &metadata.BeginTransactionRecord{}, feature, &metadata.AbortTransactionRecord{})
	apply(t, m, &metadata.BeginTransactionRecord{}, feature)
	expect(t, "open", m.Check(nil), "")
	apply(t, m, &metadata.EndTransactionRecord{})
	expect(t, "ended", m.Check(nil), `lacks feature "f"`)
}
