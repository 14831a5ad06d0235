package cli

import (
	"flag"
	"strconv"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

var modeSeeds = flag.Int("mode-seeds", 2, "number of seeds for each mode of fuzz")

// modeValues are the values to run for each mode that is not a plain switch.
var modeValues = map[string][]string{
	"kind":          seedKindNames(),
	"length":        {"2s"},
	"election-rule": {config.RuleMostComplete, config.RuleKafka},
	"model":         {"kafka", "lockstepd"},
	"with":          strings.Split(sim.ExtraKinds(), ","),
	"strict":        nil, // it turns an allowed anomaly into a violation, so its seeds may fail
}

// The modes are the flags that change what a seed draws, so the test runs a new flag by itself.
// "make modes" runs it with more seeds, and with the costly invariants.
func TestEveryModeOfFuzzPasses(t *testing.T) {
	modes := pflag.NewFlagSet("modes", pflag.ContinueOnError)
	variantFlags(modes, new(sim.Variant))
	modes.VisitAll(func(mode *pflag.Flag) {
		values, known := modeValues[mode.Name]
		if mode.Value.Type() == "bool" {
			values = []string{"true"}
		} else if !known {
			t.Errorf("--%s needs a row in modeValues", mode.Name)
		}
		for _, value := range values {
			// The values of a mode with many of them share the seeds of four modes.
			seeds := max(1, min(*modeSeeds, *modeSeeds*4/len(values)))
			t.Run(mode.Name+"="+value, func(t *testing.T) { fuzzMode(t, mode.Name, value, seeds) })
		}
	})
}

func fuzzMode(t *testing.T, name, value string, seeds int) {
	code, out, stderr := call("fuzz", "--no-canary", "--page=", "--shard=0/1",
		"--seeds="+strconv.Itoa(seeds), "--"+name+"="+value)
	// In a seed or two it may happen that no fault has an effect.
	if code != exitOK && (seeds > 2 || code != sim.Inconclusive.ExitCode()) {
		t.Errorf("exit code %d\n%s%s", code, stderr, out)
	}
}
