package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/trialstart"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/verify"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
)

// tryStart adds to a report what a start would find in a log directory, or in one partition's.
func tryStart(r *verify.Report, dir string) {
	root := logDirectoryOf(dir)
	if root == "" && hasLogs(dir) {
		root = dir
	}
	if root == "" {
		r.NotStarted = append(r.NotStarted, dir+": its log directory has no meta.properties")
		return
	}
	isWhole := isSameFile(dir, root)
	found, recoveries, err := trialstart.Run(r.AtStart, root, func(name string) bool {
		return isWhole && strings.Contains(name, "-") || isSameFile(dir, filepath.Join(root, name))
	})
	r.Recoveries = append(r.Recoveries, recoveries...)
	if r.AtStart = found; errors.Is(err, trialstart.ErrInUse) {
		r.NotStarted = append(r.NotStarted, fmt.Sprintf("%s: %v", dir, err))
	} else if err != nil {
		r.Errors = append(r.Errors, err.Error())
	}
}

// hasLogs reports whether a directory has the metadata log or a partition's.
func hasLogs(dir string) bool {
	return slices.ContainsFunc(namesIn(dir), func(name string) bool {
		_, isLog := storage.ParseLogDir(name)
		return isLog && raft.IsLog(namesIn(filepath.Join(dir, name)))
	})
}

// hasOpenFindings reports whether a start would find something in a log that was not repaired.
func hasOpenFindings(r *verify.Report) bool {
	return slices.ContainsFunc(r.AtStart, func(f trialstart.Finding) bool {
		return !slices.ContainsFunc(r.Repairs, func(p verify.Repair) bool {
			return isSameFile(f.Directory, filepath.Dir(p.File))
		})
	})
}

func isSameFile(a, b string) bool {
	x, _ := os.Stat(a) // nil equals no file
	y, _ := os.Stat(b)
	return os.SameFile(x, y)
}
