package main

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
)

// step is one check of the evidence.
type step struct {
	name string
	// question and title place the step on the page. Steps with one title share a row.
	question question
	title    string
	// example is the command that the page shows; empty: the step's own.
	example string
	// command is for sh, in the clone's root. $WORK outlasts an interruption, and "lockstep" is
	// the clone's program.
	command string
	// read makes a result of the command's output.
	read func(output) result
	// again is a format for the command that repeats one failure. If empty, the step is repeated.
	again string
	// findsSeeds says that a failure with a number is a default seed, which needs no mutant.
	findsSeeds bool
	// writes is the record that the command writes, if any. It is copied to the working tree.
	writes string
	// checksCore makes --again repeat the step.
	checksCore bool
}

const (
	// The seeds run in parts, so that another machine need not repeat finished ones.
	seedParts, seedsPerPart = 10, 5_000

	safeSeeds, standbySeeds = 10_000, 2_000

	// The commit is a part of the program's name for its build, and so of each result.
	buildSimulator = `go build -buildvcs=true -o "$WORK/bin/" ./cmd/lockstep`
)

// The record searches for so many mutants of the tiers B and C, each for the CPU minutes of tier B.
const sampledMutants, sampleMinutes = 8, 15

// cutOffTier has eight hours for a mutant. A miss in its shorter budget is no failure.
const cutOffTier = "C"

// fullPlan returns the steps for a commit. Those that a change of the core repeats come first.
func fullPlan(commit string) []step {
	return slices.Concat(simulations(commit), realProcesses(), plantedBugs(commit))
}

func simulations(commit string) (steps []step) {
	first := firstSeed(commit)
	for part := range uint64(seedParts) {
		s := seedsStep(fmt.Sprint("seeds-", part+1), "", first+part*seedsPerPart, seedsPerPart)
		s.title, s.example = "Simulated clusters with random settings and faults",
			fmt.Sprint("lockstep fuzz --seeds ", seedParts*seedsPerPart)
		steps = append(steps, s)
	}
	safe := seedsStep("safe-seeds", "--safe ", first, safeSeeds)
	safe.title = "The same with [the defaults](simulator.md#the-defaults) in each seed"
	standby := seedsStep("standby-seeds", "--with standby ", first, standbySeeds)
	standby.title = "The same with a [standby](standby.md) that is promoted"
	steps = append(steps, safe, standby,
		step{
			name: "corrupt-files", read: readDamages, example: "lockstep explore --damage",
			title: "[Every corrupt, stale or copied file](explore.md#corrupt-files) of a node",
			command: `lockstep explore --damage --json --state "$WORK/damage.json" ` +
				`--out "$WORK/damage-found.txt"`,
		},
		step{
			name: "double-faults", read: readScenes, example: "make explore",
			title:   "[Every pair of faults](explore.md) in small scenes",
			command: `make -s explore RECORD="$WORK" EXPLORE=--json`,
		},
		step{
			name: "outages", question: availability, read: readOutages,
			title:   "[Every failure of one link, node or rack](explore.md#outages), simulated",
			example: "lockstep explore --outages --model lockstepd",
			command: `lockstep explore --outages --model lockstepd --json ` +
				`--out "$WORK/outages-found.txt"`,
		})
	for i := range steps {
		steps[i].checksCore = true
	}
	return steps
}

func realProcesses() []step {
	test := func(name string, q question, title string) step {
		return step{name: name, question: q, title: title, command: "make " + name + "-test", read: readLog}
	}
	return []step{
		{
			name: "chaos", command: "make chaos", read: readLines(`^chaos: (.*?): .* faults: .*\.$`,
				`; (\d+ records acknowledged)`),
			title: "Five real nodes that are killed, cut off, corrupted and upgraded for 20 minutes",
		},
		test("disk", durability, "Real nodes on ext4 and XFS, with bad sectors and failed fsyncs"),
		test("tiered", durability, "Tiered storage on a real S3 server, through kills and an outage"),
		test("kafka-backup", durability, "Backups of Apache Kafka, and a move from it to a standby"),
		test("memory", availability, "Real nodes under a memory cap, with clients that try to exceed it"),
		test("rebalance", availability, "A cluster under load grows to five brokers, and shrinks again"),
		test("kubernetes", availability, "The Helm chart is installed, upgraded and resized under load"),
		{
			name: "compatibility", question: clients, command: "make compatibility",
			title:  "[Stock clients and tools](COMPATIBILITY.md), and the same requests to Apache Kafka",
			read:   readLines(`^(\d+ passed, \d+ failed), `, `^differential: (.*)`),
			writes: "docs/records/compatibility.json",
		},
		{
			name: "scoreboard", question: clients, command: "make scoreboard",
			title: "[Client libraries in the same outages](clients.md)",
			read:  readLines(`^scoreboard: (.*)`), writes: "docs/records/clients.json",
		},
		test("release", clients, "Each file of a release is installed and used"),
		test("package", clients, "The Debian package, under systemd"),
		test("cluster", clients, "[A secured cluster](cluster.md) on three Debian systems"),
		test("image", clients, "The image in place of `apache/kafka`"),
		test("engine", clients, "The image in Podman, by compose and by testcontainers"),
	}
}

func plantedBugs(commit string) []step {
	tierA := mutantsStep("mutants-a", "1m", "--tier A")
	tierA.title = "Random seeds search for each of the common ones (tier A) for a CPU minute"
	tierA.example = "lockstep mutants --default-seeds --tier A"
	sample := mutantsStep("mutants-sample", fmt.Sprint(sampleMinutes, "m"), sampleOfMutants(commit))
	sample.title = fmt.Sprintf("The same for %d rare ones (tiers B and C), for %d minutes each",
		sampledMutants, sampleMinutes)
	sample.example = fmt.Sprintf("lockstep mutants --default-seeds --budget %dm MUTANT", sampleMinutes)
	return []step{
		{
			name: "fuzz-examples", question: checks, command: "make fuzz-examples", read: readLog,
			title: "The sweep and the seeds find seven bugs of an example application",
		},
		{
			name: "mutants-replay", question: checks, read: readReplays, example: "make mutants-replay",
			title:   "[The known bugs](campaigns.md#the-mutant-suite), built into the broker again",
			command: "lockstep mutants --json --replay",
		},
		tierA, sample,
	}
}

// scorePlan returns the steps of --score for a commit.
func scorePlan(commit string) []step {
	return []step{
		scoreStep("blind", 120, "sim/mutant/blind"),
		scoreStep("mechanical", 20, fmt.Sprint("--sample 200 --sample-seed ", firstSeed(commit))),
	}
}

// firstSeed derives the seeds from the commit, so the commit cannot have been tuned to them.
func firstSeed(commit string) uint64 {
	const spacing = seedParts * seedsPerPart
	return (10_000+uint64(crc32.ChecksumIEEE([]byte(commit))%90_000))*spacing + 1
}

// seedsStep runs a range of seeds. Its flags are empty, or end with a space.
func seedsStep(name, flags string, first, count uint64) step {
	// A job's index must select no shard.
	fuzz := "lockstep fuzz " + flags + "--json --shard 0/1 --seeds "
	return step{
		name: name, read: readSeeds, again: fuzz + "%[1]s..%[1]s",
		example: fmt.Sprintf("lockstep fuzz %s--seeds %d", flags, count),
		command: fmt.Sprintf(fuzz+`%d..%d --out "$WORK/%s.ndjson"`, first, first+count-1, name),
	}
}

// replayOf returns the step that repeats a failed case.
func (s step) replayOf(failedCase string) step {
	if seed, err := strconv.ParseUint(failedCase, 10, 64); err == nil && s.findsSeeds {
		s = seedsStep(s.name, "", seed, 1)
	}
	s.command = fmt.Sprintf(s.again, failedCase)
	return s
}

// hunt has more seeds than fit in any budget.
const hunt = "lockstep mutants --json --default-seeds --seeds 100000000 --budget "

// sampleOfMutants is for sh. It ranks the ids of the tiers B and C by their hash with the commit.
func sampleOfMutants(commit string) string {
	return fmt.Sprintf("$(cd sim/mutant && grep -l '^Tier: [BC]$' *.patch | cut -d- -f1 | "+
		"while read id; do echo $(echo %.8s $id | git hash-object --stdin) $id; done | "+
		"LC_ALL=C sort | head -n %d | cut -d' ' -f2)", commit, sampledMutants)
}

// mutantsStep searches for some mutants. A replay has the budget of the mutant's tier on HEAD.
func mutantsStep(name, budget, selection string) step {
	budgets := fmt.Sprintf("s/^Tier: A$/1m/p;s/^Tier: [BC]$/%dm/p", sampleMinutes)
	return step{
		name: name, question: checks, read: readMutants, findsSeeds: true,
		command: fmt.Sprintf(`%s%s %s --out "$WORK/%s.ndjson"`, hunt, budget, selection, name),
		again: hunt + "$(sed -n '" + budgets + "' sim/mutant/%[1]s-*.patch) %[1]s " +
			`--out "$WORK/` + name + `-%[1]s.ndjson"`,
	}
}

// scoreStep measures how many of some bugs are found, with so many CPU seconds of seeds each.
func scoreStep(name string, seconds int, selection string) step {
	return step{
		name: name, read: readScore(name),
		command: fmt.Sprintf(`lockstep mutants --json --budget %ds %s --out "$WORK/%s.ndjson"`,
			seconds, selection, name),
	}
}
