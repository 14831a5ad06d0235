// Package daemon runs nodes of the core on real sockets and disks: their log, metrics, health
// checks and signals. cmd/lockstepd reads the configuration and calls Serve.
//
// # Limits of /healthz/restart-safe
//
// On a voter, /healthz/restart-safe waits up to about a second for the other voters' next fetches.
// If an older release leads the quorum, a voter that stopped half a second ago may still count. Two
// voters return 503 for 30 seconds after the third was removed, because it may rejoin with a new
// disk. A voter that restarts meanwhile may forget this wait.
//
// Every 10 seconds each node connects and authenticates to each voter, and each broker to each
// broker. The nodes exchange the results, so the check sees their failure within 20 seconds, or 30
// on a node that is only a controller. Older releases and Apache Kafka report none of their own.
package daemon

import (
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/platform"
	"github.com/lockstep/lockstep/internal/base/terminal"
)

// Service is the nodes to run in this process.
type Service struct {
	Configs     []*config.Config
	Reload      func() ([]*config.Config, error) // reads their configuration again
	Notes       ClusterNotes
	InContainer bool // started as Apache Kafka's image is
}

// Serve runs the nodes until a signal or a failure ends one of them. It returns the exit code.
func Serve(s Service, log *Logger) int {
	for _, warning := range PlatformWarnings(s.Configs...) {
		log.Warn("warning: " + warning)
	}
	tuneMemory()
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signal.Notify(signals, syscall.SIGHUP)
	}
	signal.Ignore(syscall.SIGPIPE) // the log's reader may go: a write fails then, and the broker goes on
	ended := make(chan error, len(s.Configs))
	var nodes []*node
	files := shareFiles(platform.OpenFileLimit(), len(s.Configs), log)
	memory := limitMemory(s.Configs, log)
	memory.limitDecompression(s.Configs[0])
	for _, cfg := range s.Configs {
		n, err := newNode(cfg, s.Notes, log, files, memory, ended)
		if err != nil {
			log.say(&entry{Level: levelFatal, Logger: loggerServer, Node: &cfg.NodeID, Message: fmt.Sprintf("cannot start: %v", err)})
			shutDownAll(nodes, log, signals)
			return terminal.ExitFailed
		}
		n.inContainer = s.InContainer
		nodes = append(nodes, n)
		n.start()
	}
	stats, reloads := make(chan os.Signal, 1), make(chan os.Signal, 1)
	if platform.ReloadSignal != nil {
		signal.Notify(stats, platform.StatsSignal)
		signal.Notify(reloads, platform.ReloadSignal)
	}
	systemd := superviseBySystemd(nodes)
	for {
		select {
		case <-reloads:
			reloadAll(nodes, s.Reload, log)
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
			return terminal.ExitFailed
		}
	}
}

// PlatformWarnings lists the guarantees that these nodes do not give on this operating system.
func PlatformWarnings(configs ...*config.Config) []string {
	var dirs []string
	for _, cfg := range configs {
		dirs = append(append(dirs, cfg.LogDir), cfg.LogDirs...)
	}
	slices.Sort(dirs)
	return platform.Warnings(slices.Compact(dirs))
}

// sameSignal is how long after a signal another one counts as the same: timeout(1) and some
// supervisors signal the process and then its group.
const sameSignal = time.Second

// shutDownAll shuts all nodes down in a controlled way, all at once; a second signal ends the wait.
func shutDownAll(nodes []*node, log *Logger, signals <-chan os.Signal) int {
	began := time.Now()
	done := make(chan error, len(nodes))
	for _, n := range nodes {
		n.shutDown(done)
	}
	code := terminal.ExitOK
	for left := len(nodes); left > 0; {
		select {
		case err := <-done:
			left--
			if err != nil {
				log.printf(levelError, "shutting down: %v", err)
				code = terminal.ExitFailed
			}
		case <-signals:
			if time.Since(began) > sameSignal {
				log.printf(levelWarn, "a second signal: not waiting for the controlled shutdown of %d nodes", left)
				return terminal.ExitFailed
			}
		}
	}
	for _, n := range nodes {
		n.close()
	}
	return code
}
