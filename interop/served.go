package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// leaderDies is what each client is tried with on lockstep serve: it writes a hundred records, the
// leader is killed, it writes as many more, and reads all of them. Then the recording has to replay.
const leaderDies = "lockstep serve, whose leader dies"

// recordsOfHalf are written before the leader dies, and as many after that.
const recordsOfHalf = 100

// servedSuites try clients on simulated clusters, each on one of its own.
func servedSuites() []*suite {
	franz := servedGo("franz-go", moduleVersion("github.com/twmb/franz-go"), franzWrites, franzReads)
	franz.cases = append(franz.cases, testCase{"no record lost in two outages", keepsAll})
	sarama := servedGo("sarama", moduleVersion("github.com/IBM/sarama"), saramaWrites, saramaReads)
	sarama.cases = append(sarama.cases, testCase{"records lost with acks=1, and noticed", losesSome})
	return []*suite{
		franz,
		sarama,
		servedGo("segmentio/kafka-go", moduleVersion("github.com/segmentio/kafka-go"), segmentioWrites, segmentioReads),
		servedScript(pythonSuite("librdkafka (confluent-kafka)", "confluent-kafka", "served.py", leaderDies)),
		servedScript(pythonSuite("aiokafka", "aiokafka", "served.py", leaderDies)),
		servedScript(nodeSuite("kafkajs", "served.mjs", leaderDies)),
		{client: "Apache Kafka's tools", version: func() string { return pinned(javaPackages, "<kafka.version>") }, need: needJava,
			cases: []testCase{{leaderDies, javaOnServed}}},
	}
}

// runServed tries all clients on lockstep serve.
func (o *options) runServed(ctx context.Context, work string, report func(result)) error {
	binary, err := buildLockstep(ctx, work)
	if err != nil {
		return err
	}
	for _, s := range servedSuites() {
		if !o.wants(s.client) {
			continue
		}
		e, err := newEnv(&cluster{nodes: 3}, work, o.cache, "served-"+s.client, o.patience)
		if err != nil {
			return err
		}
		e.simulator = binary
		s.run(ctx, e, func(feature string) bool { return strings.Contains(feature, o.features) }, func(r result) {
			if r.Outcome == pass && r.Feature == leaderDies {
				if err := e.checkRecording(ctx); err != nil {
					r.Outcome, r.Detail = fail, err.Error()
				}
			}
			r.Served = true
			report(r)
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// buildLockstep builds the simulator, unless $LOCKSTEP names one.
func buildLockstep(ctx context.Context, dir string) (string, error) {
	if program := os.Getenv("LOCKSTEP"); program != "" {
		return program, nil
	}
	return harness.Build(ctx, "lockstep", dir, "-pgo=off")
}

// recording is where a client's run on lockstep serve is kept.
func (e *env) recording() string { return filepath.Join(e.dir, "recording.txt") }

// checkRecording replays what was recorded: it has to be the same run, to the same digest.
func (e *env) checkRecording(ctx context.Context) error {
	out, err := exec.CommandContext(ctx, e.simulator, "verify", e.recording()).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "the run is identical") {
		return fmt.Errorf("the recording does not replay: %v: %s", err, out)
	}
	return nil
}

// servedScript gives a script the simulator, for which it has the client of its language.
func servedScript(s *suite) *suite {
	command := s.script.command
	s.script.command = func(e *env) *exec.Cmd {
		cmd := command(e)
		clients, _ := filepath.Abs("../clients")
		cmd.Env = append(cmd.Env, "LOCKSTEP="+e.simulator, "CLIENT="+s.client, "RECORDING="+e.recording(),
			"CLIENTS="+clients, "PYTHONPATH="+filepath.Join(clients, "python"), "PYTHONDONTWRITEBYTECODE=1")
		return cmd
	}
	return s
}

// servedGo tries a client that is a Go package.
func servedGo(
	client string, version func() string,
	write func(ctx context.Context, e *env, values []string) error,
	read func(ctx context.Context, e *env, n int) ([]string, error),
) *suite {
	return &suite{client: client, version: version, cases: []testCase{{leaderDies, func(ctx context.Context, e *env) error {
		stop, err := e.serve(ctx)
		if err != nil {
			return err
		}
		defer stop()
		values := strings.Fields(lines(2 * recordsOfHalf))
		if err := write(ctx, e, values[:recordsOfHalf]); err != nil {
			return fmt.Errorf("first half: %w", err)
		}
		if err := e.steer(ctx, "kill", "leader:orders/0"); err != nil {
			return err
		}
		if err := write(ctx, e, values[recordsOfHalf:]); err != nil {
			return fmt.Errorf("second half: %w", err)
		}
		got, err := read(ctx, e, len(values))
		if err == nil && !slices.Equal(got, values) {
			err = fmt.Errorf("the records are %v", got)
		}
		return errors.Join(err, stop())
	}}}}
}

// serve starts lockstep serve; stop ends it, once, and keeps the recording.
func (e *env) serve(ctx context.Context) (stop func() error, err error) {
	cmd := harness.Command(ctx, e.simulator, "serve", "--port=0", "--topic=orders",
		"--record="+e.recording())
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	var notice struct{ Brokers, Control string }
	if err := json.NewDecoder(out).Decode(&notice); err != nil {
		return nil, errors.Join(err, cmd.Wait())
	}
	e.bootstrap, e.controllers = notice.Brokers, notice.Control
	ended := false
	return func() error {
		if ended {
			return nil
		}
		ended = true
		return errors.Join(e.steer(ctx, "stop"), cmd.Wait())
	}, nil
}

// steer is lockstep ctl.
func (e *env) steer(ctx context.Context, args ...string) error {
	return quiet(ctx, "", e.simulator, append([]string{"ctl", "--at", e.controllers}, args...)...)
}

func franzWrites(ctx context.Context, e *env, values []string) error {
	c, err := e.franz()
	if err != nil {
		return err
	}
	defer c.Close()
	for _, v := range values {
		if err := c.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(v)}).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

func franzReads(ctx context.Context, e *env, n int) (got []string, err error) {
	c, err := e.franz(kgo.ConsumeTopics("orders"))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for len(got) < n && ctx.Err() == nil {
		c.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	return got, ctx.Err()
}

func saramaWrites(_ context.Context, e *env, values []string) error {
	config := e.saramaConfig()
	config.Producer.Retry.Backoff = 500 * time.Millisecond // an election takes three seconds
	producer, err := sarama.NewSyncProducer(e.brokers(), config)
	if err != nil {
		return err
	}
	defer producer.Close()
	for _, v := range values {
		m := &sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(v)}
		if _, _, err := producer.SendMessage(m); err != nil {
			return err
		}
	}
	return nil
}

func saramaReads(ctx context.Context, e *env, n int) (got []string, err error) {
	c, err := sarama.NewConsumer(e.brokers(), e.saramaConfig())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	p, err := c.ConsumePartition("orders", 0, sarama.OffsetOldest)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	for len(got) < n {
		select {
		case m := <-p.Messages():
			got = append(got, string(m.Value))
		case <-ctx.Done():
			return got, ctx.Err()
		}
	}
	return got, nil
}

func segmentioWrites(ctx context.Context, e *env, values []string) error {
	transport := e.fresh()
	defer transport.CloseIdleConnections()
	w := &kafka.Writer{
		Addr: kafka.TCP(e.brokers()...), Transport: transport, Topic: "orders", RequiredAcks: kafka.RequireAll,
		BatchTimeout: time.Millisecond, MaxAttempts: 50,
	}
	defer w.Close()
	for _, v := range values {
		if err := w.WriteMessages(ctx, kafka.Message{Value: []byte(v)}); err != nil {
			return err
		}
	}
	return nil
}

func segmentioReads(ctx context.Context, e *env, n int) (got []string, err error) {
	r := kafka.NewReader(kafka.ReaderConfig{Dialer: e.segmentioDialer(), Brokers: e.brokers(), Topic: "orders", MaxWait: time.Second})
	defer r.Close()
	for len(got) < n {
		m, err := r.ReadMessage(ctx)
		if err != nil {
			return got, err
		}
		got = append(got, string(m.Value))
	}
	return got, nil
}

// javaOnServed runs a program that starts its cluster by itself, as a JUnit test would.
func javaOnServed(ctx context.Context, e *env) error {
	jars := filepath.Join(e.cache, e.jars(), "lib", "*")
	classes := filepath.Join(e.dir, "classes")
	err := quiet(ctx, "", "javac", "-d", classes, "-cp", jars,
		"-sourcepath", "../clients/java/src/main/java", "java/Served.java")
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
		"-cp", classes+string(os.PathListSeparator)+jars, "Served", e.recording())
	cmd.Env = append(os.Environ(), "LOCKSTEP="+e.simulator)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, lastLineOf(string(out)))
	}
	return nil
}
