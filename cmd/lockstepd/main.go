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
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

// Exit codes.
const (
	exitOK     = terminal.ExitOK
	exitFailed = terminal.ExitFailed
	exitUsage  = terminal.ExitUsage
)

// commands do something else than run a node.
var commands = map[string]func(args []string, stdout, stderr io.Writer) int{
	"format": runFormat, "check": runCheck, "recover": runRecover, "backup": runBackup, "restore": runRestore, "reload": runReload, "container": runContainer, "certificates": runCertificates, "random-uuid": runRandomUUID,
	"rebalance": runRebalance, "decommission": runDecommission, "verify": runVerify,
	"standby": runStandby, "status": runStatus,
}

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

func run(args []string, stdout, stderr io.Writer) int {
	stderr = safetext.NewMessageWriter(stderr)
	if len(args) > 0 && kafkatools.Commands()[args[0]] != nil {
		// A tool's output may be records, so the tool escapes the names in it.
		return kafkatools.Commands()[args[0]](args[1:], stdout, stderr)
	}
	stdout = safetext.NewMessageWriter(stdout)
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
	log := daemon.NewLogger(stderr, o.log)
	defer log.Flush()
	configs, err := o.configs(func(warning string) { log.Warn("warning: " + warning) })
	if err != nil {
		log.Fatal(err)
		return exitUsage
	}
	again := func() ([]*config.Config, error) { return o.configs(func(string) {}) }
	notes := daemon.NotesOfFile(o.config)
	return daemon.Serve(daemon.Service{Configs: configs, Reload: again, Notes: notes}, log)
}

// usageError prints an error, a line for each that it joins.
func usageError(stderr io.Writer, err error) int {
	for line := range strings.SplitSeq(err.Error(), "\n") {
		fmt.Fprintf(stderr, "lockstepd: %s\n", line)
	}
	return exitUsage
}
