package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/release"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
	"github.com/spf13/pflag"
)

const firstPort = 9092 // of --dev

const usage = `Lockstep is a Kafka-compatible broker.

Usage: lockstepd [flags]
       lockstepd status [--bootstrap-server HOST:PORT] [--watch]
       lockstepd format -c FILE -t ID [-s | -I VOTERS | -N]
       lockstepd check FILE
       lockstepd verify DIR...
       lockstepd recover -c FILE
       lockstepd backup --bootstrap-server HOST:PORT --out DIR
       lockstepd restore DIR [--config FILE]
       lockstepd standby follow|status|promote|resume [--config FILE]
       lockstepd rebalance --bootstrap-server HOST:PORT [--execute]
       lockstepd decommission ID --bootstrap-server HOST:PORT [--execute]
       lockstepd reload -c FILE PID
       lockstepd certificates HOST...
       lockstepd container [NAME=VALUE...]
       lockstepd random-uuid
       lockstepd TOOL [Kafka's flags]

TOOL is kafka-topics.sh, kafka-console-producer.sh, kafka-console-consumer.sh,
kafka-consumer-groups.sh, kafka-configs.sh, kafka-acls.sh, kafka-cluster.sh,
kafka-metadata-quorum.sh, kafka-leader-election.sh, kafka-get-offsets.sh,
kafka-dump-log.sh or kafka-broker-api-versions.sh.

Each has --help. Without flags: one node on 127.0.0.1:%d, data in ./lockstep-data.`

type options struct {
	config string
	set    []string
	dev    int
	port   int
	log    daemon.LogOptions
}

func parseFlags(args []string, stdout io.Writer) (*options, error) {
	if len(args) > 0 {
		if err := unknownCommand(args[0]); err != nil {
			return nil, err
		}
	}
	o := &options{}
	flags := pflag.NewFlagSet("lockstepd", pflag.ContinueOnError)
	flags.SetOutput(stdout)
	flags.StringVar(&o.config, "config", "", "a server.properties `file` with Kafka's keys")
	flags.StringArrayVar(&o.set, "set", nil, "override one key: `key=value`; may be repeated")
	flags.IntVar(&o.dev, "dev", 0, "run a development cluster of `N` nodes in this process")
	flags.IntVar(&o.port, "port", firstPort, "first port of --dev: brokers listen on N ports from here, controllers on the next N")
	logFormat := flags.String("log-format", "text", "log format: text or json")
	logLevels := flags.StringArray("log-level", nil, "the log `LEVEL`, or LOGGER=LEVEL for one "+
		"logger; may be repeated")
	version := flags.Bool("version", false, "print the version and exit")
	flags.Usage = func() { terminal.Help(stdout, fmt.Sprintf(usage, firstPort), flags) }
	if err := terminal.ParseFlags(flags, args); err != nil {
		return nil, err
	}
	if *version {
		fmt.Fprintln(stdout, "lockstepd "+release.Version())
		return nil, pflag.ErrHelp
	}
	var err error
	o.log, err = daemon.ParseLogOptions(*logFormat, *logLevels)
	return o, errors.Join(o.check(flags), err)
}

// unknownCommand returns an error if the first argument is meant as a command. The flags after it
// are then not those of a node, and an error about them would hide the cause.
func unknownCommand(name string) error {
	switch {
	case kafkatools.Commands()[name+".sh"] != nil:
		return fmt.Errorf("unknown command %q; the tool's name is %s.sh", name, name)
	case strings.HasPrefix(name, "kafka-") && strings.HasSuffix(name, ".sh"):
		return fmt.Errorf("%q is not a built-in tool; lockstepd --help lists those. Run "+
			"other tools from Apache Kafka's distribution", name)
	case !strings.HasPrefix(name, "-") && !strings.ContainsAny(name, "./"):
		return fmt.Errorf("unknown command %q; lockstepd --help lists the commands", name)
	}
	return nil
}

func (o *options) check(flags *pflag.FlagSet) error {
	if _, err := o.overrides(); err != nil { // after "--set KEY VALUE" the argument may be a password
		return err
	}
	switch {
	case flags.NArg() > 0 && !strings.ContainsAny(flags.Arg(0), "./"):
		return fmt.Errorf("unknown command %q; lockstepd --help lists the commands", flags.Arg(0))
	case flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; pass a configuration file with --config", flags.Arg(0))
	case o.dev < 0 || o.dev > 9:
		return fmt.Errorf("--dev %d: the number of nodes must be 1 to 9", o.dev)
	case o.dev > 0 && o.config != "":
		return fmt.Errorf("--dev generates its own configuration and cannot be combined with " +
			"--config")
	case o.dev == 0 && flags.Changed("port"):
		return fmt.Errorf("--port requires --dev; otherwise set listeners")
	case o.port < 1 || o.port+2*o.dev > 65535:
		return fmt.Errorf("--port %d: the nodes' ports must be between 1 and 65535", o.port)
	}
	return nil
}

// configs gives the configuration of each node to run in this process.
func (o *options) configs(warn func(string)) ([]*config.Config, error) {
	overrides, err := o.overrides()
	if err == nil {
		err = o.checkOverrides(overrides)
	}
	if err != nil {
		return nil, err
	}
	var configs []*config.Config
	for i, props := range o.properties(overrides) {
		if o.config != "" {
			if props, err = readProperties(o.config); err != nil {
				return nil, err
			}
		}
		c, warnings, err := parseConfig(append(props, o.ofNode(i, overrides)...))
		if err != nil {
			return nil, err
		}
		if len(configs) == 0 {
			for _, w := range warnings {
				warn(w)
			}
		}
		configs = append(configs, c)
	}
	return configs, nil
}

func (o *options) overrides() ([]config.Property, error) {
	var props []config.Property
	for _, s := range o.set {
		key, value, ok := strings.Cut(s, "=")
		if !ok || key == "" {
			return nil, fmt.Errorf("--set %s: not of the form key=value", config.Quotable(s))
		}
		props = append(props, config.Property{Key: strings.TrimSpace(key), Value: value, Origin: "--set"})
	}
	return props, nil
}

// readProperties reads a configuration file. One without any of Kafka's keys is a mistake, such as a template that was not filled in:
// a broker with nothing but defaults would begin with an empty data directory.
func readProperties(file string) ([]config.Property, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	props, err := config.ParseProperties(filepath.Base(file), text)
	if err == nil && !config.HasSettings(props) {
		err = fmt.Errorf("%s has no broker configs; without --config a node starts with its "+
			"defaults", file)
	}
	return props, err
}

// properties are the built-in settings of each node, below a file's.
func (o *options) properties(overrides []config.Property) [][]config.Property {
	if o.dev == 0 {
		if isOneOf(overrides) {
			return [][]config.Property{nil}
		}
		return [][]config.Property{ofOneNode(overrides)}
	}
	var voters []string
	for i := range o.dev {
		voters = append(voters, fmt.Sprintf("%d@127.0.0.1:%d", i+1, o.port+o.dev+i))
	}
	var nodes [][]config.Property
	for i := range o.dev {
		props := devProperties(o, i, strings.Join(voters, ","))
		nodes = append(nodes, append(props, devStore(overrides)))
	}
	return nodes
}

// devStore is the object store that the nodes of --dev share, next to their log directories.
func devStore(overrides []config.Property) config.Property {
	parent := "lockstep-data"
	for _, p := range overrides {
		if dirs := config.SplitList(p.Value); p.Key == "log.dirs" && len(dirs) > 0 {
			parent = dirs[0]
		}
	}
	dir := filepath.Join(parent, config.DefaultStoreDir)
	return config.Property{Key: "rsm.config.dir", Value: dir, Origin: "--dev"}
}

// devTimeouts suit nodes that share a process: none can be far away, and who tries things out does not like to wait.
var devTimeouts = [][2]string{
	{"controller.quorum.election.timeout.ms", "300"},
	{"controller.quorum.election.backoff.max.ms", "300"},
	{"controller.quorum.fetch.timeout.ms", "1000"},
	{"broker.session.timeout.ms", "3000"},
	{"broker.heartbeat.interval.ms", "500"},
}

// isOneOf reports whether the command line makes the node a part of a larger cluster.
func isOneOf(overrides []config.Property) bool {
	return slices.ContainsFunc(overrides, func(p config.Property) bool {
		return strings.HasPrefix(p.Key, "controller.quorum.") && strings.Contains(p.Value, ",") || p.Key == "process.roles"
	})
}

// ofOneNode are the settings of a node that is started without a file. Metrics and health are on the port after its
// listeners, where those are the default ones: beside others the next port may be another node's.
func ofOneNode(overrides []config.Property) (props []config.Property) {
	if !slices.ContainsFunc(overrides, func(p config.Property) bool { return p.Key == "listeners" }) {
		props = append(props, config.Property{Key: "http.listeners", Value: fmt.Sprintf("127.0.0.1:%d", firstPort+2), Origin: "one node"})
	}
	return append(props, nodeconfig.Development("one node")...)
}

// nodesOwnKeys differ from node to node: --dev N sets them for each, and one value for all cannot be right.
var nodesOwnKeys = []string{"node.id", "broker.id", "listeners", "advertised.listeners", "http.listeners", "controller.quorum.voters"}

// checkOverrides refuses what cannot hold for several nodes of --dev.
func (o *options) checkOverrides(overrides []config.Property) error {
	for _, p := range overrides {
		if o.dev > 1 && slices.Contains(nodesOwnKeys, p.Key) {
			return fmt.Errorf("--set %s: it would be the same for all %d nodes of --dev; --port moves their ports", p.Key, o.dev)
		}
	}
	return nil
}

// ofNode are the overrides for the i-th node. Several nodes of --dev have a folder each in the log directories that are named.
func (o *options) ofNode(i int, overrides []config.Property) []config.Property {
	if o.dev <= 1 {
		return overrides
	}
	own := slices.Clone(overrides)
	for at := range own {
		if p := &own[at]; slices.Contains([]string{"log.dirs", "log.dir", "metadata.log.dir"}, p.Key) {
			var dirs []string
			for _, dir := range config.SplitList(p.Value) {
				dirs = append(dirs, filepath.Join(dir, fmt.Sprintf("node-%d", i+1)))
			}
			p.Value = strings.Join(dirs, ",")
		}
	}
	return own
}

func devProperties(o *options, i int, voters string) []config.Property {
	var props []config.Property
	set := func(key, format string, args ...any) {
		props = append(props, config.Property{Key: key, Value: fmt.Sprintf(format, args...), Origin: "--dev"})
	}
	set("node.id", "%d", i+1)
	set("listeners", "PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d", o.port+i, o.port+o.dev+i)
	set("controller.quorum.voters", "%s", voters)
	set("log.dirs", "lockstep-data/node-%d", i+1)
	set("broker.rack", "rack-%d", i+1)
	set("http.listeners", "127.0.0.1:%d", o.port+2*o.dev+i)
	for _, quick := range devTimeouts {
		set(quick[0], "%s", quick[1])
	}
	return append(props, nodeconfig.Development("--dev")...)
}
