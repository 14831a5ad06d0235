package main

import (
	"flag"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/interop/differential"
)

func TestWhatFailedOrIsNotExplainedIsWrittenDown(t *testing.T) {
	results := []result{
		{Client: "a", Version: "1", Feature: "f", Nodes: 1, Outcome: pass},
		{Client: "a", Version: "1", Feature: "f", Nodes: 3, Outcome: fail, Detail: "broke | down\nat once"},
		{Client: "a", Version: "1", Feature: "g", Nodes: 1, Outcome: pass},
		{Client: "a", Version: "1", Feature: "h", Nodes: 1, Outcome: skip, Detail: "three nodes are needed"},
		{Client: "a", Version: "1", Feature: "h", Nodes: 3, Outcome: pass},
		{Client: "a", Version: "1", Feature: "h", Nodes: 3, Secured: true, Outcome: pass},
		{Client: "a", Version: "1", Feature: "i", Nodes: 3, Outcome: pass},
		{Client: "a", Version: "1", Feature: "i", Nodes: 3, Secured: true, Outcome: fail, Detail: "denied /a/b/key"},
		{Client: "b", Feature: "all", Nodes: 1, Outcome: skip, Detail: "no Java"},
		{Client: "lockstepd", Feature: "an upgrade", Nodes: 3, Outcome: pass},
	}
	found := []differential.Difference{
		{API: "Fetch", Story: "s", Path: "x", Kafka: "1", Lockstep: "2", Section: "One: it is so", Reason: "why"},
		{API: "Fetch", Story: "controller, s", Path: "x", Kafka: "1", Lockstep: "2", Section: "One: it is so", Reason: "why"},
		{API: "Envelope", Story: "controller, s", Path: "x", Kafka: "1", Lockstep: "2", Section: "Two", Reason: "because"},
		{API: "Fetch", Story: "s", Path: "id", Kafka: "1", Lockstep: "2", Reason: "each has its own id"},
		{API: "Produce", Versions: []int16{3}, Story: "s", Path: "y", Kafka: "3", Lockstep: "4"},
	}
	text := newCompatibility(results, found).Page()
	for _, want := range []string{
		"6 cases of the last run passed and 2 failed.",
		"| a | 1 | g, h |",
		`| a | f | 3 | **fails**: broke \| down |`,
		"| a | i | 3, secured | **fails**: denied …/key |",
		"Clients were also tested on three nodes with TLS",
		"| b | all | 1 | not tried: no Java |",
		"| an upgrade | yes |",
		"### One\n\nit is so\n",
		"| why | Fetch |",
		"| because | Envelope (to a controller) |",
		"- not explained: Produce v3 [s] y: Kafka 3, lockstepd 4",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
	if strings.Contains(text, "each has its own id") {
		t.Error("a difference of the two clusters is in the page")
	}
}

var update = flag.Bool("update", false, "render docs/COMPATIBILITY.md from its record")

func TestPageMatchesItsRecord(t *testing.T) {
	var c compatibility
	if err := recorded.Read("../docs/records/compatibility.json", &c); err != nil {
		t.Fatal(err)
	}
	if err := recorded.CheckPage("../docs/COMPATIBILITY.md", c.Page(), *update); err != nil {
		t.Error(err)
	}
}
