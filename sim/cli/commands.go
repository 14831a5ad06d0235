package cli

// verb is a command.
type verb struct {
	name, args string
	doc        string // a sentence, without its capital letter and its period
	examples   string // one on each line
	run        func(p *program, args []string) int
}

// verbGroup has the commands of one use. The first screen of the help shows the first few.
type verbGroup struct {
	title         string
	onFirstScreen int
	verbs         []verb
}

func verbGroups() []verbGroup {
	return []verbGroup{
		{"Test an application", 3, []verb{
			{"test", "--app COMMAND",
				"run your application, or its test, with the faults of many seeds",
				"lockstep test --app 'python billing.py' --input orders --output invoices\n" +
					"lockstep test --topic orders:3 -- pytest tests/test_billing.py",
				(*program).test},
			{"serve", "[FILE]", "run a simulated cluster that any Kafka client can use",
				"lockstep serve --topic orders:3", (*program).serve},
			{"ctl", "VERB", "inspect a served cluster, and inject faults into it",
				"lockstep ctl kill leader:orders/0 --for 10s", (*program).ctl},
			{"faults", "", "list the faults that a schedule can have, and what each does",
				"lockstep faults", (*program).faults},
		}},
		{"Learn", 3, []verb{
			{"lesson", "[LESSON...]",
				"list the lessons, and check their statements against their runs",
				"lockstep lesson acks", (*program).lesson},
			{"lab", "[LAB [FILE]]", "write a rule of replication, and let the simulator attack it",
				"lockstep lab 1 --starter > rule.py\nlockstep lab 1 rule.py", (*program).lab},
			{"experiment", "NAME", "measure a trade-off, such as CAP, acks or fail-over",
				"lockstep experiment cap --seeds 10", (*program).experiment},
			{"class", "new | grade DIR", "give each student a task, and grade the submissions",
				"lockstep class new --lesson 2 --students names.csv --out 10b\n" +
					"lockstep class grade 10b", (*program).class},
		}},
		{"Check a configuration", 2, []verb{
			{"verdict", "server.properties", "report the data loss and downtime of a configuration",
				"lockstep verdict server.properties --brokers 3 --seeds 10", (*program).verdict},
			{"rebuild", "DATA-DIR...",
				"start copies of real data directories, and report lost records",
				"lockstep rebuild copies/n1 copies/n2 copies/n3", (*program).rebuild},
		}},
		{"Find bugs in the core", 2, []verb{
			{"fuzz", "--seeds N", "run many seeds and print a summary",
				"lockstep fuzz --seeds 100 --out a.ndjson", (*program).fuzz},
			{"explain", "--seed N | FILE", "explain the events that led to a violation",
				"lockstep explain examples/lost-write.txt", (*program).explain},
			{"replay", "--seed N | FILE", "run one schedule and print its trace",
				"lockstep replay --seed 7", (*program).replay},
			{"shrink", "--seed N | FILE", "find a small schedule that fails in the same way",
				"lockstep shrink examples/lost-write.txt --out bug.txt", (*program).shrink},
			{"report", "--seed N | FILE",
				"write a run as one HTML file, for example in a failed CI job",
				"lockstep report --seed 7 --out run.html", (*program).report},
			{"verify", "FILE", "check that a bug report reproduces, also for git bisect run",
				"lockstep verify bug.txt", (*program).verify},
			{"diff", "A B", "find the first difference between two runs",
				"lockstep diff 7 8", (*program).diff},
			{"convert", "FILE", "convert between a schedule and a fail file of rapid",
				"lockstep convert bug.txt --out bug.fail", (*program).convert},
			{"promises", "", "print the guarantees that every run is checked for",
				"lockstep promises", (*program).promises},
			{"changes", "[--base COMMIT]",
				"fuzz the working tree's diff, and list the lines that no seed ran",
				"lockstep changes --base main --for 5m", (*program).changes},
			{"explore", "FILE --faults N", "run every combination of a few faults in a small scene",
				"lockstep explore broker-shuts-down --faults 1", (*program).explore},
			{"campaign", "--topic T", "fuzz on many machines through a Kafka cluster",
				"lockstep campaign --bootstrap-server localhost:9092 --topic seeds --seeds 200",
				(*program).campaign},
			{"merge", "FILE...", "combine the results of several fuzz --out",
				"lockstep merge a.ndjson b.ndjson", (*program).merge},
			{"mutants", "[ID...]", "plant known bugs in the core and check that seeds find them",
				"lockstep mutants M01 K06", (*program).mutants},
		}},
		{"Other", 0, []verb{
			{"version", "", "print the version", "lockstep version", (*program).version},
			{"help", "[all | COMMAND]", "list the commands, or print the help of one",
				"lockstep help all", (*program).help},
		}},
	}
}

func verbs() (all []verb) {
	for _, g := range verbGroups() {
		all = append(all, g.verbs...)
	}
	return all
}

// findVerb returns nil for an unknown name.
func findVerb(name string) *verb {
	for _, v := range verbs() {
		if v.name == name {
			return &v
		}
	}
	return nil
}
