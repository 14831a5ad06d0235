package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnresolvedReferenceIsNotASecret(t *testing.T) {
	const users = "listener.name.client.plain.sasl.jaas.config=PlainLoginModule required "
	for line, stops := range map[string]bool{
		users + `user_a="${env:S3CRET}";`:               true,
		users + `user_a="${file:/etc/secrets:S3CRET}";`: true,
		"delegation.token.secret.key=${env:S3CRET}":     true,
		users + `user_a="x${y:S3CRET}z";`:               false,
		"ssl.truststore.password=${env:S3CRET}":         false,
	} {
		_, _, err := parse(t, secured+line)
		text := fmt.Sprint(err)
		if (err != nil) != stops || stops != strings.Contains(text, "config.providers") ||
			strings.Contains(text, "S3CRET") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestKeysThatProtectNothingAreWarnedOf(t *testing.T) {
	const saslOnly = "listener.security.protocol.map=CLIENT:SASL_SSL,BROKER:SASL_SSL,CONTROLLER:PLAINTEXT"
	for file, key := range map[string]string{
		"allow.everyone.if.no.acl.found=false":                  "allow.everyone.if.no.acl.found",
		"listener.name.plaintext.ssl.client.auth=required":      "plaintext.ssl.client.auth",
		"listener.name.plaintext.plain.sasl.jaas.config=x":      "plaintext.plain.sasl.jaas.config",
		"listener.name.plaintext.sasl.enabled.mechanisms=PLAIN": "plaintext.sasl.enabled.mechanisms",
		secured + saslOnly: "ssl.client.auth",
	} {
		_, warnings, err := parse(t, file)
		if err != nil || !strings.Contains(fmt.Sprint(warnings), key+" has no effect") {
			t.Errorf("%s: %v, warnings %q", key, err, warnings)
		}
	}
}
