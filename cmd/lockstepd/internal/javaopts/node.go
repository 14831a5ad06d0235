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
// warning on a node that would take nothing from it, because Kafka would not open it there.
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
	case fileErr != nil && (err != nil || needsFile(cfg)):
		return nil, warnings, errors.Join(fileErr, err)
	case err != nil:
		return nil, warnings, err
	case fileErr != nil:
		for line := range strings.SplitSeq(fileErr.Error(), "\n") {
			warnings = append(warnings, "no listener needs the JAAS file, so this error is ignored: "+line)
		}
	}
	if err := p.checkTLS(cfg); err != nil {
		return nil, warnings, err
	}
	return cfg, append(warnings, overridden...), nil
}

// needsFile reports whether the node uses a mechanism without a sasl.jaas.config of its own.
func needsFile(cfg *config.Config) bool {
	lacksKey := func(listener, mechanism string) bool {
		return !cfg.IsSet(strings.ToLower("listener.name." + listener + "." + mechanism + "." + jaasKey))
	}
	for _, l := range cfg.Listeners {
		lacks := func(mechanism string) bool { return lacksKey(l.Name, mechanism) }
		if sasl := cfg.SASL(l.Name); sasl != nil && slices.ContainsFunc(sasl.Mechanisms, lacks) {
			return true
		}
	}
	login := cfg.ControllerLogin()
	return login != nil && lacksKey(cfg.ControllerListener(), login.Mechanism)
}
