package main

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Node 1 can connect to both others, so only their reports can show the failure.
func TestRestartIsUnsafeWhileTheOthersCannotConnect(t *testing.T) {
	t.Parallel()
	a, b := testcerts.New("authority"), testcerts.New("other authority")
	nodes := securedCluster(t, a, "http.listeners=127.0.0.1:0\n")
	replace := func(p *proc, name string, content []byte) {
		write(t, filepath.Join(p.dir, name), string(content))
	}
	await := func(code int, text string) {
		eventually(t, fmt.Sprint(code, " ", text), func() bool {
			got, body := get(t, httpOf(nodes[0])+"/healthz/restart-safe")
			return got == code && strings.Contains(body, text)
		})
	}
	restart := func(p *proc) {
		p.terminate()
		p.start()
		p.awaitReady()
	}
	await(http.StatusOK, "")
	replace(nodes[0], "ca.pem", slices.Concat(a.PEM(), b.PEM()))
	restart(nodes[0])
	replace(nodes[2], "node.pem", b.Issue("node 3").PEM())
	replace(nodes[2], "ca.pem", slices.Concat(a.PEM(), b.PEM()))
	nodes[2].terminate()
	nodes[2].start()
	await(http.StatusServiceUnavailable, "node 2 cannot open a new connection to node 3")
	nodes[1].awaitLog("certificate signed by unknown authority")
	replace(nodes[1], "ca.pem", slices.Concat(a.PEM(), b.PEM()))
	await(http.StatusOK, "")
}

func TestEqualAdvertisedAddressesAreLogged(t *testing.T) {
	t.Parallel()
	address := fmt.Sprint("127.0.0.1:", freePorts(t, 1)[0])
	nodes := newCluster(t, 3, "advertised.listeners=PLAINTEXT://"+address+"\n")
	nodes[0].awaitLog("broker 2 advertises the same address as this broker, " + address)
}

func TestExpiringTruststoreIsAnnounced(t *testing.T) {
	t.Parallel()
	a, dir := testcerts.New("authority"), t.TempDir()
	until := func(days int) testcerts.Option { return testcerts.Until(time.Now().AddDate(0, 0, days)) }
	isOld := func(c *x509.Certificate) { c.NotBefore = time.Now().AddDate(-1, 0, 0) }
	write(t, filepath.Join(dir, "node.pem"), string(a.Issue("node", until(400)).PEM()))
	write(t, filepath.Join(dir, "ca.pem"), string(slices.Concat(a.Issue("retired", isOld, until(-1)).ChainPEM(),
		a.Issue("renewed", until(1)).ChainPEM(), a.Issue("renewed", until(400)).ChainPEM(),
		a.Issue("partner", until(9)).ChainPEM())))
	text := fmt.Sprintf("listeners=SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs=%s/data\n"+
		"listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT\n"+
		"inter.broker.listener.name=SSL\nssl.keystore.type=PEM\nssl.keystore.location=%[1]s/node.pem\n"+
		"ssl.truststore.type=PEM\nssl.truststore.location=%[1]s/ca.pem\n", filepath.ToSlash(dir))
	const want = "listener SSL: the truststore's certificate CN=partner"
	if f, _ := checked(t, text); !strings.Contains(strings.Join(f.Warnings, "\n"), want) {
		t.Errorf("%+v", f)
	}
	p := newProc(t, "node", "--config", "server.properties")
	write(t, filepath.Join(p.dir, "server.properties"), text)
	p.start()
	p.awaitLog(want)
}

// Each file of the metadata log and of the directory's root is removed and overwritten in turn.
func TestCheckAgreesWithTheStart(t *testing.T) {
	t.Parallel()
	const settings = "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs=%s/a,%[1]s/b\n"
	prepare := func(t *testing.T) (p *proc, text string) {
		p = newProc(t, "node", "--config", "server.properties")
		text = fmt.Sprintf(settings, filepath.ToSlash(p.dir))
		write(t, filepath.Join(p.dir, "server.properties"), text)
		return p, text
	}
	first, _ := prepare(t)
	first.start()
	first.awaitReady()
	client := newClient(t, []string{first.addr()})
	createTopic(t, client, 2, 1, "1")
	mustSucceed(t, client.ProduceSync(deadline(t), &kgo.Record{Topic: topic}).FirstErr())
	first.terminate()
	damages := map[string]func(root string) error{"nothing": func(string) error { return nil }}
	const twins = "a partition in both directories"
	damages[twins] = func(root string) error {
		in, _ := filepath.Glob(filepath.Join(root, "b", topic+"-*"))
		return os.CopyFS(filepath.Join(root, "a", filepath.Base(in[0])), os.DirFS(in[0]))
	}
	root, _ := filepath.Glob(filepath.Join(first.dir, "a", "*.*"))
	metadata, _ := filepath.Glob(filepath.Join(first.dir, "a", "__cluster_metadata-0", "*"))
	for _, file := range append(root, metadata...) {
		name, _ := filepath.Rel(first.dir, file)
		damages["removed "+name] = func(root string) error { return os.Remove(filepath.Join(root, name)) }
		damages["overwritten "+name] = func(root string) error {
			return os.WriteFile(filepath.Join(root, name), []byte(strings.Repeat("x", 100)), 0o644)
		}
	}
	outcomes := map[bool]int{}
	for name, damage := range damages {
		p, text := prepare(t)
		for _, dir := range []string{"a", "b"} {
			mustSucceed(t, os.CopyFS(filepath.Join(p.dir, dir), os.DirFS(filepath.Join(first.dir, dir))))
		}
		mustSucceed(t, damage(p.dir))
		f, _ := checked(t, text)
		isNamed := strings.Contains(strings.Join(f.Warnings, "\n"), "has this log too")
		if isNamed != (name == twins) {
			t.Errorf("%s: check warns of %q", name, f.Warnings)
		}
		p.start()
		isReady := func() bool { return strings.Contains(p.logged(), "ready on") }
		eventually(t, "the start ends after "+name, func() bool { return isReady() || !p.running() })
		if outcomes[f.Starts]++; f.Starts != isReady() {
			t.Errorf("%s: check reports %q, and the start logs %s", name, f.Errors, p.logged())
		}
		p.kill()
	}
	if outcomes[true] < 3 || outcomes[false] < 3 {
		t.Errorf("outcomes: %v", outcomes)
	}
}

func TestFormatInventsNoIDForAnExistingCluster(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, "")
	last, file := nodes[2], filepath.Join(nodes[2].dir, "server.properties")
	format := func(code int, want string, args ...string) {
		t.Helper()
		cmd := daemonCommand(t, append([]string{"format", "-c", file}, args...)...)
		cmd.Dir = last.dir
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code ||
			!strings.Contains(string(out), want) {
			t.Fatalf("%q: exit code %d: %s", args, cmd.ProcessState.ExitCode(), out)
		}
	}
	meta := filepath.Join(last.data(), "meta.properties")
	last.terminate()
	saved := filepath.Join(last.data(), "metadata-committed-offset") // it has the ids too
	mustSucceed(t, os.Remove(meta), os.Remove(saved))
	format(exitOK, "Formatted", "--ignore-formatted") // the others have the derived id
	mustSucceed(t, os.Remove(meta))
	for _, p := range nodes[:2] {
		p.kill()
	}
	format(exitFailed, "has records, and no other voter confirms", "--ignore-formatted")
	mustSucceed(t, os.RemoveAll(last.data()), os.RemoveAll(nodes[0].data()))
	mustRun(t, nodes[0].dir, "format", "-c", "server.properties", "-t", "3WJxn9OSRL-Qr8Zu7PFllQ")
	nodes[0].start()
	nodes[0].awaitLog("the metadata quorum has no leader")
	format(exitFailed, "formatted with an id of its own", "--join")
}

// The super.users of node 3 lack the other nodes. It leads a partition, or else the quorum.
func TestNodeLogsThatAnotherDeniesIt(t *testing.T) {
	t.Parallel()
	const acls = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
	nodes := newCluster(t, 3, acls+"super.users=User:ANONYMOUS\n")
	nodes[2].terminate()
	client := newClient(t, addrs(nodes[:1]))
	create := func(name string, replicas ...int32) {
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics = []kmsg.CreateTopicsRequestTopic{{
			Topic: name, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
		}}
		mustSucceed(t, ignoring(req.RequestWith(deadline(t), client.SeedBrokers()[0])))
	}
	create("first", 1) // so the other two have a leader
	nodes[2].args = append(nodes[2].args, "--set", "super.users=User:admin")
	startAll(nodes[2:])
	create("second", 3, 1)
	nodes[2].awaitLog(`"User:ANONYMOUS" at 127.0.0.1 was denied`)
	nodes[0].awaitLog("rejected this")
}
