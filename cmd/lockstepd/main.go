// Command lockstepd is the broker: the core of the simulator on real sockets and disks.
//
// Without arguments it is a one-node broker and controller on 127.0.0.1:9092 with its data in
// ./lockstep-data.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/spf13/pflag"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// commands do something else than run a node.
var commands = map[string]func(args []string, stdout, stderr io.Writer) int{
	"format": runFormat, "check": runCheck, "recover": runRecover, "backup": runBackup, "restore": runRestore, "reload": runReload, "container": runContainer, "certificates": runCertificates, "random-uuid": runRandomUUID,
	"kafka-topics.sh": runTopics, "kafka-configs.sh": runConfigs, "kafka-acls.sh": runACLs, "kafka-broker-api-versions.sh": runAPIVersions,
}

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

func run(args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 && commands[args[0]] != nil {
		return commands[args[0]](args[1:], stdout, stderr)
	}
	o, err := parseFlags(args, stdout)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		return usageError(stderr, err)
	}
	log := newLogger(stderr, o.form, o.levels)
	defer log.flush()
	configs, err := o.configs(func(warning string) { log.answer(levelWarn, "warning: "+warning) })
	if err != nil {
		for text := range strings.SplitSeq(err.Error(), "\n") {
			log.answer(levelFatal, text)
		}
		return exitUsage
	}
	tuneMemory()
	again := func() ([]*config.Config, error) { return o.configs(func(string) {}) }
	return serve(service{configs: configs, again: again}, log)
}

// usageError prints an error, a line for each that it joins.
func usageError(stderr io.Writer, err error) int {
	for line := range strings.SplitSeq(err.Error(), "\n") {
		fmt.Fprintf(stderr, "lockstepd: %s\n", line)
	}
	return exitUsage
}

// service is the nodes to run in this process.
type service struct {
	configs     []*config.Config
	again       func() ([]*config.Config, error) // reads their configuration anew
	inContainer bool                             // started as Apache Kafka's image is
}

// serve runs the nodes until a signal or a failure ends one of them.
func serve(s service, log *logger) int {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signal.Notify(signals, syscall.SIGHUP)
	}
	signal.Ignore(syscall.SIGPIPE) // the log's reader may go: a write fails then, and the broker goes on
	ended := make(chan error, len(s.configs))
	var nodes []*node
	files := shareFiles(openFileLimit(), len(s.configs), log)
	for _, cfg := range s.configs {
		n, err := newNode(cfg, log, files, ended)
		if err != nil {
			log.say(&entry{Level: levelFatal, Logger: loggerServer, Node: &cfg.NodeID, Message: fmt.Sprintf("cannot start: %v", err)})
			shutDownAll(nodes, log, signals)
			return exitFailed
		}
		n.inContainer = s.inContainer
		nodes = append(nodes, n)
		n.start()
	}
	stats, reloads := make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(stats, syscall.SIGUSR1)
	signal.Notify(reloads, reloadSignal)
	systemd := superviseBySystemd(nodes)
	for {
		select {
		case <-reloads:
			reloadAll(nodes, s.again, log)
		case <-stats:
			for _, n := range nodes {
				n.logStats()
			}
		case <-signals:
			systemd.close()
			return shutDownAll(nodes, log, signals)
		case err := <-ended:
			log.printf(levelFatal, "stopping: %v", err)
			systemd.close()
			shutDownAll(nodes, log, signals)
			return exitFailed
		}
	}
}

// sameSignal is how long after a signal another one counts as the same: timeout(1) and some
// supervisors signal the process and then its group.
const sameSignal = time.Second

// shutDownAll shuts all nodes down in a controlled way, all at once; a second signal ends the wait.
func shutDownAll(nodes []*node, log *logger, signals <-chan os.Signal) int {
	began := time.Now()
	done := make(chan error, len(nodes))
	for _, n := range nodes {
		n.shutDown(done)
	}
	code := exitOK
	for left := len(nodes); left > 0; {
		select {
		case err := <-done:
			left--
			if err != nil {
				log.printf(levelError, "shutting down: %v", err)
				code = exitFailed
			}
		case <-signals:
			if time.Since(began) > sameSignal {
				log.printf(levelWarn, "a second signal: not waiting for the controlled shutdown of %d nodes", left)
				return exitFailed
			}
		}
	}
	for _, n := range nodes {
		n.close()
	}
	return code
}
