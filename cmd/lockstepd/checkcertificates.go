package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/tokens"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/network/certificates"
)

// checkCertificates reads the keys and certificates of all listeners that encrypt. Warnings name those that end within 30 days.
func checkCertificates(cfg *config.Config, now time.Time) (warnings []string, err error) {
	for _, l := range cfg.Listeners {
		if !cfg.Protocol(l.Name).TLS() {
			continue
		}
		s, failed := certificates.Read(cfg.TLSSettings(l.Name, config.Dynamic{}))
		switch {
		case failed != nil:
			err = errors.Join(err, fmt.Errorf("listener %s: %w", l.Name, failed))
		case s.Ends().Before(now):
			err = errors.Join(err, fmt.Errorf("listener %s: certificate %s expired on %s", l.Name, s.Subject(), s.Ends().UTC().Format(time.DateOnly)))
		case s.Ends().Before(now.AddDate(0, 0, 30)):
			warnings = append(warnings, fmt.Sprintf("listener %s: certificate %s expires on %s", l.Name, s.Subject(), s.Ends().UTC().Format(time.DateOnly)))
		}
		if failed == nil && !s.Ends().Before(now) {
			if refused := s.CheckOwn(hostsOf(cfg, l), now); refused != nil {
				reasons := strings.ReplaceAll(refused.Error(), "\n", "; ")
				warnings = append(warnings, fmt.Sprintf("listener %s: clients will reject certificate %s: %s", l.Name, s.Subject(), reasons))
			}
		}
	}
	if name := cfg.ControllerListener(); !cfg.Controller && cfg.Protocol(name).TLS() {
		if _, failed := certificates.Read(cfg.TLSSettings(name, config.Dynamic{})); failed != nil {
			err = errors.Join(err, fmt.Errorf("listener %s: %w", name, failed))
		}
	}
	_, oauth := tokens.NewNode(cfg) // reads the provider's truststore and the key of assertions
	return warnings, errors.Join(err, oauth)
}

// hostsOf are the names and addresses under which clients and other nodes reach a listener, as far
// as the configuration says.
func hostsOf(cfg *config.Config, l config.Listener) (hosts []string) {
	if strings.EqualFold(l.Name, cfg.ControllerListener()) {
		for _, v := range cfg.Voters {
			if v.ID == cfg.NodeID {
				return []string{v.Host}
			}
		}
		return nil
	}
	for _, a := range cfg.Advertised {
		if a.Name == l.Name {
			hosts = append(hosts, a.Host)
		}
	}
	return hosts
}
