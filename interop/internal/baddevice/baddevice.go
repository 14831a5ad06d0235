//go:build linux

// Package baddevice gives a test a real file system on a block device that fails on request: a loop
// device over a file of a FUSE server. It needs root, and should run in its own mount namespace, as
// scripts/disk-test arranges.
package baddevice

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

const (
	// Block is the file system's block size.
	Block = 4096

	size          = 320 << 20 // XFS needs 300 MiB
	serveVariable = "LOCKSTEP_SERVE_DEVICE"
	servingLine   = "the device is ready"
)

// Device is a mounted file system. It has one fault at a time.
type Device struct {
	Path string // the mount point
	t    testing.TB
	dir  string
}

// New makes and mounts an "ext4" or "xfs", until the test ends.
func New(t testing.TB, fileSystem string) *Device {
	if os.Getenv("DISK_TEST") == "" {
		t.Skip("needs root, FUSE and loop devices: run make disk-test")
	}
	dir := t.TempDir()
	d := &Device{Path: dir + "/mounted", t: t, dir: dir}
	d.check(os.Mkdir(d.Path, 0o755))
	d.check(os.Mkdir(dir+"/fuse", 0o755))
	d.check(os.WriteFile(dir+"/image", nil, 0o600))
	d.check(os.Truncate(dir+"/image", size))
	if fileSystem == "ext4" {
		d.run("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", dir+"/image")
	} else {
		d.run("mkfs."+fileSystem, "-q", dir+"/image")
	}
	cmd := harness.Command(context.Background(), "/proc/self/exe")
	cmd.Env = append(os.Environ(), serveVariable+"="+dir)
	server, err := harness.Start(cmd, dir+"/log")
	d.check(err)
	t.Cleanup(func() {
		_ = unix.Unmount(d.Path, unix.MNT_DETACH) // fails if the mount has failed
		_ = unix.Unmount(dir+"/fuse", unix.MNT_DETACH)
		server.Kill()
	})
	d.check(server.AwaitLog(t.Context(), servingLine, 1))
	d.mount()
	return d
}

func (d *Device) mount() {
	d.run("mount", "-o", "loop", d.dir+"/fuse/device", d.Path) // unmounting frees the loop device
	// A cache between the loop device and the server would turn each error into EIO.
	d.run("losetup", "--direct-io=on", d.run("findmnt", "-no", "SOURCE", d.Path))
}

// Remount empties the page cache as a reboot does, but writes the dirty pages first.
func (d *Device) Remount() {
	d.run("umount", d.Path)
	d.mount()
}

// CutPower drops each write that the device was not told to flush, and fails all later ones. So the
// page cache is lost too.
func (d *Device) CutPower() { d.set(fault{IsOff: true}) }

// RestorePower mounts the file system as after a reboot. No process may have a file open.
func (d *Device) RestorePower() {
	loop := d.run("findmnt", "-no", "SOURCE", d.Path)
	d.run("umount", d.Path)
	// A loop device that outlived its mount could still write, and mount would use it again.
	d.check(harness.Poll(d.t.Context(), loop+" to be free", func() error {
		if users := d.run("losetup", "--associated", d.dir+"/fuse/device"); users != "" {
			return errors.New(users)
		}
		return nil
	}))
	d.set(fault{})
	d.mount()
}

// Evict drops the clean pages of all files.
func (d *Device) Evict() {
	d.check(filepath.WalkDir(d.Path, func(name string, _ fs.DirEntry, _ error) error {
		f, err := os.Open(name)
		if err != nil {
			return nil // a running broker has removed it
		}
		defer f.Close()
		return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
	}))
}

// BadSector fails the reads of the sector that holds a position of a file, until it is written.
func (d *Device) BadSector(file string, pos int64, errno syscall.Errno) {
	d.set(fault{Sector: d.locate(file, pos) / 512 * 512, Errno: errno})
}

// LoseWrites fails each write that contains these bytes. nil ends that.
func (d *Device) LoseWrites(content []byte) { d.set(fault{Lost: content}) }

// FlipBit flips a bit of a file on the device.
func (d *Device) FlipBit(file string, pos int64) {
	image, err := os.OpenFile(d.dir+"/image", os.O_RDWR, 0)
	d.check(err)
	defer image.Close()
	b, at := []byte{0}, d.locate(file, pos)
	_, err = image.ReadAt(b, at)
	d.check(err)
	_, err = image.WriteAt([]byte{b[0] ^ 1}, at)
	d.check(err)
}

// locate writes a file to the device, and returns where one of its positions lies there.
func (d *Device) locate(file string, pos int64) int64 {
	f, err := os.Open(file)
	d.check(err)
	defer f.Close()
	d.check(f.Sync())
	const fiemap = 0xC020660B // FS_IOC_FIEMAP of linux/fs.h
	m := struct {
		start, length           int64
		_, mapped, room, _      uint32
		logical, physical, size int64
		_                       [32]byte
	}{start: pos, length: 1, room: 1}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), fiemap, uintptr(unsafe.Pointer(&m)))
	if errno != 0 || m.mapped != 1 {
		d.t.Fatalf("position %d of %s is not on the device: %v", pos, file, errno)
	}
	return m.physical + pos - m.logical
}

func (d *Device) set(f fault) {
	value, err := json.Marshal(f)
	d.check(err)
	d.check(unix.Setxattr(d.dir+"/fuse/device", "user.fault", value, 0))
}

func (d *Device) run(program string, args ...string) string {
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		d.t.Fatalf("%s %q: %v: %s", program, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (d *Device) check(err error) {
	if d.t.Helper(); err != nil {
		d.t.Fatal(err)
	}
}
