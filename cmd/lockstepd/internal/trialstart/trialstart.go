// Package trialstart finds what the next start of a node would report about a log directory. It
// runs the start's own code on a simulated disk, so all changes stay in memory.
package trialstart

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/datadir"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

const (
	logsAtOnce = 32        // bounds the memory for small files and indexes
	patience   = time.Hour // of simulated time
)

// ErrInUse is the error of Run if the files may change while it reads them.
var ErrInUse = errors.New("a broker may be running")

// Finding is something that a start would report.
type Finding struct {
	Directory string `json:"directory"` // of the partition, or else the log directory
	Problem   string `json:"problem"`   // names the file
	Effect    string `json:"effect"`    // what the start does about it
}

// Recovery is what a start would do with a log that is not as a clean shutdown left it. That alone
// is no sign of corruption.
type Recovery struct {
	Directory      string   `json:"directory"`
	Cases          []string `json:"cases"` // see docs/architecture.md#log-recovery
	LogEndOffset   int64    `json:"logEndOffset"`
	TruncatedBytes int64    `json:"truncatedBytes"`
}

func recoveryOf(dir string, e *event.Event) Recovery {
	return Recovery{dir, strings.Split(e.Cases, ", "), e.Offset, e.Len}
}

// String describes a recovery that truncates its log.
func (r Recovery) String() string {
	return fmt.Sprintf("%s (%s): a start truncates %d bytes, and the log end offset is then %d",
		r.Directory, strings.Join(r.Cases, ", "), r.TruncatedBytes, r.LogEndOffset)
}

// Run opens the logs in the log directory root that keep accepts, and reads their indexes. It
// appends the new findings to known.
func Run(known []Finding, root string, keep datadir.Keep) ([]Finding, []Recovery, error) {
	t := &trial{root: root, found: known}
	dirs, _, err := datadir.List(root, keep)
	for i := 0; err == nil && i < max(len(dirs), 1) && !isInUse(root); i += logsAtOnce {
		err = t.start(dirs[i:min(i+logsAtOnce, len(dirs))])
	}
	if isInUse(root) {
		return known, nil, ErrInUse
	}
	return t.found, t.recoveries, err
}

// isInUse relies on the mark of a clean shutdown where the system does not show locks.
func isInUse(root string) bool {
	_, isLocked := datadir.User(root)
	_, noMark := os.Stat(filepath.Join(root, storage.CleanShutdownFile))
	return isLocked || runtime.GOOS != "linux" && noMark != nil
}

type trial struct {
	root       string
	found      []Finding
	recoveries []Recovery
	pending    int      // openings that have not ended
	dirs       []string // that the current start has
}

// start opens the logs in some subdirectories.
func (t *trial) start(dirs []string) (err error) {
	var files datadir.Reader
	defer files.Close()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // a bad sector in a mapped file
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("cannot open the logs %s: %v", strings.Join(dirs, ", "), p)
		}
	}()
	t.dirs = dirs
	world := virtual.New(0)
	world.StartWallClocksAt(time.Now().UnixMilli())
	d := simdisk.New(world.Node(0), 0, simdisk.Options{})
	err = datadir.Load(d, &files, t.root, func(dir string) bool {
		return slices.Contains(dirs, dir) || dir == storage.JournalDir
	})
	if err != nil {
		return err
	}
	e := &env.Env{Loop: world.Node(0), Disk: d, Event: t}
	e.Rand = func(purpose string) *rand.Rand { return virtual.Rand(0, purpose) }
	t.openQuorum(e, slices.Contains(dirs, raft.MetadataDir))
	t.openLogs(e)
	if world.RunUntil(scheduler.Instant(patience)); t.pending > 0 {
		return fmt.Errorf("opening the logs %s did not end", strings.Join(dirs, ", "))
	}
	return nil
}

// openQuorum reads the node's identity, and the metadata log if it has one.
func (t *trial) openQuorum(e *env.Env, hasLog bool) {
	t.pending++
	storage.ReadMetaProperties(e.Disk, func(m storage.MetaProperties, err error) {
		if errors.Is(err, disk.ErrNotExist) {
			err = core.ErrLostMetaProperties
		} else if err == nil && m.DirectoryID == [16]byte{} { // the broker cannot register
			err = errors.New("meta.properties has no directory.id")
		}
		if err == core.ErrLostMetaProperties || errors.Is(err, storage.ErrCorrupt) {
			t.pending--
			t.addLostIdentity(err)
			return
		}
		if err != nil || !hasLog {
			t.onOpened(t.root, err)
			return
		}
		cfg := raft.Config{
			NodeID: m.NodeID, ClusterID: m.ClusterID, DirectoryID: m.DirectoryID, CanBecomeVoter: true,
		}
		// The node is never started, so it needs neither a network nor a listener.
		raft.Open(e, cfg, wire.NewPeers(e, "", 0), nil, func(_ *raft.Node, err error) {
			t.onOpened(filepath.Join(t.root, raft.MetadataDir), err)
		})
	})
}

// addLostIdentity reports a meta.properties that is missing or corrupt.
func (t *trial) addLostIdentity(why error) {
	switch _, err := os.Stat(filepath.Join(t.root, raft.MetadataDir)); {
	case err == nil:
		t.add(t.root, why.Error(), "A start writes it again if "+raft.CommittedFile+
			" has its ids, and fails otherwise. lockstepd check reports which")
	case why == core.ErrLostMetaProperties:
		t.add(t.root, "meta.properties is missing", "If the node has used this directory before, "+
			"a start leaves its replicas offline, or fails. lockstepd format --ignore-formatted "+
			"--cluster-id ID writes a new file and keeps the records")
	default:
		t.add(t.root, why.Error(), "The node does not start")
	}
}

func (t *trial) openLogs(e *env.Env) {
	t.pending++
	dirs := []*storage.LogDir{storage.NewLogDir(e, t.root, [16]byte{})}
	config := func(event.Partition) storage.LogConfig { return storage.DefaultLogConfig() }
	storage.OpenManager(e, dirs, config, func(logs *storage.Manager, err error) {
		if t.onOpened(t.root, err); err == nil {
			logs.Each(readSegments)
		}
	})
}

// readSegments reads the first batch of each segment. Only then does a log compare the segment's
// indexes and identity with its manifest. It reports a difference as an event.
func readSegments(l *storage.Log) {
	config := l.Config()
	config.Compact = true // the topic may be, and then a gap is no corruption
	l.SetConfig(config)
	release := func(s storage.Slice, _ error) { s.Release() }
	for _, g := range l.Segments() {
		r := storage.ReadRequest{Offset: max(g.Base, l.LocalStartOffset()), UpTo: g.End, MaxBytes: 1}
		release(l.Read(r, release))
	}
}

func (t *trial) onOpened(dir string, err error) {
	if t.pending--; err != nil {
		t.add(dir, err.Error(), "The node does not start, or takes the directory offline")
	}
}

// Emit implements event.Sink.
func (t *trial) Emit(e *event.Event) {
	dir, problem, effect := t.root, e.Note, ""
	if e.Partition.Topic != "" {
		dir = filepath.Join(dir, e.Partition.String())
	}
	switch e.Kind {
	case event.Recovered:
		if e.Cases != "clean-shutdown" {
			t.recoveries = append(t.recoveries, recoveryOf(dir, e))
		}
		return
	case event.FileCorrupt:
		effect = "A start rebuilds the file, or repairs its records from another replica"
		if strings.Contains(problem, storage.JournalDir) {
			if log := e.Partition.String(); strings.Contains(problem, "its records of ") &&
				!slices.Contains(t.dirs, log) {
				return // this start lacks the log on purpose
			}
			effect = "A start replays the rest, and fetches missing records from another replica"
		}
	case event.RecordsCorrupt:
		effect = "The broker does not serve these records, and repairs them from another replica"
	case event.RecordsSetAside:
		problem, _, _ = strings.Cut(problem, "; copied to ")
		effect = fmt.Sprintf("A start truncates the log to offset %d, and keeps a copy", e.Offset)
	default:
		return
	}
	if strings.Contains(problem, ".log") && e.Partition != event.MetadataPartition &&
		e.Kind != event.RecordsSetAside && !strings.Contains(problem, "wrong CRC") {
		effect += ". If no replica has them, use --patch-from after that start, or remove " +
			filepath.Join(dir, storage.ManifestFile) +
			" while the broker is stopped to accept the files as they are"
	}
	t.add(dir, problem, effect)
}

func (t *trial) add(dir, problem, effect string) {
	if !strings.HasPrefix(problem, filepath.ToSlash(t.root)) {
		problem = dir + ": " + problem
	}
	if f := (Finding{dir, problem, effect}); !slices.Contains(t.found, f) {
		t.found = append(t.found, f)
	}
}
