package cli

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"sync"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
)

// output is where a command prints its answer. It remembers the first write that failed, so that a full disk or a closed
// file is not taken for success.
type output struct {
	to     io.Writer
	failed sync.Once
	err    error
}

// newOutput escapes control characters: clients, students and files choose much of the text.
func newOutput(to io.Writer) *output { return &output{to: safetext.NewWriter(to)} }

// Unwrap returns the writer under o.
func (o *output) Unwrap() io.Writer { return o.to }

// Columns is the width that tables fit into, or 0 for the default.
func (o *output) Columns() int { return terminal.Columns(o) }

// Write implements io.Writer.
func (o *output) Write(b []byte) (int, error) {
	n, err := o.to.Write(b)
	if err != nil {
		o.failed.Do(func() { o.err = err })
	}
	return n, err
}

// checkWritable finds out before a long run whether the files for what comes of it can be written. It
// leaves them as they are; an empty name is none.
func checkWritable(names ...string) error {
	for _, name := range names {
		info, err := os.Stat(name)
		if name == "" || err == nil && !info.Mode().IsRegular() && !info.IsDir() {
			continue // a pipe is opened once
		}
		isNew := errors.Is(err, fs.ErrNotExist)
		f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o644)
		if err != nil {
			return err
		}
		if err := f.Close(); err != nil {
			return err
		}
		if isNew {
			os.Remove(name)
		}
	}
	return nil
}

// writeRecording writes a file that only this user may read, because it has the clients' records.
func writeRecording(name, text string) error {
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
		_ = os.Chmod(name, 0o600) // another user's file keeps the mode that its owner chose
	}
	return os.WriteFile(name, []byte(text), 0o600)
}
