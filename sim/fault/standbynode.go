package fault

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/internal/simseam"
)

// StandbyNode is a machine of a Standby.
type StandbyNode struct {
	Config *config.Config
	Disks  []*simdisk.Disk // for each of backup.LogDirPaths

	site   *Standby
	client *client.StandbyClient
	loop   *virtual.Node
	host   *simseam.Host // of the process; nil: it is down

	state       *standby.State // the last published one
	isServing   bool           // the process has published it
	failure     error          // that has ended the last process
	wantsResume bool           // the operator runs resume before the next start
	hadFullDisk bool
}

func newStandbyNode(y *Standby, cfg *config.Config, c *client.StandbyClient) *StandbyNode {
	n := &StandbyNode{Config: cfg, site: y, client: c, loop: c.Machine}
	for range backup.LogDirPaths(cfg) {
		n.Disks = append(n.Disks, simdisk.New(n.loop, y.rand.Uint64(), simdisk.Options{}))
	}
	return n
}

func (n *StandbyNode) note(kind, text string) {
	n.site.chaos.Note(n.client.Loop.ID(), "standby-"+kind, text)
}

func (n *StandbyNode) start() {
	y := n.site
	if n.host != nil || y.IsLost {
		return
	}
	host := simseam.NewHost(n.loop)
	n.host = host
	node := standby.Node{Host: host, Config: n.Config, Peers: standbyPeers{n}}
	for i, path := range backup.LogDirPaths(n.Config) {
		node.Dirs = append(node.Dirs, host.Dir(path, n.Disks[i]))
	}
	host.Go(func() {
		err := n.run(node)
		y.chaos.world.After(0, func() { n.onExit(host, err) })
	})
}

func (n *StandbyNode) run(node standby.Node) error {
	if n.wantsResume {
		if _, err := standby.Resume(node); err != nil {
			return err
		}
		n.wantsResume = false
		n.note("resumed", "")
	}
	return standby.Follow(standby.FollowOptions{
		Node: node, Layout: n.site.layout, Source: backup.Options{Client: n.client.Of(n.host)},
		Pace: n.site.pace, Publish: n.onState, Cutting: n.site.onCutting,
		// Its disk keeps what is synced, so it has nothing to warn of.
		Warn: func(text string) { n.blame("reports that %s", text) },
	})
}

func (n *StandbyNode) blame(format string, args ...any) {
	text := fmt.Sprintf("node %d of the standby ", n.Config.NodeID) + fmt.Sprintf(format, args...)
	n.site.Wrong = cmp.Or(n.site.Wrong, text)
}

// onExit is the supervisor, which starts the process again.
func (n *StandbyNode) onExit(host *simseam.Host, err error) {
	if n.host != host {
		return
	}
	if n.failure = err; err != nil {
		n.note("failed", err.Error())
	}
	isPermanent := seam.IsPermanent(err) && !host.IsInterrupted()
	if err != nil && (isPermanent || n.isServing && !n.hadFullDisk) {
		n.blame("has ended with: %v", err)
	}
	n.stop(false, n.site.within(300*time.Millisecond))
}

func (n *StandbyNode) onState(s *standby.State) {
	y, was := n.site, cmp.Or(n.state, &standby.State{})
	n.state, n.isServing = s, true
	if id := s.Newest(); id != was.Newest() && id != 0 && y.layout.Lead().ID == s.Node {
		y.Promised(id, s.Content[id])
		n.note("cut", fmt.Sprint(id))
	}
	if s.Overtaken > was.Overtaken {
		n.note("overtaken", s.LastOvertaken)
	}
	if s.Failure != was.Failure && s.Failure != "" {
		n.note("retries", s.Failure)
	}
	if s.Conflict != "" && was.Conflict == "" {
		n.onConflict(s.Conflict)
	}
}

// onConflict is the operator, who gives up the last cut after a while.
func (n *StandbyNode) onConflict(why string) {
	y := n.site
	n.note("conflict", why)
	isOfLoss := !strings.Contains(why, "delete.retention.ms") &&
		!strings.Contains(why, "open transactions")
	if checker := y.chaos.BackupChecker; isOfLoss && checker != nil && !checker.HasSourceLost() {
		n.blame("has stopped following a source that lost no record: %s", why)
	}
	y.chaos.world.After(y.within(2*time.Second), func() {
		n.wantsResume = true
		n.interrupt()
	})
}

// interrupt is a SIGTERM, after which the supervisor starts the process again.
func (n *StandbyNode) interrupt() {
	if n.host != nil {
		n.host.Interrupt()
	}
}

// crash kills the process or takes the power, for a while.
func (n *StandbyNode) crash(d time.Duration) {
	isPower := n.site.rand.IntN(2) == 0
	n.note("crashed", fmt.Sprintf("power %t, for %s", isPower, d))
	n.stop(isPower, d)
}

func (n *StandbyNode) stop(isPower bool, d time.Duration) {
	if n.host != nil {
		n.host.Stop()
	}
	n.host, n.isServing = nil, false
	n.loop.Kill()
	for _, disk := range n.Disks {
		if isPower {
			disk.PowerLoss()
		} else {
			disk.Kill()
		}
	}
	n.site.chaos.world.After(d, n.start)
}

func (n *StandbyNode) fillDisk(d time.Duration) {
	disk := n.Disks[n.site.rand.IntN(len(n.Disks))]
	disk.SetCapacity(disk.Used() + 1 + n.site.rand.Int64N(4096))
	n.hadFullDisk = true
	n.note("disk-full", d.String())
	n.site.chaos.world.After(d, func() { disk.SetCapacity(0) })
}

func (n *StandbyNode) release() {
	if n.host != nil {
		n.host.Stop()
	}
	for _, disk := range n.Disks {
		disk.Release()
	}
}

// standbyPeers implements standby.Peers for a node. A response takes a while, and is stale by then.
type standbyPeers struct{ from *StandbyNode }

var errStandbyDown = errors.New("connection refused")

func (p standbyPeers) state(of standby.Member) (*standby.State, error) {
	y, host := p.from.site, p.from.host
	n := y.node(of.ID)
	s, isServing := n.state, n.isServing
	host.Await(func(done func()) { p.from.loop.After(y.peerDelay(), done) })
	if !isServing {
		return nil, errStandbyDown
	}
	return s, nil
}

// Status implements standby.Peers.
func (p standbyPeers) Status(of standby.Member) (*standby.Status, error) {
	s, err := p.state(of)
	if err != nil {
		return nil, err
	}
	return &s.Status, nil
}

// Cut implements standby.Peers.
func (p standbyPeers) Cut(of standby.Member, id int64) (*backup.Cut, error) {
	s, err := p.state(of)
	if err == nil && s.Content[id] == nil {
		err = errors.New("not found")
	}
	if err != nil {
		return nil, err
	}
	return s.Content[id], nil
}
