package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestContainerHasItsClustersIDAndSaysSo(t *testing.T) {
	t.Parallel()
	p := newProc(t, "container", "container", "KAFKA_NODE_ID=1", "KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
		"KAFKA_LOG_DIRS=data", "CLUSTER_ID=my-cluster-1")
	p.start()
	p.awaitLog("Transitioning from RECOVERY to RUNNING")
	p.awaitLog("cluster my-cluster-1")
	p.kill()
	p.start()
	p.awaitLog("Transitioning from RECOVERY to RUNNING")
	port := freePorts(t, 1)[0]
	q := newProc(t, "container", "container", "KAFKA_NODE_ID=1", fmt.Sprintf("KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:%d", port),
		fmt.Sprintf("KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=127.0.0.1:%d", port), "KAFKA_LOG_DIRS=data", "STORAGE_FORMAT_ARGS=--standalone")
	for range 2 { // the second time it is formatted
		q.start()
		q.awaitLog("Transitioning from RECOVERY to RUNNING")
		q.kill()
	}
}

func TestBitnamiContainerAuthenticatesItsUsers(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 2)
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	p := newProc(t, "container", "container", "KAFKA_CFG_NODE_ID=0", "KAFKA_CFG_PROCESS_ROLES=broker,controller",
		fmt.Sprintf("KAFKA_CFG_LISTENERS=CLIENT://%s,CONTROLLER://127.0.0.1:%d", address, ports[1]),
		fmt.Sprintf("KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@127.0.0.1:%d", ports[1]), "KAFKA_CFG_LOG_DIRS=data",
		"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
		"KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN", "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
		"KAFKA_CLIENT_USERS=ann", "KAFKA_CLIENT_PASSWORDS=pw", "KAFKA_INTER_BROKER_PASSWORD=b", "KAFKA_CONTROLLER_PASSWORD=c")
	p.start()
	p.awaitLog("Transitioning from RECOVERY to RUNNING")
	for _, c := range []struct {
		mechanism, module, password string
		exit                        int
	}{
		{"PLAIN", "PlainLoginModule", "pw", exitOK},
		{"SCRAM-SHA-512", "ScramLoginModule", "pw", exitOK},
		{"PLAIN", "PlainLoginModule", "bitnami", exitFailed},
	} {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "client.properties"), "security.protocol=SASL_PLAINTEXT\nsasl.mechanism="+c.mechanism)
		write(t, filepath.Join(dir, "jaas.conf"), "KafkaClient { "+c.module+` required username="ann" password="${pw}"; };`)
		tool := daemonCommand(t, "kafka-topics.sh", "--bootstrap-server", address,
			"--command-config", "client.properties", "--list")
		tool.Dir, tool.Env = dir, []string{"KAFKA_OPTS=-Djava.security.auth.login.config=jaas.conf -Dpw=" + c.password}
		if out, err := tool.CombinedOutput(); tool.ProcessState.ExitCode() != c.exit {
			t.Errorf("%v: %v: %s", c, err, out)
		}
	}
}

func TestContainerRestoresALostIdentityWithItsClusterID(t *testing.T) {
	t.Parallel()
	port := freePorts(t, 1)[0]
	variables := []string{
		"container", "KAFKA_NODE_ID=1", "STORAGE_FORMAT_ARGS=--standalone",
		fmt.Sprintf("KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:%d", port),
		fmt.Sprintf("KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=127.0.0.1:%d", port),
	}
	dir := t.TempDir()
	file, link := filepath.Join(dir, "meta.properties"), filepath.Join(t.TempDir(), "link")
	for i, id := range []string{"my-cluster-1", "", ""} {
		p := newProc(t, "container", append(variables, "KAFKA_LOG_DIRS="+dir, "CLUSTER_ID="+id)...)
		p.start()
		p.awaitLog("Transitioning from RECOVERY to RUNNING")
		if p.awaitLog("cluster my-cluster-1"); i > 0 {
			p.awaitLog("writing it again")
		}
		p.terminate()
		if mustSucceed(t, os.Remove(file)); i == 1 {
			write(t, file, "corrupt")
			mustSucceed(t, os.Link(file, link))
		}
	}
	if old, _ := os.ReadFile(link); string(old) != "corrupt" {
		t.Error("the container has overwritten the file in place, which a power loss may tear")
	}
}
