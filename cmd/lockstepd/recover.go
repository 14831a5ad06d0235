package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/takeover"
	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

const recoverUsage = `Continue the cluster's metadata log on this controller, after a
majority of the voters is lost or has changed its addresses. Run it on one stopped controller only.

Without --confirm it shows each survivor's epoch and offset and what may be lost, and changes
nothing. It keeps a copy of the log, and can be interrupted and repeated. The exit code is 0 if
the log was recovered, 1 if not, and 2 for wrong arguments.

Usage: lockstepd recover -c FILE [--from DIR]... [--voters VOTERS] [--confirm CODE] [--json]

`

// recoverOptions are the flags of "lockstepd recover", but for those that name the configuration.
type recoverOptions struct {
	from            []string
	voters, confirm string
	dryRun          bool
}

func (o *recoverOptions) flags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("lockstepd recover", pflag.ContinueOnError)
	flags.StringArrayVar(&o.from, "from", nil, "the log `directory` of another stopped node, or a "+
		"copy of it, as a further survivor; a broker's counts, too. May be repeated")
	flags.StringVar(&o.voters, "voters", "", "the dynamic voters from now on: "+
		"`id@host:port[:directory],...`. Default: this controller alone")
	flags.StringVar(&o.confirm, "confirm", "", "recover, with the `code` that a run without this "+
		"flag has printed")
	flags.BoolVar(&o.dryRun, "dry-run", false, "change nothing, even with --confirm")
	return flags
}

// runRecover is "lockstepd recover".
func runRecover(args []string, stdout, stderr io.Writer) int {
	o, node := &recoverOptions{}, &options{}
	flags := o.flags()
	flags.StringVarP(&node.config, "config", "c", "", "the controller's server.properties `file`")
	flags.StringArrayVar(&node.set, "set", nil, "override one key: `key=value`; may be repeated")
	asJSON := flags.Bool("json", false, "print the report as JSON")
	flags.Usage = func() { terminal.Help(stdout, recoverUsage, flags) }
	err := terminal.ParseFlags(flags, args)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		return exitOK
	case err != nil:
		return usageError(stderr, err)
	case flags.NArg() > 0:
		return usageError(stderr, fmt.Errorf("recover: unexpected argument %q", flags.Arg(0)))
	case node.config == "":
		return usageError(stderr, errors.New("recover: --config is required; see lockstepd "+
			"recover --help"))
	}
	configs, err := node.configs(func(string) {})
	if err != nil {
		return usageError(stderr, err)
	}
	voters, err := o.parseVoters(configs[0])
	if err != nil {
		return usageError(stderr, err)
	}
	defer printOwnerWarnings(configs[0], stderr)
	report := o.run(configs[0], voters, func(step string) { fmt.Fprintln(stderr, step) })
	if *asJSON {
		err = printJSON(stdout, report)
	} else {
		_, err = io.WriteString(stdout, terminal.Fit(report.text(), terminal.Columns(stdout)))
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: the report is incomplete (status %s): %v\n", report.Status, err)
	}
	if err != nil || report.Status != statusRecovered {
		return exitFailed
	}
	return exitOK
}

// parseVoters reads --voters. A voter without a directory id gets the zero one.
func (o *recoverOptions) parseVoters(cfg *config.Config) (voters []raft.Voter, err error) {
	listener := cfg.ControllerListenerNames[0]
	for _, item := range config.SplitList(o.voters) {
		v, err := raft.ParseVoter(item, listener)
		if err != nil {
			const anyDirectory = ":AAAAAAAAAAAAAAAAAAAAAQ"
			v, err = raft.ParseVoter(item+anyDirectory, listener)
			v.DirectoryID = [16]byte{}
		}
		if err != nil {
			return nil, fmt.Errorf("recover: --voters: %q is not of the form id@host:port[:directory]", item)
		}
		for _, other := range voters {
			if other.ID == v.ID || other.Addr == v.Addr {
				return nil, fmt.Errorf("recover: --voters: %q repeats the id or the address of voter %d",
					item, other.ID)
			}
		}
		if v.ID == cfg.NodeID && cfg.Controller {
			own := raft.NewVoter(v.ID, v.DirectoryID, core.Endpoints(cfg.ControllerEndpoints), listener)
			if own.Addr != v.Addr {
				return nil, fmt.Errorf("recover: --voters has this controller at %s, but it listens at %s",
					v.Addr, own.Addr)
			}
		}
		voters = append(voters, v)
	}
	return voters, nil
}

// run plans the recovery, and applies it if the operator has confirmed that very plan.
func (o *recoverOptions) run(cfg *config.Config, voters []raft.Voter,
	progress func(string)) *recoveryReport {
	r := &recoveryReport{Node: cfg.NodeID, Status: statusFailed}
	w := newToolWorld()
	defer w.close()
	dirs := append([]string{cfg.LogDir}, o.from...)
	copies, err := openCopies(o.from)
	if err == nil {
		_, err = takeover.Check(cfg) // the next start logs the warnings
	}
	if err == nil {
		err = w.lock(cfg.LogDir)
	}
	if err == nil {
		err = w.useOAuth(cfg)
	}
	if err != nil {
		r.Error = err.Error()
		return r
	}
	progress("Reading the metadata log, and querying the other controllers for theirs.")
	var plan *core.RecoveryPlan
	if err := w.await(func(done func(error)) {
		core.PlanRecovery(&w.env, cfg, core.Recovery{Voters: voters, Copies: copies},
			func(p *core.RecoveryPlan, err error) { plan = p; done(err) })
	}); err != nil {
		r.Error = err.Error()
		return r
	}
	r.describe(plan, dirs)
	switch {
	case plan.Refusal != nil:
		r.Status, r.Error = statusRefused, plan.Refusal.Error()
	case o.dryRun || o.confirm == "":
		r.Status = statusUnconfirmed
	case o.confirm != r.Confirm:
		r.Status, r.Error = statusRefused, fmt.Sprintf("--confirm %s is for another node or another "+
			"state of the log; the code for this plan is %s", o.confirm, r.Confirm)
	default:
		progress("Copying the metadata log, and writing the new one.")
		if err := w.await(plan.Apply); err != nil {
			r.Error = fmt.Sprintf("%v. Remove the cause and run the same command again", err)
			return r
		}
		r.Status = statusRecovered
	}
	return r
}

// openCopies opens the directories of --from for reading.
func openCopies(dirs []string) (copies []disk.Disk, err error) {
	for _, dir := range dirs {
		if _, err := os.Stat(filepath.Join(dir, storage.MetaPropertiesFile)); err != nil {
			return nil, fmt.Errorf("%w. --from takes the directory that has meta.properties and %s",
				err, raft.MetadataDir)
		}
		copies = append(copies, readOnlyDisk{root: dir})
	}
	return copies, nil
}

// recoverContainer runs the recovery that RECOVER_ARGS asks for, and logs its report. The node then
// starts unless the recovery failed. A confirmation code fits one node and one state of its log, so
// the variable may be the same on all nodes and may outlive the recovery.
func recoverContainer(cfg *config.Config, arguments string, log *daemon.Logger) error {
	if arguments == "" {
		return nil
	}
	if !cfg.Controller {
		log.Warn(daemon.RecoverVariable + " has no effect on a node that is not a controller. " +
			daemon.RecoverHint(cfg.LogDir))
		return nil
	}
	o := &recoverOptions{}
	flags := o.flags()
	flags.Usage = func() {}
	err := terminal.ParseFlags(flags, splitArguments(arguments))
	if err == nil && flags.NArg() > 0 {
		err = fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	var voters []raft.Voter
	if err == nil {
		voters, err = o.parseVoters(cfg)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", daemon.RecoverVariable, err)
	}
	say := func(line string) { log.Warn(daemon.RecoverVariable + ": " + line) }
	report := o.run(cfg, voters, say)
	for line := range strings.Lines(report.text()) {
		if line = strings.TrimSpace(line); line != "" {
			say(line)
		}
	}
	if report.Status == statusFailed {
		return fmt.Errorf("%s: the recovery failed: %s", daemon.RecoverVariable, report.Error)
	}
	return nil
}
