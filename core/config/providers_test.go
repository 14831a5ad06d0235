package config

import (
	"errors"
	"strings"
	"testing"
)

const providers = `config.providers=env,file,dir
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
config.providers.env.param.allowlist.pattern=KAFKA_.*
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.dir.param.allowed.paths=/run/secrets,/etc/more
`

// machine has what the tests refer to.
var machine = Readers{
	Env: func(name string) (string, bool) { return "of-" + name, name != "KAFKA_NOTHING" },
	File: func(path string) ([]Property, error) {
		if path != "/etc/secrets.properties" {
			return nil, errors.New("no file")
		}
		return []Property{{Key: "password", Value: "old"}, {Key: "password", Value: "s3cret"}}, nil
	},
	Directory: func(path, name string) (string, error) { return path + "+" + name, nil },
}

func TestValuesComeFromProviders(t *testing.T) {
	for value, want := range map[string]string{
		"${env:KAFKA_DATA}": "of-KAFKA_DATA", "a ${env:KAFKA_X} b ${file:/etc/secrets.properties:password}": "a of-KAFKA_X b s3cret",
		"${dir:/run/secrets/x:password}": "/run/secrets/x+password", "${other:x} $x {y} ${}": "${other:x} $x {y} ${}",
		"${env:HOME}": "error: the provider may not read that", "${env:KAFKA_NOTHING}": "error: there is no such value", "${file:/etc/secrets.properties:x}": "error: there is no such value",
		"${file:/nowhere:password}": "error: no file", "${dir:/run/secretsx:password}": "error: the provider may not", "${dir:/run/secrets/../../etc:passwd}": "error: the provider may not",
		"${dir:/run/secrets:../../etc/passwd}": "error: the provider may not", "${file:/etc/secrets.properties:password} ${env:HOME}": "error: the provider may not",
	} {
		props, err := ParseProperties("f", providers+"broker.rack="+value)
		if err != nil {
			t.Fatal(err)
		}
		resolved, err := Resolve(props, machine)
		if wrong, isWrong := strings.CutPrefix(want, "error: "); isWrong {
			if err == nil || !strings.Contains(err.Error(), "f:7: broker.rack: ${") || !strings.Contains(err.Error(), wrong) || strings.Contains(err.Error(), "s3cret") {
				t.Errorf("%s: %v", value, err)
			}
			continue
		}
		if err != nil || len(resolved) != 2 || resolved[1].Value != want {
			t.Errorf("%s: %v, %v", value, resolved, err)
		}
		if _, warnings, err := Parse(resolved); err != nil || len(warnings) > 0 {
			t.Errorf("%s: %v, %v", value, warnings, err)
		}
	}
}

func TestUnknownProviderStopsTheStart(t *testing.T) {
	props, _ := ParseProperties("f", "config.providers=vault\nconfig.providers.vault.class=com.example.Vault")
	if _, err := Resolve(props, machine); err == nil || !strings.Contains(err.Error(), "com.example.Vault") {
		t.Error(err)
	}
}

func TestTheFileProviderFindsAKeyOnAnyLine(t *testing.T) {
	from := Readers{File: func(string) ([]Property, error) {
		return []Property{{Key: "a", Value: "1"}, {Key: "b", Value: "2"}, {Key: "c", Value: "3"}}, nil
	}}
	for key, want := range map[string]string{"a": "1", "b": "2", "c": "3", "d": ""} {
		if got, err := fromFile(from, "f", key); got != want || (err == errAbsent) != (want == "") {
			t.Errorf("%s: %q, %v; want %q", key, got, err, want)
		}
	}
}
