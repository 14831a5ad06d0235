package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// A packaged node runs as a user of its own. If root runs format, recover or the node itself, it
// leaves files that this user cannot open.

// startFiles returns the files of a log directory that a start opens for writing.
func startFiles(dir string) []string {
	files := []string{filepath.Join(dir, ".lock")}
	log := filepath.Join(dir, raft.MetadataDir)
	entries, _ := os.ReadDir(log) // checkAccess reports a denial
	for _, e := range entries {
		if e.Type().IsRegular() {
			files = append(files, filepath.Join(log, e.Name()))
		}
	}
	return files
}

// userOf returns the owner of a file, or -1 if it has none or does not exist.
func userOf(file string) int {
	info, err := os.Stat(file)
	if err != nil {
		return -1
	}
	uid, _ := platform.Owner(info)
	return uid
}

// checkAccess fails if another user's file keeps this user from starting the node.
func checkAccess(dir string) error {
	denied := func(file string) error {
		return fmt.Errorf("user %d may not use %s, which belongs to user %d: give the directory to "+
			"the node's user with chown -R", os.Getuid(), file, userOf(file))
	}
	log := filepath.Join(dir, raft.MetadataDir)
	if _, err := os.ReadDir(log); errors.Is(err, fs.ErrPermission) {
		return denied(log)
	}
	for _, file := range startFiles(dir) {
		if userOf(file) == os.Getuid() {
			continue
		}
		if f, err := os.OpenFile(file, os.O_RDWR, 0); err == nil {
			_ = f.Close() // nothing was written
		} else if errors.Is(err, fs.ErrPermission) {
			return denied(file)
		}
	}
	return nil
}

// ownerWarnings is for root, who may open every file. It takes the owner of a log directory, or
// else that of its parent, for the node's user.
func ownerWarnings(cfg *config.Config) (warnings []string) {
	if os.Getuid() != 0 {
		return nil
	}
	for _, dir := range backup.LogDirPaths(cfg) {
		user := userOf(dir)
		if user == 0 {
			user = userOf(filepath.Dir(daemon.Absolute(dir)))
		}
		for _, file := range append(startFiles(dir), dir) {
			if user > 0 && userOf(file) == 0 {
				warnings = append(warnings, fmt.Sprintf("%s belongs to root. If the node runs as user "+
					"%d, run chown -R %d %s before you start it", file, user, user, dir))
				break
			}
		}
	}
	return warnings
}

func printOwnerWarnings(cfg *config.Config, stderr io.Writer) {
	for _, warning := range ownerWarnings(cfg) {
		fmt.Fprintf(stderr, "lockstepd: warning: %s\n", warning)
	}
}
