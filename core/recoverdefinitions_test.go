package core

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
)

func TestSnapshotAfterAForkMayHideADeletion(t *testing.T) {
	source := &raft.Copy{Snapshot: raft.SnapshotID{EndOffset: 120, Epoch: 3}}
	p := &RecoveryPlan{env: &env.Env{}}
	if !p.hasDeletedAny(source, &raft.Copy{}, make([]definition, 1)) {
		t.Error("a copy that shares no batch with the source may bring back a revoked ACL")
	}
}

func TestOnlyADefinitionFromBeforeAForkCountsAsDeleted(t *testing.T) {
	logOf := func(records ...metadata.Record) *raft.Copy {
		c := &raft.Copy{End: raft.SnapshotID{EndOffset: int64(len(records)), Epoch: 1}}
		for i, r := range records {
			b := record.NewBuilder(nil, record.BatchOptions{
				BaseOffset: int64(i), LeaderEpoch: 1, ProducerID: record.NoProducerID,
			})
			b.Append(0, nil, metadata.Marshal(nil, r, metadata.DefaultVersion))
			c.Batches = append(c.Batches, b.Build()...)
		}
		return c
	}
	topic := func(name string) *metadata.TopicRecord {
		return &metadata.TopicRecord{Name: name, TopicID: [16]byte{name[0]}}
	}
	old, other := topic("old"), logOf(topic("old"), topic("new"))
	p := &RecoveryPlan{env: &env.Env{}}
	for name, c := range map[string]struct {
		source *raft.Copy
		want   bool
	}{
		"the source has missed a creation": {logOf(old), false},
		"the source has its own topic":     {logOf(old, topic("its own")), false},
		"the source has deleted a topic": {
			logOf(old, &metadata.RemoveTopicRecord{TopicID: old.TopicID}), true,
		},
		"the copies share no batch": {logOf(topic("its own")), true},
	} {
		x := p.compare(other, c.source)
		got := p.hasDeletedAny(c.source, other, missingFrom(x.own, x.chosen))
		if x.err != nil || got != c.want {
			t.Errorf("%s: %t, %v", name, got, x.err)
		}
	}
}

func TestLostDefinitionsAreNamedWithoutSecrets(t *testing.T) {
	img, id, user := metadata.NewImage(), [16]byte{1}, "ann"
	after := func(records ...metadata.Record) []definition {
		for _, r := range records {
			if err := img.Apply(r); err != nil {
				t.Fatal(err)
			}
		}
		return definitionsOf(img)
	}
	partition := func(topic [16]byte, index int32) metadata.Record {
		return &metadata.PartitionRecord{TopicID: topic, PartitionID: index, Replicas: []int32{1},
			Isr: []int32{1}, Leader: 1}
	}
	config := func(kind int8, name, key, value string) metadata.Record {
		return &metadata.ConfigRecord{ResourceType: kind, ResourceName: name, Name: key, Value: &value}
	}
	before := after(&metadata.TopicRecord{Name: "__t", TopicID: id}, partition(id, 0),
		config(metadata.ResourceBroker, "1", "ssl.key.password", "old secret"))
	now := after(partition(id, 1),
		&metadata.TopicRecord{Name: "u", TopicID: [16]byte{2}}, partition([16]byte{2}, 0),
		config(metadata.ResourceBroker, "1", "ssl.key.password", "new secret"),
		config(metadata.ResourceGroup, "g", "share.auto.offset.reset", "earliest"),
		&metadata.ClientQuotaRecord{Name: "producer_byte_rate", Value: 5e7,
			Entity: []metadata.EntityPart{{Type: "user", Name: &user}}},
		&metadata.AccessControlEntryRecord{ACL: &auth.ACL{ID: id, Type: auth.TopicResource, Name: "pay",
			Pattern: auth.Prefixed, Principal: "User:ann", Host: "*", Operation: auth.Read,
			Permission: auth.Deny}},
		&metadata.UserScramCredentialRecord{User: user, Mechanism: 2, StoredKey: []byte("secret")},
		&metadata.DelegationTokenRecord{ID: "abc", Owner: "User:ann"})
	const want = `partition __t-1 on brokers [1]
topic u (id AgAAAAAAAAAAAAAAAAAAAA)
config ssl.key.password of broker 1
config share.auto.offset.reset=earliest of group g
quota producer_byte_rate=50000000 of user ann
ACL that denies User:ann from host * Read on topic prefix pay
SCRAM-SHA-512 credential of user ann
delegation token abc of User:ann`
	if got := strings.Join(definitionNames(missingFrom(now, before)), "\n"); got != want {
		t.Error(got)
	}
	if !isUnused(before) || isUnused(now) {
		t.Error("only a client's topic shows that a cluster is in use")
	}
}
