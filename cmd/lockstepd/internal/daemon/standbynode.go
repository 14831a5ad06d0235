package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/osseam"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/internal/admin/standby"
)

// OpenStandby gives a node of a standby this machine's files and network, until ctx ends.
func OpenStandby(ctx context.Context, cfg *config.Config) (
	n standby.Node, release func(), err error,
) {
	peers := newHTTPPeers(ctx)
	n = standby.Node{Host: osseam.NewHost(ctx), Config: cfg, Peers: peers}
	var dirs []*osseam.Dir
	for _, name := range backup.LogDirPaths(cfg) {
		dir, err := osseam.LogDir(name)
		if err != nil {
			return n, nil, err
		}
		dirs, n.Dirs = append(dirs, dir), append(n.Dirs, dir)
	}
	return n, func() {
		peers.client.CloseIdleConnections()
		for _, dir := range dirs {
			dir.Close()
		}
	}, nil
}

// The operator's commands need the directories that a running follower has locked. It releases them
// while the pause file is fresh, so a command that is killed leaves no follower paused.
const (
	pauseFile  = "standby.pause"
	pausePoll  = 50 * time.Millisecond
	pauseLasts = 5 * time.Second
	// pausePatience is how long a follower may take to close its logs.
	pausePatience = 90 * time.Second
)

// IsPaused reports whether a command wants the directories of a standby.
func IsPaused(cfg *config.Config) bool {
	info, err := os.Lstat(filepath.Join(cfg.LogDir, pauseFile))
	return err == nil && time.Since(info.ModTime()).Abs() < pauseLasts
}

// WhilePaused pauses a node's follower, if one runs, and repeats a command until that gets the
// directories.
func WhilePaused(cfg *config.Config, command func() error) error {
	name := filepath.Join(cfg.LogDir, pauseFile)
	if !IsStandby(cfg.LogDir) {
		return command() // it says what is there instead
	}
	_ = os.Remove(name) // of a killed command; if that fails, so does the next call
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	f.Close()
	defer os.Remove(name)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	go func() {
		for sleep(ctx, pauseLasts/5) {
			_ = os.Chtimes(name, time.Time{}, time.Now()) // the lock still protects the directories
		}
	}()
	for began := time.Now(); ; time.Sleep(pausePoll) {
		if err := command(); !errors.Is(err, seam.ErrInUse) || time.Since(began) > pausePatience {
			return err
		}
	}
}
