package main

import (
	"context"
	"encoding/base64"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

const controlled = quickElections + `
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:broker;User:node;User:alice
offsets.topic.num.partitions=5
delegation.token.secret.key=known to all nodes
`

// clientProperties is a file as Kafka's tools take it.
func clientProperties(t *testing.T, a *testcerts.Authority, mechanism, module, user, password string) string {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "ca.pem"), string(a.PEM()))
	write(t, filepath.Join(dir, "own.pem"), string(a.Issue(user).PEM()))
	file := filepath.Join(dir, "client.properties")
	write(t, file, fmt.Sprintf(`security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location=%[1]s/ca.pem
ssl.keystore.type=PEM
ssl.keystore.location=%[1]s/own.pem
sasl.mechanism=%[2]s
sasl.jaas.config=org.apache.kafka.common.security.%[3]s required username="%[4]s" password="%[5]s";
`, dir, mechanism, module, user, password))
	return file
}

const scramModule = "scram.ScramLoginModule"

// settings is everything that was set while a cluster ran, as its clients are told.
func settings(t *testing.T, client *kgo.Client) map[string][]string {
	t.Helper()
	ctx := deadline(t)
	all := map[string][]string{}
	acls := kmsg.NewPtrDescribeACLsRequest()
	acls.ResourceType, acls.ResourcePatternType, acls.Operation, acls.PermissionType = 1, 1, 1, 1
	described, err := acls.RequestWith(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range described.Resources {
		for _, a := range r.ACLs {
			all["ACLs"] = append(all["ACLs"], fmt.Sprint(r.ResourceType, r.ResourceName, r.ResourcePatternType, a.Principal, a.Host, a.Operation, a.PermissionType))
		}
	}
	quotas, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range quotas.Entries {
		text := ""
		for _, part := range e.Entity {
			text += fmt.Sprint(part.Type, "=", part.Name != nil && *part.Name == "alice", " ")
		}
		all["quotas"] = append(all["quotas"], fmt.Sprint(text, e.Values))
	}
	configs := kmsg.NewPtrDescribeConfigsRequest()
	for _, r := range []struct {
		kind kmsg.ConfigResourceType
		name string
	}{{2, topic}, {4, ""}, {4, "2"}, {16, "subscription"}, {32, groupID}} {
		x := kmsg.NewDescribeConfigsRequestResource()
		x.ResourceType, x.ResourceName = r.kind, r.name
		configs.Resources = append(configs.Resources, x)
	}
	said, err := configs.RequestWith(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range said.Resources {
		for _, c := range r.Configs {
			switch c.Source {
			case kmsg.ConfigSourceDefaultConfig, kmsg.ConfigSourceStaticBrokerConfig:
			default:
				key := fmt.Sprint("configs of ", r.ResourceType, " ", r.ResourceName)
				all[key] = append(all[key], fmt.Sprint(c.Name, "=", *c.Value, " ", c.Source))
			}
		}
	}
	for _, list := range all {
		slices.Sort(list)
	}
	return all
}

// set makes a setting of each kind.
func set(t *testing.T, client *kgo.Client) {
	t.Helper()
	ctx := deadline(t)
	admin := kadm.NewClient(client)
	acls := kadm.NewACLs().Allow("User:bob", "User:carol").AllowHosts("*").Topics(topic, "e").Operations(kadm.OpRead, kadm.OpWrite).ResourcePatternType(kadm.ACLPatternPrefixed)
	made, err := admin.CreateACLs(ctx, acls)
	if err != nil || len(made) == 0 || made[0].Err != nil {
		t.Fatal(err, made)
	}
	name := "alice"
	if _, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{
		{Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &name}}, Ops: []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1 << 30}}},
		{Entity: kadm.ClientQuotaEntity{{Type: "user"}}, Ops: []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: 2 << 30}}},
	}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		kind             kmsg.ConfigResourceType
		name, key, value string
	}{
		{2, topic, "retention.ms", "123456789"}, {4, "", "message.max.bytes", "2000000"}, {4, "2", "log.cleaner.io.buffer.size", "600000"},
		{4, "", "min.insync.replicas", "2"}, {16, "subscription", "interval.ms", "60000"}, {32, groupID, "consumer.session.timeout.ms", "50000"},
	} {
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		x, y := kmsg.NewIncrementalAlterConfigsRequestResource(), kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		x.ResourceType, x.ResourceName = c.kind, c.name
		y.Name, y.Value = c.key, &c.value
		x.Configs = append(x.Configs, y)
		req.Resources = append(req.Resources, x)
		resp, err := req.RequestWith(ctx, client)
		if err != nil || resp.Resources[0].ErrorCode != 0 {
			t.Fatalf("%v: %v, %v", c, err, *resp.Resources[0].ErrorMessage)
		}
	}
	users, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{
		{User: "bob", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "bob-secret"},
		{User: "dave", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "dave-secret"},
	})
	if err != nil || users.Error() != nil {
		t.Fatal(err, users.Error())
	}
}

func TestBackupOfASecuredClusterHasItsSettings(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	nodes := securedCluster(t, a, controlled)
	seeds := addrs(nodes)
	login := func(seeds []string, user string) *kgo.Client {
		return newClient(t, seeds, kgo.DialTLSConfig(trusting(a)), as(scram.Auth{User: user, Pass: user + "-secret"}.AsSha256Mechanism()))
	}
	alice := login(seeds, "alice")
	createTopic(t, alice, 3, 3, "2")
	set(t, alice)
	want := settings(t, alice)
	token, err := kadm.NewClient(alice).CreateDelegationToken(deadline(t), kadm.CreateDelegationToken{MaxLifetime: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	byToken := scram.Auth{User: token.TokenID, Pass: base64.StdEncoding.EncodeToString(token.HMAC), IsToken: true}.AsSha256Mechanism()
	for _, kind := range []string{"ACLs", "quotas", "configs of TOPIC events", "configs of BROKER ", "configs of BROKER 2", "configs of CLIENT_METRICS subscription", "configs of GROUP_CONFIG " + groupID} {
		if len(want[kind]) == 0 {
			t.Errorf("the cluster has no %s to back up: %v", kind, want)
		}
	}
	for i := range 10 {
		if err := alice.ProduceSync(deadline(t), &kgo.Record{Topic: topic, Partition: int32(i % 3), Value: []byte("x")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	as := clientProperties(t, a, "SCRAM-SHA-256", scramModule, "alice", "alice-secret")
	toControllers := clientProperties(t, a, "SCRAM-SHA-256", "scram.ScramLoginModule", "node", "n0de-secret")

	open := backUp(t, seeds, "--command-config", as)
	secret := backUp(t, seeds, "--command-config", as, "--credentials", "--controller-config", toControllers)
	for dir, has := range map[string]bool{open: false, secret: true} {
		if mentions(t, dir, "dave") != has { // dave has nothing but a password
			t.Errorf("credentials are in the backup: %v, and were asked for: %v", !has, has)
		}
	}
	if code, out := runCommand(t, ".", "backup", "--bootstrap-server", seeds[0], "--out", t.TempDir()+"/x", "--command-config",
		clientProperties(t, a, "SCRAM-SHA-256", scramModule, "bob", "bob-secret")); code != exitFailed || !strings.Contains(out, "Describe") {
		t.Errorf("somebody who sees a part of the cluster makes a backup: %d, %s", code, out)
	}
	for _, p := range nodes {
		p.kill()
	}
	t.Run("with credentials", func(t *testing.T) {
		again := addrs(restored(t, nodes, secret))
		client := login(again, "alice")
		if got := settings(t, client); !reflect.DeepEqual(got, want) {
			t.Errorf("restored:\n%v\nbacked up:\n%v", got, want)
		}
		if n := len(readTopicAs(t, login(again, "bob"))); n != 10 {
			t.Errorf("bob reads %d records", n)
		}
		if n := len(readTopicAs(t, newClient(t, again, kgo.DialTLSConfig(trusting(a)), kgo.SASL(byToken)))); n != 10 {
			t.Errorf("who has alice's token reads %d records", n)
		}
	})
	t.Run("a warning without users", func(t *testing.T) {
		for dir, isWarned := range map[string]bool{open: true, secret: false} {
			out := mustRun(t, t.TempDir(), "restore", dir, "--set=sasl.enabled.mechanisms=SCRAM-SHA-256",
				"--set=listeners=PLAINTEXT://:9092,S://:9094,CONTROLLER://:9093",
				"--set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,S:SASL_PLAINTEXT,"+
					"CONTROLLER:PLAINTEXT")
			if strings.Contains(out, "the backup has no credentials") != isWarned {
				t.Errorf("want a warning: %v, got:\n%s", isWarned, out)
			}
		}
	})
	t.Run("without", func(t *testing.T) {
		passwords := filepath.Join(t.TempDir(), "passwords")
		write(t, passwords, "alice=alice-secret\n")
		again := addrs(restored(t, nodes, open, "--set=config.providers=f",
			"--set=config.providers.f.class=org.apache.kafka.common.config.provider.FileConfigProvider",
			"-S", "SCRAM-SHA-512=[name=broker,password=br0ker-secret]",
			"-S", "SCRAM-SHA-256=[name=alice,password=${f:"+passwords+":alice}]"))
		client := login(again, "alice")
		if got := settings(t, client); !reflect.DeepEqual(got, want) {
			t.Errorf("restored:\n%v\nbacked up:\n%v", got, want)
		}
		users, err := kadm.NewClient(client).DescribeUserSCRAMs(deadline(t))
		if err != nil || len(users) != 2 || users["bob"].User != "" {
			t.Errorf("users: %v, %v", users, err)
		}
	})
}

// readTopicAs reads ten records of the topic.
func readTopicAs(t *testing.T, client *kgo.Client) (all []*kgo.Record) {
	t.Helper()
	client.AddConsumeTopics(topic)
	ctx, cancel := context.WithTimeout(deadline(t), patience)
	defer cancel()
	for len(all) < 10 && ctx.Err() == nil {
		all = append(all, client.PollFetches(ctx).Records()...)
	}
	return all
}

// mentions reports whether a text is in some file.
func mentions(t *testing.T, dir, text string) (found bool) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			var content []byte
			content, err = os.ReadFile(name)
			found = found || strings.Contains(string(content), text)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
