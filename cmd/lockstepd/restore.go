package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/container"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/osseam"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

type restoreOptions struct {
	node    options // as those of the daemon
	voters  formatOptions
	brokers []int32
	json    bool

	replicas        int
	acceptDeletions bool
	withoutTiering  bool
	inContainer     bool
}

// runRestore is "lockstepd restore": exit code 0 if the node can start with what the backup has, 1 if not, 2 if it was asked for in a wrong way.
func runRestore(args []string, stdout, stderr io.Writer) int {
	o := &restoreOptions{}
	flags := pflag.NewFlagSet("lockstepd restore", pflag.ContinueOnError)
	flags.StringVarP(&o.node.config, "config", "c", "", "the node's server.properties `file`; default: a single node in ./lockstep-data, as lockstepd runs it without a file")
	flags.StringArrayVar(&o.node.set, "set", nil, "override one key: `key=value`; may be repeated")
	flags.BoolVar(&o.inContainer, "container", false, "take the node's settings from the "+
		"environment, as lockstepd container does")
	flags.Int32SliceVar(&o.brokers, "brokers", nil, "`ids` of all brokers of the restored cluster; default: those of the backup, or the single node")
	flags.IntVar(&o.replicas, "replication-factor", config.FullReplicas, "give each partition at "+
		"least `N` replicas, if there are so many brokers. Pass the same on all nodes")
	o.addClusterFlags(flags, "backup")
	flags.BoolVar(&o.json, "json", false, "print what was restored as JSON")
	flags.Usage = func() {
		terminal.Help(stdout, "Restore a node's log directories from a backup. In a cluster, "+
			"restore every node before the\nfirst one starts.\n\nUsage: lockstepd restore DIR "+
			"[--config FILE]", flags)
	}
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil && flags.NArg() != 1 {
		err = errors.New("restore takes one backup directory; see lockstepd restore --help")
	}
	if err == nil && o.replicas < 1 {
		err = fmt.Errorf("--replication-factor %d: must be at least 1", o.replicas)
	}
	var r backup.RestoreOptions
	if err == nil {
		r, err = o.read(stderr)
	}
	if err != nil {
		return usageError(stderr, err)
	}
	r.Progress, r.Starting = progress(stderr), spaceLine(stderr)
	m, err := restoreFrom(flags.Arg(0), r)
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: restore: %s\n", safetext.Line(err.Error()))
		return exitFailed
	}
	for _, warning := range m.Warnings {
		fmt.Fprintf(stderr, "lockstepd: warning: %s\n", warning)
	}
	return tellBackup(m, o.json, "restored", fmt.Sprintf("for node %d in %s", r.Config.NodeID, r.Config.LogDir), stdout, stderr)
}

// addClusterFlags adds the flags for a new cluster that is made of a backup or a source.
func (o *restoreOptions) addClusterFlags(flags *pflag.FlagSet, origin string) {
	flags.BoolVarP(&o.voters.standalone, "standalone", "s", false, "as for format: this "+
		"controller is the only initial voter")
	flags.StringVarP(&o.voters.initial, "initial-controllers", "I", "", "as for format: the "+
		"initial voters, `id@host:port:directory,...`")
	flags.BoolVarP(&o.voters.noneInitial, "no-initial-controllers", "N", false, "as for format: "+
		"discover the voters through controller.quorum.bootstrap.servers")
	flags.StringArrayVarP(&o.voters.scram, "add-scram", "S", nil, "as for format: a SCRAM user "+
		"in addition to those of the "+origin+", "+
		"`'SCRAM-SHA-256=[name=NAME,password=PASSWORD]'`; may be repeated. Pass it on all "+
		"controllers")
	flags.BoolVar(&o.withoutTiering, "without-tiering", false, "restore tiered topics as ordinary "+
		"topics, which keep all their records on disk. Pass it on all nodes")
	flags.BoolVar(&o.acceptDeletions, "accept-deletions", false, "proceed although this node's "+
		"configuration may delete records or offsets that the source kept")
}

// spaceLine prints the size of a restore with tiered topics, which exceeds that of the old disks.
func spaceLine(stderr io.Writer) func(all, tiered int64) {
	return func(all, tiered int64) {
		if tiered > 0 {
			fmt.Fprintf(stderr, "lockstepd: restore: writing %.1f MB to this node's disks, of which "+
				"%.1f MB are the local and remote records of tiered topics\n",
				float64(all)/(1<<20), float64(tiered)/(1<<20))
		}
	}
}

// restoreFrom restores a backup into the log directories of a node's configuration.
func restoreFrom(path string, r backup.RestoreOptions) (*backup.Manifest, error) {
	from := osseam.BackupDir(path)
	defer from.Close()
	r.Host, r.Dir = osseam.NewHost(context.Background()), from
	for _, name := range backup.LogDirPaths(r.Config) {
		dir, err := osseam.LogDir(name)
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		if dir.Contains(from) {
			return nil, fmt.Errorf("log directory %s is not empty: it contains the backup %s. "+
				"Move the backup out of it", name, path)
		}
		r.LogDirs = append(r.LogDirs, dir)
	}
	return backup.Restore(r)
}

func (o *restoreOptions) read(stderr io.Writer) (r backup.RestoreOptions, err error) {
	cfg, err := o.load(func(warning string) { fmt.Fprintf(stderr, "lockstepd: warning: %s\n", warning) })
	if err == nil {
		err = o.resolveUsers()
	}
	if err != nil {
		return r, err
	}
	return o.optionsFor(cfg, stderr)
}

// load reads the node's configuration.
func (o *restoreOptions) load(warn func(string)) (*config.Config, error) {
	if !o.inContainer {
		configs, err := o.node.configs(warn)
		if err != nil {
			return nil, err
		}
		return configs[0], nil
	}
	if o.node.config != "" || o.node.set != nil {
		return nil, errors.New("restore: --container excludes --config and --set")
	}
	variables, _ := containerVariables(nil) // fails only for arguments
	env := container.Environment{Variables: variables, Parse: parseConfigWith}
	node, warnings, err := container.Load(env)
	for _, warning := range warnings {
		warn(warning)
	}
	return node.Config, err
}

func (o *restoreOptions) optionsFor(cfg *config.Config, stderr io.Writer) (
	r backup.RestoreOptions, err error,
) {
	r = backup.RestoreOptions{
		Config: cfg, Brokers: o.brokers, Replicas: o.replicas, WithoutTiering: o.withoutTiering,
		AcceptDeletions: o.acceptDeletions,
	}
	if r.Brokers == nil && isAlone(cfg) {
		r.Brokers = []int32{cfg.NodeID}
	}
	if v := &o.voters; !cfg.HasStaticVoters() || v.standalone || v.initial != "" || v.noneInitial {
		v.clusterID = "the backup's"
		r.Formatting, err = v.formatting(cfg)
		v.warnOfSecondQuorum(cfg, stderr)
	}
	for _, argument := range o.voters.scram {
		user, wrong := parseScram(argument)
		if err = errors.Join(err, wrong); wrong == nil {
			r.Users = append(r.Users, user)
		}
	}
	return r, err
}

// resolveUsers resolves the secrets of --add-scram with the node's config providers.
func (o *restoreOptions) resolveUsers() (err error) {
	var props []config.Property
	if o.node.config != "" && o.voters.scram != nil {
		props, err = readProperties(o.node.config)
	}
	overrides, wrong := o.node.overrides()
	if err = errors.Join(err, wrong); err != nil {
		return err
	}
	return o.voters.resolveUsers(append(props, overrides...))
}

// isAlone reports whether a node is a cluster by itself, as its configuration has it.
func isAlone(cfg *config.Config) bool {
	return cfg.Broker && cfg.Controller && cfg.HasStaticVoters() && len(cfg.Voters) == 1
}
