package container

import (
	"fmt"
	"strings"
	"testing"
)

const bitnami = `
KAFKA_CFG_NODE_ID=0
KAFKA_CFG_PROCESS_ROLES=controller,broker
KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@localhost:9093
KAFKA_CFG_LISTENERS=CLIENT://:9092,CONTROLLER://:9093,INTERNAL://:9094
KAFKA_CFG_INTER_BROKER_LISTENER_NAME=INTERNAL
KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT
ALLOW_PLAINTEXT_LISTENER=yes
`

const bitnamiSASL = bitnami + `
KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT
KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512
KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN
KAFKA_CLIENT_USERS=ann,bob
KAFKA_CLIENT_PASSWORDS_FILE=ROOT/run/passwords
/run/passwords=a"s3cret;b<LF>
KAFKA_INTER_BROKER_USER=broker
KAFKA_INTER_BROKER_PASSWORD=i
KAFKA_CONTROLLER_PASSWORD=c
`

const bitnamiTLS = bitnami + `
KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SSL,CONTROLLER:PLAINTEXT,INTERNAL:SSL
KAFKA_CERTIFICATE_PASSWORD=s3cret
`

func TestBitnamisDefaultsApplyOnlyToItsContainers(t *testing.T) {
	const volume = "/bitnami/kafka/file=\n"
	expectKeys(t, bitnami+volume+"KAFKA_MAX_MESSAGE_BYTES=7", "node.id=0", "message.max.bytes=7",
		"log.dirs=ROOT/bitnami/kafka/data")
	expectKeys(t, apache+volume+"KAFKA_CFG_PROCESS_ROLES=broker", "log.dirs=ROOT/tmp/kafka-logs",
		"process.roles=broker,controller")
	for _, dir := range []string{bitnamiMounted, bitnamiConfig} {
		expectKeys(t, dir+"/server.properties=num.partitions=9", "num.partitions=9")
	}
	const dynamic = "KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=other:1\nKAFKA_INITIAL_CONTROLLERS=voters\n"
	node := expectKeys(t, strings.Replace(bitnami, "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS", "X", 1)+dynamic)
	if got := strings.Join(node.FormatArgs, " "); got != "--initial-controllers voters" {
		t.Errorf("the format arguments are %s", got)
	}
}

func TestBitnamisUsersReachOnlyTheirListeners(t *testing.T) {
	node := expectKeys(t, bitnamiSASL)
	cfg := node.Config
	for listener, want := range map[string]string{
		"CLIENT":     `[PLAIN SCRAM-SHA-256 SCRAM-SHA-512] map[ann:a"s3cret bob:b]`,
		"INTERNAL":   `[PLAIN SCRAM-SHA-256 SCRAM-SHA-512] map[ann:a"s3cret bob:b broker:i]`,
		"CONTROLLER": `[PLAIN] map[controller_user:c]`,
	} {
		if got := fmt.Sprint(cfg.SASL(listener).Mechanisms, cfg.SASL(listener).Users); got != want {
			t.Errorf("%s has %s, want %s", listener, got, want)
		}
	}
	if b, c := cfg.BrokerLogin(), cfg.ControllerLogin(); b.User+b.Password != "brokeri" || c.Password != "c" {
		t.Errorf("the node authenticates as %v and %v", b, c)
	}
	args := strings.Join(node.FormatArgs, " ")
	if strings.Count(args, "--add-scram") != 5 || !strings.Contains(args, `512=[name="broker",password="i"]`) {
		t.Errorf("the format arguments are %s", args)
	}
}

func TestBitnamisJAASFileReplacesItsUserVariables(t *testing.T) {
	const file = bitnamiMounted + `/kafka_jaas.conf=KafkaServer { PlainLoginModule required username=n password=p` +
		` user_n=p; ScramLoginModule required username=n password=p; };`
	for _, option := range []string{"", "\nKAFKA_OPTS=-Djava.security.auth.login.config=" + bitnamiConfig + "/kafka_jaas.conf"} {
		if got := fmt.Sprint(expectKeys(t, bitnamiSASL+file+option).Config.SASL("CLIENT").Users); got != "map[n:p]" {
			t.Errorf("the users are %s", got)
		}
	}
}

func TestBitnamisCertificatesAreFound(t *testing.T) {
	const certs = bitnamiMounted + "/certs/kafka."
	expectKeys(t, bitnamiTLS+certs+"keystore.jks=\nKAFKA_TLS_CLIENT_CLIENT_AUTH=requested",
		"ssl.client.auth=required", "listener.name.client.ssl.client.auth=requested", "ssl.truststore.password=s3cret",
		"ssl.keystore.location=ROOT"+certs+"keystore.jks", "ssl.truststore.location=ROOT"+certs+"truststore.jks")
	expectKeys(t, bitnamiTLS+"KAFKA_TLS_TYPE=PEM\nKAFKA_TLS_CLIENT_AUTH=none\n"+certs+"keystore.pem=chain\n"+certs+"keystore.key=key",
		"ssl.client.auth=none", "ssl.keystore.type=PEM", "ssl.keystore.key=key", "ssl.keystore.certificate.chain=chain",
		"ssl.key.password=s3cret", "ssl.keystore.password=", "ssl.truststore.location=")
	expectKeys(t, bitnamiTLS+"KAFKA_CFG_SSL_KEYSTORE_LOCATION="+bitnamiConfig+"/own.jks",
		"ssl.keystore.location=ROOT"+bitnamiMounted+"/own.jks", "ssl.client.auth=required")
}

func TestBitnamiSettingThatCannotBeHonouredStopsTheNode(t *testing.T) {
	for variables, want := range map[string]string{
		bitnamiSASL + "KAFKA_CONTROLLER_PASSWORD=":                        "KAFKA_CONTROLLER_PASSWORD is not set",
		bitnamiSASL + "KAFKA_INTER_BROKER_PASSWORD=":                      "KAFKA_INTER_BROKER_PASSWORD is not set",
		bitnamiSASL + "KAFKA_CLIENT_USERS=\nKAFKA_CLIENT_PASSWORDS_FILE=": "has no default password",
		bitnamiSASL + "KAFKA_CLIENT_USERS=ann":                            "has 1 users, but KAFKA_CLIENT_PASSWORDS has 2",
		bitnamiSASL + "KAFKA_INTER_BROKER_USER=ann":                       "two different passwords",
		bitnamiTLS:                          "certs/kafka.keystore.jks",
		bitnamiTLS + "KAFKA_TLS_TYPE=PKCS7": "neither JKS nor PEM",
		bitnamiTLS + "KAFKA_TLS_CLIENT_AUTH=required\nKAFKA_CFG_SSL_CLIENT_AUTH=none": "different values",
		"KAFKA_CFG_PROCESS_ROLES=broker\nKAFKA_NODE_ID_COMMAND=hostname":              "set KAFKA_NODE_ID",
	} {
		expectError(t, variables, want)
	}
}
