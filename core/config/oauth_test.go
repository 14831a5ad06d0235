package config

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/auth"
)

const withOAuth = secured + `
listener.name.broker.sasl.enabled.mechanisms=OAUTHBEARER
sasl.mechanism.inter.broker.protocol=OAUTHBEARER
sasl.oauthbearer.jwks.endpoint.url=https://id.test/keys
sasl.oauthbearer.token.endpoint.url=https://s3cret@id.test/token
sasl.oauthbearer.expected.audience=kafka
sasl.oauthbearer.expected.issuer=id
listener.name.broker.oauthbearer.sasl.jaas.config=OAuthBearerLoginModule required \
    clientId="option" clientSecret="s3cret" ssl.truststore.location="ca.pem";
`

func TestOAuthSettingsOfAListener(t *testing.T) {
	c, warnings, err := parse(t, withOAuth+tokenClient+"=key\nsasl.login.retry.backoff.ms=1\n"+
		"listener.name.broker.oauthbearer.sasl.login.retry.backoff.ms=2\n"+
		tokenValidator+"="+oauthPackage+"BrokerJwtValidator")
	if err != nil || strings.Contains(strings.Join(warnings, ""), "no effect") {
		t.Fatal(err, warnings)
	}
	got := c.OAuthSettings("BROKER")
	for key, want := range map[string]string{
		tokenClient: "key", tokenSecret: "s3cret", "ssl.truststore.location": "ca.pem",
		"sasl.login.retry.backoff.ms": "2", "sasl.login.refresh.window.factor": "0.8",
		"ssl.keystore.location": "", // the listener's stores are not for the provider
	} {
		if got[key] != want {
			t.Errorf("%s is %q, want %q", key, got[key], want)
		}
	}
}

func TestABrokerRequestsItsTokenWithTheSettingsOfItsListener(t *testing.T) {
	c, _, err := parse(t, withOAuth+tokenScope+"=brokers")
	if err != nil {
		t.Fatal(err)
	}
	want := auth.TokenRequest{
		URL: "https://s3cret@id.test/token", Client: "option", Secret: "s3cret", Scope: "brokers",
		Listener: "BROKER",
	}
	if got := c.BrokerLogin().Tokens; got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestOAuthSettingThatIsNotHonouredStopsTheNode(t *testing.T) {
	const own = "listener.name.broker.oauthbearer."
	for change, want := range map[string]string{
		tokenValidator + "=com.example.Tenant":                          "cannot load classes",
		own + tokenValidator + "=com.example.BrokerJwtValidator":        "cannot load classes",
		tokenValidator + "=" + oauthPackage + "ClientJwtValidator":      "cannot load classes",
		tokenRetriever + "=com.example.Vault":                           "cannot load classes",
		own + "sasl.server.callback.handler.class=io.strimzi.Validator": "cannot load classes",
		own + "sasl.login.callback.handler.class=io.strimzi.Login":      "cannot load classes",
		own + "sasl.login.class=com.example.Login":                      "cannot load classes",
		"sasl.client.callback.handler.class=com.example.Handler":        "cannot load classes",
		"ssl.trustmanager.algorithm=Spiffe":                             "cannot load classes",
		tokenRetriever + "=" + oauthPackage + "FileJwtRetriever":        "cannot use the https: URL",
		tokenRetriever + "=" + oauthPackage + "JwtBearerJwtRetriever":   "needs " + assertionFile,
		own + "sasl.jaas.config=OAuthBearerLoginModule required;":       "needs credentials",
		"sasl.login.refresh.window.factor=80":                           "between 0 and 1",
	} {
		_, _, err := parse(t, withOAuth+change)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want %q", change, err, want)
		}
	}
}
