package cli

import (
	"bytes"
	"context"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// linkIn finds the link to the page in an output.
func linkIn(t *testing.T, out, page string) string {
	t.Helper()
	link := regexp.MustCompile(regexp.QuoteMeta(page) + `#s=[\w-]+`).FindString(out)
	if link == "" {
		t.Fatalf("no link to %s in %s", page, out)
	}
	return link
}

func TestLinksReplayTheirRun(t *testing.T) {
	const page = "https://example.org/lockstep/"
	broken := brokenFile(t)
	for name, args := range map[string][]string{ // order: each alone
		"replay":         {"replay", broken, "--quiet"},
		"replay as JSON": {"replay", broken, "--json"},
		"shrink":         {"shrink", broken},
		"explain":        {"explain", broken, "--points", "0"},
	} {
		code, out, stderr := call(append(args, "--page", page)...)
		link := linkIn(t, out, page)
		again, shown, _ := call("replay", link, "--quiet")
		if code != 1 || again != 1 || strings.Contains(shown, "unexpected") {
			t.Errorf("%s: exit code %d, its link's %d: %s%s", name, code, again, shown, stderr)
		}
	}
}

func TestWhatFuzzFindsHasItsLink(t *testing.T) {
	text, err := os.ReadFile(brokenFile(t))
	if err != nil {
		t.Fatal(err)
	}
	s, err := sim.ParseSchedule(string(text))
	if err != nil {
		t.Fatal(err)
	}
	var out, told bytes.Buffer
	p := &program{out: &out, err: &told, ctx: context.Background(), printsLinks: true}
	p.tellFailure(sim.Run(s, sim.RunOptions{}), report{page: "x.html"})
	if code, _, _ := call("replay", linkIn(t, told.String(), "x.html"), "--quiet"); code != 1 {
		t.Errorf("exit code %d of the link in %s", code, &told)
	}
	variant := sim.Variant{Length: time.Second}
	record := *sim.NewRecord(sim.Run(variant.Draw(7), sim.RunOptions{}), variant)
	p.printFuzz(&sim.Fuzz{Failures: []sim.Record{record}}, "lockstep fuzz", report{page: "x.html"})
	if code, shown, _ := call("replay", linkIn(t, out.String(), "x.html"), "--quiet"); code != exitOK ||
		strings.Contains(shown, "unexpected") {
		t.Errorf("exit code %d of the link in the summary: %s", code, shown)
	}
}
