package main

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/testkit/marked"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// The daemon's half of the test; sim/cli has the simulator's.
func TestSecretsStaySecretAndTextStaysText(t *testing.T) {
	t.Parallel()
	t.Run("every key", markedKeys)
	t.Run("malformed settings", markedMistakes)
	t.Run("a running node", markedNode)
}

// runChecked runs a command in this process and checks what it prints.
func runChecked(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	var stdout, stderr strings.Builder
	code = run(args, &stdout, &stderr)
	out = stdout.String() + stderr.String()
	marked.Check(t, fmt.Sprintf("%.20q", args), out)
	return code, out
}

// checkFile has lockstepd check read a TLS and SASL node's file with more lines.
func checkFile(t *testing.T, lines string) {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "server.properties")
	for _, protocol := range []string{"PLAINTEXT", "SASL_SSL"} {
		write(t, file, "listeners=A://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs="+dir+"/data\n"+
			"listener.security.protocol.map=CONTROLLER:PLAINTEXT,A:"+protocol+"\n"+lines+"\n")
		runChecked(t, "check", file)
	}
}

func markedKeys(t *testing.T) {
	escaped := strings.NewReplacer(`\`, `\\`, "\r", `\r`, "\n", `\n`).Replace(marked.Text)
	secrets := 0
	for _, key := range config.DescribedBrokerKeys() {
		switch {
		case key.Sensitive():
			secrets++
			checkFile(t, key.Name+"="+marked.Secret)
			checkFile(t, "listener.name.a."+key.Name+"="+marked.Secret)
		case strings.HasSuffix(key.Name, ".url"):
			checkFile(t, "sasl.enabled.mechanisms=OAUTHBEARER\n"+key.Name+"="+marked.URL("127.0.0.1:1"))
			checkFile(t, "sasl.enabled.mechanisms=OAUTHBEARER\n"+key.Name+"="+marked.URL("[:x"))
		case !key.Inert && key.Doc != "" && (key.Type == config.String || key.Type == config.List):
			checkFile(t, key.Name+"="+escaped)
		}
	}
	if secrets < 5 {
		t.Errorf("only %d keys are secrets", secrets)
	}
}

func markedMistakes(t *testing.T) {
	const login = "org.apache.kafka.common.security.plain.PlainLoginModule required"
	const jaas = "sasl.enabled.mechanisms=PLAIN\nlistener.name.a.plain.sasl.jaas.config=" + login
	client := filepath.Join(t.TempDir(), "client.properties")
	for _, lines := range []string{
		"ssl.keystore.key=-----BEGIN PRIVATE KEY-----\nSECRET\nSECRET==\n-----END PRIVATE KEY-----",
		"ssl.key.password\n=SECRET", "ssl.key.password=\nSECRET", "ssl.key.password-SECRET",
		"num.partitions=3\\\nssl.key.password=SECRET", "ssl.key.pasword=SECRET",
		"vendor.api.secret=SECRET", jaas + "\nuser_a=\"SECRET\";", jaas + " user_a=\"SECRET",
		jaas + " user_a SECRET;", jaas + " user_a=a SECRET;", jaas + " user_a=a; SECRET",
	} {
		lines = strings.ReplaceAll(lines, "SECRET", marked.Secret)
		checkFile(t, lines)
		write(t, client, "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-1\n"+
			strings.ReplaceAll(lines, "listener.name.a.plain.", ""))
		runChecked(t, "kafka-topics.sh", "--bootstrap-server", "127.0.0.1:1", "--list",
			"--command-config", client)
	}
	file := filepath.Join(t.TempDir(), "server.properties")
	write(t, file, "node.id=1\nlog.dirs="+t.TempDir())
	for _, args := range [][]string{
		{"--set", "ssl.key.password:" + marked.Secret}, {"--set", "ssl.key.password", marked.Secret},
		{"check", file, "--set", "ssl.key.password " + marked.Secret},
		{"container", "KAFKA_SSL_KEY_PASSWORD:" + marked.Secret},
		{"format", "-c", file, "--add-scram", "SCRAM-SHA-256=[name=a,password=" + marked.Secret},
		{"format", "-c", file, "--add-scram", "SCRAM-SHA-256=[name=a,password=b," + marked.Secret + "]"},
		{marked.Text}, {"check", marked.Text}, {"restore", marked.Text}, {"--config", marked.Text},
	} {
		if code, _ := runChecked(t, args...); code == exitOK {
			t.Errorf("%q is accepted", args)
		}
	}
}

func markedNode(t *testing.T) {
	ports := freePorts(t, 3)
	secured := fmt.Sprint("127.0.0.1:", ports[1])
	args := []string{"--log-level", "TRACE"}
	for _, setting := range []string{
		fmt.Sprintf("listeners=A://127.0.0.1:%d,B://%s,CONTROLLER://127.0.0.1:0", ports[0], secured),
		"listener.security.protocol.map=A:PLAINTEXT,B:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"http.listeners=127.0.0.1:0", "connection.failed.authentication.delay.ms=0",
		"offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,OAUTHBEARER",
		"listener.name.b.plain.sasl.jaas.config=org.apache.kafka.common.security.plain." +
			`PlainLoginModule required user_a="` + marked.Secret + `";`,
		"sasl.oauthbearer.jwks.endpoint.url=" + marked.URL(fmt.Sprint("127.0.0.1:", ports[2])),
		"sasl.oauthbearer.expected.audience=a", "sasl.oauthbearer.expected.issuer=i",
		"delegation.token.secret.key=" + marked.Secret, "ssl.key.password=" + marked.Secret,
	} {
		args = append(args, "--set", setting)
	}
	p := newProc(t, "single", args...)
	p.start()
	p.awaitReady()
	open := fmt.Sprint("127.0.0.1:", ports[0])
	useMarkedNames(t, open)
	failMarkedLogins(t, secured)
	for _, path := range []string{"/metrics", "/readyz", "/healthz/restart-safe", "/"} {
		code, body := get(t, httpOf(p)+path)
		if marked.Check(t, path, body); path == "/metrics" && code != 200 {
			t.Errorf("%s: status %d", path, code)
		}
	}
	checkMarkedTools(t, open)
	p.terminate()
	marked.Check(t, "the log", p.wholeLog())
}

// useMarkedNames sends marked text as each name that a client chooses.
func useMarkedNames(t *testing.T, broker string) {
	ctx, text, secret := deadline(t), marked.Text, marked.Secret
	client := newClient(t, []string{broker}, kgo.ClientID(text), kgo.Rack(text))
	createTopic(t, client, 1, 1, "1")
	admin := kadm.NewClient(client)
	producer := newClient(t, []string{broker}, kgo.TransactionalID(text))
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	member := newClient(t, []string{broker}, kgo.ClientID(text), kgo.ConsumerGroup(text),
		kgo.InstanceID(text), kgo.ConsumeTopics(topic))
	if err := member.CommitRecords(ctx, member.PollFetches(ctx).Records()...); err != nil {
		t.Fatal(err)
	}
	user := kadm.UpsertSCRAM{User: text, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: secret}
	if _, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{user}); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.CreateTopic(ctx, 1, 1, nil, text); err == nil {
		t.Error("the topic was created")
	}
	for _, key := range []string{"listener.name.b.ssl.key.password", "ssl.key.password", "a.secret"} {
		responses, err := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: key, Value: &secret}}, 1)
		marked.Check(t, "IncrementalAlterConfigs", fmt.Sprint(responses, err))
	}
}

func failMarkedLogins(t *testing.T, broker string) {
	wrong := "wrong " + marked.Secret
	for _, login := range []kgo.Opt{
		as(plain.Auth{User: marked.Text, Pass: wrong}.AsMechanism()),
		as(plain.Auth{User: "a", Pass: wrong}.AsMechanism()),
		as(scram.Auth{User: marked.Text, Pass: wrong}.AsSha256Mechanism()),
		as(oauth.Auth{Token: "eyJhbGciOiJSUzI1NiIsImtpZCI6ImEifQ.e30." + marked.Secret}.AsMechanism()),
	} {
		err := newClient(t, []string{broker}, login, kgo.RequestRetries(0)).Ping(deadline(t))
		if err == nil {
			t.Fatal("a wrong password is accepted")
		}
		marked.Check(t, "SaslAuthenticate", fmt.Sprintf("%q", err))
	}
}

func checkMarkedTools(t *testing.T, broker string) {
	backup := filepath.Join(t.TempDir(), "backup")
	for _, args := range [][]string{
		{"kafka-configs.sh", "--describe", "--entity-type", "brokers", "--entity-name", "1", "--all"},
		{"kafka-configs.sh", "--describe", "--entity-type", "users"},
		{"kafka-consumer-groups.sh", "--list"},
		{"kafka-consumer-groups.sh", "--describe", "--all-groups"},
		{"kafka-consumer-groups.sh", "--describe", "--all-groups", "--members"},
		{"kafka-topics.sh", "--describe"}, {"backup", "--out", backup},
	} {
		if code, out := runChecked(t, append(args, "--bootstrap-server", broker)...); code != exitOK {
			t.Errorf("%q: exit code %d: %s", args, code, out)
		}
	}
	err := filepath.WalkDir(backup, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.Contains(read(t, path), marked.Secret) {
			t.Errorf("%s has the secret", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
