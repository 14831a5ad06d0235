package trialstart

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path"
	"runtime/debug"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/datadir"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

const (
	filesAtOnce = 10_000          // bounds the memory and the mappings of one start
	joinTime    = 5 * time.Second // simulated; a node that needs other nodes never gets ready
)

// Node starts a whole node on copies of its log directories, without other nodes. The error is that
// of the start, and the warnings name the directories that it would take offline and the logs that
// it would truncate or set aside.
func Node(cfg *config.Config) (warnings []string, err error) {
	roots := backup.LogDirPaths(cfg)
	files := map[string]int{} // by subdirectory; those of one name start together
	for _, root := range roots {
		if _, isLocked := datadir.User(root); isLocked {
			return nil, fmt.Errorf("log directory %s is in use by another process", root)
		}
		dirs, all, _ := list(root, nil) // the start reports the error
		for _, dir := range dirs {
			files[dir]++
		}
		for _, f := range all {
			files[path.Dir(f.Name)]++
		}
	}
	for names := slices.Sorted(maps.Keys(files)); err == nil; {
		part := map[string]bool{raft.MetadataDir: true, storage.JournalDir: true}
		for n := 0; len(names) > 0 && n < filesAtOnce; names = names[1:] {
			part[names[0]], n = true, n+files[names[0]]
		}
		t := &nodeTrial{cfg: cfg}
		err = t.start(roots, func(dir string) bool { return part[dir] })
		if warnings = append(warnings, t.warnings...); len(names) == 0 {
			break
		}
	}
	if errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("%w: give the directory to the node's user with chown -R", err)
	}
	slices.Sort(warnings)
	return slices.Compact(warnings), err
}

// nodeTrial is one start. It is also the node's network, in which no other node runs.
type nodeTrial struct {
	cfg      *config.Config
	loop     *virtual.Node
	deadline scheduler.Instant
	isOver   bool
	failure  error
	warnings []string
}

func (t *nodeTrial) start(roots []string, keep datadir.Keep) (err error) {
	var files datadir.Reader
	defer files.Close()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // a bad sector in a mapped file
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("cannot open the logs: %v", p)
		}
	}()
	world := virtual.New(0)
	world.StartWallClocksAt(time.Now().UnixMilli())
	t.loop, t.deadline = world.Node(t.cfg.NodeID), scheduler.Instant(patience)
	e := env.Env{Loop: t.loop, Net: t, Event: t}
	e.Store = simstore.New(world, 0, simstore.Options{}).Client(t.loop)
	e.Rand = func(purpose string) *rand.Rand { return virtual.Rand(0, purpose) }
	copies := map[string]disk.Disk{}
	for _, root := range roots {
		if copies[root], err = loadCopy(t.loop, &files, root, keep); err != nil {
			return err
		}
	}
	e.Disk = copies[t.cfg.LogDir]
	for _, root := range t.cfg.LogDirs {
		e.Disks = append(e.Disks, copies[root])
	}
	t.loop.Post(func() {
		core.New(e, t.cfg).Start(func(err error) { t.isOver, t.failure = true, cmp.Or(err, t.failure) })
	})
	for !t.isOver && t.failure == nil && world.Now() < t.deadline && world.Step() {
	}
	return t.failure
}

// Emit implements event.Sink.
func (t *nodeTrial) Emit(e *event.Event) {
	switch e.Kind {
	case event.LogDirFailed:
		t.failure = cmp.Or(t.failure, errors.New(e.Note))
	case event.Recovered:
		if e.Len > 0 {
			t.warnings = append(t.warnings, recoveryOf(e.Partition.String(), e).String())
		}
	case event.FileCorrupt:
		if e.IsSetAside {
			t.warnings = append(t.warnings,
				"a partition is in two log directories; at start: "+e.Note)
		}
	case event.LogDirOffline:
		t.warnings = append(t.warnings, "the node would take a log directory offline: "+e.Note)
	}
}

// Listen implements network.Network. A node listens when it has opened all logs.
func (t *nodeTrial) Listen(
	addr network.Addr, _ network.Protocol, _ func(network.Conn) network.Handler,
) (network.Listener, error) {
	t.deadline = t.loop.Now().Add(joinTime)
	return unusedListener(addr), nil
}

// Dial implements network.Network.
func (t *nodeTrial) Dial(
	_ network.Addr, _ network.Protocol, _ network.Handler, done func(network.Conn, error),
) {
	t.loop.Post(func() { done(nil, network.ErrRefused) })
}

type unusedListener network.Addr

func (l unusedListener) Addr() network.Addr { return network.Addr(l) }
func (unusedListener) Close()               {}
