package config

import (
	"maps"
	"strings"
	"testing"
	"time"
)

// secured is a file as operators write it: clients come by SASL_SSL, and so do brokers, each with a
// listener of its own.
const secured = `
process.roles=broker,controller
listeners=CLIENT://:9092,BROKER://:9094,CONTROLLER://:9093
advertised.listeners=CLIENT://h:9092,BROKER://h:9094
listener.security.protocol.map=CLIENT:SASL_SSL,BROKER:SASL_SSL,CONTROLLER:SSL
inter.broker.listener.name=BROKER
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.client.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256
listener.name.client.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
    username="admin" password="a=d\\"m;in" \
    user_alice="s3cret" user_bob='x y';
listener.name.broker.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=broker password="br0ker";
listener.name.client.plain.connections.max.reauth.ms=60000
ssl.keystore.location=/etc/kafka/all.p12
ssl.keystore.password=all
ssl.client.auth=required
listener.name.broker.ssl.keystore.location=/etc/kafka/broker.p12
`

func TestEachListenerHasItsOwnSecurity(t *testing.T) {
	c, warnings, err := parse(t, secured)
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	s := c.SASL("CLIENT")
	if got := strings.Join(s.Mechanisms, " "); got != "PLAIN SCRAM-SHA-256" || !maps.Equal(s.Users, map[string]string{"alice": "s3cret", "bob": "x y"}) {
		t.Errorf("%s %v", got, s.Users)
	}
	if s.MaxReauth["PLAIN"] != time.Minute || s.MaxReauth["SCRAM-SHA-256"] != 0 || s.MaxReceive != 524288 {
		t.Errorf("%+v", s)
	}
	if l := c.BrokerLogin(); *l != (Login{Mechanism: "SCRAM-SHA-512", User: "broker", Password: "br0ker"}) {
		t.Errorf("%+v", l)
	}
	if c.ControllerLogin() != nil || c.SASL("CONTROLLER") != nil {
		t.Error("controllers ask for a login")
	}
	for listener, want := range map[string][2]string{"CLIENT": {"/etc/kafka/all.p12", "none"}, "BROKER": {"/etc/kafka/broker.p12", "none"}, "CONTROLLER": {"/etc/kafka/all.p12", "required"}} {
		got := c.TLSSettings(listener, Dynamic{})
		if got["ssl.keystore.location"] != want[0] || got["ssl.client.auth"] != want[1] || got["ssl.keystore.password"] != "all" {
			t.Errorf("%s: %v", listener, got)
		}
	}
	dynamic := Dynamic{Broker: map[string]string{"listener.name.client.ssl.keystore.location": "/new", "listener.name.client.ssl.client.auth": "none"}}
	if got := c.TLSSettings("CLIENT", dynamic); got["ssl.keystore.location"] != "/new" {
		t.Errorf("%v", got)
	}
}

// Java does not care how a store's type is written, and many files have pkcs12 or jks.
func TestTypesOfStoresAreInAnyCase(t *testing.T) {
	for _, kind := range []string{"pkcs12", "jks", "PKCS12"} {
		file := secured + "ssl.keystore.type=" + kind + "\nlistener.name.client.ssl.truststore.type=" + kind + "\n"
		if _, _, err := parse(t, file); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
	}
	if _, _, err := parse(t, secured+"ssl.keystore.type=PKCS7\n"); err == nil {
		t.Error("a type that there is not is taken")
	}
}

// Each change would let in more clients than the file says, or none.
func TestHalfSecuredFilesDoNotStart(t *testing.T) {
	for change, want := range map[string]string{
		"ssl.keystore.location=":                                                                                 "CLIENT: ssl.keystore.location is not set",
		"listener.name.client.sasl.enabled.mechanisms=GSSAPI":                                                    "GSSAPI is not supported; use PLAIN",
		"sasl.enabled.mechanisms=":                                                                               "BROKER: sasl.enabled.mechanisms is empty",
		"sasl.mechanism.inter.broker.protocol=PLAIN":                                                             "PLAIN is not among sasl.enabled.mechanisms of listener BROKER",
		"sasl.mechanism.inter.broker.protocol=GSSAPI":                                                            "sasl.mechanism.inter.broker.protocol: GSSAPI is not supported",
		"listener.name.client.plain.sasl.jaas.config=":                                                           "PlainLoginModule in listener.name.client.plain.sasl.jaas.config",
		"listener.name.client.plain.sasl.jaas.config=s3cret":                                                     "CLIENT: plain.sasl.jaas.config: JAAS syntax error at line 1, column 7",
		"listener.name.broker.scram-sha-512.sasl.jaas.config=ScramLoginModule required;":                         "has no username and password",
		"listener.security.protocol.map=CLIENT:SASL_SSL,BROKER:SSL":                                              "the controllers' listener CONTROLLER has no protocol",
		"listener.security.protocol.map=CLIENT:TLS,BROKER:SSL":                                                   "unknown security protocol TLS",
		"principal.builder.class=com.example.Builder":                                                            "principal.builder.class: com.example.Builder would have no effect",
		"listener.name.client.plain.sasl.server.callback.handler.class=com.example.LDAP":                         "sasl.server.callback.handler.class: com.example.LDAP would have no effect",
		"ssl.engine.factory.class=com.example.Factory":                                                           "ssl.engine.factory.class: com.example.Factory would have no effect",
		"ssl.principal.mapping.rules=RULE:(/x/":                                                                  "ssl.principal.mapping.rules: ",
		"listener.name.client.sasl.enabled.mechanisms=OAUTHBEARER":                                               "sasl.oauthbearer.jwks.endpoint.url must be the file:",
		"listener.name.client.sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url=file:///x": "sasl.oauthbearer.expected.audience is not set",
		"listener.name.client.sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url=file:///x\nsasl.oauthbearer.expected.audience=a": "sasl.oauthbearer.expected.issuer is not set",
		"sasl.enabled.mechanisms=OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER":                                                        "sasl.oauthbearer.token.endpoint.url must be a file:, http: or https: URL",
		"listener.name.client.plain.sasl.jaas.config=s3cret.PlainLoginModule required;":                                                                "login module 1 is not one of Apache Kafka's",
		"listener.name.client.scram-sha-256.sasl.jaas.config=ScramLoginModule required; com.example.LDAP required;":                                    "login module 2 is not",
		"ssl.client.auth=yes":                `"yes" is not one of required, requested, none`,
		"security.inter.broker.protocol=SSL": "set either this key or inter.broker.listener.name",
	} {
		_, _, err := parse(t, secured+change)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", change, err, want)
		}
		if err != nil && strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: a secret is told: %v", change, err)
		}
	}
}

func TestProtocolChoosesTheBrokersListener(t *testing.T) {
	const file = "listeners=PLAINTEXT://h:1,INNER://h:2,CONTROLLER://h:3\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,INNER:SSL,CONTROLLER:PLAINTEXT\nssl.keystore.location=x\n"
	for protocol, want := range map[string]string{"PLAINTEXT": "PLAINTEXT", "SSL": "INNER"} {
		c, _, err := parse(t, file+"security.inter.broker.protocol="+protocol)
		if err != nil || c.InterBrokerListener != want {
			t.Errorf("%s: %v, %v", protocol, c, err)
		}
	}
	if _, _, err := parse(t, file+"security.inter.broker.protocol=SASL_SSL"); err == nil || !strings.Contains(err.Error(), "no advertised listener uses SASL_SSL") {
		t.Error(err)
	}
}
