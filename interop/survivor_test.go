package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/internal/testkit/skips"
)

// library runs named clients of one client library. Each client executes its commands in order:
//
//	consume TOPIC assigned|classic|consumer earliest|latest|none   in the group of its name
//	idempotent, transactional   open a new producer, for the topic of its name
//	begin, send VALUE, commit, abort
//
// A producer's command ends with the event "done" or "error TEXT". A consumer reports each
// "record VALUE" and "error TEXT" that its poll returns, and keeps polling. A program reads
// commands and prints events as lines that begin with the client's name.
type library struct {
	name string
	// truncated is in the error by which a consumer reports that the log was truncated.
	truncated string
	// commitsAssigned means that a consumer commits offsets without being a member.
	commitsAssigned bool
	command         func(client, command string)

	mu     sync.Mutex
	events map[string][]clientEvent
}

type clientEvent struct{ kind, text string }

func (l *library) report(client, kind, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.events == nil {
		l.events = map[string][]clientEvent{}
	}
	l.events[client] = append(l.events[client], clientEvent{kind, text})
}

func (l *library) eventsOf(client string) []clientEvent {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.events[client]
}

// startLibraries returns those of the three that this machine can run.
func startLibraries(t *testing.T, e *env) []*library {
	ctx := t.Context()
	franz := &library{name: "franz-go", truncated: "lost records"}
	var clients sync.Map
	bootstrap := e.bootstrap
	franz.command = func(name, command string) {
		fresh := &franzSurvivor{library: franz, name: name, bootstrap: bootstrap}
		s, _ := clients.LoadOrStore(name, fresh)
		go s.(*franzSurvivor).run(ctx, strings.Fields(command))
	}
	all := []*library{franz}
	add := func(l *library, lacks error, cmd *exec.Cmd) {
		if lacks != nil {
			t.Logf("%s is skipped: %v", l.name, lacks)
			skips.Record("standby clients of "+l.name, lacks.Error())
			return
		}
		l.start(t, cmd, filepath.Join(e.dir, l.name+".log"))
		all = append(all, l)
	}
	jars := harness.Kafka{Lib: filepath.Join(e.cache, e.jars(), "lib")}
	add(&library{name: "java", truncated: "LogTruncationException", commitsAssigned: true},
		needJava(ctx, e), jars.Tool(ctx, "java/Survivor.java", e.bootstrap))
	add(&library{name: "librdkafka", truncated: "truncation detected", commitsAssigned: true},
		needPython(ctx, e), harness.Command(ctx, python(e), "python/survivor.py", e.bootstrap))
	return all
}

func (l *library) start(t *testing.T, cmd *exec.Cmd, logFile string) {
	commands, err := cmd.StdinPipe()
	check(t, err)
	events, out := io.Pipe()
	cmd.Stdout = out
	p, err := harness.Start(cmd, logFile)
	check(t, err)
	t.Cleanup(func() {
		if p.Kill(); t.Failed() {
			t.Logf("the log of %s ends:\n%s", l.name, harness.Tail(p.Log()))
		}
		out.Close()
	})
	l.command = func(client, command string) { fmt.Fprintln(commands, client, command) }
	go func() {
		for lines := bufio.NewScanner(events); lines.Scan(); {
			client, event, _ := strings.Cut(lines.Text(), " ")
			kind, text, _ := strings.Cut(event, " ")
			l.report(client, kind, text)
		}
	}()
}

// franzSurvivor is a client of franz-go. It gets a command only after the previous one has ended.
type franzSurvivor struct {
	*library
	name, bootstrap string
	client          *kgo.Client
}

func (s *franzSurvivor) run(ctx context.Context, words []string) {
	var err error
	switch words[0] {
	case "consume":
		err = s.consume(ctx, words[1], words[2], words[3])
	case "idempotent":
		err = s.open(ctx)
	case "transactional":
		err = s.open(ctx, kgo.TransactionalID(s.name), kgo.TransactionTimeout(10*time.Minute))
	case "begin":
		err = s.client.BeginTransaction()
	case "send":
		r := &kgo.Record{Topic: s.name, Value: []byte(words[1])}
		err = s.client.ProduceSync(ctx, r).FirstErr()
	case "commit", "abort":
		err = s.client.EndTransaction(ctx, words[0] == "commit")
	}
	if err != nil {
		s.report(s.name, "error", err.Error())
	} else {
		s.report(s.name, "done", "")
	}
}

func (s *franzSurvivor) open(ctx context.Context, opts ...kgo.Opt) (err error) {
	opts = append(opts, kgo.SeedBrokers(s.bootstrap), kgo.WithContext(ctx))
	if s.client, err = kgo.NewClient(opts...); err == nil {
		context.AfterFunc(ctx, s.client.Close)
	}
	return err
}

func (s *franzSurvivor) consume(ctx context.Context, topic, protocol, reset string) error {
	opts := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(map[string]kgo.Offset{
		"earliest": kgo.NewOffset().AtStart(),
		"latest":   kgo.NewOffset().AtEnd(),
		"none":     kgo.NoResetOffset(),
	}[reset])}
	switch protocol {
	case "assigned":
		opts[0] = kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
			topic: {0: kgo.NewOffset().AtStart()},
		})
	case "consumer":
		opts = append(opts, kgo.ServerSideBalancer())
		fallthrough
	default:
		opts = append(opts, kgo.ConsumerGroup(s.name), kgo.AutoCommitInterval(time.Second))
	}
	if err := s.open(ctx, opts...); err != nil {
		return err
	}
	for ctx.Err() == nil {
		fetches := s.client.PollFetches(ctx)
		for _, e := range fetches.Errors() {
			s.report(s.name, "error", e.Err.Error())
		}
		fetches.EachRecord(func(r *kgo.Record) { s.report(s.name, "record", string(r.Value)) })
	}
	return ctx.Err()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
