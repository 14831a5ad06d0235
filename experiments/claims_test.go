package experiments

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/schedule"
)

const claimsPage = "../docs/CLAIMS.md"

// numbers and links differ with the seeds, and with every change of the core.
var numbers = regexp.MustCompile(`'#s=[^']*'|lockstep-\d\S*|\d[\d.]*(e[+-]\d+)?( \([^)]*\))?`)

func TestClaimsPageSaysWhatRunsShow(t *testing.T) {
	if testing.Short() {
		t.Skip("hundreds of runs")
	}
	measured := map[string]*Table{}
	for _, name := range judged() {
		measured[name] = quick(Find(name))
	}
	var b strings.Builder
	writeClaims(&b, measured, 1)
	is, err := os.ReadFile(claimsPage)
	if err != nil {
		t.Fatal(err)
	}
	plain := func(text string) string {
		return numbers.ReplaceAllString(strings.Join(strings.Fields(text), " "), "N") // lines may break elsewhere
	}
	if plain(string(is)) != plain(b.String()) {
		t.Error("write it anew: go run ./cmd/lockstep experiment claims >docs/CLAIMS.md")
		t.Logf("with few seeds it is\n%s", b.String())
	}
}

// Whether Kafka has a key is known without a run.
func TestKeysThatPeopleNameAreNone(t *testing.T) {
	for _, key := range []string{
		"controller.heartbeat.interval.ms", "controller.metrics.sample.window.ms",
		"controller.log.dirs",
		"metadata.log.retention.bytes", "metadata.log.retention.ms", "replication.factor",
	} {
		if config.FindBroker(key) != nil {
			t.Errorf("brokers have %s", key)
		}
	}
}

// Each link of the page plays a run that still shows what it is there for.
func TestClaimsAreShownByTheirLinks(t *testing.T) {
	text, err := os.ReadFile(claimsPage)
	if err != nil {
		t.Fatal(err)
	}
	links := regexp.MustCompile(`'(#s=[^']*)'`).FindAllStringSubmatch(string(text), -1)
	world := virtual.New(0)
	for _, o := range opinions() {
		if o.command != "" {
			continue
		}
		if len(links) == 0 {
			t.Fatalf("no link shows: %s", o.claim)
		}
		s, err := schedule.ParseLink(links[0][1])
		links = links[1:]
		if err != nil {
			t.Fatalf("%s: %v", o.claim, err)
		}
		e := Find(o.cells[0].experiment)
		r := e.runOf(s, sim.RunOptions{World: world})
		for _, c := range e.Columns {
			if c.Name == o.cells[0].column && (r.Verdict() != sim.Passed || c.Of(r) <= 0) {
				t.Errorf("%s: the run %s, and %s is %s", o.claim, r.Verdict(), c.Name,
					measure.Number(c.Of(r)))
			}
		}
	}
	if len(links) > 0 {
		t.Errorf("%d links too many", len(links))
	}
}
