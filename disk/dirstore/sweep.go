package dirstore

import (
	"context"
	"os"
	"strings"
	"time"
)

const (
	// tempPrefix begins the names of temporary files. They are plain files in the root, where
	// Kafka's LocalTieredStorage looks only at directories. No topic has a tilde in its name.
	tempPrefix = ".upload~"
	// abandonedAfter is the time without a write after which a temporary file counts as left by a
	// crashed broker. If its writer is still alive, that Put fails and loses nothing.
	abandonedAfter = 10 * time.Minute
	sweepInterval  = abandonedAfter / 2
)

// sweepUntil removes abandoned temporary files, at once and then periodically.
func (d *directory) sweepUntil(ctx context.Context) {
	ticker := time.NewTicker(sweepInterval)
	defer ticker.Stop()
	for {
		// The next sweep tries again after an error. Put and Get report a broken store.
		_ = d.within(func(root *os.Root) error { return sweep(root, time.Now()) })
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

func sweep(root *os.Root, now time.Time) error {
	f, err := root.Open(".")
	if err != nil {
		return err
	}
	defer f.Close()
	names, err := f.Readdirnames(0)
	for _, name := range names {
		if !strings.HasPrefix(name, tempPrefix) {
			continue
		}
		info, err := root.Lstat(name)
		if err == nil && now.Sub(info.ModTime()) > abandonedAfter {
			_ = root.Remove(name) // another broker may have been faster
		}
	}
	return err
}
