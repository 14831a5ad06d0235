package container

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/javaopts"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
)

// apache is a single node as compose files for apache/kafka describe it.
const apache = `
KAFKA_NODE_ID=1
KAFKA_PROCESS_ROLES=broker,controller
KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093
KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093
`

// apacheSASL adds a listener with SASL.
const apacheSASL = apache + `
KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093,SASL_PLAINTEXT://:9094
KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
KAFKA_SASL_ENABLED_MECHANISMS=PLAIN
KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=PlainLoginModule required user_a="s3cret";
`

// load reads one NAME=VALUE a line, in which ROOT is the container's root and <LF> a line feed.
// A line that starts with a slash is a file and its content.
func load(t *testing.T, lines string) (node Node, root, warnings string, err error) {
	t.Helper()
	env := Environment{Variables: map[string]string{}, root: t.TempDir()}
	env.Parse = func(props []config.Property, java javaopts.Properties) (*config.Config, []string, error) {
		return java.ParseNode(props, config.Parse)
	}
	for line := range strings.SplitSeq(lines, "\n") {
		name, value, _ := strings.Cut(strings.NewReplacer("=ROOT", "="+env.root, "<LF>", "\n").Replace(line), "=")
		if !strings.HasPrefix(name, "/") {
			env.Variables[name] = value
			continue
		}
		if err := os.MkdirAll(filepath.Dir(env.root+name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(env.root+name, []byte(value), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	node, list, err := Load(env)
	warnings = strings.Join(list, "\n")
	if output := fmt.Sprint(warnings, err); strings.Contains(output, "s3cret") {
		t.Errorf("a password is printed: %s", output)
	}
	return node, env.root, warnings, err
}

// expectKeys checks that the variables give each key=value.
func expectKeys(t *testing.T, variables string, keys ...string) Node {
	t.Helper()
	node, root, _, err := load(t, variables)
	if err != nil {
		t.Fatalf("%s: %v", variables, err)
	}
	for _, pair := range keys {
		key, want, _ := strings.Cut(strings.Replace(pair, "=ROOT", "="+root, 1), "=")
		if got, _ := node.Config.Value(key); got != want {
			t.Errorf("%s: %s is %q, want %q", variables, key, got, want)
		}
	}
	return node
}

func expectError(t *testing.T, variables, want string) {
	t.Helper()
	if _, _, _, err := load(t, variables); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want an error with %q", variables, err, want)
	}
}

func TestVariablesAreKeys(t *testing.T) {
	expectKeys(t, apache+"KAFKA_NUM_PARTITIONS=3\nKAFKA_CFG_NUM_PARTITIONS=4\nKAFKA_CFG_LOG_RETENTION_MS=5",
		"num.partitions=3", "log.retention.ms=5", "log.dirs=ROOT/tmp/kafka-logs")
	expectKeys(t, apache+mountedFile+"=num.partitions=2<LF>broker.rack=a\nKAFKA_BROKER_RACK=b",
		"num.partitions=2", "broker.rack=b")
	expectKeys(t, apache+"KAFKA_LISTENERS=\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://n1:1,CONTROLLER://[::1]:2",
		"listeners=PLAINTEXT://0.0.0.0:1,CONTROLLER://0.0.0.0:2")
	expectKeys(t, apache+"KAFKA_PROCESS_ROLES=controller\nKAFKA_LISTENERS=CONTROLLER://:1\nKAFKA_ADVERTISED_LISTENERS=",
		"process.roles=controller")
	expectKeys(t, apache+"KAFKA_SSL_KEYSTORE_FILENAME=k.jks\nKAFKA_SSL_KEY_CREDENTIALS=pw\n/etc/kafka/secrets/pw=a\\b\r<LF>",
		"ssl.keystore.location=ROOT/etc/kafka/secrets/k.jks", `ssl.key.password=a\b`)
	expectKeys(t, apache+`KAFKA_SSL_KEYSTORE_KEY=a\nb \<LF>  c\\<LF>d`, "ssl.keystore.key=a\nb c\\\nd")
	for _, name := range []string{"SASL_PLAINTEXT_SCRAM_SHA_256", "SASL__PLAINTEXT_SCRAM___SHA___256", "SASL_PLAINTEXT_SCRAM-SHA-256"} {
		expectKeys(t, apacheSASL+"KAFKA_LISTENER_NAME_"+name+"_SASL_JAAS_CONFIG=x",
			"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=x")
	}
}

func TestNodeWithoutRolesAndListenersIsASingleNode(t *testing.T) {
	keys := []string{"listeners=PLAINTEXT://:9092,CONTROLLER://:9093"}
	for _, p := range nodeconfig.Development("") {
		keys = append(keys, p.Key+"="+p.Value)
	}
	expectKeys(t, "", append(keys, "log.dirs=ROOT/tmp/kraft-combined-logs")...)
	expectKeys(t, "KAFKA_NODE_ID=7\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:19092",
		append(keys, "log.dirs=ROOT/tmp/kafka-logs", "controller.quorum.voters=7@localhost:9093")...)
}

func TestImageSetsNoKeyThatWeakensTheDefaults(t *testing.T) {
	for _, variables := range []string{apache, bitnami} {
		cfg := expectKeys(t, variables).Config
		weakens := regexp.MustCompile(`replication\.factor|min\.(isr|insync)|flush|^http\.listeners`)
		for _, k := range config.BrokerKeys {
			if weakens.MatchString(k.Name) && cfg.IsSet(k.Name) {
				t.Errorf("%s: the image sets %s", variables, k.Name)
			}
		}
	}
}

func TestHarmlessVariablesAreWarnings(t *testing.T) {
	for _, base := range []string{apache, apacheSASL} {
		for _, variable := range []string{
			"KAFKA_SSL_ENABLED_MECHANISMS=PLAIN,SSL", "KAFKA_SASL_OAUTHBEARER_EXPECTED_SCOPE=test",
			"KAFKA_MAX_MESSAGE_BYTES=2000000", "KAFKA_CLEANUP_POLICY=compact", "KAFKA_NUM_PARTITION=3",
			"KAFKA_ZOOKEEPER_CONNECT=", "KAFKA_ZOOKEEPER_CONNECT=zk:2181", "KAFKA_CREATE_TOPICS=a:1:1",
			"KAFKA_CFG_NUM_PARTITIONS=many", "KAFKA_CFG_NODE_ID=0", "KAFKA_CLUSTER_ID=other",
			"KAFKA_SSL_KEY_CREDENTIALS=s3cret", "KAFKA_AUTHORIZER_CLASS=",
		} {
			name, _, _ := strings.Cut(variable, "=")
			if _, _, warnings, err := load(t, base+variable); err != nil || !strings.Contains(warnings, name) {
				t.Errorf("%s: %v, warnings:\n%s", variable, err, warnings)
			}
		}
	}
}

func TestServiceLinksAreIgnoredSilently(t *testing.T) {
	var links string
	for _, service := range []string{"KAFKA", "KAFKA_SSL", "KAFKA_CFG", "KAFKA_LISTENERS", "KAFKA_JMX"} {
		links += strings.ReplaceAll("\nS_PORT=tcp://10.0.0.1:9092\nS_SERVICE_HOST=10.0.0.1\nS_SERVICE_PORT=9092"+
			"\nS_SERVICE_PORT_TCP_CLIENT=9092\nS_PORT_9092_TCP=tcp://10.0.0.1:9092\nS_PORT_9092_TCP_ADDR=10.0.0.1",
			"\nS_", "\n"+service+"_")
	}
	if _, _, warnings, err := load(t, links); err != nil || warnings != "" {
		t.Errorf("%v, warnings:\n%s", err, warnings)
	}
}

func TestAccessVariableWithoutEffectStopsTheNode(t *testing.T) {
	const authorizer = "=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	if node := expectKeys(t, apache+"KAFKA_CFG_AUTHORIZER_CLASS_NAME"+authorizer); node.Config.Authorizer == nil {
		t.Error("KAFKA_CFG_AUTHORIZER_CLASS_NAME has no effect")
	}
	for variables, want := range map[string]string{
		"KAFKA_AUTHORIZER_CLASS" + authorizer:                                        "set authorizer.class.name",
		"KAFKA_CFG_AUTHORISER_CLASS_NAME" + authorizer:                               "set authorizer.class.name",
		"KAFKA_KAFKA_AUTHORIZER_CLASS_NAME" + authorizer:                             "set authorizer.class.name",
		"KAFKA_AUTHORIZER_CLASS_NAME=\nKAFKA_CFG_AUTHORIZER_CLASS_NAME" + authorizer: "different values",
		"KAFKA_CFG_AUTHORIZER_CLASS_NAME=com.example.Authorizer":                     "authorizer.class.name",
		"KAFKA_CFG_SSL_CLIENT_AUTH=yes":                                              "ssl.client.auth",
		"KAFKA_LISTENER_SECURITY_PROTOCOL_MAPS=PLAINTEXT:SSL":                        "set listener.security.protocol.map",
		"ALLOW_PLAINTEXT_LISTENER=no":                                                "listener PLAINTEXT uses PLAINTEXT",
		"KAFKA_TLS_CLIENT_AUTH_FILE=s3cret":                                          "KAFKA_TLS_CLIENT_AUTH_FILE must name a file",
		"KAFKA_LISTENERS=SSL://:1,CONTROLLER://:2\nKAFKA_SSL_KEY_CREDENTIALS=s3cret": "must name a file in /etc/kafka/secrets",
	} {
		expectError(t, apache+variables, want)
	}
	expectError(t, "KAFKA_ZOOKEEPER_CONNECT=zk:2181", "zookeeper.connect")
}

func TestIncompleteBitnamiUsersAreAWarningForApacheKafka(t *testing.T) {
	for _, name := range []string{clientUsers, clientPasswords + "_FILE", "KAFKA_BROKER_USER"} {
		node, _, warnings, err := load(t, apacheSASL+name+"=s3cret")
		if err != nil || !strings.Contains(warnings, "KAFKA_CLIENT_") {
			t.Fatalf("%s: %v, warnings:\n%s", name, err, warnings)
		}
		if users := node.Config.SASL("SASL_PLAINTEXT").Users; len(users) != 1 || len(node.FormatArgs) > 0 {
			t.Errorf("%s: users %v, format %q", name, users, node.FormatArgs)
		}
	}
	expectError(t, bitnamiSASL+"KAFKA_CLIENT_PASSWORDS_FILE=s3cret", "must name a file")
	if _, _, _, err := load(t, bitnamiSASL+"KAFKA_CLIENT_USERS=ann"); strings.Contains(err.Error(), "not set") {
		t.Errorf("the error calls variables unset that are set: %v", err)
	}
}

func TestClusterIDIsAnyText(t *testing.T) {
	const formatted = "KAFKA_LOG_DIRS=ROOT/data\n/data/meta.properties=version=1<LF>node.id=1<LF>cluster.id=disk\n"
	for variables, want := range map[string]string{
		apache:                                     defaultClusterID,
		apache + "CLUSTER_ID=my cluster é":         "my cluster é",
		apache + `CLUSTER_ID= a\b<LF>version=0 `:   "abversion=0",
		apache + "KAFKA_CLUSTER_ID=a":              defaultClusterID,
		apache + formatted:                         "disk",
		bitnami + "KAFKA_KRAFT_CLUSTER_ID=a":       "a",
		bitnami + formatted + "KAFKA_CLUSTER_ID=a": "disk",
	} {
		if got := expectKeys(t, variables).ClusterID; got != want {
			t.Errorf("%s: the cluster id is %q, want %q", variables, got, want)
		}
	}
}

func TestUnknownLogSettingsAreWarnings(t *testing.T) {
	format, levels, warnings := LogSettings(map[string]string{"LOG_FORMAT": "plain", "KAFKA_LOG4J_ROOT_LOGLEVEL": "off"})
	if format != "json" || !slices.Equal(levels, []string{"FATAL"}) || len(warnings) != 1 {
		t.Errorf("%s, %q, %q", format, levels, warnings)
	}
}
