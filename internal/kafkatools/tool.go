// Package kafkatools has Kafka's command-line tools for containers and machines without Java.
// Their flags and output are Kafka's.
package kafkatools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/clientconfig"
	"github.com/lockstep/lockstep/internal/exitcode"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Command runs a tool and returns its exit code.
type Command = func(args []string, stdout, stderr io.Writer) int

// Commands returns the tools by the names of Kafka's scripts.
func Commands() map[string]Command {
	return map[string]Command{
		"kafka-topics.sh":              runTopics,
		"kafka-configs.sh":             runConfigs,
		"kafka-acls.sh":                runACLs,
		"kafka-broker-api-versions.sh": runAPIVersions,
	}
}

const toolPatience = 60 * time.Second // as Kafka's tools wait

func newToolFlags(name string, servers, config *string, stdout io.Writer) *pflag.FlagSet {
	flags := pflag.NewFlagSet(name, pflag.ContinueOnError)
	flags.SetOutput(stdout) // of --help alone
	flags.StringVar(servers, "bootstrap-server", "", "brokers: `host:port,...`")
	flags.StringVar(config, "command-config", "", "a `file` that says how to log in")
	return flags
}

func runTool(flags *pflag.FlagSet, args []string, servers, config *string, stderr io.Writer, run func(context.Context, *kgo.Client) error) int {
	err := flags.Parse(args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitcode.OK
	}
	if err == nil && *servers == "" {
		err = errors.New("--bootstrap-server is needed")
	}
	var opts []kgo.Opt
	if err == nil {
		opts, err = clientconfig.FromFile(*config)
	}
	if err == nil {
		var client *kgo.Client
		if client, err = kgo.NewClient(append(opts, kgo.SeedBrokers(strings.Split(*servers, ",")...), kgo.RetryTimeout(toolPatience))...); err == nil {
			defer client.Close()
			ctx, cancel := context.WithTimeout(context.Background(), toolPatience)
			defer cancel()
			err = run(ctx, client)
		}
	}
	if err != nil {
		fmt.Fprintf(stderr, "Error while executing %s: %v\n", flags.Name(), Explain(err))
		return exitcode.Failed
	}
	return exitcode.OK
}

// Explain adds what the client cannot know: the client takes a port that serves none of its requests for one that wants a login.
func Explain(err error) error {
	var closed *kgo.ErrFirstReadEOF
	if errors.As(err, &closed) {
		return fmt.Errorf("%w Or is it a controller's port? --bootstrap-server takes a broker's", err)
	}
	return err
}
