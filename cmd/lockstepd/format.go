package main

import (
	"context"
	crand "crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/benbjohnson/clock"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/osdisk"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
	"github.com/lockstep/lockstep/scheduler/wall"
	"github.com/spf13/pflag"
)

// formatOptions are the flags of kafka-storage format, as far as they say who votes.
type formatOptions struct {
	config, clusterID, initial      string
	ignore, standalone, noneInitial bool
	newCluster, join                bool
	scram                           []string
}

// runFormat is "lockstepd format".
func runFormat(args []string, stdout, stderr io.Writer) int {
	o := &formatOptions{}
	flags := o.flags(stdout)
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil && flags.NArg() > 0 {
		err = fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	var cfg *config.Config
	if err == nil {
		cfg, err = o.read()
	}
	var f core.Formatting
	if err == nil {
		f, err = o.formatting(cfg)
	}
	if err == nil {
		err = o.addUsers(cfg, &f)
	}
	if err != nil {
		return usageError(stderr, err)
	}
	defer printOwnerWarnings(cfg, stderr)
	return o.format(cfg, f, stdout, stderr)
}

func (o *formatOptions) flags(stdout io.Writer) *pflag.FlagSet {
	flags := pflag.NewFlagSet("lockstepd format", pflag.ContinueOnError)
	flags.SetOutput(stdout)
	flags.StringVarP(&o.config, "config", "c", "", "the node's server.properties `file`")
	flags.StringVarP(&o.clusterID, "cluster-id", "t", "", "the cluster `id`; lockstepd "+
		"random-uuid generates one. Not needed with static voters, or if another log "+
		"directory has it")
	flags.BoolVarP(&o.ignore, "ignore-formatted", "g", false, "skip directories that are "+
		"already formatted, and format the others. The node begins a new cluster only if "+
		"all voters are up and empty")
	flags.BoolVar(&o.join, "join", false, "join an existing cluster: for a replaced disk or an "+
		"added node. The node never begins a new cluster. Implies --ignore-formatted")
	flags.BoolVar(&o.newCluster, "new-cluster", false, "a majority of empty voters may begin the "+
		"cluster while the others are down. The default without --ignore-formatted and --join")
	flags.BoolVarP(&o.standalone, "standalone", "s", false, "this controller is the only "+
		"initial voter")
	flags.StringVarP(&o.initial, "initial-controllers", "I", "", "the initial voters, the same "+
		"on all nodes: `id@host:port:directory,...`")
	flags.BoolVarP(&o.noneInitial, "no-initial-controllers", "N", false, "discover the voters "+
		"through controller.quorum.bootstrap.servers")
	flags.StringArrayVarP(&o.scram, "add-scram", "S", nil, "an initial SCRAM user: "+
		"`'SCRAM-SHA-256=[name=NAME,password=PASSWORD]'`; may be repeated. Pass it on all "+
		"controllers")
	flags.Usage = func() {
		terminal.Help(stdout, "Format a node's log directories, as kafka-storage does. "+
			"Formatting declares that any earlier\ndata of those disks is permanently "+
			"lost.\n\nUsage: lockstepd format -c FILE [-t ID] [-s | -I VOTERS | -N] [-g] "+
			"[--join | --new-cluster] [-S USER]", flags)
	}
	return flags
}

func (o *formatOptions) read() (*config.Config, error) {
	if o.config == "" {
		return nil, errors.New("format: --config and --cluster-id are required")
	}
	props, err := readProperties(o.config)
	if err == nil {
		err = o.resolveUsers(props)
	}
	if err != nil {
		return nil, err
	}
	cfg, _, err := parseConfig(props)
	return cfg, err
}

// resolveUsers has --add-scram refer to secrets as the file does: in the command itself everybody on the machine would see them.
func (o *formatOptions) resolveUsers(props []config.Property) error {
	for i, argument := range o.scram {
		resolved, err := config.Resolve(append(slices.Clone(props), config.Property{Key: "user", Value: argument, Origin: "--add-scram"}), nodeconfig.Providers())
		if err != nil {
			return err
		}
		o.scram[i] = resolved[len(resolved)-1].Value
	}
	return nil
}

// formatting checks what was asked for against the configuration.
func (o *formatOptions) formatting(cfg *config.Config) (f core.Formatting, err error) {
	static, said := cfg.IsSet("controller.quorum.voters"), 0
	for _, is := range []bool{o.standalone, o.initial != "", o.noneInitial} {
		if is {
			said++
		}
	}
	o.ignore = o.ignore || o.join
	f = core.Formatting{ClusterID: o.clusterID, Dynamic: !static, Purpose: o.purpose()}
	switch {
	case o.join && (o.newCluster || o.standalone):
		return f, errors.New("format: --join is for an existing cluster, and --new-cluster and " +
			"--standalone begin a new one")
	case said > 1:
		return f, errors.New("format: use only one of --standalone, --initial-controllers and " +
			"--no-initial-controllers")
	case static && (o.standalone || o.initial != ""):
		return f, errors.New("format: controller.quorum.voters defines a static quorum; for a " +
			"dynamic quorum set controller.quorum.bootstrap.servers instead")
	case o.clusterID == "" && !static && !o.isReplacement(cfg):
		return f, errors.New("format: --config and --cluster-id are required")
	case !static && cfg.Controller && said == 0 && !o.join && !o.isReplacement(cfg):
		return f, errors.New("format: controller.quorum.voters is not set, so one of " +
			"--standalone, --initial-controllers and --no-initial-controllers is required, or " +
			"--join if the cluster exists")
	case o.standalone && !cfg.Controller:
		return f, errors.New("format: --standalone requires the controller role in " +
			"process.roles")
	case o.standalone:
		f.DirectoryID = randomUUID()
		f.Voters = []raft.Voter{raft.NewVoter(cfg.NodeID, f.DirectoryID, core.Endpoints(cfg.ControllerEndpoints[:1]), cfg.ControllerListenerNames[0])}
	case o.initial != "":
		return f, o.parseInitial(cfg, &f)
	}
	return f, nil
}

// purpose tells a new cluster from a new disk. Scripts pass --ignore-formatted for both.
func (o *formatOptions) purpose() core.Purpose {
	switch {
	case o.join:
		return core.ForExistingCluster
	case o.ignore && !o.newCluster:
		return core.ForAnyCluster
	default:
		return core.ForNewCluster
	}
}

// addUsers has the metadata log begin with users, behind the features that a new cluster runs.
func (o *formatOptions) addUsers(cfg *config.Config, f *core.Formatting) error {
	for _, argument := range o.scram {
		r, err := parseScram(argument)
		if err != nil {
			return fmt.Errorf("format: %w", err)
		}
		if f.Metadata == nil {
			f.Metadata = core.FirstMetadata(cfg)
		}
		f.Metadata = append(f.Metadata, r)
	}
	return nil
}

// isReplacement reports whether the directory with the metadata log is formatted, so that only disks beside it can be new.
func (o *formatOptions) isReplacement(cfg *config.Config) bool {
	_, known, err := logDirsOf(cfg)
	return o.ignore && err == nil && slices.Contains(known, cfg.LogDir)
}

// parseInitial reads the first voters. One that is this node has its directory's id.
func (o *formatOptions) parseInitial(cfg *config.Config, f *core.Formatting) error {
	ids := map[int32]bool{}
	for _, item := range strings.Split(o.initial, ",") {
		v, err := raft.ParseVoter(item, cfg.ControllerListenerNames[0])
		if err != nil {
			return fmt.Errorf("format: --initial-controllers: %w", err)
		}
		if ids[v.ID] {
			return fmt.Errorf("format: --initial-controllers: %d is listed twice", v.ID)
		}
		ids[v.ID] = true
		if v.ID == cfg.NodeID {
			f.DirectoryID = v.DirectoryID
		}
		f.Voters = append(f.Voters, v)
	}
	return nil
}

func (o *formatOptions) format(cfg *config.Config, f core.Formatting, stdout, stderr io.Writer) int {
	names, known, err := logDirsOf(cfg)
	if err == nil && !o.ignore {
		err = refuseFormatted(known)
	}
	if err == nil && len(known) == 0 {
		o.warnOfSecondQuorum(cfg, stderr)
		err = o.checkDerivedID(cfg, stderr)
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: %v\n", err)
		return exitFailed
	}
	loop := wall.New(clock.New(), wall.Options{})
	var disks []disk.Disk
	for _, name := range names {
		d, err := osdisk.New(name, loop)
		if err != nil {
			return usageError(stderr, err)
		}
		defer d.Close()
		disks = append(disks, d)
	}
	err = formatAll(loop, disks, cfg, f)
	switch {
	case errors.Is(err, core.ErrFormatted) && o.ignore:
		fmt.Fprintln(stdout, "All of the log directories are already formatted.")
		return exitOK
	case err != nil:
		fmt.Fprintf(stderr, "lockstepd: %s: %v\n", strings.Join(names, ", "), err)
		return exitFailed
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			o.tell(stdout, name)
		}
	}
	return exitOK
}

// logDirsOf are all log directories of a node, that of the metadata log first, and those among them that are formatted. One that a node
// has found empty and formatted by itself is not, as long as the cluster has not taken it.
func logDirsOf(cfg *config.Config) (all, formatted []string, err error) {
	all = []string{cfg.LogDir}
	for _, name := range cfg.LogDirs {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	for _, name := range all {
		m, err := storage.ParseMetaProperties(os.ReadFile(filepath.Join(name, storage.MetaPropertiesFile)))
		switch {
		case errors.Is(err, os.ErrNotExist) || err == nil && m.IsNew:
		case err != nil:
			return nil, nil, fmt.Errorf("%s: %w", name, err)
		default:
			formatted = append(formatted, name)
		}
	}
	return all, formatted, nil
}

func refuseFormatted(known []string) error {
	if len(known) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %w (--ignore-formatted skips it and formats the others)", strings.Join(known, ", "), core.ErrFormatted)
}

// formatAll runs core.Format to its end.
func formatAll(loop *wall.Loop, disks []disk.Disk, cfg *config.Config, f core.Formatting) error {
	seed := daemon.RandomSeed()
	e := &env.Env{Loop: loop, Disk: disks[0], Disks: disks, Event: event.Discard,
		Rand: daemon.RandomOf(seed)}
	ran, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		loop.Run(context.Background())
		close(ran)
	}()
	loop.Post(func() { core.Format(e, cfg, f, func(_ storage.MetaProperties, err error) { ended <- err }) })
	err := <-ended
	loop.Stop()
	<-ran
	return err
}

// tell prints what a directory was formatted with.
func (o *formatOptions) tell(stdout io.Writer, name string) {
	if m, err := storage.ParseMetaProperties(os.ReadFile(filepath.Join(name, storage.MetaPropertiesFile))); err == nil {
		fmt.Fprintf(stdout, "Formatted %s of node %d, directory id %s.\n", name, m.NodeID, base64.RawURLEncoding.EncodeToString(m.DirectoryID[:]))
	}
}

// randomUUID is one as Kafka makes them: none that begins with a dash, which tools would take for a flag.
func randomUUID() (id [16]byte) {
	for {
		crand.Read(id[:]) // never fails
		id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
		if base64.RawURLEncoding.EncodeToString(id[:])[0] != '-' {
			return id
		}
	}
}

// runRandomUUID is "lockstepd random-uuid".
func runRandomUUID(args []string, stdout, stderr io.Writer) int {
	flags := pflag.NewFlagSet("lockstepd random-uuid", pflag.ContinueOnError)
	flags.Usage = func() {
		fmt.Fprint(stdout, "Print a new random cluster id.\n\nUsage: "+
			"lockstepd random-uuid\n")
	}
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil && flags.NArg() > 0 {
		err = fmt.Errorf("random-uuid: unexpected argument %q", flags.Arg(0))
	}
	if err != nil {
		return usageError(stderr, err)
	}
	id := randomUUID()
	fmt.Fprintln(stdout, base64.RawURLEncoding.EncodeToString(id[:]))
	return exitOK
}
