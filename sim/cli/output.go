package cli

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// output is where a command prints its answer. It remembers the first write that failed, so that a full disk or a closed
// file is not taken for success.
type output struct {
	to  io.Writer
	err error
}

// Write implements io.Writer.
func (o *output) Write(b []byte) (int, error) {
	n, err := o.to.Write(b)
	if err != nil && o.err == nil {
		o.err = err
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
