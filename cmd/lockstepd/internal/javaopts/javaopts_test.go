package javaopts

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
)

const twoListeners = `
listeners=INSIDE://h:1,OUTSIDE://h:2,CONTROLLER://h:3
listener.security.protocol.map=INSIDE:SASL_PLAINTEXT,OUTSIDE:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
`

const server = `KafkaServer { PlainLoginModule required username=a password=b user_admin="${pw}"; };`

func environment(name, value string) Properties {
	return Read(func(n string) string { return map[string]string{name: value}[n] })
}

func writeJAAS(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func parseNode(t *testing.T, keys, jaasText, options string) (*config.Config, []string, error) {
	t.Helper()
	props, err := config.ParseProperties("server.properties", keys)
	if err != nil {
		t.Fatal(err)
	}
	options += " -Dpw=s3cret -D" + JAASFile + "=" + writeJAAS(t, "jaas.conf", jaasText)
	return environment("KAFKA_OPTS", options).ParseNode(props, config.Parse)
}

func TestEachListenerHasOnlyItsOwnUsers(t *testing.T) {
	const outside = `outside.KafkaServer { PlainLoginModule required user_guest="g"; };`
	const key = "listener.name.outside.plain.sasl.jaas.config=PlainLoginModule required user_key=k;"
	for _, c := range []struct{ keys, file, outside string }{
		{"", "\ufeff" + server + "\r\nKafkaClient { Other required; };", "map[admin:s3cret]"},
		{"", outside + server, "map[guest:g]"},
		{"", "/*" + outside + "*/ //" + outside + "\n" + server, "map[admin:s3cret]"},
		{key, outside + server, "map[key:k]"},
		{"sasl.jaas.config=PlainLoginModule required user_key=k;", server, "map[admin:s3cret]"},
	} {
		cfg, _, err := parseNode(t, twoListeners+c.keys, c.file, "")
		if err != nil {
			t.Fatalf("%s: %v", c.file, err)
		}
		if got := fmt.Sprint(cfg.SASL("INSIDE").Users, cfg.SASL("OUTSIDE").Users); got != "map[admin:s3cret] "+c.outside {
			t.Errorf("%s with %q: the users are %s", c.file, c.keys, got)
		}
	}
}

func TestFileThatIsNotUnderstoodStopsOnlyANodeWithSASL(t *testing.T) {
	for section, want := range map[string]string{
		`OUTSIDE.KafkaServer { PlainLoginModule required; };`:    `name it "outside.KafkaServer"`,
		`outside.kafkaserver { PlainLoginModule required; };`:    `name it "outside.KafkaServer"`,
		`outsid.KafkaServer { PlainLoginModule required; };`:     "jaas.conf:2: \"listener.name.outsid.",
		`outside.KafkaServer { };`:                               "has no login module",
		`outside.KafkaServer { ScramLoginModule required; };`:    "listener OUTSIDE: login module not found",
		`outside.KafkaServer { my.PlainLoginModule required; };`: "cannot load classes",
		`outside.KafkaServer { M required a="s3cret; };`:         "jaas.conf: JAAS syntax error at line 2",
	} {
		_, _, err := parseNode(t, twoListeners, server+"\n"+section, "")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want %q", section, err, want)
		}
		if _, warnings, err := parseNode(t, "", server+"\n"+section, ""); err != nil || len(warnings) == 0 {
			t.Errorf("%s without SASL: %v, warnings %q", section, err, warnings)
		}
	}
}

func TestUnusableFileIsAWarningIfEachMechanismHasItsOwnKey(t *testing.T) {
	const module = "sasl.jaas.config=PlainLoginModule required username=a password=b user_a=b;\n"
	const inside = twoListeners + "listener.name.inside.plain." + module
	const broken = "outside.KafkaServer {"
	_, warnings, err := parseNode(t, inside+"listener.name.outside.plain."+module, broken, "")
	if err != nil || !strings.Contains(fmt.Sprint(warnings), "JAAS syntax error") {
		t.Errorf("%v, warnings %q", err, warnings)
	}
	// The file's sections override these keys.
	for _, prefix := range []string{"", "listener.name.outside."} {
		if _, _, err := parseNode(t, inside+prefix+module, broken, ""); err == nil {
			t.Errorf("the node starts with %ssasl.jaas.config", prefix)
		}
	}
}

func TestFileIsFoundInEachFormOfTheOption(t *testing.T) {
	const client = `KafkaClient { M required a=b; };`
	file, spaced := writeJAAS(t, "jaas.conf", client), writeJAAS(t, "my jaas.conf", client)
	const option = "-D" + JAASFile + "="
	for _, c := range [][2]string{
		{"KAFKA_OPTS", "-Xmx1G\n\t" + option + file + "\n"},
		{"KAFKA_OPTS", option + "/absent " + option + file},
		{"KAFKA_OPTS", option + "=" + file},
		{"KAFKA_OPTS", `"-Da=b ` + option + file + `"`},
		{"KAFKA_OPTS", option + `"` + file + `"`},
		{"KAFKA_OPTS", option + "file://" + strings.ReplaceAll(spaced, " ", "%20")},
		{"KAFKA_OPTS", option + "${dir}/jaas.conf -Ddir=" + filepath.Dir(file)},
		{"EXTRA_ARGS", option + "file:" + file},
		{"JAVA_TOOL_OPTIONS", option + `'` + spaced + `' -Da=b`},
	} {
		if got, err := environment(c[0], c[1]).ClientJAAS(); got != `"M" required "a"="b" ;` {
			t.Errorf("%s=%s: got %q, %v", c[0], c[1], got, err)
		}
	}
	for value, want := range map[string]string{
		"":                                   "no file is named",
		"https://u:s3cret@host.invalid/jaas": "only a path or a file: URL",
		file + ".absent":                     "no such file",
		writeJAAS(t, "other", "Client {};"):  "has no KafkaClient section",
	} {
		if _, err := environment("KAFKA_OPTS", option+value).ClientJAAS(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", value, err, want)
		}
	}
}

func TestTLSRestrictionsOfJavaStopATLSListener(t *testing.T) {
	const tls = "listeners=SSL://h:1,CONTROLLER://h:2\nssl.keystore.location=k\nssl.client.auth=required\n" +
		"listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT\n"
	for _, c := range []struct {
		keys, option string
		stops        bool
	}{
		{tls, "-Djavax.net.ssl.trustStore=t", true},
		{tls + "ssl.truststore.location=t", "-Djavax.net.ssl.trustStore=t", false},
		{tls, "-Dcom.sun.net.ssl.checkRevocation=true", true},
		{tls, "-Dcom.sun.net.ssl.checkRevocation=false", false},
		{tls, "-Djdk.tls.server.cipherSuites=A", true},
		{"", "-Djdk.tls.server.cipherSuites=A", false},
	} {
		if _, _, err := parseNode(t, c.keys, "", c.option); (err != nil) != c.stops {
			t.Errorf("%s with %q: %v", c.option, c.keys, err)
		}
	}
}
