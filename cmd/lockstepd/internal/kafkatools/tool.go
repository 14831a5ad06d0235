// Package kafkatools has Kafka's command-line tools for containers and machines without Java.
// Their flags and output are Kafka's; docs/tools.md lists the differences.
package kafkatools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Command runs a tool and returns its exit code.
type Command = func(args []string, stdout, stderr io.Writer) int

// Commands returns the tools by the names of Kafka's scripts.
func Commands() map[string]Command {
	return map[string]Command{
		"kafka-acls.sh":                runACLs,
		"kafka-broker-api-versions.sh": runAPIVersions,
		"kafka-cluster.sh":             runCluster,
		"kafka-configs.sh":             runConfigs,
		"kafka-console-consumer.sh":    runConsoleConsumer,
		"kafka-console-producer.sh":    runConsoleProducer,
		"kafka-consumer-groups.sh":     runConsumerGroups,
		"kafka-dump-log.sh":            runDumpLog,
		"kafka-get-offsets.sh":         runGetOffsets,
		"kafka-leader-election.sh":     runLeaderElection,
		"kafka-metadata-quorum.sh":     runMetadataQuorum,
		"kafka-topics.sh":              runTopics,
	}
}

// tool is what all tools have in common: flags, a connection, and output.
type tool struct {
	flags          *pflag.FlagSet
	stdout, stderr io.Writer

	servers, controllers, commandConfig string

	timeout  time.Duration // of the whole command; 0: default.api.timeout.ms
	failFast bool          // do not wait for a server to start
	options  []kgo.Opt     // from commandConfig
}

// newTool defines the common flags. usage is what follows the name in the help.
func newTool(name, usage string, stdout, stderr io.Writer) *tool {
	t := newOfflineTool(name, "--bootstrap-server HOST:PORT "+usage, stdout, stderr)
	t.flags.StringVarP(&t.servers, "bootstrap-server", "b", "", "brokers: `host:port,...`")
	t.flags.StringVarP(&t.commandConfig, "command-config", "c", "",
		"`file` with client properties, such as TLS and SASL settings")
	AllowWrapper(t.flags, stderr)
	return t
}

// AllowWrapper lets the flags win that lockstep-admin, of the Helm chart, puts after the user's.
func AllowWrapper(flags *pflag.FlagSet, stderr io.Writer) {
	terminal.AllowOverride(flags, stderr, "bootstrap-server", "command-config")
}

// newOfflineTool is for a tool that connects to no server.
func newOfflineTool(name, usage string, stdout, stderr io.Writer) *tool {
	t := &tool{flags: pflag.NewFlagSet(name, pflag.ContinueOnError), stdout: stdout, stderr: stderr}
	t.flags.Usage = func() { terminal.Help(stdout, "Usage: "+name+" "+usage, t.flags) }
	return t
}

// acceptControllers is for tools whose requests a controller's listener serves.
func (t *tool) acceptControllers() {
	t.flags.StringVarP(&t.controllers, "bootstrap-controller", "C", "",
		"controllers, instead of brokers: `host:port,...`")
}

// main parses the flags, checks them before it connects, and runs the tool. As in Kafka, a wrong
// command line has the same exit code as any other failure.
func (t *tool) main(
	args []string, check func() error, run func(context.Context, *kgo.Client) error,
) int {
	return t.parseAndRun(args, func() error {
		if err := check(); err != nil {
			return err
		}
		return t.withClient(run)
	})
}

func (t *tool) parseAndRun(args []string, run func() error) int {
	err := terminal.ParseFlags(t.flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return terminal.ExitOK
	}
	if t.isZooKeeperFlag(err) {
		err = fmt.Errorf("%w: like Kafka 4, Lockstep has no ZooKeeper. Give a broker's address "+
			"instead, such as --bootstrap-server localhost:9092", err)
	}
	if err == nil {
		err = run()
	}
	if err != nil {
		printf(t.stderr, "Error while executing %s: %v\n", t.flags.Name(), Explain(err))
		return terminal.ExitFailed
	}
	return terminal.ExitOK
}

// isZooKeeperFlag reports whether err rejects a flag with which old tutorials name the cluster.
func (t *tool) isZooKeeperFlag(err error) bool {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok || t.flags.Lookup("bootstrap-server") == nil {
		return false
	}
	name := unknown.GetSpecifiedName()
	return name == "zookeeper" || name == "authorizer-properties"
}

// given returns the named flags that are on the command line. --flag=false does not count.
func (t *tool) given(names ...string) (found []string) {
	for _, name := range names {
		f := t.flags.Lookup(name)
		if f.Changed && (f.Value.Type() != "bool" || f.Value.String() == "true") {
			found = append(found, name)
		}
	}
	return found
}

func (t *tool) has(names ...string) bool { return len(t.given(names...)) > 0 }

// exactlyOne returns the one of the named flags that is on the command line.
func (t *tool) exactlyOne(names ...string) (string, error) {
	found := t.given(names...)
	if len(found) != 1 {
		return "", fmt.Errorf("exactly one of --%s is required", strings.Join(names, ", --"))
	}
	return found[0], nil
}

// onlyWith rejects flags that the action would ignore.
func (t *tool) onlyWith(action string, names ...string) error {
	if found := t.given(names...); len(found) > 0 && !t.has(action) {
		return fmt.Errorf("--%s requires --%s", found[0], action)
	}
	return nil
}

// printf prints with strings and errors escaped: clients choose names, and brokers repeat them.
func printf(w io.Writer, format string, args ...any) {
	escaped := make([]any, len(args))
	for i, arg := range args {
		switch arg := arg.(type) {
		case string:
			escaped[i] = safetext.Line(arg)
		case error:
			escaped[i] = safetext.Line(arg.Error())
		default:
			escaped[i] = arg
		}
	}
	fmt.Fprintf(w, format, escaped...)
}

// responseError is the error of a response with the broker's message, or nil.
func responseError(code int16, message *string) error {
	return withMessage(kerr.ErrorForCode(code), orElse(message, ""))
}

// withMessage replaces the general description of an error code with the broker's message, which
// may end with that description too.
func withMessage(err error, message string) error {
	if err == nil || message == "" {
		return err
	}
	if code, ok := err.(*kerr.Error); ok {
		return brokerError{code, strings.TrimSuffix(message, ": "+code.Error())}
	}
	return fmt.Errorf("%w %s", err, message)
}

type brokerError struct {
	code    *kerr.Error
	message string
}

func (e brokerError) Error() string { return e.code.Message + ": " + e.message }
func (e brokerError) Unwrap() error { return e.code }

func orElse(s *string, fallback string) string {
	if s == nil {
		return fallback
	}
	return *s
}

// Explain adds a cause that the client library cannot know: it takes a port that closes the
// connection after the first request for one that requires authentication.
func Explain(err error) error {
	var closed *kgo.ErrFirstReadEOF
	if errors.As(err, &closed) {
		return fmt.Errorf("%w Or is it a controller's port? --bootstrap-server takes a broker's", err)
	}
	return err
}
