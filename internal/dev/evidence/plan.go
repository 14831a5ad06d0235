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

	// The goal is at most allowedViolations in the last lastSeeds seeds.
	lastSeeds, allowedViolations = 20_000, 1

	// The commit is a part of the program's name for its build, and so of each result.
	buildSimulator = `go build -buildvcs=true -o "$WORK/bin/" ./cmd/lockstep`
)

// fullPlan returns the steps for a commit. The longest come last.
func fullPlan(commit string) (steps []step) {
	for part := range uint64(seedParts) {
		steps = append(steps, seedsStep(part+1, firstSeed(commit)+part*seedsPerPart))
	}
	steps = append(steps,
		step{name: "double-faults", read: readScenes,
			command: `make -s explore RECORD="$WORK" EXPLORE=--json`},
		mutantsStep("mutants-a", "1m", "--tier A"),
		step{name: "chaos", command: "make chaos", read: readLines(`^chaos: (.* faults: .*)\.$`)},
	)
	for _, name := range []string{
		"release", "package", "cluster", "image", "engine", "kubernetes", "rebalance", "tiered",
		"kafka-backup",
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
	// Tier B takes hours, so it runs in parts as the seeds do: by the first letter of the id.
	for i, letters := range []string{"A-K", "L-Q", "R", "S-W", "X-Z"} {
		ids := "$(cd sim/mutant && grep -l '^Tier: B' [" + letters + "]*.patch | cut -d- -f1)"
		steps = append(steps, mutantsStep(fmt.Sprint("mutants-b-", i+1), "15m", ids))
	}
	return append(steps, mutantsStep("mutants-c", "8h", "--tier C"))
}

// firstSeed derives the seeds from the commit, so the commit cannot have been tuned to them.
func firstSeed(commit string) uint64 {
	const spacing = seedParts * seedsPerPart
	return (10_000+uint64(crc32.ChecksumIEEE([]byte(commit))%90_000))*spacing + 1
}

func seedsStep(part, first uint64) step {
	const fuzz = "lockstep fuzz --json --shard 0/1 --seeds " // a job's index must select no shard
	name := fmt.Sprint("seeds-", part)
	return step{
		name: name, read: readSeeds, again: fuzz + "%[1]s..%[1]s",
		command: fmt.Sprintf(fuzz+`%d..%d --out "$WORK/%s.ndjson"`, first, first+seedsPerPart-1, name),
	}
}

// replayOf returns the step that repeats a failed case.
func (s step) replayOf(failedCase string) step {
	if seed, err := strconv.ParseUint(failedCase, 10, 64); err == nil && s.findsSeeds {
		s = seedsStep(0, seed)
	}
	s.command = fmt.Sprintf(s.again, failedCase)
	return s
}

// mutantsStep gives each selected mutant its budget of CPU time, and more seeds than fit in it.
func mutantsStep(name, budget, selection string) step {
	hunt := "lockstep mutants --json --default-seeds --seeds 100000000 --budget " + budget
	return step{
		name: name, read: readMutants, again: hunt + " %s", findsSeeds: true,
		command: fmt.Sprintf(`%s %s --out "$WORK/%s.ndjson"`, hunt, selection, name),
	}
}
