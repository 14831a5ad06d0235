package config

import (
	"errors"
	"fmt"
	"strings"
)

// ClientLogin is the user that a client's sasl.jaas.config names. With IsToken it is the id of a
// delegation token, with its HMAC.
type ClientLogin struct {
	User, Password string
	IsToken        bool
}

// ParseClientLogin reads the sasl.jaas.config of a client that logs in by one of Kafka's mechanisms. Errors never repeat a value.
func ParseClientLogin(mechanism, jaas string) (ClientLogin, error) {
	if loginModules[mechanism] == "" {
		return ClientLogin{}, fmt.Errorf("sasl.mechanism: %q is not supported; use %s", mechanism, strings.Join(mechanisms, ", "))
	}
	options, err := jaasOptions(jaas, mechanism)
	if err != nil {
		return ClientLogin{}, fmt.Errorf("%s: %w", saslJaasConfig, err)
	}
	l := ClientLogin{User: options["username"], Password: options["password"], IsToken: isTrue(options["tokenauth"])}
	if l.User == "" || l.Password == "" {
		return ClientLogin{}, errors.New(saslJaasConfig + ": the username or the password is missing")
	}
	return l, nil
}
