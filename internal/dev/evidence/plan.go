package main

import (
	"fmt"
	"hash/crc32"
	"strconv"
)

// step is one check of the evidence.
type step struct {
	name string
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
	// needsIdle makes the step wait until the machine does nothing else.
	needsIdle bool
}

const (
	// The seeds run in parts, so that another machine need not repeat finished ones.
	seedParts, seedsPerPart = 10, 5_000

	safeSeeds = 10_000

	// The commit is a part of the program's name for its build, and so of each result.
	buildSimulator = `go build -buildvcs=true -o "$WORK/bin/" ./cmd/lockstep`
)

// The record searches for so many mutants of the tiers B and C, each for the CPU minutes of tier B.
const sampledMutants, sampleMinutes = 8, 15

// cutOffTier has eight hours for a mutant. A miss in its shorter budget is no failure.
const cutOffTier = "C"

// fullPlan returns the steps for a commit. The longest come last.
func fullPlan(commit string) (steps []step) {
	first := firstSeed(commit)
	for part := range uint64(seedParts) {
		steps = append(steps, seedsStep(fmt.Sprint("seeds-", part+1), "", readSeeds,
			first+part*seedsPerPart, seedsPerPart))
	}
	steps = append(steps,
		seedsStep("safe-seeds", "--safe ", readSafeSeeds, first, safeSeeds),
		step{name: "corrupt-files", read: readDamages,
			command: `lockstep explore --damage --json --state "$WORK/damage.json" ` +
				`--out "$WORK/damage-found.txt"`},
		step{name: "outages", read: readOutages,
			command: `lockstep explore --outages --json --out "$WORK/outages-found.txt"`},
		step{name: "double-faults", read: readScenes,
			command: `make -s explore RECORD="$WORK" EXPLORE=--json`},
		step{name: "chaos", command: "make chaos", read: readLines(`^chaos: (.* faults: .*)\.$`)},
	)
	for _, name := range []string{
		"disk", "release", "package", "cluster", "image", "engine", "kubernetes", "rebalance",
		"tiered", "kafka-backup",
	} {
		steps = append(steps, step{name: name, command: "make " + name + "-test", read: readLog})
	}
	steps = append(steps,
		step{name: "compatibility", command: "make compatibility",
			read:   readLines(`^(\d+ passed, \d+ failed), `, `^(differential: .*)`),
			writes: "docs/records/compatibility.json"},
		step{name: "scoreboard", command: "make scoreboard", read: readLines(`^scoreboard: (.*)`),
			writes: "docs/records/clients.json"},
		step{name: "bench", read: readBench, needsIdle: true,
			command: `make bench BENCH="--page $(test -e bench/results.json && echo --merge)"`,
			again:   `ROW="=%s" make bench BENCH='--page --rows "$$ROW"'`,
			writes:  "docs/records/figures.json"},
	)
	return append(steps,
		step{name: "mutants-replay", read: readReplays, command: "lockstep mutants --json --replay"},
		mutantsStep("mutants-a", "1m", "--tier A"),
		mutantsStep("mutants-sample", fmt.Sprint(sampleMinutes, "m"), sampleOfMutants(commit)),
	)
}

// scorePlan returns the steps of --score for a commit.
func scorePlan(commit string) []step {
	return []step{
		scoreStep("blind", "blind, written by a model", 120, "sim/mutant/blind"),
		scoreStep("mechanical", "mechanical, a new sample", 20,
			fmt.Sprint("--sample 200 --sample-seed ", firstSeed(commit))),
	}
}

// firstSeed derives the seeds from the commit, so the commit cannot have been tuned to them.
func firstSeed(commit string) uint64 {
	const spacing = seedParts * seedsPerPart
	return (10_000+uint64(crc32.ChecksumIEEE([]byte(commit))%90_000))*spacing + 1
}

// seedsStep runs a range of seeds. Its flags are empty, or end with a space.
func seedsStep(name, flags string, read func(output) result, first, count uint64) step {
	// A job's index must select no shard.
	fuzz := "lockstep fuzz " + flags + "--json --shard 0/1 --seeds "
	return step{
		name: name, read: read, again: fuzz + "%[1]s..%[1]s",
		command: fmt.Sprintf(fuzz+`%d..%d --out "$WORK/%s.ndjson"`, first, first+count-1, name),
	}
}

// replayOf returns the step that repeats a failed case.
func (s step) replayOf(failedCase string) step {
	if seed, err := strconv.ParseUint(failedCase, 10, 64); err == nil && s.findsSeeds {
		s = seedsStep(s.name, "", readSeeds, seed, 1)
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
		name: name, read: readMutants, findsSeeds: true,
		command: fmt.Sprintf(`%s%s %s --out "$WORK/%s.ndjson"`, hunt, budget, selection, name),
		again: hunt + "$(sed -n '" + budgets + "' sim/mutant/%[1]s-*.patch) %[1]s " +
			`--out "$WORK/` + name + `-%[1]s.ndjson"`,
	}
}

// scoreStep measures how many of some bugs are found, with so many CPU seconds of seeds each.
func scoreStep(name, bugs string, seconds int, selection string) step {
	return step{
		name: name,
		read: readScore(fmt.Sprintf("%s, %d CPU seconds each", bugs, seconds)),
		command: fmt.Sprintf(`lockstep mutants --json --budget %ds %s --out "$WORK/%s.ndjson"`,
			seconds, selection, name),
	}
}
