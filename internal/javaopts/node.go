package javaopts

import (
	"errors"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// Parser is config.Parse or a variant of it.
type Parser func([]config.Property) (*config.Config, []string, error)

// ParseNode parses a node's properties together with its JAAS file. An unusable file is only a
// warning on a node without SASL, because Kafka would not open it there.
func (p Properties) ParseNode(props []config.Property, parse Parser) (*config.Config, []string, error) {
	fromFile, fileErr := p.serverJAAS()
	var overridden []string
	for _, section := range fromFile {
		if slices.ContainsFunc(props, func(own config.Property) bool { return own.Key == section.Key }) {
			overridden = append(overridden, section.Key+" has no effect: "+section.Origin+" overrides it")
		}
	}
	cfg, warnings, err := parse(slices.Concat(props, fromFile))
	switch {
	case fileErr != nil && (err != nil || usesSASL(cfg)):
		return nil, warnings, errors.Join(fileErr, err)
	case err != nil:
		return nil, warnings, err
	case fileErr != nil:
		for line := range strings.SplitSeq(fileErr.Error(), "\n") {
			warnings = append(warnings, "no listener uses SASL, so this error is ignored: "+line)
		}
	}
	if err := p.checkTLS(cfg); err != nil {
		return nil, warnings, err
	}
	return cfg, append(warnings, overridden...), nil
}

func usesSASL(cfg *config.Config) bool {
	isSASL := func(l config.Listener) bool { return cfg.Protocol(l.Name).SASL() }
	return slices.ContainsFunc(cfg.Listeners, isSASL) || cfg.Protocol(cfg.ControllerListener()).SASL()
}
