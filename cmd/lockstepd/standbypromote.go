package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

type promoteOptions struct {
	node    standbyNode
	restore restoreOptions // the voters and users, as for a restore
	standby.PromoteOptions
	isPlanned, yes, json bool
	timeout              time.Duration
}

var errDeclined = errors.New("nothing was changed. Answer yes, or pass --yes")

func (o *promoteOptions) flags(stdout io.Writer) *pflag.FlagSet {
	flags := newStandbyFlags("promote", "Make a node of a standby a node of a new cluster, as of the "+
		"last cut. The command prints that\ntime, and asks before it changes anything. In a standby "+
		"with several nodes, begin with the broker\nthat has the lowest id.\n\nUsage: lockstepd "+
		"standby promote [--config FILE] [--planned | --cut ID]", &o.node, stdout)
	flags.BoolVar(&o.isPlanned, "planned", false, "lose nothing: wait until the source takes no more "+
		"writes and the standby has them all")
	flags.DurationVar(&o.timeout, "timeout", time.Minute, "the longest `time` that --planned waits")
	flags.Int64Var(&o.Cut, "cut", 0, "the `id` that the first node's promotion has printed")
	flags.Int32SliceVar(&o.Without, "without", nil, "`ids` of nodes of the standby that are lost")
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask")
	o.restore.addClusterFlags(flags, "source")
	flags.BoolVar(&o.json, "json", false, "print the result as JSON")
	return flags
}

// runPromote is "lockstepd standby promote": exit code 0 if the node can start.
func runPromote(args []string, stdout, stderr io.Writer) int {
	o := &promoteOptions{}
	node, release, err := o.node.open(o.flags(stdout), args)
	if err != nil {
		return standbyUsageError(stderr, err)
	}
	defer release()
	if err := o.read(node, stderr); err != nil {
		return usageError(stderr, err)
	}
	o.Confirm = func(p *standby.Promotion) error { return o.confirm(p, os.Stdin, stderr) }
	if o.isPlanned {
		err = o.awaitQuiet(stderr)
	}
	var p *standby.Promotion
	if err == nil {
		err = daemon.WhilePaused(node.Config, func() (err error) {
			p, err = standby.Promote(o.PromoteOptions)
			if err != nil && !errors.Is(err, seam.ErrInUse) {
				err = errors.Join(err, protectStandby(node))
			}
			return err
		})
	}
	if errors.Is(err, standby.ErrPromoted) && (o.Cut == 0 || o.Cut == p.Cut) {
		fmt.Fprintf(stderr, "warning: node %d was promoted before, so this command has changed nothing, "+
			"whatever its flags. Change voters and users in the running cluster\n", node.Config.NodeID)
		err = nil
	}
	if err != nil {
		return standbyFailure(stderr, "promote", err)
	}
	o.tell(p, stdout)
	return exitOK
}

// protectStandby gives the files that root has written to the follower's user. A promotion opens
// and closes the logs even if the operator declines it.
func protectStandby(node standby.Node) (err error) {
	for _, dir := range node.Dirs {
		if daemon.IsStandby(dir.Path()) {
			err = errors.Join(err, dir.Protect())
		}
	}
	return err
}

func (o *promoteOptions) read(node standby.Node, stderr io.Writer) error {
	if o.isPlanned && o.Cut != 0 {
		return errors.New("standby promote: --planned chooses the cut, so it is for the first node. " +
			"Pass only --cut on the others")
	}
	o.Node, o.restore.node = node, o.node.options
	if o.node.formatArgs != nil {
		if err := o.takeFormatArgs(); err != nil {
			return err
		}
	}
	if err := o.restore.resolveUsers(); err != nil {
		return err
	}
	r, err := o.restore.optionsFor(node.Config, stderr)
	o.Formatting, o.Users, o.WithoutTiering = r.Formatting, r.Users, r.WithoutTiering
	o.AcceptDeletions = r.AcceptDeletions
	return err
}

// takeFormatArgs gives a container's node the voters and users that a first start would.
func (o *promoteOptions) takeFormatArgs() error {
	theirs, own := &formatOptions{}, &o.restore.voters
	if err := terminal.ParseFlags(theirs.flags(io.Discard), o.node.formatArgs); err != nil {
		return fmt.Errorf("STORAGE_FORMAT_ARGS: %w", err)
	}
	if !own.standalone && own.initial == "" && !own.noneInitial {
		own.standalone, own.initial = theirs.standalone, theirs.initial
		own.noneInitial = theirs.noneInitial
	}
	own.scram = append(theirs.scram, own.scram...)
	return nil
}

// awaitQuiet waits until a promotion would lose nothing.
func (o *promoteOptions) awaitQuiet(stderr io.Writer) error {
	const poll, tellEvery = 100 * time.Millisecond, 2 * time.Second
	began := time.Now()
	for told := began; ; time.Sleep(poll) {
		r, err := standby.Inspect(o.Node, o.Without)
		if errors.Is(err, standby.ErrPromoted) || err == nil && r.Identity.Promotion != nil {
			return nil // Promote continues
		}
		if err != nil {
			return err
		}
		if lead := r.Identity.Layout.Lead().ID; lead != r.Identity.Node && o.Without == nil {
			return nil // Promote says which node comes first
		}
		switch why := r.NotQuiet(began); {
		case why == "":
			o.QuietAfter = began
			return nil
		case time.Since(began) > o.timeout:
			return fmt.Errorf("nothing was changed, because after %s %s", o.timeout, why)
		case time.Since(told) >= tellEvery:
			told = time.Now()
			fmt.Fprintf(stderr, "waiting: %s\n", why)
		}
	}
}

func (o *promoteOptions) confirm(p *standby.Promotion, answers io.Reader, stderr io.Writer) error {
	fmt.Fprintf(stderr, "Cut %d has cluster %s as of %s: %s, %s.\n", p.Cut, p.Source,
		describeAsOf(p.AsOf), counted(p.Topics, "topic"), counted(p.Partitions, "partition"))
	switch {
	case o.isPlanned:
		fmt.Fprintln(stderr, "The source has stopped taking writes, and the cut has all of them.")
	case o.Cut == 0:
		fmt.Fprintln(stderr, "Records and offsets that the source acknowledged after that time may "+
			"be missing.")
	}
	for _, warning := range p.Warnings {
		fmt.Fprintf(stderr, "warning: %s\n", warning)
	}
	if o.yes {
		return nil
	}
	fmt.Fprintf(stderr, "Promote node %d? It cannot follow the source afterwards. [yes/no] ",
		o.Config.NodeID)
	answer, err := bufio.NewReader(answers).ReadString('\n')
	if err != nil {
		fmt.Fprintln(stderr)
	}
	if !slices.Contains([]string{"y", "yes"}, strings.ToLower(strings.TrimSpace(answer))) {
		return errDeclined
	}
	return nil
}

func (o *promoteOptions) tell(p *standby.Promotion, stdout io.Writer) {
	if o.json {
		_ = printJSON(stdout, p) // the reader may be gone
		return
	}
	fmt.Fprintf(stdout, "promoted node %d to cluster %s, with the source as of %s. The node "+
		"can start now\n", o.Config.NodeID, p.Cluster, formatMoment(p.AsOf))
	if others := otherNodes(p.Nodes, o.Config); others != nil && o.Cut == 0 {
		fmt.Fprintf(stdout, "promote each other node (%s) with: lockstepd standby promote %s\n",
			event.IDs(others), o.flagsForOthers(p))
	}
}

// flagsForOthers has no passwords.
func (o *promoteOptions) flagsForOthers(p *standby.Promotion) string {
	flags, voters := fmt.Sprintf("--cut %d --yes", p.Cut), &o.restore.voters
	if p.Without != nil {
		flags += " --without " + event.IDs(p.Without)
	}
	if o.WithoutTiering {
		flags += " --without-tiering"
	}
	if o.AcceptDeletions {
		flags += " --accept-deletions"
	}
	if o.node.formatArgs != nil || o.node.config == "" { // each container has its own
		return flags
	}
	if voters.initial != "" {
		flags += " --initial-controllers " + voters.initial
	} else if voters.standalone || voters.noneInitial {
		flags += " --no-initial-controllers"
	}
	if flags += " --config " + o.node.config; voters.scram != nil {
		flags += ", and the same --add-scram"
	}
	return flags
}

func otherNodes(all []int32, cfg *config.Config) (others []int32) {
	for _, id := range all {
		if id != cfg.NodeID {
			others = append(others, id)
		}
	}
	return others
}
