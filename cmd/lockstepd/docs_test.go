package main

import (
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
)

// Operators copy the example, so it must work.
func TestExampleOfASecuredNodeIsTaken(t *testing.T) {
	page, err := os.ReadFile("../../docs/security.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(page), "```properties\n")
	example, _, found := strings.Cut(example, "```")
	props, err := config.ParseProperties("security.md", example)
	if err != nil || !found {
		t.Fatal(err, found)
	}
	cfg, warnings, err := parseConfig(props)
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	for _, l := range cfg.Listeners {
		if cfg.Protocol(l.Name) != config.SaslSSL {
			t.Errorf("listener %s speaks %s", l.Name, cfg.Protocol(l.Name))
		}
	}
	if cfg.BrokerLogin() == nil || cfg.ControllerLogin() == nil {
		t.Error("nodes do not log in to each other")
	}
}
