// Package seam is the I/O interface of backup, restore, standby and rebalance: requests, files and
// time. Package osseam implements it for lockstepd, sim/internal/simseam for the simulator. All
// calls block.
package seam

import (
	"errors"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AnyBroker is the destination of a request that every broker can answer.
const AnyBroker = -1

// Client sends requests to a cluster.
type Client interface {
	// Request sets the request's version and returns the response, which the caller may keep.
	// An error that a retry cannot fix is a Permanent.
	Request(broker int32, req kmsg.Request) (kmsg.Response, error)
}

// Permanent is an error that a retry cannot fix.
type Permanent struct{ error }

// AsPermanent marks an error as permanent.
func AsPermanent(err error) error { return Permanent{err} }

func (p Permanent) Unwrap() error { return p.error }

// IsPermanent reports whether an error is a Permanent, or a broker's final rejection.
func IsPermanent(err error) bool {
	for _, e := range []error{
		kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed,
		kerr.GroupAuthorizationFailed, kerr.SaslAuthenticationFailed,
		kerr.UnsupportedSaslMechanism, kerr.UnsupportedVersion,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return errors.As(err, &Permanent{})
}

// Host is the machine on which a backup or a restore runs.
type Host interface {
	Now() time.Time
	// Sleep returns a Permanent error if the operator interrupts the command.
	Sleep(d time.Duration) error
	// Parallel runs job(0) to job(n-1), at most atOnce at a time, and waits for all of them.
	// Jobs must not write to shared state.
	Parallel(n, atOnce int, job func(i int))
	// StartCore starts a loop for code of the core. The directories are the disks of its
	// environment, and the first is that of the metadata log. The error is ErrInUse if another
	// process has one of them.
	StartCore(dirs []Dir) (Core, error)
}

// ErrInUse is wrapped by the error for a directory that another process has locked.
var ErrInUse = errors.New("in use by another process")

// Core is a loop that runs code of the core.
type Core interface {
	// Run calls f on the loop, and waits until f calls done. Jobs of Parallel may call it.
	Run(f func(e *env.Env, done func(error))) error
	// Close stops the loop, and releases the directories.
	Close()
}

// RunCore runs f on a loop of its own.
func RunCore(h Host, dirs []Dir, f func(e *env.Env, done func(error))) error {
	c, err := h.StartCore(dirs)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Run(f)
}

// Dir is a directory tree. Names are slash-separated and relative; "." is the directory itself.
// No name leads out of the tree, and only the owner can read what is created in it. The error for
// a missing name is fs.ErrNotExist.
type Dir interface {
	// Path names the directory in messages.
	Path() string
	// List returns the sorted names in a directory.
	List(name string) ([]string, error)
	// Mkdir creates a directory unless it exists. Mkdir(".") creates the tree durably.
	Mkdir(name string) error
	// Remove deletes a file, or a directory with its content.
	Remove(name string) error
	Rename(from, to string) error
	// ReadAt reads from a regular file. It fills p unless the file ends first.
	ReadAt(name string, p []byte, position int64) (n int, err error)
	// Append adds bytes to a file, which it creates if necessary.
	Append(name string, p []byte) error
	Truncate(name string, size int64) error
	// Sync makes the content of a file durable, SyncDir the names in a directory.
	Sync(name string) error
	SyncDir(name string) error
	// Free returns how many more bytes fit.
	Free() (int64, error)
	// Protect makes all files, including those that a Core wrote, readable by the owner only.
	Protect() error
}

// IsForeign reports whether a name in a Dir belongs to the file system or to another program.
// Backup and restore neither delete nor change such a file.
func IsForeign(name string) bool {
	switch name {
	case ".", ".lock", ".kafka_cleanshutdown":
		return false
	}
	return name == "lost+found" || strings.HasPrefix(name, ".")
}
