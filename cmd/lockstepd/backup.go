package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/clientconfig"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/osseam"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"
)

type backupOptions struct {
	servers, out, config, controllerConfig string
	credentials, json, skipRemote          bool
}

// runBackup is "lockstepd backup": exit code 0 if the backup is whole, 1 if it is not, 2 if it was asked for in a wrong way.
func runBackup(args []string, stdout, stderr io.Writer) int {
	o := &backupOptions{}
	flags := pflag.NewFlagSet("lockstepd backup", pflag.ContinueOnError)
	flags.StringVar(&o.servers, "bootstrap-server", "", "brokers of the cluster: `host:port,...`")
	flags.StringVar(&o.out, "out", "", "a new or empty `directory` for the backup")
	flags.StringVar(&o.config, "command-config", "", "a client properties `file` with the TLS "+
		"and SASL settings, as for Kafka's tools")
	flags.BoolVar(&o.credentials, "credentials", false, "also back up SCRAM credentials and "+
		"delegation tokens; they are fetched from a controller, which only brokers and "+
		"super users may do")
	flags.StringVar(&o.controllerConfig, "controller-config", "", "a client properties `file` "+
		"for the controllers, with --credentials; default: that of --command-config")
	flags.BoolVar(&o.skipRemote, "skip-remote", false, "leave out the records of tiered topics "+
		"that are only in the remote store; a restored cluster will not have them")
	flags.BoolVar(&o.json, "json", false, "print the contents of the backup as JSON")
	flags.Usage = func() {
		terminal.Help(stdout, "Back up a running cluster, with its topics, configs and committed "+
			"offsets, to a directory.\n\nUsage: lockstepd backup --bootstrap-server HOST:PORT "+
			"--out DIR", flags)
	}
	kafkatools.AllowWrapper(flags, stderr)
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil {
		err = o.check(flags)
	}
	var opts []kgo.Opt
	if err == nil {
		opts, err = clientconfig.FromFile(o.config)
	}
	controllerOpts := opts
	if err == nil && o.controllerConfig != "" {
		controllerOpts, err = clientconfig.FromFile(o.controllerConfig)
	}
	if err != nil {
		return usageError(stderr, err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	return o.run(ctx, opts, controllerOpts, stdout, stderr)
}

func (o *backupOptions) check(flags *pflag.FlagSet) error {
	switch {
	case flags.NArg() > 0:
		return fmt.Errorf("backup: unexpected argument %q", flags.Arg(0))
	case len(kafkatools.ParseServers(o.servers)) == 0 || o.out == "":
		return errors.New("backup: --bootstrap-server and --out are required")
	case o.controllerConfig != "" && !o.credentials:
		return errors.New("backup: --controller-config requires --credentials")
	}
	return nil
}

func (o *backupOptions) run(ctx context.Context, opts, controllerOpts []kgo.Opt, stdout, stderr io.Writer) int {
	const patience = 10 * time.Second // for a request; others follow
	opts = append(opts, kgo.SeedBrokers(kafkatools.ParseServers(o.servers)...), kgo.ClientID("lockstepd-backup"), kgo.RetryTimeout(patience))
	client, err := kgo.NewClient(opts...)
	if err != nil {
		return usageError(stderr, err)
	}
	defer client.Close()
	dir := osseam.BackupDir(o.out)
	defer dir.Close()
	b := backup.Options{
		Host: osseam.NewHost(ctx), Dir: dir, Client: osseam.NewClient(ctx, client),
		Progress: progress(stderr), Retrying: retryLines(stderr), SkipRemote: o.skipRemote,
	}
	if o.credentials {
		b.Secrets = osseam.Credentials(ctx, client, controllerOpts)
	}
	m, err := backup.Run(b)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("interrupted: %s is not finished. The same command starts over", o.out)
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: backup: %v\n", kafkatools.Explain(err))
		return exitFailed
	}
	return tellBackup(m, o.json, "backed up", "in "+o.out, stdout, stderr)
}

// tellBackup prints what is in a backup, or was restored of it.
func tellBackup(m *backup.Manifest, asJSON bool, done, where string, stdout, stderr io.Writer) int {
	var err error
	if asJSON {
		err = printJSON(stdout, m)
	} else {
		partitions := 0
		for _, t := range m.Topics {
			partitions += len(t.Partitions)
		}
		_, err = fmt.Fprintf(stdout, "%s cluster %s as of %s: %d topics, %d partitions, %.1f MB, %s\n",
			done, m.Cluster, m.Taken.Format(time.RFC3339), len(m.Topics), partitions, float64(m.Size())/(1<<20), where)
		for _, note := range m.Notes {
			_, err = fmt.Fprintf(stdout, "note: %s\n", note)
		}
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: the output is incomplete: %v\n", err)
		return exitFailed
	}
	return exitOK
}

// progress writes how far long work is, once a second, if stderr is a terminal.
func progress(stderr io.Writer) func(written, all int64) {
	f, ok := safetext.Innermost(stderr).(*os.File)
	if !ok {
		return nil
	}
	if info, err := f.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return nil
	}
	var mu sync.Mutex
	last := time.Now()
	return func(written, all int64) {
		mu.Lock()
		defer mu.Unlock()
		if now := time.Now(); now.Sub(last) >= time.Second {
			last = now
			fmt.Fprintf(f, "%d of about %d MB\n", written>>20, all>>20)
		}
	}
}

// retryLines says why a backup is delayed, at most once in five seconds.
func retryLines(stderr io.Writer) func(reason error) {
	last := time.Now()
	return func(reason error) {
		if now := time.Now(); now.Sub(last) >= 5*time.Second {
			last = now
			fmt.Fprintf(stderr, "lockstepd: backup: retrying: %v\n", reason)
		}
	}
}
