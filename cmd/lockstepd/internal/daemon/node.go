package daemon

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/benbjohnson/clock"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/audit"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/dialcheck"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/takeover"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/tokens"
	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/osdisk"
	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/network/tcpnet"
	"github.com/lockstep/lockstep/scheduler/wall"
)

// node is one core.Broker and its world: a loop on a goroutine of its own, sockets and a disk.
type node struct {
	cfg    *config.Config
	log    *Logger
	levels *logLevels
	loop   *wall.Loop
	data   string         // the log directories, as configured
	disks  []*osdisk.Disk // of them all
	store  ObjectStore    // nil without tiered storage
	net    *tcpnet.Net
	budget *budget.Budget
	oauth  *tokens.Node
	broker *core.Broker
	dials  *dialcheck.Checker
	audit  audit.Log
	notes  ClusterNotes
	ended  chan<- error // told when the node cannot go on
	ran    chan struct{}

	monitor     *monitor
	stops       bool // it was told to; the loop's own
	inContainer bool
}

// loopOptions keep the loop running while a write hangs, until the node has noticed that, has been
// demoted and has turned its clients away. On an overloaded machine that takes a while.
func loopOptions(cfg *config.Config) wall.Options {
	if !cfg.FastFailover() {
		return wall.Options{}
	}
	return wall.Options{IOPatience: cfg.HangTimeout() * 5 / 2}
}

func newNode(
	cfg *config.Config, notes ClusterNotes, log *Logger, files *openFiles, memory processMemory,
	ended chan<- error,
) (*node, error) {
	n := &node{cfg: cfg, log: log, loop: wall.New(clock.New(), loopOptions(cfg)), ended: ended, ran: make(chan struct{})}
	n.data, n.notes = strings.Join(cfg.LogDirs, " and "), notes
	if err := RefuseUnfinished(cfg); err != nil {
		return nil, err
	}
	if err := notes.Check(cfg); err != nil {
		return nil, err
	}
	warnings, err := takeover.Check(cfg)
	if err != nil {
		return nil, err
	}
	for _, warning := range warnings {
		log.Warn("warning: " + warning)
	}
	if n.oauth, err = tokens.NewNode(cfg); err != nil {
		return nil, err
	}
	n.levels = newLogLevels(log.levels)
	n.levels.told = func(text string) { n.say(levelWarn, text) }
	metadata, all, err := n.openDisks(files.descriptors)
	if err == nil {
		err = n.openStore()
	}
	if err != nil {
		n.closeDisks()
		return nil, err
	}
	n.budget = memory.budgetOf(cfg)
	connections := min(leftByStore(cfg, files.connections), n.budget.Connections)
	n.net = tcpnet.New(n.loop, tcpnet.Options{IdleTimeout: idleTimeout(cfg), Budget: n.budget})
	seed := RandomSeed()
	n.logf(levelInfo, "data in %s, seed %d", strings.Join(cfg.LogDirs, " and "), seed)
	n.logf(levelInfo, "%s", memory.describe(n.budget, connections))
	began := time.Now()
	n.broker = core.New(env.Env{
		Loop:           n.loop,
		Disk:           metadata,
		Disks:          all,
		Store:          n.store,
		Net:            n.net,
		MaxConnections: connections,
		Memory:         coreMemory(n.budget, connections),
		Rand:           RandomOf(seed),
		Tokens:         &tokenVerifier{n.oauth, n.loop},
		OwnTokens:      n.oauth,
		Loggers:        n.levels,
		Stopwatch:      func() time.Duration { return time.Since(began) },
		Event:          newEventLog(n),
		OnChange:       n.logChange,
		OnDialCheck:    func(theirs []byte) []byte { return n.dials.Exchange(theirs) },
	}, cfg)
	n.dials = dialcheck.New(n.loop, n.broker, cfg, func(text string) { n.logf(levelWarn, "%s", text) })
	return n, nil
}

// openDisks opens the log directories. One that cannot be opened is offline, unless somebody else has it, or it has the metadata log.
func (n *node) openDisks(files *osdisk.Descriptors) (metadata disk.Disk, all []disk.Disk, err error) {
	dirs := n.cfg.LogDirs
	if !slices.Contains(dirs, n.cfg.LogDir) {
		dirs = append([]string{n.cfg.LogDir}, dirs...)
	}
	for _, dir := range dirs {
		d, err := osdisk.NewShared(dir, n.loop, files)
		if err != nil && (dir == n.cfg.LogDir || errors.Is(err, osdisk.ErrInUse)) {
			return nil, nil, err
		}
		if err != nil {
			d = osdisk.Broken(err, n.loop)
		} else if err := closeToOthers(dir); err != nil {
			n.logf(levelWarn, "other users may be able to read the records in %s: %v", dir, err)
		}
		n.disks = append(n.disks, d)
		if dir == n.cfg.LogDir {
			metadata = d
		}
		all = append(all, d)
	}
	all = all[len(dirs)-len(n.cfg.LogDirs):]
	n.cfg.LogDir = Absolute(n.cfg.LogDir)
	for i, dir := range n.cfg.LogDirs {
		n.cfg.LogDirs[i] = Absolute(dir)
	}
	return metadata, all, nil
}

// idleTimeout is how long a client may read nothing of what it was sent.
func idleTimeout(cfg *config.Config) time.Duration {
	if cfg.ConnectionsMaxIdle <= 0 {
		return math.MaxInt64
	}
	return cfg.ConnectionsMaxIdle
}

// Absolute is a directory's path as Kafka tells it to clients.
func Absolute(dir string) string {
	if path, err := filepath.Abs(dir); err == nil {
		return path
	}
	return dir
}

// logf writes a line about the node that no event stands for.
func (n *node) logf(at level, format string, args ...any) {
	if n.levels.allow(loggerServer, at) {
		n.say(at, fmt.Sprintf(format, args...))
	}
}

// say is logf at any level.
func (n *node) say(at level, text string) {
	n.log.say(&entry{Level: at, Logger: loggerServer, Node: &n.cfg.NodeID, Message: text})
}

// logChange implements env.Env.OnChange.
func (n *node) logChange(c env.Change) {
	if !n.levels.allow(loggerAudit, levelInfo) && !audit.AltersLoggers(c.Request) {
		return
	}
	if lines := n.audit.Lines(c, time.Now()); len(lines) > 0 {
		n.log.say(&entry{
			Level: levelInfo, Logger: loggerAudit, Node: &n.cfg.NodeID, Event: "audit",
			Message: lines[0], more: lines[1:], isOfApplications: audit.IsOfApplications(c.Request),
		})
	}
}

func (n *node) start() {
	address, _ := n.cfg.Value("http.listeners")
	n.monitor = newMonitor(n, address)
	n.oauth.Start(n.logOAuth)
	if n.store != nil {
		go n.probeStore()
	}
	go func() {
		n.loop.Run(context.Background())
		close(n.ran)
	}()
	n.loop.Post(func() {
		n.broker.Start(n.onStarted)
		watchQuorum(n)
	})
}

func (n *node) onStarted(err error) {
	if err != nil {
		n.fail(err)
		return
	}
	n.noteCluster()
	var at []string
	for _, a := range n.broker.Addrs() {
		at = append(at, string(a))
	}
	n.monitor.started.Store(true)
	n.dials.Start()
	// Programs that start nodes wait for this line, so no level leaves it out.
	n.say(levelInfo, fmt.Sprintf("ready on %s, cluster %s", strings.Join(at, " and "), n.broker.ClusterID()))
	if n.inContainer {
		n.sayAsKafka()
	}
	go settleMemory() // it waits for a collection, and the loop has clients by now
	time.AfterFunc(settleAgain, func() {
		settleMemory()
		forgetPages()
	})
}

func (n *node) fail(err error) {
	if n.refusesTieredTopic() {
		err = core.ErrTieredStorage
	}
	if n.quorumFailed(raft.ErrDiverged) {
		err = errors.New("the leader of the quorum lacks this node's committed metadata")
	} else if n.quorumFailed(raft.ErrDuplicateVoter) {
		err = errors.New("another process runs as this voter")
	}
	select {
	case n.ended <- fmt.Errorf("node %d: %w", n.cfg.NodeID, err):
	default: // somebody else failed first
	}
}

// shutDown hands leaderships over, closes the logs and then tells done.
func (n *node) shutDown(done chan<- error) {
	n.loop.Post(func() { n.broker.Shutdown(func(err error) { done <- err }) })
}

// close ends the node's goroutines.
func (n *node) close() {
	n.monitor.close()
	n.oauth.Close()
	n.net.Close()
	n.loop.Stop()
	<-n.ran
	if n.store != nil {
		n.store.Close()
	}
	n.closeDisks()
}

func (n *node) closeDisks() {
	for _, d := range n.disks {
		if err := d.Close(); err != nil {
			n.logf(levelError, "closing a log directory: %v", err)
		}
	}
}

// logStats says how long the node's loop has run: what it takes of one core at most.
func (n *node) logStats() {
	n.logf(levelInfo, "loop busy %.3f s", n.loop.Busy().Seconds())
}
