package config

import (
	"strings"
	"testing"
)

func TestIgnoredRestrictionStopsTheNode(t *testing.T) {
	for line, want := range map[string]string{
		"cfg.authorizer.class.name=x":                                    "authorizer.class.name",
		"KAFKA_AUTHORIZER_CLASS_NAME=x":                                  "authorizer.class.name",
		"listener.name.client.authorizer.class.name=x":                   "authorizer.class.name",
		"kafka.ssl.client.auth=requested":                                "ssl.client.auth",
		"listener.name.client.ssl.client.auht=required":                  "listener.name.client.ssl.client.auth",
		"listener.name.client.ssl.client.authentication=true":            "listener.name.client.ssl.client.auth",
		"listener.name.BROKER.ssl.client.auth=required":                  "listener.name.broker.ssl.client.auth",
		"listener.name.clinet.ssl.client.auth=required":                  "listener.name.client.ssl.client.auth",
		"listeners.name.client.ssl.client.auth=required":                 "listener.name.client.ssl.client.auth",
		"listener.name.client.plain.ssl.client.auth=required":            "listener.name.client.ssl.client.auth",
		"listener.client.ssl.client.auth=required":                       "listener.name.client.ssl.client.auth",
		"listener.name.clinet.scram-sha-256.connections.max.reauth.ms=5": "listener.name.client.scram-sha-256.connections.max.reauth.ms",
		"listener.name.brokers.sasl.enabled.mechanisms=PLAIN":            "listener.name.broker.sasl.enabled.mechanisms",
	} {
		if _, _, err := parse(t, secured+line); err == nil || !strings.Contains(err.Error(), "; set "+want+",") {
			t.Errorf("%s: got %v, want an error that names %s", line, err, want)
		}
	}
}

func TestHarmlessUnknownKeysDoNotStopTheNode(t *testing.T) {
	for _, file := range []string{
		secured + "confluent.metrics.reporter.sasl.jaas.config=x",
		secured + "kafka.rest.ssl.client.auth=required",
		secured + "cfg.authorizer.class.name=",
		secured + "cfg.ssl.client.auth=required",
		secured + "listener.name.client.vendor.plugin.class.name=x",
		secured + "listener.name.client.gssapi.sasl.jaas.config=x",
		secured + "listener.name.old.ssl.keystore.location=x",
		secured + "listener.name.broker.scram.sha.512.sasl.jaas.config=x",
		secured + "listener.security.protocol.map=CLIENT:SASL_SSL,BROKER:SASL_SSL,CONTROLLER:SSL,OTHER:SSL\n" +
			"listener.name.other.ssl.client.auth=required",
		"listener.name.old.ssl.client.auth=required",
		"cfg.sasl.jaas.config=x",
		secured + "listener.name.old.ssl.client.auth=none",
		secured + "listener.name.CONTROLLER.ssl.client.auth=required",
		secured + "ssl.truststore.location=t\nlistener.name.CLIENT.ssl.truststore.location=t",
		secured + "listener.name.client.scram.sha.256.sasl.jaas.config=x",
		secured + "listener.name.old.plain.sasl.jaas.config=x",
		secured + "listener.name.old.gssapi.sasl.jaas.config=x",
		secured + "listener.name.old.oauthbearer.sasl.server.callback.handler.class=x",
		secured + "listener.name.old.sasl.oauthbearer.expected.audience=x",
	} {
		if _, _, err := parse(t, file); err != nil {
			t.Errorf("%s: %v", strings.TrimPrefix(file, secured), err)
		}
	}
}

func TestIgnoredTokenValidatorStopsAListenerWithOAuth(t *testing.T) {
	const oauth = secured + `
listener.name.client.sasl.enabled.mechanisms=OAUTHBEARER
sasl.oauthbearer.jwks.endpoint.url=file:/keys
sasl.oauthbearer.expected.audience=a
sasl.oauthbearer.expected.issuer=i
listener.name.CLIENT.oauthbearer.`
	for _, key := range []string{tokenValidator, tokenURL, tokenAudience} {
		want := "; set listener.name.client.oauthbearer." + key
		if _, _, err := parse(t, oauth+key+"=x"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", key, err)
		}
	}
}
