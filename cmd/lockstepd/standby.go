package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/container"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

const standbyUsage = `Keep a copy of a Lockstep or Apache Kafka cluster at a second site,
with equal offsets and whole transactions, and promote it to a cluster.

Usage: lockstepd standby follow --bootstrap-server HOST:PORT [--config FILE]
       lockstepd standby status [--config FILE]
       lockstepd standby promote [--config FILE] [--planned]
       lockstepd standby resume [--config FILE]

Each has --help. FILE is the server.properties with which the node runs after its promotion.
`

// standbyVariable has the arguments of a follower that a container runs before it starts its node.
const standbyVariable = "STANDBY_ARGS"

func standbyCommands() map[string]func(args []string, stdout, stderr io.Writer) int {
	return map[string]func(args []string, stdout, stderr io.Writer) int{
		"follow": runFollow, "status": runStandbyStatus, "promote": runPromote, "resume": runResume,
	}
}

// runStandby is "lockstepd standby".
func runStandby(args []string, stdout, stderr io.Writer) int {
	commands := standbyCommands()
	switch {
	case len(args) == 0:
		return usageError(stderr, errors.New("standby: choose follow, status, promote or resume; see "+
			"lockstepd standby --help"))
	case commands[args[0]] != nil:
		return commands[args[0]](args[1:], stdout, stderr)
	case args[0] == "--help" || args[0] == "-h":
		terminal.Help(stdout, standbyUsage, nil)
		return exitOK
	}
	return usageError(stderr, fmt.Errorf("standby: %q is none of follow, status, promote and resume",
		args[0]))
}

// standbyNode finds the configuration of a standby's node.
type standbyNode struct {
	options
	formatArgs []string // of a container
}

// newStandbyFlags returns the flags of a command, including the flags that name the node.
func newStandbyFlags(command, usage string, n *standbyNode, stdout io.Writer) *pflag.FlagSet {
	flags := pflag.NewFlagSet("lockstepd standby "+command, pflag.ContinueOnError)
	flags.StringVarP(&n.config, "config", "c", "", "the node's server.properties `file`; default: "+
		"a single node in ./lockstep-data, or the node of a container with "+standbyVariable)
	flags.StringArrayVar(&n.set, "set", nil, "override one key: `key=value`; may be repeated")
	flags.Usage = func() { terminal.Help(stdout, usage, flags) }
	return flags
}

func parseStandbyFlags(flags *pflag.FlagSet, args []string) error {
	if err := terminal.ParseFlags(flags, args); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q; see %s --help", flags.Arg(0), flags.Name())
	}
	return nil
}

// load reads the node's configuration.
func (n *standbyNode) load(warn func(string)) (*config.Config, error) {
	if n.config != "" || n.set != nil || os.Getenv(standbyVariable) == "" {
		configs, err := n.configs(warn)
		if err != nil {
			return nil, err
		}
		return configs[0], nil
	}
	variables, _ := containerVariables(nil) // fails only for arguments
	node, _, err := container.Load(container.Environment{Variables: variables, Parse: parseConfigWith})
	n.formatArgs = append(splitArguments(variables["STORAGE_FORMAT_ARGS"]), node.FormatArgs...)
	return node.Config, err
}

// open parses the flags of a command that ends soon, and opens the node. The follower has printed
// the configuration's warnings.
func (n *standbyNode) open(flags *pflag.FlagSet, args []string) (
	node standby.Node, release func(), err error,
) {
	if err := parseStandbyFlags(flags, args); err != nil {
		return node, nil, err
	}
	cfg, err := n.load(func(string) {})
	if err != nil {
		return node, nil, err
	}
	return daemon.OpenStandby(context.Background(), cfg)
}

// standbyUsageError is the exit code for an error of open.
func standbyUsageError(stderr io.Writer, err error) int {
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	return usageError(stderr, err)
}

func standbyFailure(stderr io.Writer, command string, err error) int {
	if errors.Is(err, standby.ErrNoStandby) {
		err = fmt.Errorf("%w: its follower has not reached the source yet, or has another --config", err)
	}
	usageError(stderr, fmt.Errorf("standby %s: %w", command, kafkatools.Explain(err)))
	return exitFailed
}

// runResume is "lockstepd standby resume".
func runResume(args []string, stdout, stderr io.Writer) int {
	n := &standbyNode{}
	flags := newStandbyFlags("resume", "Drop the cuts of a standby's node, so that its follower "+
		"continues after a conflict or on a full\ndisk. The node cannot be promoted until it has "+
		"caught up again.\n\nUsage: lockstepd standby resume [--config FILE]", n, stdout)
	node, release, err := n.open(flags, args)
	if err != nil {
		return standbyUsageError(stderr, err)
	}
	defer release()
	var was *standby.Status
	err = daemon.WhilePaused(node.Config, func() (err error) {
		was, err = standby.Resume(node)
		return err
	})
	if err != nil {
		return standbyFailure(stderr, "resume", err)
	}
	fmt.Fprintf(stdout, "node %d has dropped %s. It cannot be promoted until its follower has "+
		"caught up with the source\n", was.Node, counted(len(was.Cuts), "cut"))
	return exitOK
}
