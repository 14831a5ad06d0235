package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/clientconfig"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// console is what the console producer and the console consumer have in common. Unlike the other
// tools, they run without a time limit, and a signal ends them cleanly.
type console struct {
	*tool
	role   string // "producer" or "consumer"
	format string // "reader" or "formatter"
	topic  string

	roleConfig  string   // --producer.config or --consumer.config
	clientPairs []string // --command-property
	formatFile  string   // --reader-config or --formatter-config
	formatPairs []string // --reader-property or --formatter-property
}

// newConsole defines the common flags.
func newConsole(role, format, usage string, stdout, stderr io.Writer) *console {
	c := &console{tool: newTool("kafka-console-"+role+".sh", usage, stdout, stderr)}
	c.role, c.format = role, format
	c.flags.StringVar(&c.topic, "topic", "", "the topic's `name`")
	c.flags.StringVar(&c.roleConfig, role+".config", "",
		"a `file` like --command-config, which overrides it")
	c.flags.StringVar(&c.formatFile, format+"-config", "", "`file` with "+format+" properties")
	c.pairsFlag(&c.clientPairs, "command-property", role+"-property",
		"a client property, which overrides the files: `key=value`")
	return c
}

// pairsFlag defines a repeatable flag under its names in Kafka 4.2 and in earlier versions.
func (c *console) pairsFlag(pairs *[]string, name, oldName, usage string) {
	c.flags.StringArrayVar(pairs, name, nil, usage)
	c.flags.Var(c.flags.Lookup(name).Value, oldName, "the same as --"+name+" `key=value`")
}

// main parses the flags and calls run, whose context a signal cancels. The exit code after a
// signal is the JVM's: 128 plus the signal's number.
func (c *console) main(args []string, run func(context.Context) error) int {
	var received syscall.Signal
	code := c.parseAndRun(args, func() error {
		if c.flags.NArg() > 0 {
			return fmt.Errorf("unexpected argument %q", c.flags.Arg(0))
		}
		ctx, stop := cancelOnSignal()
		defer stop()
		err := run(ctx)
		if cause, ok := errors.AsType[interrupted](context.Cause(ctx)); ok {
			received = cause.signal
		}
		if received != 0 && errors.Is(err, context.Canceled) {
			return nil
		}
		return err
	})
	if code == terminal.ExitOK && received != 0 {
		return 128 + int(received)
	}
	return code
}

type interrupted struct{ signal syscall.Signal }

func (i interrupted) Error() string { return i.signal.String() }

// cancelOnSignal handles only the first signal, so a second one kills the process.
func cancelOnSignal() (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signal.Notify(signals, syscall.SIGHUP)
	}
	go func() {
		defer signal.Stop(signals)
		select {
		case s := <-signals:
			cancel(interrupted{s.(syscall.Signal)})
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}

// clientProperties merges the files and the command line. Kafka rejects the old and the new flag
// for a file together, but lockstep-admin adds the new one to every command.
func (c *console) clientProperties() (*properties, error) {
	p, err := readProperties(c.roleConfig)
	if err != nil {
		return nil, err
	}
	later, err := readProperties(c.commandConfig, c.clientPairs...)
	if err != nil {
		return nil, err
	}
	for _, key := range later.keys() {
		if c.commandConfig != "" && p.has(key) && p.values[key] != later.values[key] {
			printf(c.stderr, "warning: %s of --%s.config is overridden\n", key, c.role)
		}
	}
	maps.Copy(p.values, later.values)
	resolved, err := clientconfig.Resolve(p.list())
	p.setAll(resolved)
	return p, err
}

// warnOfMisplaced names the properties without an effect. format has those of the reader or
// formatter, which has read all keys that it knows.
func (c *console) warnOfMisplaced(format *properties) {
	format.warnOfUnused(c.stderr)
	for _, pair := range c.clientPairs {
		if key, _, _ := strings.Cut(pair, "="); format.used[key] {
			printf(c.stderr, "warning: %s has no effect as a client property: pass it with "+
				"--%s-property\n", key, c.format)
		}
	}
}

// overrideWithFlags applies the flags that stand for a property. keys has the property by flag.
func (c *console) overrideWithFlags(p *properties, keys map[string]string) {
	for _, name := range c.given(slices.Sorted(maps.Keys(keys))...) {
		p.values[keys[name]] = c.flags.Lookup(name).Value.String()
	}
}

// configureConnection sets the options of all the tool's clients, and its time to wait for one.
func (c *console) configureConnection(p *properties) (err error) {
	c.servers = cmp.Or(c.servers, p.word("bootstrap.servers", ""))
	if len(ParseServers(c.servers)) == 0 {
		return errors.New("--bootstrap-server is required")
	}
	if classes := p.word("interceptor.classes", ""); classes != "" {
		return fmt.Errorf("interceptor.classes: cannot load the Java class %q", classes)
	}
	if c.options, err = clientconfig.Options(p.list()); err != nil {
		return err
	}
	c.timeout = p.milliseconds("default.api.timeout.ms", defaultTimeout)
	maxAge := p.milliseconds("metadata.max.age.ms", 5*time.Minute)
	backoff := max(p.milliseconds("retry.backoff.ms", 100*time.Millisecond), 10*time.Millisecond)
	c.options = append(c.options,
		kgo.ClientID(p.word("client.id", "console-"+c.role)),
		kgo.MetadataMinAge(reconnectAfter),
		kgo.MetadataMaxAge(min(max(maxAge, reconnectAfter), time.Hour)),
		kgo.RetryBackoffFn(func(failures int) time.Duration {
			return max(backoff, min(time.Duration(failures)*backoff, time.Second))
		}))
	return p.err
}

func (c *console) newClientWith(options ...kgo.Opt) (*kgo.Client, error) {
	own := []kgo.Opt{kgo.SeedBrokers(ParseServers(c.servers)...)}
	return kgo.NewClient(slices.Concat(own, c.options, options)...)
}

// awaitCluster is awaitServer within the tool's timeout.
func (c *console) awaitCluster(ctx context.Context, client *kgo.Client) error {
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	err := c.awaitServer(limited, client)
	if err != nil && limited.Err() != nil {
		return cmp.Or(ctx.Err(), fmt.Errorf("timed out after %s: %w", c.timeout, err))
	}
	return err
}

// describeTopic returns the topic's partitions. With create, the request lets the broker create a
// missing topic; the error is then retriable until the topic exists.
func (c *console) describeTopic(
	ctx context.Context, client *kgo.Client, create bool,
) ([]kmsg.MetadataResponseTopicPartition, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &c.topic}}
	req.AllowAutoTopicCreation = create
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 {
		return nil, fmt.Errorf("the broker described %d topics instead of one", len(resp.Topics))
	}
	if err := kerr.ErrorForCode(resp.Topics[0].ErrorCode); err != nil {
		return nil, fmt.Errorf("topic %s: %w", c.topic, err)
	}
	return resp.Topics[0].Partitions, nil
}

// isPermanent reports whether a broker has returned an error that a retry would get again.
func isPermanent(err error) bool {
	code, ok := errors.AsType[*kerr.Error](err)
	return ok && !code.Retriable
}
