package cluster

import (
	"bytes"
	"path"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// firstCopyID is the first id in the world for the machines of copies.
const firstCopyID = 1 << 30

// IsOfCopy reports whether an id of the world belongs to a machine that StartCopy has made.
func IsOfCopy(node int32) bool { return node >= firstCopyID }

// WasCopied reports whether StartCopy was called.
func (c *Cluster) WasCopied() bool { return c.copiedMachines > 0 }

// StartCopy starts another cluster from snapshots of all disks. It has a network of its own and
// the same bucket. No observer sees its nodes.
func (c *Cluster) StartCopy() *Cluster {
	twin := &Cluster{
		harmKeeper: harm.Keep(harm.New(c.World.Now)), sites: c.sites, World: c.World,
		schedule: c.schedule, observer: unobserved{}, Bucket: c.Bucket, rulesOf: c.rulesOf,
	}
	twin.Net = simnet.New(c.World, c.schedule.Seed+uint64(c.copiedMachines)+1, simnet.Options{
		ReadRegion: readRegion, RegionLen: simdisk.RegionLen, RegionErr: simdisk.RegionErr,
		MinDelay: 50 * time.Microsecond, MaxDelay: time.Millisecond,
	})
	for _, from := range c.Present() {
		c.copiedMachines++
		n := &Node{
			Cluster: twin, ID: from.ID, Name: from.Name, config: from.config,
			Loop:        c.World.Node(firstCopyID + c.copiedMachines),
			Incarnation: int(c.copiedMachines) << 16, // selects random streams of its own
		}
		n.host = twin.Net.Host(n.Name, n.Loop)
		n.Disk = n.snapshot(from.Disk)
		for _, d := range from.More {
			n.More = append(n.More, n.snapshot(d))
		}
		n.connectStore()
		twin.Machines = append(twin.Machines, n)
		n.Start()
	}
	return twin
}

// snapshot returns a disk for the node with the files of another disk.
func (n *Node) snapshot(from *simdisk.Disk) *simdisk.Disk {
	d := simdisk.New(n.Loop, n.Cluster.schedule.Seed, simdisk.Options{})
	hasDir := map[string]bool{".": true}
	var addDir func(dir string)
	addDir = func(dir string) {
		if !hasDir[dir] {
			hasDir[dir] = true
			addDir(path.Dir(dir))
			d.TakeDir(dir)
		}
	}
	for _, name := range from.Names() {
		addDir(path.Dir(name))
		d.Take(name, bytes.Clone(from.Peek(name)))
	}
	return d
}

type unobserved struct{}

func (unobserved) Observe(int32, *event.Event) {}
func (unobserved) Note(int32, string, string)  {}
func (unobserved) Crashed(int32, bool)         {}
func (unobserved) Restarted(int32)             {}
func (unobserved) Wiped(int32)                 {}
