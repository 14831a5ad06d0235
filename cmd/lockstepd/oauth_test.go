package main

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/testprovider"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

// oauthSetup starts a provider with a private CA, and returns the properties of a client and of a
// node that use it.
func oauthSetup(t *testing.T) (p *testprovider.Provider, client, node string) {
	ca, caFile := testcerts.New("private CA"), filepath.Join(t.TempDir(), "ca.pem")
	write(t, caFile, string(ca.PEM()))
	p = testprovider.New(t, ca)
	both := fmt.Sprintf("sasl.oauthbearer.token.endpoint.url=%s/token\n"+
		"sasl.jaas.config=OAuthBearerLoginModule required clientId=%q clientSecret=%q "+
		"ssl.truststore.location=%q;\n", p.URL, testprovider.Client, testprovider.Secret, caFile)
	return p, both + "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n", both + `
listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
sasl.enabled.mechanisms=OAUTHBEARER
sasl.mechanism.inter.broker.protocol=OAUTHBEARER
sasl.mechanism.controller.protocol=OAUTHBEARER
sasl.oauthbearer.expected.issuer=provider
sasl.oauthbearer.expected.audience=kafka
sasl.oauthbearer.jwks.endpoint.url=` + p.URL + "/keys\n"
}

func TestClusterReplicatesWhileTheOAuthProviderIsDown(t *testing.T) {
	t.Parallel()
	id, _, properties := oauthSetup(t)
	nodes := newCluster(t, 3, properties+"sasl.oauthbearer.jwks.endpoint.refresh.ms=200\n"+
		"sasl.login.refresh.window.factor=0\nsasl.login.refresh.window.jitter=0\n"+
		"sasl.login.refresh.min.period.seconds=0\n")
	id.Fail(http.StatusServiceUnavailable)
	for _, p := range nodes {
		p.awaitLog("failed to fetch an OAuth token from " + id.URL + "/token, retrying: HTTP status 503")
		p.awaitLog("failed to fetch the JWKS")
	}
	// Followers connect to the leaders only now.
	client := newClient(t, addrs(nodes), as(oauth.Auth{Token: id.Token("first")}.AsMechanism()))
	createTopic(t, client, 3, 3, "3")
	for i := range int32(3) {
		record := &kgo.Record{Topic: topic, Partition: i, Value: []byte("x")}
		if err := client.ProduceSync(deadline(t), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	id.Fail(0)
	for _, p := range nodes {
		p.awaitLog("/token after retries")
		if strings.Contains(p.wholeLog(), testprovider.Secret) {
			t.Errorf("%s logs the secret", p.name)
		}
	}
}

// Java clients retry a closed connection, but SASL_AUTHENTICATION_FAILED is fatal for them.
func TestTokenThatCannotBeVerifiedGetsNoFatalError(t *testing.T) {
	t.Parallel()
	id, _, properties := oauthSetup(t)
	p := newCluster(t, 1, properties)[0]
	authenticate := func(key string) error {
		mechanism := oauth.Auth{Token: id.Token(key)}.AsMechanism()
		client := newClient(t, []string{p.addr()}, as(mechanism), kgo.RequestRetries(0))
		_, err := client.SeedBrokers()[0].Request(deadline(t), kmsg.NewPtrMetadataRequest())
		return err
	}
	id.Offer("first", "second")
	id.Fail(http.StatusServiceUnavailable)
	if err := authenticate("second"); err == nil || errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("during the outage: %v", err)
	}
	id.Fail(0)
	eventually(t, "the new key works", func() bool { return authenticate("second") == nil })
	eventually(t, "an unknown key is rejected", func() bool {
		return errors.Is(authenticate("third"), kerr.SaslAuthenticationFailed)
	})
}

func TestToolsAuthenticateWithOAuth(t *testing.T) {
	t.Parallel()
	_, client, properties := oauthSetup(t)
	p := newCluster(t, 1, properties)[0]
	for more, want := range map[string]string{
		"": "",
		"sasl.oauthbearer.client.credentials.client.secret=guess": "invalid_client",
		"sasl.login.callback.handler.class=com.example.Handler":   "cannot load classes",
		"sasl.oauthbearer.jwt.retriever.class=com.example.Vault":  "cannot load classes",
	} {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "client.properties"), client+more)
		for _, tool := range [][]string{{"backup", "--out", "copy"}, {"kafka-topics.sh", "--list"}} {
			code, out := runCommand(t, dir, append(tool,
				"--bootstrap-server", p.addr(), "--command-config", "client.properties")...)
			if (code == 0) != (want == "") || !strings.Contains(out, want) || strings.Contains(out, "guess") {
				t.Errorf("%s with %q: exit code %d: %s", tool[0], more, code, out)
			}
		}
	}
}
