//go:build linux

package baddevice

import (
	"bytes"
	"context"
	"encoding/json"
	"log"
	"os"
	"sync"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// fault is what the device fails. A test sets it as an extended attribute of the served file.
type fault struct {
	Sector int64 // the position of a sector whose reads fail with Errno until it is written
	Errno  syscall.Errno
	Lost   []byte // writes that contain these bytes fail
	IsOff  bool   // the device has no power: writes and flushes fail
}

// server is the file behind the loop device. The kernel passes its errors to the block layer.
type server struct {
	fs.Inode
	image *os.File
	mutex sync.Mutex
	fault fault
	undo  []overwritten // since the last flush, as long as a disk's cache would hold the writes
}

type overwritten struct {
	pos     int64
	content []byte
}

// ServeIfAsked must be the first call of TestMain. New starts the test's program again as the
// device's server, because a process that serves its own disk cannot exit while a call waits.
func ServeIfAsked() {
	dir := os.Getenv(serveVariable)
	if dir == "" {
		return
	}
	image, err := os.OpenFile(dir+"/image", os.O_RDWR, 0)
	if err != nil {
		log.Fatal(err)
	}
	root := &fs.Inode{}
	options := &fs.Options{OnAdd: func(ctx context.Context) {
		file := root.NewPersistentInode(ctx, &server{image: image}, fs.StableAttr{})
		root.AddChild("device", file, false)
	}}
	options.DirectMountStrict = true
	mounted, err := fs.Mount(dir+"/fuse", root, options)
	if err != nil {
		log.Fatal(err)
	}
	log.Print(servingLine)
	mounted.Wait()
	os.Exit(0)
}

func (s *server) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = 0o600, size
	return 0
}

func (s *server) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_DIRECT_IO, 0
}

// Fsync is the loop device's flush.
func (s *server) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.fault.IsOff {
		return syscall.EIO
	}
	s.undo = nil
	return 0
}

func (s *server) Setxattr(_ context.Context, _ string, value []byte, _ uint32) syscall.Errno {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	err := json.Unmarshal(value, &s.fault)
	for ; err == nil && s.fault.IsOff && len(s.undo) > 0; s.undo = s.undo[:len(s.undo)-1] {
		last := s.undo[len(s.undo)-1]
		_, err = s.image.WriteAt(last.content, last.pos)
	}
	return fs.ToErrno(err)
}

func (s *server) Read(
	_ context.Context, _ fs.FileHandle, p []byte, pos int64,
) (fuse.ReadResult, syscall.Errno) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.fault.isWithin(pos, p) {
		return nil, s.fault.Errno
	}
	n, err := s.image.ReadAt(p, pos)
	return fuse.ReadResultData(p[:n]), fs.ToErrno(err)
}

func (s *server) Write(
	_ context.Context, _ fs.FileHandle, p []byte, pos int64,
) (uint32, syscall.Errno) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.fault.IsOff || s.fault.Lost != nil && bytes.Contains(p, s.fault.Lost) {
		return 0, syscall.EIO
	}
	old := overwritten{pos, make([]byte, len(p))}
	if _, err := s.image.ReadAt(old.content, pos); err != nil {
		return 0, fs.ToErrno(err)
	}
	s.undo = append(s.undo, old)
	if s.fault.isWithin(pos, p) {
		s.fault.Errno = 0 // a disk replaces a bad sector that is written
	}
	n, err := s.image.WriteAt(p, pos)
	return uint32(n), fs.ToErrno(err)
}

func (f *fault) isWithin(pos int64, p []byte) bool {
	return f.Errno != 0 && pos <= f.Sector && f.Sector < pos+int64(len(p))
}
