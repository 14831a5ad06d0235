package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	storePassword = "changeit"
	plainLogin    = `org.apache.kafka.common.security.plain.PlainLoginModule required username="%s" password="%s"`
	scramLogin    = `org.apache.kafka.common.security.scram.ScramLoginModule required username="%s" password="%s";`
)

// mayStart reports why a case does not start an open cluster of its own, to secure it in another way; nil: it does.
func (e *env) mayStart() error {
	switch {
	case e.binary == "":
		return fmt.Errorf("%w: the cluster is external", errSkip)
	case e.login != nil:
		return fmt.Errorf("%w: it has a secured cluster of its own", errSkip)
	}
	return nil
}

// secured starts a cluster of its own in which clients, brokers and controllers log in over TLS, with stores of a type that keytool makes.
func (e *env) secured(ctx context.Context, storeType string) (*cluster, error) {
	if err := e.mayStart(); err != nil {
		return nil, err
	}
	if err := have("keytool"); err != nil {
		return nil, fmt.Errorf("%w: %w", errLacks, err)
	}
	own, trusted, cert := filepath.Join(e.dir, "own."+storeType), filepath.Join(e.dir, "trusted."+storeType), filepath.Join(e.dir, "cert.pem")
	store := []string{"-storetype", storeType, "-storepass", storePassword, "-noprompt", "-alias", "node"}
	for _, args := range [][]string{
		{"-genkeypair", "-keystore", own, "-keypass", storePassword, "-keyalg", "RSA", "-keysize", "2048", "-validity", "100", "-dname", "CN=node,O=Example", "-ext", "san=ip:127.0.0.1"},
		{"-exportcert", "-rfc", "-keystore", own, "-file", cert},
		{"-importcert", "-keystore", trusted, "-file", cert},
	} {
		if err := quiet(ctx, e.dir, "keytool", append(args, store...)...); err != nil {
			return nil, err
		}
	}
	return startCluster(ctx, e.binary, e.dir, e.nodes,
		"listener.security.protocol.map=PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol=PLAIN", "sasl.mechanism.controller.protocol=PLAIN",
		"sasl.jaas.config="+fmt.Sprintf(plainLogin, "admin", "admin-secret")+` user_admin="admin-secret";`,
		"ssl.keystore.type="+storeType, "ssl.keystore.location="+own, "ssl.keystore.password="+storePassword,
		"ssl.truststore.type="+storeType, "ssl.truststore.location="+trusted, "ssl.truststore.password="+storePassword)
}

// javaSecured adds a user by kafka-configs, who then writes and reads by SCRAM.
func javaSecured(ctx context.Context, e *env) error {
	for storeType, mechanism := range map[string]string{"PKCS12": "SCRAM-SHA-256", "JKS": "SCRAM-SHA-512"} {
		if err := e.javaSecured(ctx, storeType, mechanism); err != nil {
			return fmt.Errorf("%s: %w", storeType, err)
		}
	}
	return nil
}

func (e *env) javaSecured(ctx context.Context, storeType, mechanism string) error {
	c, err := e.secured(ctx, storeType)
	if err != nil {
		return err
	}
	defer c.stop()
	properties := func(name, mechanism, login string) string {
		file := filepath.Join(e.dir, name+"."+storeType+".properties")
		text := fmt.Sprintf("security.protocol=SASL_SSL\nsasl.mechanism=%s\nsasl.jaas.config=%s\nssl.truststore.type=%s\nssl.truststore.location=%s\nssl.truststore.password=%s\n",
			mechanism, login, storeType, filepath.Join(e.dir, "trusted."+storeType), storePassword)
		os.WriteFile(file, []byte(text), 0o600)
		return file
	}
	admin := properties("admin", "PLAIN", fmt.Sprintf(plainLogin, "admin", "admin-secret")+";")
	add := []string{"--bootstrap-server", c.bootstrap, "--command-config", admin, "--alter", "--add-config", mechanism + "=[password=bob-secret]", "--entity-type", "users", "--entity-name", "bob"}
	if out, err := e.java(ctx, "", configCommand, add...); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	bob, topic := properties(mechanism, mechanism, fmt.Sprintf(scramLogin, "bob", "bob-secret")), "t-"+strings.ToLower(mechanism)
	if out, err := e.java(ctx, lines(1000), consoleProducer, "--bootstrap-server", c.bootstrap, "--command-config", bob, "--topic", topic); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	out, err := e.java(ctx, "", consoleConsumer, "--bootstrap-server", c.bootstrap, "--command-config", bob, "--topic", topic, "--from-beginning", "--max-messages", "1000")
	if err != nil || strings.Count(out, "\n") < 1000 {
		return fmt.Errorf("%d lines came back of 1000: %w", strings.Count(out, "\n"), err)
	}
	return nil
}

// kcatSecured is librdkafka on the same cluster.
func kcatSecured(ctx context.Context, e *env) error {
	c, err := e.secured(ctx, "PKCS12")
	if err != nil {
		return err
	}
	defer c.stop()
	login := []string{
		"-b", c.bootstrap, "-t", "t", "-X", "security.protocol=SASL_SSL", "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=admin", "-X", "sasl.password=admin-secret",
		"-X", "ssl.ca.location=" + filepath.Join(e.dir, "cert.pem"),
	}
	if _, err := runKcat(ctx, lines(50000), append(login, "-P")...); err != nil {
		return err
	}
	got, err := runKcat(ctx, "", append(login, "-C", "-o", "beginning", "-e", "-q")...)
	if err != nil || got != lines(50000) {
		return fmt.Errorf("%d bytes came back of %d: %w", len(got), len(lines(50000)), err)
	}
	return nil
}
