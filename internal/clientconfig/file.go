package clientconfig

import (
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/providers"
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
	props, err := providers.Readers().File(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return config.Resolve(props, providers.Readers())
}
