package clientconfig

import (
	"fmt"
	"os"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/javaopts"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
	"github.com/twmb/franz-go/pkg/kgo"
)

// FromFile reads a file as --command-config names it.
func FromFile(file string) ([]kgo.Opt, error) {
	if file == "" {
		return nil, nil
	}
	props, err := ReadFile(file)
	if err != nil {
		return nil, err
	}
	opts, err := Options(props)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return opts, nil
}

// ReadFile reads a client's properties and resolves their references to secrets.
func ReadFile(file string) ([]config.Property, error) {
	props, err := nodeconfig.Providers().File(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return Resolve(props)
}

// Resolve completes a client's properties with the secrets that they or KAFKA_OPTS refer to.
func Resolve(props []config.Property) ([]config.Property, error) {
	props, err := config.Resolve(props, nodeconfig.Providers())
	if err != nil {
		return nil, err
	}
	return withJAASFile(props)
}

// withJAASFile gives a SASL client that has no sasl.jaas.config the KafkaClient section of the JAAS
// file that KAFKA_OPTS names.
func withJAASFile(props []config.Property) ([]config.Property, error) {
	const key = "sasl.jaas.config"
	values := map[string]string{}
	for _, p := range props {
		values[p.Key] = strings.TrimSpace(p.Value)
	}
	protocol := config.SecurityProtocol(strings.ToUpper(values["security.protocol"]))
	if !protocol.SASL() || values[key] != "" {
		return props, nil
	}
	value, err := javaopts.Read(os.Getenv).ClientJAAS()
	if err != nil {
		return nil, err
	}
	return append(props, config.Property{Key: key, Value: value, Origin: "KAFKA_OPTS"}), nil
}
