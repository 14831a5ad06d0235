package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// registryRecipe is the version of Apicurio Registry to fetch.
const registryRecipe = "java/apicurio.version"

// registry is a schema registry that keeps its schemas in a topic, and has nothing else to keep them in.
func registry() *suite {
	return &suite{client: "Apicurio Registry", patience: 3 * time.Minute, version: func() string { return pinned(registryRecipe, "") }, need: needRegistry, cases: []testCase{
		{"schemas outlive the registry", schemasOutlive},
	}}
}

func needRegistry(ctx context.Context, e *env) error {
	if err := have("java", "mvn", "tar"); err != nil {
		return err
	}
	artifact := "io.apicurio:apicurio-registry-app:" + pinned(registryRecipe, "") + ":tar.gz:all"
	_, err := once(e, "registry", registryRecipe, func(dir string) error {
		if err := quiet(ctx, dir, "mvn", "-q", "-B", "dependency:copy", "-Dartifact="+artifact, "-DoutputDirectory="+dir); err != nil {
			return err
		}
		packed, err := filepath.Glob(filepath.Join(dir, "*.tar.gz"))
		if err != nil || len(packed) != 1 {
			return errors.Join(err, fmt.Errorf("%d archives", len(packed)))
		}
		return errors.Join(quiet(ctx, dir, "tar", "xzf", packed[0]), os.Remove(packed[0]))
	})
	return err
}

// schemasOutlive registers schemas, ends the registry, and finds them again through a new one.
func schemasOutlive(ctx context.Context, e *env) error {
	// The registry does not start on a topic that is compacted or has a retention limit.
	policy, unlimited := "delete", "-1"
	keepAll := map[string]*string{"cleanup.policy": &policy, "retention.ms": &unlimited, "retention.bytes": &unlimited}
	topic, err := e.topicNamed(ctx, e.name("_schemas"), 1, keepAll)
	if err != nil {
		return err
	}
	first, err := e.startRegistry(ctx, topic)
	if err != nil {
		return err
	}
	for i := range 3 {
		schema := fmt.Sprintf(`{"type":"record","name":"Order","fields":[{"name":"f%d","type":"string"}]}`, i)
		if err := first.register(ctx, fmt.Sprint("orders-", i), schema); err != nil {
			first.stop()
			return err
		}
	}
	first.stop()
	second, err := e.startRegistry(ctx, topic)
	if err != nil {
		return err
	}
	defer second.stop()
	var subjects []string
	return await(ctx, func() (bool, error) {
		err := second.get(ctx, "/subjects", &subjects)
		return len(subjects) == 3, err
	})
}

// registryServer is a running registry; its address speaks Confluent's protocol.
type registryServer struct {
	address string
	java    *harness.Process
}

func (e *env) startRegistry(ctx context.Context, topic string) (*registryServer, error) {
	port, err := harness.Ports(2)
	if err != nil {
		return nil, err
	}
	jar := filepath.Join(e.cache, "registry", "quarkus-run.jar")
	r := &registryServer{address: fmt.Sprintf("http://127.0.0.1:%d/apis/ccompat/v7", port)}
	options := []string{"-Xmx400m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"}
	for p := range strings.Lines(e.login.properties("admin.", "consumer.", "producer.")) {
		options = append(options, "-Dapicurio.kafkasql."+strings.TrimSpace(p))
	}
	options = append(options, "-Dapicurio.storage.kind=kafkasql", "-Dapicurio.kafkasql.bootstrap.servers="+e.bootstrap,
		"-Dapicurio.kafkasql.topic="+topic, fmt.Sprintf("-Dquarkus.http.port=%d", port), "-Dquarkus.http.host=127.0.0.1",
		fmt.Sprintf("-Dquarkus.management.port=%d", port+1), "-Dquarkus.management.host=127.0.0.1", "-jar", jar)
	cmd := exec.CommandContext(ctx, "java", options...)
	cmd.Dir = e.dir
	if r.java, err = harness.Start(cmd, filepath.Join(e.dir, "registry.log")); err != nil {
		return nil, err
	}
	err = await(ctx, func() (bool, error) {
		var subjects []string
		return r.get(ctx, "/subjects", &subjects) == nil, nil
	})
	if err != nil {
		r.stop()
		return nil, fmt.Errorf("the registry does not come up: %w", err)
	}
	return r, nil
}

func (r *registryServer) stop() { r.java.Kill() }

func (r *registryServer) register(ctx context.Context, subject, schema string) error {
	body, err := json.Marshal(map[string]string{"schema": schema})
	if err != nil {
		return err
	}
	var told struct{ ID int }
	return r.exchange(ctx, http.MethodPost, "/subjects/"+subject+"/versions", body, &told)
}

func (r *registryServer) get(ctx context.Context, path string, into any) error {
	return r.exchange(ctx, http.MethodGet, path, nil, into)
}

func (r *registryServer) exchange(ctx context.Context, method, path string, body []byte, into any) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, r.address+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return errors.Join(err, fmt.Errorf("%s %s: %s: %.200s", method, path, resp.Status, text))
	}
	return json.Unmarshal(text, into)
}
