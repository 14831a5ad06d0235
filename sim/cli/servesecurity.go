package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/internal/apptest/clustersecurity"
	"github.com/lockstep/lockstep/serve"
	"github.com/spf13/pflag"
)

// securityFlags are the flags for TLS, SASL and ACLs of lockstep serve and lockstep test.
type securityFlags struct {
	TLS                     bool
	Mechanisms, Users, ACLs []string
}

func (o *securityFlags) define(f *pflag.FlagSet) {
	f.BoolVar(&o.TLS, "tls", false, "accept only TLS, with a certificate from a temporary CA")
	f.StringSliceVar(&o.Mechanisms, "sasl", nil, "require authentication with PLAIN, "+
		"SCRAM-SHA-256 or SCRAM-SHA-512; the super user admin always exists")
	f.StringArrayVar(&o.Users, "user", nil, "add a SASL user, NAME or NAME:PASSWORD")
	f.StringArrayVar(&o.ACLs, "acl", nil, "enable the authorizer and add a rule, such as "+
		"'allow billing read,write topic:orders'")
}

func (o *securityFlags) options() clustersecurity.Options {
	options := clustersecurity.Options{TLS: o.TLS, Mechanisms: o.Mechanisms, ACLs: o.ACLs}
	for _, text := range o.Users {
		name, password, _ := strings.Cut(text, ":")
		options.Users = append(options.Users, clustersecurity.User{Name: name, Password: password})
	}
	return options
}

// security is what the flags have made. The caller must close it.
type security struct {
	*clustersecurity.Security
	caFile string // empty without TLS
}

func (o *securityFlags) open() (*security, error) {
	made, err := clustersecurity.New(o.options())
	if err != nil || !o.TLS {
		return &security{Security: made}, err
	}
	f, err := os.CreateTemp("", "lockstep-ca-*.pem")
	if err != nil {
		return nil, fmt.Errorf("--tls: %w", err)
	}
	s := &security{made, f.Name()}
	_, err = f.Write(made.CA())
	if err = errors.Join(err, f.Close()); err != nil {
		s.close()
		return nil, fmt.Errorf("--tls: %w", err)
	}
	return s, nil
}

func (s *security) close() {
	if s.caFile != "" {
		_ = os.Remove(s.caFile)
	}
}

// accessEnvironment has the variables with which the command of lockstep test can connect.
func accessEnvironment(a *serve.Access) (env []string) {
	if a == nil {
		return nil
	}
	env = append(env, "KAFKA_SECURITY_PROTOCOL="+a.Protocol)
	if a.CAFile != "" {
		env = append(env, "KAFKA_SSL_CA_LOCATION="+a.CAFile)
	}
	if a.Mechanism == "" {
		return env
	}
	module, password := "plain.PlainLoginModule", a.Passwords[a.User]
	if auth.IsScram(a.Mechanism) {
		module = "scram.ScramLoginModule"
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace
	return append(env,
		"KAFKA_SASL_MECHANISM="+a.Mechanism,
		"KAFKA_SASL_USERNAME="+a.User,
		"KAFKA_SASL_PASSWORD="+password,
		fmt.Sprintf(`KAFKA_SASL_JAAS_CONFIG=org.apache.kafka.common.security.%s required `+
			`username="%s" password="%s";`, module, escape(a.User), escape(password)),
		"LOCKSTEP_ADMIN_PASSWORD="+a.Passwords[clustersecurity.Admin])
}
