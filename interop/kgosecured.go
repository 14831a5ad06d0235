package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// kgoByCertificate runs franz-go's tests of share groups on a secured cluster of its own: they can log
// in by a certificate, and by nothing else.
func kgoByCertificate(ctx context.Context, e *env) error {
	if err := e.mayStart(); err != nil {
		return err
	}
	authority := testcerts.New("interop")
	client := filepath.Join(e.dir, "client.pem")
	if err := os.WriteFile(client, authority.Issue("client").PEM(), 0o600); err != nil {
		return err
	}
	settings := append([]string{
		"listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL",
		"ssl.client.auth=required", "super.users=User:CN=node",
	}, manyDeliveries...)
	c, err := startCertified(ctx, authority, e.binary, e.dir, e.nodes, settings...)
	if err != nil {
		return err
	}
	defer c.stop()
	node := filepath.Join(e.dir, "node.pem")
	own, err := tls.LoadX509KeyPair(node, node)
	if err != nil {
		return err
	}
	trust := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool()}
	trust.RootCAs.AddCert(authority.Cert)
	admin, err := kgo.NewClient(kgo.SeedBrokers(c.brokers()...), kgo.DialTLSConfig(trust))
	if err != nil {
		return err
	}
	defer admin.Close()
	if err := allowAll(ctx, kadm.NewClient(admin), "CN=client"); err != nil {
		return err
	}
	login := fmt.Sprintf("KGO_TEST_TLS=ca:%s,cert:%s,key:%s", filepath.Join(e.dir, "ca.pem"), client, client)
	return e.kgo(ctx, c, "TestShareGroup", true, "KGO_TEST_RECORDS="+kgoRecords, login)
}
