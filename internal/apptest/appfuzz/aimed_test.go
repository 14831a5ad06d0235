package appfuzz

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/lockstep/lockstep/serve"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestEveryDrawnStepIsValidAndSurvivesItsFile(t *testing.T) {
	var p profile
	for api := range weights { // order: the test holds for any
		sources := []sourceUse{{Source{api, "my app"}, 5}}
		p = append(p, apiUse{weight: 1, sources: sources, errors: transient.Of(api)})
	}
	drawn := map[string]bool{}
	for seed := range uint64(2000) {
		for _, step := range p.draw(seed, &Options{LongestFault: time.Minute, RunsApplication: true}).Steps {
			drawn[step.kind()], drawn[step.API.Name()+step.Aimed.Error] = true, true
			read, err := readBack(step)
			if err != nil || read != step {
				t.Fatalf("%s is read as %s, error %v", step, read, err)
			}
		}
	}
	for _, api := range []kmsg.Key{kmsg.Fetch, kmsg.OffsetFetch, kmsg.OffsetForLeaderEpoch} {
		for _, e := range transient.Of(api) {
			if !drawn[api.Name()+e.Name] {
				t.Errorf("%s is not drawn for %s", e.Name, api.Name())
			}
		}
	}
	for kind := range ownKinds {
		if !drawn[kind] {
			t.Errorf("%s is not drawn", kind)
		}
	}
	for _, kind := range serve.ClientKinds {
		if drawn[kind[0]] == (kind[0] == serve.CountRequests || slices.Contains(sweptKinds, kind[0])) {
			t.Errorf("%s is drawn: %v", kind[0], drawn[kind[0]])
		}
	}
}

func TestFaultAimsAtTheSender(t *testing.T) {
	for _, c := range [][3]string{
		{"kind=cut-client client=sender", "a", "cut-client a for 1s"},
		{"kind=cut-client client=b", "a", "cut-client b for 1s"},
		{"kind=stall-client client=sender", "a-1-StreamThread-2-consumer",
			"stall-client a-1-* for 1s"},
		{"kind=delay-request client=sender", "a", "delay-request Produce by 1s from a for 1s"},
		{"kind=lose-response api=EndTxn count=2", "a", "lose-response EndTxn 2 times for 1s"},
	} {
		step, err := parseStep(strings.Fields("Produce 1 fault for=1s " + c[0]))
		if f := step.aimAt(c[1]); err != nil || f.Describe() != c[2] {
			t.Errorf("%s: %q, error %v; want %q", c[0], f.Describe(), err, c[2])
		}
	}
	for _, bad := range []string{
		"kind=cut-client client=a", "kind=cut-client for=1s", "kind=cut-client for=1s target=n1",
		"kind=fail-request for=1s error=NO_SUCH", "kind=lose-response for=1s count=x",
	} {
		if _, err := parseStep(strings.Fields("Produce 1 fault " + bad)); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}
