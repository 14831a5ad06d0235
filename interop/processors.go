package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// processor is a stream processing framework with a job that copies one topic to another.
type processor struct {
	name        string // of its directory under java/, and of its jars in the cache
	class       string
	options     []string // of the JVM
	exactlyOnce bool
}

func flink() *suite {
	p := &processor{name: "flink", class: "FlinkCopy", exactlyOnce: true}
	return p.suite("Apache Flink",
		"exactly-once sink on three nodes: no loss and no duplicate through kill -9 of each broker")
}

func spark() *suite {
	p := &processor{name: "spark", class: "SparkCopy", options: []string{
		"--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "--add-opens=java.base/java.nio=ALL-UNNAMED",
	}}
	return p.suite("Apache Spark",
		"Structured Streaming on three nodes: no loss through kill -9 of each broker")
}

func (p *processor) suite(client, feature string) *suite {
	pom := filepath.Join("java", p.name, "pom.xml")
	return &suite{
		client: client, isOpen: true, patience: 10 * time.Minute,
		version: func() string { return pinned(pom, "<"+p.name+".version>") },
		need: func(ctx context.Context, e *env) error {
			if err := have("javac"); err != nil {
				return err
			}
			return needJars(ctx, e, p.name, pom)
		},
		cases: []testCase{{feature, p.copyThroughKills}},
	}
}

// copyThroughKills kills each broker in turn while a producer writes and the job copies. The job
// must make progress while the broker is down, and again after its restart.
func (p *processor) copyThroughKills(ctx context.Context, e *env) error {
	if e.nodes != 3 || e.binary == "" {
		return fmt.Errorf("%w: it takes three nodes of its own", errSkip)
	}
	c, err := e.startThree(ctx, e.lockstepd())
	if err != nil {
		return err
	}
	defer c.Close()
	e = e.on(c.Nodes...)
	minISR := map[string]*string{"min.insync.replicas": kadm.StringPtr("2")}
	from, to := e.name("from"), e.name("to")
	for _, topic := range []string{from, to} {
		if _, err := e.topicNamed(ctx, topic, 3, minISR); err != nil {
			return err
		}
	}
	whileRunning, stopJob, err := p.start(ctx, e, from, to)
	if err != nil {
		return err
	}
	defer stopJob()
	return p.killEach(whileRunning, e, c.Nodes, from, to)
}

func (p *processor) killEach(
	ctx context.Context, e *env, nodes []*harness.Node, from, to string,
) error {
	input, err := e.startLoad(ctx, from, 3)
	if err != nil {
		return err
	}
	defer input.stop()
	output, err := e.readCopies(to)
	if err != nil {
		return err
	}
	defer output.client.Close()
	progress := func() error { return output.awaitFirst(ctx, int(input.acked.Load())+100) }
	if err := progress(); err != nil {
		return fmt.Errorf("before the first kill: %w", err)
	}
	for i, n := range nodes {
		n.Kill()
		if err := progress(); err != nil {
			return fmt.Errorf("without node %d: %w", i+1, err)
		}
		if err := n.Start(ctx); err != nil {
			return err
		}
		if err := awaitFullISRs(ctx, kadm.NewClient(output.client)); err != nil {
			return fmt.Errorf("with node %d back: %w", i+1, err)
		}
	}
	sent, err := input.stop()
	if err != nil {
		return err
	}
	return output.verify(ctx, sent, p.exactlyOnce)
}

func awaitFullISRs(ctx context.Context, admin *kadm.Client) error {
	return await(ctx, func() (bool, error) {
		topics, err := admin.ListTopicsWithInternal(ctx)
		full := err == nil
		topics.EachPartition(func(p kadm.PartitionDetail) { full = full && len(p.ISR) == 3 })
		return full, context.Cause(ctx)
	})
}

// start compiles and runs the job. If the job exits, the context ends with that as its cause.
func (p *processor) start(
	ctx context.Context, e *env, from, to string,
) (whileRunning context.Context, stop func(), err error) {
	classes := filepath.Join(e.cache, p.name, "lib", "*") + string(os.PathListSeparator) + e.dir
	source := filepath.Join("java", p.name, p.class+".java")
	err = quiet(ctx, "", "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none",
		"-cp", classes, "-d", e.dir, source)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	cmd := exec.CommandContext(ctx, "java", slices.Concat(p.options, []string{
		"-Xmx768m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + e.dir,
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", classes, p.class,
		e.bootstrap, from, to, filepath.Join(e.dir, "checkpoints"),
	})...)
	cmd.Dir, cmd.Env = e.dir, append(os.Environ(), "SPARK_LOCAL_IP=127.0.0.1")
	job, err := harness.Start(cmd, filepath.Join(e.dir, "job.log"))
	if err != nil {
		cancel(err)
		return nil, nil, err
	}
	go func() {
		err := job.Wait()
		_, thrown, _ := strings.Cut(job.Log(), "Exception in thread ")
		cancel(fmt.Errorf("the job exited: %v: %s", err, firstOf(thrown, job.Log())))
	}()
	return ctx, func() { cancel(nil); job.Kill() }, nil
}
