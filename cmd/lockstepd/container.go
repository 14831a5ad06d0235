package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/container"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/osdisk"
	"github.com/lockstep/lockstep/internal/base/terminal"
)

const containerUsage = `Run a node that is configured by environment variables,
as in the images apache/kafka and bitnami/kafka. This is the entry point of Lockstep's image.

Usage: lockstepd container [NAME=VALUE...]

Arguments override the environment.

  KAFKA_NUM_PARTITIONS      sets num.partitions, and so on for each key; __ is _ and ___ is -
  KAFKA_CFG_NUM_PARTITIONS  the same, in bitnami's spelling
  KAFKA_OPTS                -Djava.security.auth.login.config=FILE names a JAAS file
  CLUSTER_ID                the cluster id of new log directories
  STORAGE_FORMAT_ARGS       arguments of lockstepd format
  RECOVER_ARGS              arguments of a lockstepd recover that runs before the node starts
  STANDBY_ARGS              arguments of a lockstepd standby follow; the node starts when promoted
  LOG_FORMAT                json (default) or text

Variables override /mnt/shared/config/server.properties. Without process.roles and listeners the
node is a single-node cluster on port 9092. Its records are in the volume /var/lib/kafka/data.
`

// runContainer is "lockstepd container".
func runContainer(args []string, stdout, stderr io.Writer) int {
	if slices.Contains(args, "--help") || slices.Contains(args, "-h") {
		terminal.Help(stdout, containerUsage, nil)
		return exitOK
	}
	variables, err := containerVariables(args)
	if err != nil {
		return usageError(stderr, err)
	}
	format, levels, logWarnings := container.LogSettings(variables)
	logOptions, err := daemon.ParseLogOptions(format, levels)
	if err != nil {
		return usageError(stderr, err)
	}
	log := daemon.NewLogger(stderr, logOptions)
	defer log.Flush()
	env := container.Environment{Variables: variables, Parse: parseConfigWith}
	node, warnings, err := container.Load(env)
	for _, w := range append(logWarnings, warnings...) {
		log.Warn("warning: " + w)
	}
	if err != nil {
		log.Fatal(err)
		return exitUsage
	}
	if code, isOver := followInContainer(&node, variables[standbyVariable], log); isOver {
		return code
	}
	notes, formatArgs := notesOfContainer(), variables["STORAGE_FORMAT_ARGS"]
	err = notes.Check(node.Config) // before the directories get an id
	if err != nil && !slices.Contains(splitArguments(formatArgs), "--join") {
		log.Fatal(fmt.Errorf("%w. In place of format, create the container again, with "+
			"STORAGE_FORMAT_ARGS=--join for one start if it is to join its cluster", err))
		return exitFailed
	}
	err = prepareDirectories(node, formatArgs, stderr)
	if err == nil {
		err = recoverContainer(node.Config, variables[daemon.RecoverVariable], log)
	}
	if err != nil {
		log.Fatal(err)
		return exitFailed
	}
	reload := func() ([]*config.Config, error) {
		node, _, err := container.Load(env)
		return []*config.Config{node.Config}, err
	}
	if d, _ := inspectDisk(node.Config.LogDir); d.unfit == inMemory {
		notes = nil // the user wants each restart to be empty
	}
	return daemon.Serve(daemon.Service{
		Configs: []*config.Config{node.Config}, Reload: reload, Notes: notes, InContainer: true,
	}, log)
}

// notesOfContainer returns a place in the container's own files, unless they are read-only. Those
// outlast a reboot, after which an engine may restart the container before a disk is mounted.
func notesOfContainer() daemon.ClusterNotes {
	const configDir = "/opt/kafka/config"
	if _, err := inspectDisk(configDir); err != nil {
		return nil
	}
	return daemon.ClusterNotes{filepath.Join(configDir, daemon.NotesDir)}
}

// containerVariables returns the environment, overridden by the arguments.
func containerVariables(args []string) (map[string]string, error) {
	for i, arg := range args {
		if !strings.Contains(arg, "=") { // it may be the second half of a password
			return nil, fmt.Errorf("container: argument %d is not of the form NAME=VALUE", i+1)
		}
	}
	variables := map[string]string{}
	for _, v := range append(os.Environ(), args...) {
		name, value, _ := strings.Cut(v, "=")
		variables[name] = value
	}
	return variables, nil
}

// prepareDirectories gives new log directories the cluster id. If the configuration does not name
// the voters, or if there are arguments for kafka-storage, it formats the directories as
// kafka-storage does.
func prepareDirectories(node container.Node, arguments string, stderr io.Writer) error {
	cfg, args := node.Config, append(splitArguments(arguments), node.FormatArgs...)
	// Without this the directory would get another id below. CLUSTER_ID may correct a wrong one.
	if m, isLost := lostIdentity(cfg); isLost && m.ClusterID == node.ClusterID {
		file := filepath.Join(cfg.LogDir, storage.MetaPropertiesFile)
		fmt.Fprintf(stderr, "warning: %s is lost or corrupt; writing it again\n", file)
		if err := writeMetaProperties(cfg.LogDir, m); err != nil {
			return err
		}
	}
	if len(args) == 0 && cfg.HasStaticVoters() {
		return nameCluster(cfg, node.ClusterID)
	}
	o := &formatOptions{}
	if err := terminal.ParseFlags(o.flags(io.Discard), args); err != nil {
		return fmt.Errorf("STORAGE_FORMAT_ARGS: %w", err)
	}
	o.clusterID, o.ignore = node.ClusterID, true
	f, err := o.formatting(cfg)
	if err == nil {
		err = o.addUsers(cfg, &f)
	}
	if err != nil {
		return fmt.Errorf("STORAGE_FORMAT_ARGS: %w", err)
	}
	if o.format(cfg, f, io.Discard, stderr) != exitOK {
		return errors.New("the log directories could not be formatted")
	}
	return nil
}

// splitArguments reads a variable that holds a command's arguments. Quotes are dropped.
func splitArguments(s string) []string {
	return strings.Fields(strings.NewReplacer("'", "", `"`, "").Replace(s))
}

// nameCluster gives new log directories the cluster's id. They stay new. Formatting them would say
// that no records were lost with what was there before, and this node cannot know that of a volume.
func nameCluster(cfg *config.Config, cluster string) error {
	all, _, err := logDirsOf(cfg)
	if err != nil {
		return err
	}
	for _, dir := range all {
		if _, err := os.Stat(filepath.Join(dir, storage.MetaPropertiesFile)); err == nil {
			continue
		}
		m := storage.MetaProperties{Version: 1, ClusterID: cluster, NodeID: cfg.NodeID, DirectoryID: randomUUID(), IsNew: cfg.Broker}
		err := writeMetaProperties(dir, m) // it creates the directory
		if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
			err = fmt.Errorf("%w: mount a volume there that this user (%d) may write to, or name "+
				"another directory in KAFKA_LOG_DIRS", err, os.Getuid())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// writeMetaProperties replaces a directory's meta.properties atomically and durably.
func writeMetaProperties(dir string, m storage.MetaProperties) (err error) {
	w := newToolWorld()
	defer w.close()
	if w.disk, err = osdisk.New(dir, w.loop); err != nil {
		return err
	}
	return w.await(func(done func(error)) { storage.WriteMetaProperties(w.disk, m, done) })
}
