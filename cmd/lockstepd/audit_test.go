package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func ignoring[T any](_ T, err error) error { return err }

// The requests go to any of three brokers, so most are forwarded.
func TestEachChangeHasOneAuditLineWithoutSecrets(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, "super.users=User:ANONYMOUS\n"+
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n")
	admin, ctx := kadm.NewClient(newClient(t, addrs(nodes))), deadline(t)
	acl := kadm.NewACLs().Allow("User:bob").AllowHosts("*").Topics("a").Operations(kadm.OpRead).
		ResourcePatternType(kadm.ACLPatternLiteral)
	set := func(key, value string) []kadm.AlterConfig { return []kadm.AlterConfig{{Name: key, Value: &value}} }
	mustSucceed(t,
		ignoring(admin.CreateTopics(ctx, 1, 1, map[string]*string{"retention.ms": new("5")}, "a")),
		ignoring(admin.CreateTopics(ctx, 1, 1, nil, "a")),
		ignoring(admin.ValidateCreateTopics(ctx, 1, 1, nil, "only-validated")),
		ignoring(admin.UpdatePartitions(ctx, 2, "a")),
		ignoring(admin.AlterTopicConfigs(ctx, set("retention.ms", "4321"), "a")),
		ignoring(admin.AlterTopicConfigsState(ctx, set("db.password", "top-secret"), "a")),
		ignoring(admin.AlterBrokerConfigs(ctx, set("listener.name.x.ssl.key.password", "top-secret"), 1)),
		ignoring(admin.CreateACLs(ctx, acl)), ignoring(admin.DeleteACLs(ctx, acl)),
		ignoring(admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{
			{User: "bob", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "top-secret"}})),
		ignoring(admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new("bob")}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1000000}}}})),
		ignoring(admin.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{"a": {0: {1, 2}}})),
		ignoring(admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, kadm.TopicsSet{"none": {0: {}}})),
		ignoring(admin.DeleteTopics(ctx, "a")))
	all := func() string { return nodes[0].logged() + nodes[1].logged() + nodes[2].logged() }
	for _, want := range []string{
		`CreateTopics for topic "a" (1 partitions, retention.ms="5"): done`,
		`CreateTopics for topic "a" (1 partitions): failed with TOPIC_ALREADY_EXISTS`,
		`CreatePartitions for topic "a" (2 partitions): done`,
		`IncrementalAlterConfigs for topic "a" (set retention.ms="4321"): done`,
		`AlterConfigs for topic "a" (db.password=[hidden], delete all other configs): failed with INVALID_CONFIG`,
		`IncrementalAlterConfigs for broker "1" (set listener.name.x.ssl.key.password=[hidden])`,
		`CreateAcls for the ACL ALLOW READ to "User:bob" from "*" on LITERAL TOPIC "a": done`,
		`DeleteAcls for the ACL ALLOW READ to "User:bob" from "*" on LITERAL TOPIC "a": done`,
		`AlterUserScramCredentials for user "bob" (set SCRAM-SHA-512): done`,
		`AlterClientQuotas for user "bob" (set producer_byte_rate=1000000): done`,
		`AlterPartitionReassignments for topic "a", partition 0 (replicas [1 2]): done`,
		`ElectLeaders for ElectionType=0 Topic="none" Partitions=0: failed with UNKNOWN_TOPIC_OR_PARTITION`,
		`DeleteTopics for topic "a": done`,
	} {
		want = `audit: "User:ANONYMOUS" at 127.0.0.1 sent ` + want
		eventually(t, want, func() bool { return strings.Contains(all(), want) })
		if n := strings.Count(all(), want); n != 1 {
			t.Errorf("%d lines have %s", n, want)
		}
	}
	if log := all(); strings.Contains(log, "top-secret") || strings.Contains(log, "only-validated") {
		t.Error("the log has a secret, or a request that changed nothing")
	}
}

func TestResetsAbortsAndDeletionsOfRecordsHaveAuditLines(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, "")
	client, ctx := newClient(t, addrs(nodes)), deadline(t)
	admin := kadm.NewClient(client)
	createTopic(t, client, 1, 3, "1")
	mustSucceed(t, client.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr(),
		ignoring(admin.DeleteRecords(ctx, kadm.Offsets{topic: {0: {Topic: topic, At: 1}}})))
	for _, offset := range []int64{7, 8, 3} {
		mustSucceed(t, admin.CommitAllOffsets(ctx, "g", kadm.Offsets{topic: {0: {Topic: topic, At: offset}}}))
	}
	producer := newClient(t, addrs(nodes), kgo.TransactionalID("billing"))
	mustSucceed(t, producer.BeginTransaction(), producer.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr())
	id, epoch, err := producer.ProducerID(ctx)
	mustSucceed(t, err, ignoring(admin.WriteTxnMarkers(ctx, kadm.TxnMarkers{
		ProducerID: id, ProducerEpoch: epoch + 1, Topics: kadm.TopicsSet{topic: {0: {}}}})))
	_, _, err = newClient(t, addrs(nodes), kgo.TransactionalID("billing")).ProducerID(ctx)
	mustSucceed(t, err)

	all := func() string { return nodes[0].logged() + nodes[1].logged() + nodes[2].logged() }
	partition := fmt.Sprintf("topic %q, partition 0", topic)
	const abort = " (abort the transaction of producer %d, epoch %d): done"
	for _, want := range []string{
		`DeleteRecords for ` + partition + ` (before offset 1): started`,
		`DeleteRecords for ` + partition + ` (log start offset 1): done`,
		`OffsetCommit for group "g", ` + partition + ` (offset 7): done`,
		`OffsetCommit for group "g", ` + partition + ` (offset 3, was 8): done`,
		`WriteTxnMarkers for ` + partition + fmt.Sprintf(abort, id, epoch+1),
		`InitProducerId for transactional id "billing"` + fmt.Sprintf(abort, id, epoch),
	} {
		want = `audit: "User:ANONYMOUS" at 127.0.0.1 sent ` + want
		eventually(t, want, func() bool { return strings.Contains(all(), want) })
	}
	if log := all(); strings.Contains(log, "(offset 8") || strings.Count(log, "sent WriteTxnMarkers") != 1 {
		t.Errorf("the log has a consumer's progress, or a coordinator's markers:\n%s", log)
	}
}

func TestThrottledAndOutdatedClientsAreNamed(t *testing.T) {
	t.Parallel()
	p := single(t)
	client := newClient(t, []string{p.addr()}, kgo.ClientID("greedy"),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	createTopic(t, client, 1, 1, "1")
	mustSucceed(t, ignoring(kadm.NewClient(client).AlterClientQuotas(deadline(t),
		[]kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new("greedy")}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1000}},
		}})))
	eventually(t, "the client is named", func() bool {
		client.Produce(deadline(t), &kgo.Record{Topic: topic, Value: make([]byte, 20_000)}, nil)
		time.Sleep(50 * time.Millisecond)
		return strings.Contains(p.logged(), `throttled a Produce request of client id "greedy"`)
	})
	old := kmsg.NewRequestFormatter(kmsg.FormatterClientID("old-billing"))
	say(t, p.addr(), string(old.AppendRequest(nil, &kmsg.FetchRequest{Version: 3}, 1)))
	p.awaitLog(`Fetch (1) version 3 from client id "old-billing"; the oldest version is 4`)
}

func TestInternalTopicsRejectWhatLosesTheirRecords(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "remote.log.storage.system.enable=true")
	admin, ctx := kadm.NewClient(newClient(t, []string{p.addr()})), deadline(t)
	for name, policy := range map[string][2]string{
		"__consumer_offsets": {"compact", "delete"}, "__transaction_state": {"compact", "delete"},
		"__share_group_state": {"delete", "compact"},
	} {
		if _, err := admin.CreateTopic(ctx, 1, 1, nil, name); err == nil {
			t.Errorf("%s is created with a retention of a week", name)
		}
		safe := map[string]*string{"cleanup.policy": &policy[0], "retention.ms": new("-1")}
		mustSucceed(t, ignoring(admin.CreateTopic(ctx, 1, 1, safe, name)))
		grown, _ := admin.UpdatePartitions(ctx, 2, name)
		deleted, _ := admin.DeleteTopics(ctx, name)
		if grown[name].Err != kerr.PolicyViolation || deleted[name].Err != kerr.PolicyViolation {
			t.Errorf("%s: %+v, %+v", name, grown, deleted)
		}
		if same, _ := admin.UpdatePartitions(ctx, 1, name); same[name].Err != kerr.InvalidPartitions {
			t.Errorf("%s, with the number of partitions that it has: %+v", name, same)
		}
		change := []kadm.AlterConfig{{Op: kadm.AppendConfig, Name: "cleanup.policy", Value: &policy[1]}}
		if r, err := admin.AlterTopicConfigs(ctx, change, name); err != nil || r[0].Err != kerr.InvalidConfig {
			t.Errorf("%s takes the policy %s: %v, %v", name, policy[1], r, err)
		}
	}
	const remote = "__remote_log_metadata"
	mustSucceed(t, ignoring(admin.CreateTopic(ctx, 1, 1, nil, remote)))
	for key, want := range map[string]error{"retention.ms": kerr.InvalidConfig, "segment.ms": nil,
		"max.message.bytes": kerr.InvalidConfig} {
		change := []kadm.AlterConfig{{Name: key, Value: new("1000")}}
		if r, err := admin.AlterTopicConfigs(ctx, change, remote); err != nil || r[0].Err != want {
			t.Errorf("%s of %s: %v, %v", key, remote, r, err)
		}
	}
}
