package daemon

import (
	"math"
	"runtime/debug"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/budget"
)

func TestBudgetSetsGosMemoryLimitUnlessTheEnvironmentDoes(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	cfg, _, err := config.Parse([]config.Property{{Key: "memory.max.bytes", Value: "268435456"}})
	if err != nil {
		t.Fatal(err)
	}
	for variable, want := range map[string]int64{"": 192 << 20, "1GiB": math.MaxInt64} {
		debug.SetMemoryLimit(math.MaxInt64)
		t.Setenv("GOMEMLIMIT", variable)
		m := limitMemory([]*config.Config{cfg, cfg}, nil)
		if got := debug.SetMemoryLimit(-1); got != want {
			t.Errorf("GOMEMLIMIT=%s: the limit is %d, want %d", variable, got, want)
		}
		if got := m.budgetOf(cfg).Total; got != 128<<20 {
			t.Errorf("each of two nodes has %d bytes", got)
		}
	}
}

func TestListenerWithTLSLowersTheConnectionsOfTheBudget(t *testing.T) {
	for protocol, want := range map[string]int{"PLAINTEXT": 2048, "SSL": 512} {
		cfg, _, err := config.Parse([]config.Property{
			{Key: "listeners", Value: "A://127.0.0.1:1,CONTROLLER://127.0.0.1:2"},
			{Key: "listener.security.protocol.map", Value: "CONTROLLER:PLAINTEXT,A:" + protocol},
			{Key: "ssl.keystore.location", Value: "node.pem"},
		})
		if err != nil {
			t.Fatal(err)
		}
		m := processMemory{budget.Limit{Bytes: 256 << 20}, 1}
		if got := m.budgetOf(cfg).Connections; got != want {
			t.Errorf("%s: %d connections, want %d", protocol, got, want)
		}
	}
}
