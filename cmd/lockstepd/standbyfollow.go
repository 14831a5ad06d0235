package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/clientconfig"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/container"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/osseam"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// sourcePatience is for a response of up to 8 MiB, over a slow link too.
	sourcePatience = 20 * time.Second
	// Reading the credentials means reading the metadata log, so they are read less often.
	credentialsEvery    = 30 * time.Second
	credentialsPatience = 10 * time.Second
)

type followOptions struct {
	node                              standbyNode
	servers, client, controllerClient string
	credentials, skipRemote           bool
	nodes                             []string
	brokers                           []int32
	logFormat                         string
}

func (o *followOptions) flags(stdout io.Writer) *pflag.FlagSet {
	flags := newStandbyFlags("follow", "Keep this node's log directories a copy of a running "+
		"cluster, until the process is stopped or the\nnode is promoted. Run it on each node of the "+
		"standby, in place of the broker.\n\nUsage: lockstepd standby follow --bootstrap-server "+
		"HOST:PORT [--config FILE] [--nodes LIST]", &o.node, stdout)
	flags.StringVar(&o.servers, "bootstrap-server", "", "brokers of the source: `host:port,...`")
	flags.StringVar(&o.client, "command-config", "", "a client properties `file` with the TLS and "+
		"SASL settings for the source, as for Kafka's tools")
	flags.BoolVar(&o.credentials, "credentials", false, "also copy SCRAM credentials and delegation "+
		"tokens; they are fetched from a controller, which only brokers and super users may do")
	flags.StringVar(&o.controllerClient, "controller-config", "", "a client properties `file` for "+
		"the source's controllers, with --credentials; default: that of --command-config")
	flags.BoolVar(&o.skipRemote, "skip-remote", false, "keep only the records of tiered topics that "+
		"are on the source's disks; a promoted cluster will not have the others")
	flags.StringSliceVar(&o.nodes, "nodes", nil, "all nodes of a standby with several, each with its "+
		"http.listeners: `id@host:port,...`")
	flags.Int32SliceVar(&o.brokers, "brokers", nil, "`ids` of the brokers among --nodes; default: all")
	flags.StringVar(&o.logFormat, "log-format", "text", "log format: text or json")
	return flags
}

// runFollow is "lockstepd standby follow": exit code 0 after a signal or a promotion.
func runFollow(args []string, stdout, stderr io.Writer) int {
	o := &followOptions{}
	if err := parseStandbyFlags(o.flags(stdout), args); err != nil {
		return standbyUsageError(stderr, err)
	}
	logOptions, err := daemon.ParseLogOptions(o.logFormat, nil)
	if err != nil {
		return usageError(stderr, err)
	}
	log := daemon.NewLogger(stderr, logOptions)
	defer log.Flush()
	cfg, err := o.node.load(func(warning string) { log.Warn("warning: " + warning) })
	if err != nil {
		log.Fatal(err)
		return exitUsage
	}
	code, _ := o.follow(cfg, log)
	return code
}

// followInContainer runs a follower if there are arguments for one. Unless the process is to end,
// the node may start. A promoted node keeps the cluster id of its promotion.
func followInContainer(node *container.Node, arguments string, log *daemon.Logger) (
	code int, isOver bool,
) {
	if strings.TrimSpace(arguments) != "" {
		o := &followOptions{}
		if err := parseStandbyFlags(o.flags(io.Discard), splitArguments(arguments)); err != nil {
			log.Fatal(fmt.Errorf("%s: %w", standbyVariable, err))
			return exitUsage, true
		}
		if code, isPromoted := o.follow(node.Config, log); !isPromoted {
			return code, true
		}
	}
	n, release, err := daemon.OpenStandby(context.Background(), node.Config)
	if err != nil {
		return exitOK, false // the start reports it
	}
	defer release()
	if id, err := n.ReadIdentity(); errors.Is(err, standby.ErrPromoted) {
		node.ClusterID = id.Promotion.Cluster
	}
	if err := daemon.RefuseUnfinished(node.Config); err != nil { // before they are formatted
		log.Fatal(err)
		return exitFailed, true
	}
	return exitOK, false
}

func (o *followOptions) follow(cfg *config.Config, log *daemon.Logger) (code int, isPromoted bool) {
	layout, err := o.layout(cfg)
	var client *kgo.Client
	var controllerOpts []kgo.Opt
	if err == nil {
		client, controllerOpts, err = o.connect()
	}
	if err != nil {
		log.Fatal(err)
		return exitUsage, false
	}
	defer client.Close()
	source := func(ctx context.Context) backup.Options {
		s := backup.Options{Client: osseam.NewClient(ctx, client), SkipRemote: o.skipRemote}
		if o.credentials {
			s.Secrets = cachedCredentials(ctx, client, controllerOpts)
		}
		return s
	}
	s := daemon.Standby{Config: cfg, Layout: layout, Source: source, Explain: kafkatools.Explain}
	return daemon.Follow(s, log)
}

func (o *followOptions) connect() (client *kgo.Client, controllerOpts []kgo.Opt, err error) {
	servers := kafkatools.ParseServers(o.servers)
	switch {
	case len(servers) == 0:
		return nil, nil, errors.New("standby follow: --bootstrap-server is required")
	case o.controllerClient != "" && !o.credentials:
		return nil, nil, errors.New("standby follow: --controller-config requires --credentials")
	}
	opts, err := clientconfig.FromFile(o.client)
	if controllerOpts = opts; err == nil && o.controllerClient != "" {
		controllerOpts, err = clientconfig.FromFile(o.controllerClient)
	}
	if err != nil {
		return nil, nil, err
	}
	client, err = kgo.NewClient(append(slices.Clone(opts), kgo.SeedBrokers(servers...),
		kgo.ClientID("lockstepd-standby"), kgo.RetryTimeout(time.Second), kgo.MetadataMinAge(time.Second),
		kgo.RequestTimeoutOverhead(sourcePatience))...)
	return client, controllerOpts, err
}

func cachedCredentials(ctx context.Context, client *kgo.Client, opts []kgo.Opt,
) func() ([]metadata.Record, error) {
	var records []metadata.Record
	var readAt time.Time
	var failure error
	return func() ([]metadata.Record, error) {
		if time.Since(readAt) >= credentialsEvery {
			ctx, cancel := context.WithTimeout(ctx, credentialsPatience)
			defer cancel()
			records, failure = osseam.Credentials(ctx, client, opts)()
			readAt = time.Now()
		}
		return records, failure
	}
}

func (o *followOptions) layout(cfg *config.Config) (standby.Layout, error) {
	if o.nodes == nil {
		if len(cfg.Voters) > 1 || !cfg.Broker || !cfg.Controller || o.brokers != nil {
			return nil, errors.New("this node's configuration is that of a cluster: list all nodes " +
				"of the standby as --nodes ID@HOST:PORT,..., each with its http.listeners")
		}
		return standby.Layout{{ID: cfg.NodeID, IsBroker: true}}, nil
	}
	var layout standby.Layout
	for _, text := range o.nodes {
		m, err := parseMember(strings.TrimSpace(text))
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(layout, func(other standby.Member) bool { return other.ID == m.ID }) {
			return nil, fmt.Errorf("--nodes lists node %d twice", m.ID)
		}
		m.IsBroker = o.brokers == nil || slices.Contains(o.brokers, m.ID)
		layout = append(layout, m)
	}
	slices.SortFunc(layout, func(a, b standby.Member) int { return cmp.Compare(a.ID, b.ID) })
	for _, id := range o.brokers {
		if !slices.Contains(layout.Brokers(), id) {
			return nil, fmt.Errorf("--brokers lists node %d, and --nodes does not", id)
		}
	}
	return layout, layout.Check(cfg)
}

func parseMember(text string) (m standby.Member, err error) {
	idText, address, _ := strings.Cut(text, "@")
	m.Address = strings.TrimSuffix(strings.TrimPrefix(address, "http://"), "/")
	id, err := strconv.ParseUint(idText, 10, 31)
	_, port, wrong := net.SplitHostPort(m.Address)
	if _, notNumber := strconv.ParseUint(port, 10, 16); cmp.Or(err, wrong, notNumber) != nil {
		return m, fmt.Errorf("--nodes: %q is not of the form ID@HOST:PORT", text)
	}
	m.ID = int32(id)
	return m, nil
}
