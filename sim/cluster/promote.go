package cluster

import (
	"errors"
	"path"
	"slices"

	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/sim/internal/simseam"
)

// Promotion is a run of `lockstepd standby promote` on a node that has never started.
type Promotion struct {
	Ended   bool
	Result  *standby.Promotion
	Failure error

	node    *Node
	host    *simseam.Host
	cut     int64
	without []int32
}

// TakeStandby gives the node the disks of a standby's node, which may be of another world.
func (n *Node) TakeStandby(disks []*simdisk.Disk) {
	for i, from := range disks {
		copyDisk(n.Disks()[i], from)
	}
	n.IsNew = false // the promotion formats it
}

func copyDisk(to, from *simdisk.Disk) {
	for _, name := range from.Names() {
		if _, exists := to.Dir(path.Dir(name)); !exists {
			to.TakeDir(path.Dir(name))
		}
		to.Take(name, slices.Clone(from.Peek(name)))
	}
}

func (n *Node) asStandby(host *simseam.Host) standby.Node {
	node := standby.Node{Host: host, Config: n.config, Peers: idlePeers{n.Cluster}}
	for i, name := range backup.LogDirPaths(n.config) {
		node.Dirs = append(node.Dirs, host.Dir(name, n.Disks()[i]))
	}
	return node
}

// StandbyState reads the state of the node's standby from its disk.
func (n *Node) StandbyState() (*standby.State, error) {
	node := n.asStandby(simseam.NewHost(n.Loop)) // reads do not block
	return node.ReadState()
}

// idlePeers implements standby.Peers for followers that have lost their source.
type idlePeers struct{ *Cluster }

// Status implements standby.Peers.
func (p idlePeers) Status(of standby.Member) (*standby.Status, error) {
	s, err := p.ByID(of.ID).StandbyState()
	if err != nil {
		return nil, err
	}
	return &s.Status, nil
}

// Cut implements standby.Peers.
func (idlePeers) Cut(standby.Member, int64) (*backup.Cut, error) {
	return nil, errors.ErrUnsupported
}

// Promote begins to promote the node at a cut; 0: it is the first node, and chooses one.
func (n *Node) Promote(cut int64, without []int32) *Promotion {
	p := &Promotion{node: n, cut: cut, without: without}
	p.run()
	return p
}

func (p *Promotion) run() {
	p.host = simseam.NewHost(p.node.Loop)
	o := standby.PromoteOptions{
		Node: p.node.asStandby(p.host), Cut: p.cut, Without: p.without,
		Formatting: p.node.restoredQuorum(), Confirm: func(*standby.Promotion) error { return nil },
		AcceptDeletions: true, // as in a restore
	}
	p.host.Go(func() {
		if p.Result, p.Failure = standby.Promote(o); errors.Is(p.Failure, standby.ErrPromoted) {
			p.Failure = nil
		}
		p.Ended = true
	})
}

// LosePower takes the node's power. The operator repeats a promotion that had not ended.
func (p *Promotion) LosePower() {
	p.host.Stop()
	p.node.Loop.Kill()
	for _, d := range p.node.Disks() {
		if p.Ended {
			d.WorstPowerLoss()
		} else {
			d.PowerLoss()
		}
	}
	if !p.Ended {
		p.run()
	}
}

// Release frees what the promotion holds.
func (p *Promotion) Release() { p.host.Stop() }
