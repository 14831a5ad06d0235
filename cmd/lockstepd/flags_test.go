package main

import (
	"io"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/internal/testkit/flagtest"
)

func TestNoFlagSilentlyDropsAValue(t *testing.T) {
	p := flagtest.Program{
		Run: run,
		Samples: []string{
			"true", "false", "1", "2", "1s", "2s", "PT1S", "PT2S",
			"2020-01-01T00:00:00.000", "2021-01-01T00:00:00.000",
		},
		Warns: []string{"bootstrap-server", "command-config"},
		Funcs: []string{
			"entity-name", "entity-default", "topic", "broker", "broker-logger", "group",
			"client-metrics", "user", "client", "ip", "replica-assignment",
		},
	}
	p.Check(t, exitUsage)
	for name := range commands { // order: each alone
		if name != "container" && name != "random-uuid" && name != "standby" { // they have no flags
			p.Check(t, exitUsage, name)
		}
	}
	strict := flagtest.Program{Run: run, Samples: p.Samples}
	for name := range standbyCommands() { // order: each alone
		strict.Check(t, exitUsage, "standby", name)
	}
	for name := range kafkatools.Commands() { // order: each alone
		p.Check(t, exitFailed, name)
	}
}

// Each error shows that the tool has kept the first value. None of them connects.
func TestToolsKeepTheFirstValueOfAList(t *testing.T) {
	const configs = "kafka-configs.sh --describe "
	for _, c := range []struct{ line, want string }{
		{configs + "--entity-type topics --entity-name a --entity-name b", "each --entity-name"},
		{configs + "--entity-type users --entity-default --entity-default", "each --entity-name"},
		{configs + "--topic a --topic b", "one --entity-type is required"},
		{"kafka-configs.sh --alter --topic a --add-config a=[ --add-config b=1", "is not closed"},
		{"kafka-cluster.sh cluster-id --command-config a --config b", `got "a" and "b"`},
	} {
		var stderr strings.Builder
		code := run(strings.Fields(c.line), io.Discard, &stderr)
		if code != exitFailed || !strings.Contains(stderr.String(), c.want) {
			t.Errorf("%s: exit code %d: %s", c.line, code, &stderr)
		}
	}
}
