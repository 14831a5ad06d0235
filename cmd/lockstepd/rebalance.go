package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/clientconfig"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/internal/admin/osseam"
	"github.com/lockstep/lockstep/internal/admin/rebalance"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"
)

const rebalanceUsage = `Spread replicas, bytes and leaders evenly over the brokers and racks.

Usage: lockstepd rebalance --bootstrap-server HOST:PORT [--execute]`

const decommissionUsage = `Move all replicas off some brokers, so that they can be stopped.

Usage: lockstepd decommission ID... --bootstrap-server HOST:PORT [--execute]`

const moveUsage = "\n\nWithout --execute the command prints its plan and changes nothing. The " +
	"same command continues an interrupted run. Exit code 0: the goal is reached, or the plan " +
	"reaches it; 1: it is not; 2: the command line is wrong."

// moveCommand is "lockstepd rebalance" or "lockstepd decommission".
type moveCommand struct {
	name  string
	flags *pflag.FlagSet
	rebalance.Options
	servers, config, throttle string
	execute, cancel, json     bool
}

func runRebalance(args []string, stdout, stderr io.Writer) int {
	c := newMoveCommand("rebalance", rebalanceUsage, stdout)
	c.flags.IntVar(&c.Goal.ReplicationFactor, "replication-factor", 0, "add replicas to the "+
		"partitions that have fewer than `N`, also of internal topics")
	c.flags.StringSliceVar(&c.Goal.Topics, "topic", nil, "consider only the topic `NAME`; may be "+
		"repeated")
	c.flags.Int32SliceVar(&c.Uncordon, "uncordon", nil, "use the decommissioned brokers `ID,...` "+
		"again")
	c.flags.Lookup("uncordon").DefValue = ""
	return c.main(args, c.checkRebalance, stdout, stderr)
}

func runDecommission(args []string, stdout, stderr io.Writer) int {
	c := newMoveCommand("decommission", decommissionUsage, stdout)
	c.flags.BoolVar(&c.Goal.AllowFewerRacks, "allow-fewer-racks", false, "go ahead although "+
		"partitions will span fewer racks")
	return c.main(args, c.readBrokerIDs, stdout, stderr)
}

func newMoveCommand(name, usage string, stdout io.Writer) *moveCommand {
	flags := pflag.NewFlagSet("lockstepd "+name, pflag.ContinueOnError)
	c := &moveCommand{name: name, flags: flags}
	flags.StringVar(&c.servers, "bootstrap-server", "", "brokers of the cluster: `host:port,...`")
	flags.StringVar(&c.config, "command-config", "", "a client properties `file` with the TLS "+
		"and SASL settings, as for Kafka's tools")
	flags.BoolVar(&c.execute, "execute", false, "run the plan")
	flags.BoolVar(&c.cancel, "cancel", false, "cancel the reassignments of an interrupted run, "+
		"and remove its throttles")
	flags.StringVar(&c.throttle, "throttle", "50MiB", "`bytes` per second that each broker may "+
		"send, and receive, for moving replicas")
	flags.IntVar(&c.MovesPerBroker, "moves-per-broker", 10, "a broker copies at most `N` replicas "+
		"at a time")
	flags.DurationVar(&c.Timeout, "timeout", 5*time.Minute, "fail after this `time` without progress")
	flags.BoolVar(&c.json, "json", false, "print the plan and the result as JSON")
	flags.Usage = func() { terminal.Help(stdout, usage+moveUsage, flags) }
	return c
}

func (c *moveCommand) checkRebalance() error {
	switch factor := c.Goal.ReplicationFactor; {
	case c.flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", c.flags.Arg(0))
	case c.flags.Changed("replication-factor") && factor < 1:
		return fmt.Errorf("--replication-factor %d: must be at least 1", factor)
	case c.flags.Changed("topic") && len(c.Goal.Topics) == 0:
		return errors.New("--topic: the name is empty")
	}
	return nil
}

func (c *moveCommand) readBrokerIDs() error {
	isSeparator := func(r rune) bool { return r == ',' || r == ' ' }
	for _, word := range strings.FieldsFunc(strings.Join(c.flags.Args(), ","), isSeparator) {
		id, err := strconv.ParseUint(word, 10, 31)
		if err != nil {
			return fmt.Errorf("%q is not a broker id", word)
		}
		c.Goal.Remove = append(c.Goal.Remove, int32(id))
	}
	if len(c.Goal.Remove) == 0 {
		return errors.New("the id of a broker is required")
	}
	slices.Sort(c.Goal.Remove)
	c.Goal.Remove = slices.Compact(c.Goal.Remove)
	return nil
}

func (c *moveCommand) check() (err error) {
	switch {
	case len(kafkatools.ParseServers(c.servers)) == 0:
		return errors.New("--bootstrap-server is required")
	case c.execute && c.cancel:
		return errors.New("--execute and --cancel exclude each other")
	case c.MovesPerBroker < 1:
		return fmt.Errorf("--moves-per-broker %d: must be at least 1", c.MovesPerBroker)
	case c.Timeout < time.Second:
		return fmt.Errorf("--timeout %s: must be at least 1s", c.Timeout)
	}
	c.Throttle, err = parseRate(c.throttle)
	return err
}

var ratePattern = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?) ?(?:([kKMG])(i?))?B?(?:/s)?$`)

// parseRate reads bytes per second, as in 1000000, 50MB or 1.5GiB/s.
func parseRate(text string) (int64, error) {
	parts := ratePattern.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return 0, fmt.Errorf("--throttle %q: not bytes per second, as in 1000000, 50MB or 1GiB", text)
	}
	rate, _ := strconv.ParseFloat(parts[1], 64) // too large a number is infinite
	base := 1000.0
	if parts[3] != "" {
		base = 1024
	}
	if parts[2] != "" {
		for range strings.Index("KMG", strings.ToUpper(parts[2])) + 1 {
			rate *= base
		}
	}
	if rate < 1 || rate > 1<<50 {
		return 0, fmt.Errorf("--throttle %s: must be between 1 and %d bytes per second", text, 1<<50)
	}
	return int64(rate), nil
}

func (c *moveCommand) main(args []string, checkOwn func() error, stdout, stderr io.Writer) int {
	kafkatools.AllowWrapper(c.flags, stderr)
	err := terminal.ParseFlags(c.flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil {
		err = checkOwn()
	}
	if err == nil {
		err = c.check()
	}
	var client *kgo.Client
	if err == nil {
		client, err = c.connect()
	}
	if err != nil {
		return usageError(stderr, fmt.Errorf("%s: %w", c.name, err))
	}
	defer client.Close()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM,
		syscall.SIGHUP)
	defer stop()
	c.Host, c.Client = osseam.NewHost(ctx), osseam.NewClient(ctx, client)
	return c.run(ctx, &movePrinter{moveCommand: c, stdout: stdout, stderr: stderr})
}

func (c *moveCommand) connect() (*kgo.Client, error) {
	opts, err := clientconfig.FromFile(c.config)
	if err != nil {
		return nil, err
	}
	servers := kafkatools.ParseServers(c.servers)
	return kgo.NewClient(append(opts, kgo.SeedBrokers(servers...), kgo.ClientID("lockstepd-"+c.name),
		kgo.RetryTimeout(5*time.Second))...)
}

func (c *moveCommand) run(ctx context.Context, p *movePrinter) int {
	action := rebalance.Preview
	switch {
	case c.execute:
		action = rebalance.Execute
	case c.cancel:
		action = rebalance.Cancel
	}
	c.Planned, c.Progress, c.Retrying = p.plan, p.progress, p.retrying
	report, err := action(c.Options)
	if err != nil && ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	return p.result(report, kafkatools.Explain(err))
}
