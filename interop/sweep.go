package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/internal/testkit/skips"
	"github.com/lockstep/lockstep/interop/scoreboard"
)

const (
	sweptPrograms = "scoreboard/swept"
	sweptPackages = sweptPrograms + "/requirements.txt"
	sweepRecord   = "../docs/records/client-sweep.json"
)

// roleFlags are the flags of lockstep test for each role.
var roleFlags = map[string]string{
	"producer": "--input - --output out --expect exactly-once",
	"consumer": "--input in --output -",
	"pipeline": "--input in --output out --expect exactly-once",
}

// sweptClient says how the program of a client is installed, and which roles it has.
type sweptClient struct {
	name, version, roles string
	install              func(ctx context.Context, e *env) (*exec.Cmd, error)
}

func sweptClients() []sweptClient {
	const two, three = "producer consumer", "producer consumer pipeline"
	module := func(path string) string { return pinned(sweptPrograms+"/go.mod", path+" ") }
	javaProgram := func(ctx context.Context, e *env) (*exec.Cmd, error) {
		return compileJava(ctx, e, sweptPrograms, "Swept")
	}
	nodeProgram := func(ctx context.Context, e *env) (*exec.Cmd, error) {
		return compileKafkajs(ctx, e, "swept.js")
	}
	return []sweptClient{
		{"Java", pinned(javaPackages, "<kafka.version>"), three, javaProgram},
		{"librdkafka", pinned(sweptPackages, "confluent-kafka=="), three, installSweptPython},
		{"franz-go", module("github.com/twmb/franz-go"), three, installSweptGo},
		{"sarama", module("github.com/IBM/sarama"), two, installSweptGo},
		{"kafka-go", module("github.com/segmentio/kafka-go"), two, installSweptGo},
		{"kafkajs", pinned(programs+"/kafkajs/package.json", `"kafkajs": "`), two, nodeProgram},
		{"aiokafka", pinned(sweptPackages, "aiokafka=="), two, installSweptPython},
		{"kafka-python", pinned(sweptPackages, "kafka-python=="), two, installSweptPython},
	}
}

func installSweptGo(ctx context.Context, e *env) (*exec.Cmd, error) {
	program := filepath.Join(e.dir, "swept")
	return exec.Command(program), quiet(ctx, sweptPrograms, "go", "build", "-o", program, ".")
}

func installSweptPython(ctx context.Context, e *env) (*exec.Cmd, error) {
	program := filepath.Join(e.cache, "python-swept", "bin", "python")
	err := needPackages(ctx, e, "python-swept", sweptPackages)
	return exec.Command(program, sweptPrograms+"/swept.py"), err
}

// runSweeps updates the record after each sweep. It omits the sweeps that the record has of this
// build, so that it resumes after an interruption.
func (o *options) runSweeps(ctx context.Context, work string) error {
	e := &env{dir: work, cache: o.cache, names: new(int)}
	lockstep, err := buildLockstep(ctx, work)
	if err != nil {
		return err
	}
	for _, c := range sweptClients() {
		for role := range strings.FieldsSeq(c.roles) {
			s := scoreboard.Sweep{Client: c.name, Version: c.version, Role: role, Origin: o.origin}
			all, err := readSweeps()
			if err != nil {
				return err
			}
			isDone := slices.ContainsFunc(all, func(old scoreboard.Sweep) bool {
				return old.Client == c.name && old.Role == role && old.Version == c.version &&
					old.Origin == o.origin
			})
			if isDone || !o.wants(c.name+" "+role) {
				continue
			}
			program, err := c.install(ctx, e)
			if err != nil {
				fmt.Printf("%s: skipped: %v\n", c.name, err)
				skips.Record(c.name, err.Error())
				break
			}
			if err := o.runSweep(ctx, lockstep, program, s); err != nil {
				return fmt.Errorf("%s %s: %w", c.name, role, err)
			}
		}
	}
	return nil
}

func readSweeps() (all []scoreboard.Sweep, _ error) {
	if err := recorded.Read(sweepRecord, &all); !errors.Is(err, fs.ErrNotExist) {
		return all, err
	}
	return nil, nil
}

// runSweep runs a program and records the result. The reports and the whole JSON stay in the cache.
func (o *options) runSweep(ctx context.Context, bin string, app *exec.Cmd, s scoreboard.Sweep) error {
	dir := filepath.Join(o.cache, "client-sweep", s.Client+"-"+s.Role)
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	fmt.Printf("sweeping the %s of %s %s; its files are in %s\n", s.Role, s.Client, s.Version, dir)
	flags := roleFlags[s.Role] + " --seeds 0 --sweep-for 5m --keep-going --shrink-for 0 --json"
	if s.Client == "kafka-go" { // it has no idempotent producer
		flags = strings.Replace(flags, "exactly-once", "at-least-once", 1)
	}
	line := "exec '" + strings.Join(append(app.Args, s.Client, s.Role), "' '") + "'"
	args := append([]string{"test", "--app", line, "--dir", dir}, strings.Fields(flags)...)
	cmd := exec.CommandContext(ctx, bin, args...)
	cmd.Stderr, cmd.Cancel = os.Stderr, func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() == 1 { // a point has failed
		err = nil
	}
	err = errors.Join(err, ctx.Err(), os.WriteFile(filepath.Join(dir, "result.json"), out, 0o644))
	if err != nil {
		return err
	}
	return recordSweep(s, out)
}

// recordSweep adds the JSON of lockstep test to a sweep, and that to the record.
func recordSweep(s scoreboard.Sweep, out []byte) error {
	result := struct {
		Sweep           *scoreboard.Sweep
		Failure         *scoreboard.SweepFailure
		FurtherFailures []scoreboard.SweepFailure
		Warnings        *[]scoreboard.SweepWarning
	}{Sweep: &s, Warnings: &s.Warnings}
	if err := json.Unmarshal(out, &result); err != nil {
		return err
	}
	if result.Failure != nil {
		s.Failures = slices.Insert(result.FurtherFailures, 0, *result.Failure)
	}
	fmt.Println(s)
	all, err := readSweeps()
	if err != nil {
		return err
	}
	return recorded.Write(sweepRecord, scoreboard.WithSweep(all, s))
}
