package electionrule

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestModelGivesTheKeysThatARunLacks(t *testing.T) {
	given := "broker.fast.failover.enable=false"
	const serial = "socket.request.pipelining.enable=false"
	for args, want := range map[string][]string{
		"--model kafka":                 {given, Key + "=kafka", serial},
		"--election-rule most-complete": {given, Key + "=most-complete", serial},
		"--model lockstepd": {
			given, Key + "=most-complete", "replica.coordination.enable=true",
			"log.journal.max.bytes=67108864", "socket.request.pipelining.enable=true",
			"replica.fetch.pipelining.enable=true", "defaults.profile=lockstep",
			"leader.cut.off.handover.enable=true", "broker.silence.timeout.ms=2000",
		},

		"--model redpanda":                        nil,
		"--model lockstepd --election-rule kafka": nil,
		"--election-rule kafka --model lockstepd": nil,
	} {
		var rule Flag
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		flags.SetOutput(io.Discard)
		rule.AddFlags(flags)
		err := flags.Parse(strings.Fields(args))
		if got := With([]string{given}, string(rule)); (err != nil) != (want == nil) ||
			err == nil && !slices.Equal(got, want) {
			t.Errorf("%s: %v, %v", args, got, err)
		}
	}
}

func TestASessionTimeoutWinsOverTheModelsSilenceTimeout(t *testing.T) {
	got := With([]string{"broker.session.timeout.ms=30000"}, Lockstepd)
	if hasKey(got, "broker.silence.timeout.ms") {
		t.Error(got)
	}
}

func TestExperimentsKeepTheirTimeouts(t *testing.T) {
	const given = "leader.cut.off.handover.enable=true"
	got := ForExperiment([]string{given}, Lockstepd)
	if !slices.Contains(got, "broker.silence.timeout.ms=0") || !slices.Contains(got, given) ||
		slices.Contains(got, "broker.silence.timeout.ms=2000") {
		t.Error(got)
	}
}
