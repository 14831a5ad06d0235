//go:build linux

// Package baddisk tests osdisk and lockstepd on ext4 and XFS over a device that fails. Run it with
// make disk-test.
package baddisk

import (
	"os"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/osdisk"
	"github.com/lockstep/lockstep/internal/disktest"
	"github.com/lockstep/lockstep/interop/internal/baddevice"
)

var buildDir string // has lockstepd, once a test has built it

func TestMain(m *testing.M) {
	baddevice.ServeIfAsked()
	code := m.Run()
	if buildDir != "" {
		os.RemoveAll(buildDir)
	}
	os.Exit(code)
}

var fileSystems = []string{"ext4", "xfs"}

func TestRealDiskFailsAtMostAsBadlyAsTheSimulatedOne(t *testing.T) {
	for _, fileSystem := range fileSystems {
		t.Run(fileSystem, func(t *testing.T) {
			disktest.Run(t, false, func(t *testing.T) disktest.Machine {
				m := &machine{Device: baddevice.New(t, fileSystem), t: t, turns: make(chan func(), 8)}
				t.Cleanup(m.stop)
				return m
			})
		})
	}
}

// machine takes a new osdisk.Disk for a new process: the kernel sees new descriptors either way.
type machine struct {
	*baddevice.Device
	t     *testing.T
	disk  *osdisk.Disk
	turns chan func()
}

func (m *machine) Block() int64  { return baddevice.Block }
func (m *machine) Post(f func()) { m.turns <- f }
func (m *machine) Turn()         { (<-m.turns)() }

func (m *machine) stop() {
	if m.disk != nil {
		m.disk.Close()
		m.disk = nil
	}
}

func (m *machine) Restart() disk.Disk {
	m.stop()
	var err error
	if m.disk, err = osdisk.New(m.Path, m); err != nil {
		m.t.Fatal(err)
	}
	return m.disk
}

func (m *machine) Reboot() {
	m.stop()
	m.Remount()
}

func (m *machine) BadSector(name string, pos int64) {
	m.Device.BadSector(m.Path+"/"+name, pos, syscall.ENODATA)
}

func (m *machine) FlipBit(name string, pos int64) { m.Device.FlipBit(m.Path+"/"+name, pos) }
