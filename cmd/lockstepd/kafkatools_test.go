package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// What an operator does first: a topic, a user, and what that user may do.
func TestToolsMakeTopicsUsersAndACLs(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	seeds := addrs(securedCluster(t, a, controlled))
	as := clientProperties(t, a, "SCRAM-SHA-256", scramModule, "alice", "alice-secret")
	tool := func(want string, args ...string) {
		t.Helper()
		code, out := runCommand(t, ".", append([]string{args[0], "--bootstrap-server", seeds[0], "--command-config", as}, args[1:]...)...)
		if (code == exitOK) != !strings.HasPrefix(want, "Error") || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d: %s", args, code, out)
		}
	}
	tool("Created topic orders.", "kafka-topics.sh", "--create", "--topic", "orders", "--partitions", "3", "--replication-factor", "3", "--config", "retention.ms=5000")
	tool("Error while executing kafka-topics.sh: TOPIC_ALREADY_EXISTS", "kafka-topics.sh", "--create", "--topic", "orders")
	tool("retention.ms=5000", "kafka-configs.sh", "--describe", "--topic", "orders")
	tool("Completed", "kafka-configs.sh", "--alter", "--entity-type", "topics", "--entity-name", "orders", "--add-config", "cleanup.policy=[compact,delete],retention.ms=7000", "--delete-config", "segment.bytes")
	tool("cleanup.policy=compact,delete", "kafka-configs.sh", "--describe", "--topic", "orders")
	tool("Error", "kafka-configs.sh", "--alter", "--topic", "orders", "--add-config", "retention.ms=soon")
	tool("Completed", "kafka-configs.sh", "--alter", "--entity-type", "users", "--entity-name", "app", "--add-config", "SCRAM-SHA-512=[iterations=8192,password=app-secret]")
	tool("SCRAM-SHA-512=iterations=8192", "kafka-configs.sh", "--describe", "--user", "app")

	app := newClient(t, seeds, kgo.DialTLSConfig(trusting(a)), kgo.SASL(scram.Auth{User: "app", Pass: "app-secret"}.AsSha512Mechanism()), kgo.DisableIdempotentWrite(), kgo.UnknownTopicRetries(0))
	write := func() error {
		return app.ProduceSync(deadline(t), &kgo.Record{Topic: "orders", Key: []byte("k"), Value: []byte("v")}).FirstErr()
	}
	if err := write(); err == nil {
		t.Error("a user without an ACL may write")
	}
	tool("principal=User:app, host=*, operation=WRITE", "kafka-acls.sh", "--add", "--allow-principal", "User:app", "--producer", "--topic", "orders")
	eventually(t, "the ACL counts", func() bool { return write() == nil })
	tool("operation=DESCRIBE", "kafka-acls.sh", "--list", "--topic", "orders")
	tool("operation=READ", "kafka-acls.sh", "--add", "--allow-principal", "User:app", "--consumer", "--topic", "orders")
	tool("operation=READ", "kafka-acls.sh", "--remove", "--allow-principal", "User:app", "--consumer", "--topic", "orders")
	tool("operation=WRITE", "kafka-acls.sh", "--list", "--topic", "orders") // not a consumer's, so it stays
	tool("removed (principal=User:app", "kafka-acls.sh", "--remove", "--force", "--topic", "orders", "--allow-principal", "User:app")
	eventually(t, "its removal counts", func() bool { return write() != nil })
	tool("Error", "kafka-acls.sh", "--remove")
}

func TestToolsThatAskAControllerAreToldSo(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 1)
	single(t, "--set", fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:%d", ports[0])).awaitReady()
	for _, args := range [][]string{{"kafka-topics.sh", "--list"}, {"kafka-broker-api-versions.sh"}, {"backup", "--out", t.TempDir()}} {
		code, out := runCommand(t, t.TempDir(), append(args, "--bootstrap-server", fmt.Sprintf("127.0.0.1:%d", ports[0]))...)
		if code != exitFailed || !strings.Contains(out, "a controller's port?") {
			t.Errorf("%v: exit code %d: %s", args, code, out)
		}
	}
}
