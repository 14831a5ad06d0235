package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

// provider signs tokens. Its keys are in a file.
type provider struct {
	private ed25519.PrivateKey
	keys    string
}

func newProvider(t *testing.T) provider {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	keys := filepath.Join(t.TempDir(), "jwks.json")
	write(t, keys, fmt.Sprintf(`{"keys":[{"kid":"k","kty":"OKP","crv":"Ed25519","x":%q}]}`, base64.RawURLEncoding.EncodeToString(public)))
	return provider{private, keys}
}

// sign gives a token that lasts an hour.
func (p provider) sign(t *testing.T, user, audience string) string {
	t.Helper()
	claims := jwt.MapClaims{"sub": user, "iss": "id", "aud": audience, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, claims)
	token.Header["kid"] = "k"
	signed, err := token.SignedString(p.private)
	if err != nil {
		t.Fatal(err)
	}
	return signed
}

func TestClientsLogInByTheTokenOfAnIdentityProvider(t *testing.T) {
	t.Parallel()
	id := newProvider(t)
	p := newProc(t, "single", "--set", "listeners=CLIENT://127.0.0.1:0,INNER://127.0.0.1:0,CONTROLLER://127.0.0.1:0", "--set", "inter.broker.listener.name=INNER",
		"--set", "listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,INNER:PLAINTEXT,CONTROLLER:PLAINTEXT", "--set", "sasl.enabled.mechanisms=OAUTHBEARER",
		"--set", "sasl.oauthbearer.jwks.endpoint.url=file://"+id.keys, "--set", "sasl.oauthbearer.expected.issuer=id", "--set", "sasl.oauthbearer.expected.audience=kafka")
	p.start()
	p.awaitReady()
	for audience, isIn := range map[string]bool{"kafka": true, "mail": false} {
		signed := id.sign(t, "alice", audience)
		client := newClient(t, []string{p.addr()}, as(oauth.Auth{Token: signed}.AsMechanism()), kgo.RequestRetries(0))
		if _, err := kadm.NewClient(client).ListTopics(deadline(t)); (err == nil) != isIn {
			t.Errorf("a token for %s: %v", audience, err)
		}
		if strings.Contains(p.logged(), signed) {
			t.Error("the log has a token")
		}
	}
	p.awaitLog("the token's aud claim has none of sasl.oauthbearer.expected.audience")
}

func TestNodesLogInToEachOtherByToken(t *testing.T) {
	t.Parallel()
	id := newProvider(t)
	own := filepath.Join(t.TempDir(), "token")
	write(t, own, id.sign(t, "node", "kafka"))
	nodes := newCluster(t, 3, `listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
sasl.enabled.mechanisms=OAUTHBEARER
sasl.mechanism.inter.broker.protocol=OAUTHBEARER
sasl.mechanism.controller.protocol=OAUTHBEARER
sasl.oauthbearer.expected.issuer=id
sasl.oauthbearer.expected.audience=kafka
sasl.oauthbearer.jwks.endpoint.url=file://`+id.keys+`
sasl.oauthbearer.token.endpoint.url=file://`+own)
	client := newClient(t, addrs(nodes), as(oauth.Auth{Token: id.sign(t, "alice", "kafka")}.AsMechanism()))
	createTopic(t, client, 3, 3, "3")
	for i := range int32(3) {
		if err := client.ProduceSync(deadline(t), &kgo.Record{Topic: topic, Partition: i, Value: []byte("x")}).FirstErr(); err != nil {
			t.Errorf("all three brokers have to write it: %v", err)
		}
	}
}
