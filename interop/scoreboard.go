package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/lockstep/lockstep/internal/testkit/skips"
	"github.com/lockstep/lockstep/interop/scoreboard"
)

// programs are in the folder of this name.
const programs = "scoreboard/program"

// contestant says how the program of a client is installed.
type contestant struct {
	name    string
	version func() string
	install func(ctx context.Context, e *env) (*exec.Cmd, error)
}

func contestants() []contestant {
	return []contestant{
		{"Java", func() string { return pinned(javaPackages, "<kafka.version>") }, installJava},
		{"librdkafka", func() string { return pinned(pythonPackages, "confluent-kafka==") }, installPython},
		{"franz-go", moduleVersion("github.com/twmb/franz-go"), installGo},
		{"sarama", moduleVersion("github.com/IBM/sarama"), installGo},
		{"kafka-go", moduleVersion("github.com/segmentio/kafka-go"), installGo},
		{"kafkajs", func() string { return pinned(programs+"/kafkajs/package.json", `"kafkajs": "`) }, installKafkajs},
		{"aiokafka", func() string { return pinned(pythonPackages, "aiokafka==") }, installPython},
	}
}

// runScoreboard returns how many runs came to no verdict.
func (o *options) runScoreboard(ctx context.Context, work string) (failed int, err error) {
	e := &env{dir: work, cache: o.cache, names: new(int)}
	c := scoreboard.Campaign{
		Dir:   filepath.Join(o.cache, "scoreboard", o.origin.Build), // another build starts again
		First: o.differ.Seed, Outages: o.outages, Together: o.together,
	}
	c.Report = func(r scoreboard.Result) {
		fmt.Println(r)
		if r.Failed != "" {
			failed++
		}
	}
	for _, one := range contestants() {
		if !o.wants(one.name) {
			continue
		}
		command, err := one.install(ctx, e)
		if err != nil {
			fmt.Printf("%s: skipped: %v\n", one.name, err)
			skips.Record(one.name, err.Error())
			continue
		}
		c.Clients = append(c.Clients, scoreboard.NewClient(one.name, one.version(), command))
	}
	if o.onKafka {
		if err := needJava(ctx, e); err != nil {
			return 0, err
		}
		c.Dir, c.Together = filepath.Join(o.cache, "scoreboard-kafka"), 1
		if c.Kafka, err = scoreboard.StartKafka(filepath.Join(o.cache, e.jars(), "lib"), work); err != nil {
			return 0, err
		}
		defer c.Kafka.Stop()
	} else if c.Lockstep, err = buildLockstep(ctx, work); err != nil {
		return 0, err
	}
	results, err := c.Run(ctx)
	if err = errors.Join(err, o.write(results)); err != nil || o.doc == "" {
		return failed, err
	}
	var names []string
	for _, one := range contestants() {
		names = append(names, one.name)
	}
	record := scoreboard.Summarize(names, results)
	record.Origin = o.origin
	if record.Sweeps, err = readSweeps(); err != nil {
		return failed, err
	}
	fmt.Printf("scoreboard: %d clients and settings in %d outages, %d runs without a result\n",
		len(record.Scores), record.Outages, failed)
	return failed, o.publish(record)
}

// keepsAll is the scoreboard in small: a client whose defaults are safe has each record there once.
func keepsAll(ctx context.Context, e *env) error {
	return e.face(ctx, "franz-go", 1, 2, (*scoreboard.Verdict).IsClean)
}

// losesSome proves that the scoreboard notices. In this outage a leader is cut off from the other
// brokers, and goes on acknowledging what they never get. That lasts long enough for another one to
// take its place, also if it was the active controller.
func losesSome(ctx context.Context, e *env) error {
	return e.face(ctx, "sarama", 892, 1, func(v *scoreboard.Verdict) bool { return len(v.Lost) > 0 })
}

// face has a Go client with its defaults face outages, and says which verdict is another than expected.
func (e *env) face(ctx context.Context, client string, first uint64, outages int, expected func(*scoreboard.Verdict) bool) error {
	command, err := installGo(ctx, e)
	if err != nil {
		return err
	}
	one := scoreboard.NewClient(client, "", command)
	one.Settings = one.Settings[:1]
	c := scoreboard.Campaign{
		Lockstep: e.simulator, Dir: filepath.Join(e.dir, "scoreboard"), First: first, Outages: outages, Together: outages,
		Clients: []scoreboard.Client{one}, Report: func(scoreboard.Result) {},
	}
	results, err := c.Run(ctx)
	for _, r := range results {
		if r.Failed != "" || r.Verdict.Trouble != "" || r.Verdict.Acked == 0 || !expected(&r.Verdict) {
			err = errors.Join(err, errors.New(r.String()))
		}
	}
	return err
}

func installGo(ctx context.Context, e *env) (*exec.Cmd, error) {
	program := filepath.Join(e.dir, "program")
	return exec.Command(program), quiet(ctx, "", "go", "build", "-o", program, "./"+programs)
}

func installPython(ctx context.Context, e *env) (*exec.Cmd, error) {
	return exec.Command(python(e), programs+"/contestant.py"), needPython(ctx, e)
}

func installJava(ctx context.Context, e *env) (*exec.Cmd, error) {
	return compileJava(ctx, e, programs, "Contestant")
}

func compileJava(ctx context.Context, e *env, dir, class string) (*exec.Cmd, error) {
	if err := needJava(ctx, e); err != nil {
		return nil, err
	}
	jars, classes := filepath.Join(e.cache, e.jars(), "lib", "*"), filepath.Join(e.dir, "classes")
	err := quiet(ctx, "", "javac", "-d", classes, "-cp", jars, dir+"/"+class+".java")
	return exec.Command("java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", classes+string(os.PathListSeparator)+jars, class), err
}

func installKafkajs(ctx context.Context, e *env) (*exec.Cmd, error) {
	return compileKafkajs(ctx, e, "contestant.js")
}

// compileKafkajs compiles the programs next to their packages, and returns one of them.
func compileKafkajs(ctx context.Context, e *env, program string) (*exec.Cmd, error) {
	if err := have("node", "npm"); err != nil {
		return nil, err
	}
	const source = programs + "/kafkajs"
	dir, err := once(e, "kafkajs", source+"/package.json", func(dir string) error {
		for _, name := range []string{"package.json", "tsconfig.json"} {
			text, err := os.ReadFile(filepath.Join(source, name))
			if err == nil {
				err = os.WriteFile(filepath.Join(dir, name), text, 0o644)
			}
			if err != nil {
				return err
			}
		}
		return quiet(ctx, dir, "npm", "install", "--silent", "--no-audit", "--no-fund")
	})
	if err != nil {
		return nil, err
	}
	err = errors.Join(os.RemoveAll(filepath.Join(dir, "src")), os.CopyFS(filepath.Join(dir, "src"), os.DirFS(source+"/src")))
	if err == nil {
		err = quiet(ctx, dir, "npm", "run", "--silent", "build")
	}
	return exec.Command("node", filepath.Join(dir, "dist", program)), err
}
