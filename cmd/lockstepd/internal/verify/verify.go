// Package verify finds corrupt record batches in log directories, and patches or cuts them. A check
// only reads and takes no lock, so it also works while a broker runs.
package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/trialstart"
	"github.com/lockstep/lockstep/core/storage"
)

// Report is the result of a check.
type Report struct {
	Files   int     `json:"files"`
	Bytes   int64   `json:"bytes"`
	Corrupt []Range `json:"corrupt"`
	// Missing has the partitions that skip offsets, unless they are known to be compacted.
	Missing []Missing `json:"missing"`
	// AtStart is what the next start would report. NotStarted says why that is unknown for some
	// directories. Check leaves both to its caller.
	AtStart    []trialstart.Finding `json:"atStart"`
	NotStarted []string             `json:"notStarted"`
	// Recoveries has the logs that the next start would not take as cleanly closed.
	Recoveries []trialstart.Recovery `json:"recoveries,omitempty"`
	// Journaled has the corrupt files to which the next start writes records of the journal.
	Journaled []string `json:"journaled,omitempty"`
	// Errors name the files and directories that could not be checked.
	Errors []string `json:"errors"`
	// Repairs has an entry for each corrupt file, if a repair was requested.
	Repairs []Repair `json:"repairs,omitempty"`
	// Confirm is the code that the repairs wait for, because they lose records.
	Confirm string `json:"confirm,omitempty"`

	lost []Range // the empty segments among Missing, which a repair can fill or give up
}

// Range is a corrupt part of a file. The batches before and after it are valid.
type Range struct {
	File     string `json:"file"`
	Position int64  `json:"position"`
	Length   int64  `json:"length"`
	// FirstOffset and LastOffset bound the records that it may hold. Both are -1 in a metadata
	// snapshot. LastOffset is -1 at the end of a log.
	FirstOffset int64  `json:"firstOffset"`
	LastOffset  int64  `json:"lastOffset"`
	Problem     string `json:"problem"`

	file file
	span storage.Span
}

// Check reads the segments and metadata snapshots in log directories, or in directories of single
// partitions. It calls progress after each read. An error means that a directory is none of those.
func Check(dirs []string, progress func(read, total int64)) (*Report, error) {
	report := &Report{Corrupt: []Range{}, Missing: []Missing{}, Errors: []string{}}
	c := &checker{report: report, progress: progress, journals: journals{}}
	var files []file
	for _, dir := range dirs {
		found, err := c.list(dir)
		if err != nil {
			return nil, err
		}
		files = append(files, found...)
	}
	files = withoutRepeats(files)
	for _, f := range files {
		c.total += f.size
	}
	for _, f := range files {
		c.check(f)
	}
	return c.report, nil
}

// withoutRepeats drops the files that an earlier argument has named too.
func withoutRepeats(files []file) []file {
	seen := map[string]bool{}
	return slices.DeleteFunc(files, func(f file) bool {
		name := filepath.Join(f.dir(), filepath.Base(f.path))
		isRepeat := seen[name]
		seen[name] = true
		return isRepeat
	})
}

type checker struct {
	report      *Report
	progress    func(read, total int64)
	read, total int64
	journals    journals
}

// list returns the files in dir and in its partitions' directories.
func (c *checker) list(dir string) ([]file, error) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%s is a file; verify takes its directory, %s", dir, filepath.Dir(dir))
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	files, err := listPartition(dir)
	for _, e := range entries {
		if e.IsDir() && partitionName.MatchString(e.Name()) && e.Name() != storage.JournalDir {
			found, err := listPartition(filepath.Join(dir, e.Name()))
			c.note(err)
			files = append(files, found...)
		}
	}
	if _, missing := os.Stat(filepath.Join(dir, "meta.properties")); missing != nil &&
		len(files)+len(c.report.Errors) == 0 {
		return nil, fmt.Errorf("%s has no log segments and no meta.properties", dir)
	}
	return files, err
}

// note records an error, unless a running broker has only deleted a file.
func (c *checker) note(err error) {
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.report.Errors = append(c.report.Errors, err.Error())
	}
}

// check reads a file that looks corrupt or has gaps a second time: a running broker may have
// truncated or compacted the log during the first.
func (c *checker) check(f file) {
	found, err := checkFile(f, c.advance)
	if len(found.corrupt)+len(found.gaps) > 0 {
		if f, err = f.again(); err == nil {
			if from, is := c.journals.firstOffsetOf(f); is {
				f.durable, f.isJournaled = min(f.durable, from), true // a crash may tear the rest
			}
			c.total += f.size
			found, err = checkFile(f, c.advance)
		}
	}
	if c.note(err); err == nil {
		c.report.Files++
		c.report.Bytes += found.size
		c.report.Corrupt = append(c.report.Corrupt, found.corrupt...)
		if f.isJournaled && len(found.corrupt) > 0 {
			c.report.Journaled = append(c.report.Journaled, f.path)
		}
		c.report.lost = append(c.report.lost, found.lost...)
		c.noteMissing(f, found)
	}
}

func (c *checker) advance(n int) {
	c.read += int64(n)
	c.progress(c.read, max(c.read, c.total))
}
