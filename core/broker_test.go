package core

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/network"
)

func TestAnAddressInUseEndsTheStartOnceWithAnError(t *testing.T) {
	for name, addr := range map[string]network.Addr{"PLAINTEXT": "n0:9092", "CONTROLLER": "n0:9093"} {
		w := newVoters(t, 1)
		if _, err := w.nodes[0].env.Net.Listen(addr, network.Protocol{}, nil); err != nil {
			t.Fatal(err)
		}
		results := w.start()
		if len(results) != 1 || results[0] == nil || !strings.Contains(results[0].Error(), name) {
			t.Errorf("%s: the start has ended with %v", name, results)
		}
	}
}
