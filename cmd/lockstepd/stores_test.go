package main

import (
	"crypto/tls"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestNewKeystoreIsValidatedBeforeItsConfigIsStored(t *testing.T) {
	t.Parallel()
	ca, dir := testcerts.New("ca"), t.TempDir()
	store := func(name string, own *testcerts.Identity) string {
		write(t, filepath.Join(dir, name), string(own.PEM()))
		return filepath.Join(dir, name)
	}
	write(t, filepath.Join(dir, "ca.pem"), string(ca.PEM()))
	p := newCluster(t, 1, "listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT\n"+
		"ssl.truststore.location="+dir+"/ca.pem\nssl.keystore.location="+store("first", ca.Issue("node")))[0]
	admin := kadm.NewClient(newClient(t, []string{p.addr()}, kgo.DialTLSConfig(trusting(ca))))
	const key = "listener.name.plaintext.ssl.keystore.location"
	set := func(file string, incremental bool, brokers ...int32) string {
		alter := admin.AlterBrokerConfigsState
		if incremental {
			alter = admin.AlterBrokerConfigs
		}
		got, err := alter(deadline(t), []kadm.AlterConfig{{Name: key, Value: &file}}, brokers...)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(got[0].Err, got[0].ErrMessage)
	}
	awaitCertificate := func(own *testcerts.Identity) {
		t.Helper()
		eventually(t, "the listener has the certificate", func() bool {
			c, err := tls.Dial("tcp", p.addr(), trusting(ca))
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			return c.ConnectionState().PeerCertificates[0].Equal(own.Cert)
		})
	}

	expired := ca.Issue("node", testcerts.Until(time.Now().Add(-time.Minute)))
	for file, want := range map[string]string{
		filepath.Join(dir, "misspelt"):                          "no such file",
		store("expired", expired):                               "expired on",
		store("renamed", ca.Issue("other")):                     "ssl.allow.dn.changes",
		store("stranger", testcerts.New("other").Issue("node")): "would reject the new certificate",
	} {
		for _, got := range []string{set(file, true, 1), set(file, false, 1), set(file, true)} {
			if !strings.Contains(got, "INVALID_REQUEST") || !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %q", file, got, want)
			}
		}
	}
	for range 2 { // the second time the path is the same
		renewed := ca.Issue("node")
		if got := set(store("renewed", renewed), true, 1); got != "<nil>" {
			t.Fatal(got)
		}
		awaitCertificate(renewed)
	}

	// A restart is the way to change the name, also of a store that the metadata log names.
	p.kill()
	renamed := ca.Issue("other")
	store("renewed", renamed)
	p.start()
	p.awaitReady()
	awaitCertificate(renamed)
}

func TestClientWithoutPermissionLearnsNothingAboutStores(t *testing.T) {
	t.Parallel()
	ca, file := testcerts.New("ca"), filepath.Join(t.TempDir(), "node.pem")
	own := ca.Issue("node")
	write(t, file, string(own.PEM()))
	p := newCluster(t, 1, "listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL\n"+
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"+
		"super.users=User:CN=node\nssl.client.auth=requested\n"+
		"ssl.truststore.location="+file+"\nssl.keystore.location="+file)[0]
	admin := kadm.NewClient(newClient(t, []string{p.addr()}, kgo.DialTLSConfig(trusting(ca))))
	missing := file + ".missing"
	got, err := admin.AlterBrokerConfigs(deadline(t),
		[]kadm.AlterConfig{{Name: "listener.name.plaintext.ssl.keystore.location", Value: &missing}}, 1)
	if said := fmt.Sprint(got, err); !strings.Contains(said, "CLUSTER_AUTHORIZATION_FAILED") ||
		strings.Contains(said, "no such file") {
		t.Error(said)
	}
}

func TestCheckReadsTheStoresWithWhichABrokerConnectsToControllers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "server.properties"), "node.id=2\nprocess.roles=broker\n"+
		"listeners=PLAINTEXT://127.0.0.1:0\ncontroller.listener.names=CONTROLLER\n"+
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL\n"+
		"controller.quorum.voters=1@127.0.0.1:9093\nssl.truststore.location=missing.pem\n")
	code, out := runCommand(t, dir, "check", "server.properties")
	if code == 0 || !strings.Contains(out, "listener CONTROLLER: ssl.truststore.location") {
		t.Errorf("exit code %d: %s", code, out)
	}
}
