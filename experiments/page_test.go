package experiments

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the page of experiments anew")

const pageHead = `# Experiments

Each asks the production core one question, in runs of the [simulator](simulator.md).

    $ lockstep experiment failover                  # a table, and whether it bears out what is said below
    $ lockstep experiment cap --svg cap.svg         # its picture
    $ lockstep experiment loss --seeds 1000 --json  # narrower bounds, and a link to a run of each case
    $ lockstep experiment acks --case all --schedule >run.txt && lockstep replay run.txt

The exit code is 1 if the numbers refute a sentence, or a run breaks a promise. Each
[measure](../sim/measure/measure.go) has one definition. Brokers have Kafka's default timeouts;
clients wait 5 s for an answer, not 30. Computing takes no time in the simulator. A run has one
cluster, so none of them is about a copy at a second site, as MirrorMaker keeps it.
Elections follow Apache Kafka's rule; ` + "`--election-rule most-complete`" + ` uses [that of lockstepd](recovery.md#elections-after-an-outage).
[Common claims](CLAIMS.md) are judged by these experiments.

Each names a bug of the [bank](simulator.md#the-bank-of-bugs) that turns its result over: with it in
the core the experiment ends with 1. ` + "`make experiments`" + ` checks that.

| Name | Question | What it showed | Bug |
|---|---|---|---|
`

func page() string {
	var b strings.Builder
	b.WriteString(pageHead)
	b.WriteString("| `availability` | Brokers stop, in order or by power loss. Who is without service, " +
		"and what is lost? | a table of 28 configurations | |\n")
	for _, e := range All() {
		var shape []string
		for _, c := range e.Shape {
			shape = append(shape, c.Text)
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", e.Name, e.Question, strings.Join(shape, " "),
			e.Mutant)
	}
	return b.String()
}

func TestPageOfExperimentsIsUpToDate(t *testing.T) {
	const name = "../docs/experiments.md"
	if *update {
		if err := os.WriteFile(name, []byte(page()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if is, err := os.ReadFile(name); err != nil || string(is) != page() {
		t.Errorf("%v; write it anew: go test ./experiments -run Page -update", err)
	}
}
