package disktest_test

import (
	"testing"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/internal/disktest"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

func TestDiskFailsAtLeastAsBadlyAsLinux(t *testing.T) {
	disktest.Run(t, true, func(t *testing.T) disktest.Machine {
		world := virtual.New(1)
		return simulated{t, world, simdisk.New(world.Node(1), 1, simdisk.Options{})}
	})
}

type simulated struct {
	t     *testing.T
	world *virtual.World
	*simdisk.Disk
}

const block, folio = 512, 4 * 512

func (simulated) Block() int64 { return block }
func (m simulated) Reboot()    { m.PowerLoss() }

func (m simulated) Restart() disk.Disk {
	m.Kill()
	return m.Disk
}

func (m simulated) Turn() {
	if !m.world.Step() {
		m.t.Fatal("an operation never completes")
	}
}

func (m simulated) BadSector(name string, pos int64) { m.RotSector(name, pos).InFolio(folio, true) }
func (m simulated) FlipBit(name string, pos int64)   { m.RotBit(name, pos, 0).InFolio(folio, true) }

func (m simulated) LoseWrites(content []byte) {
	if m.ForgetFailedSyncs(content != nil); content != nil {
		m.FailNext(simdisk.OpSync, disk.ErrIO)
	}
}
