package rebuild

import (
	"path"
	"path/filepath"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/datadir"
)

// journal has the appends that a start would replay, by the name of their segment.
type journal map[string][]journaled

type journaled struct {
	pos   int64
	bytes []byte
}

// readJournal takes the files of a log directory.
func readJournal(r *datadir.Reader, root string, files []datadir.File) (journal, error) {
	j := journal{}
	for _, f := range files {
		if path.Dir(f.Name) != storage.JournalDir {
			continue
		}
		content, err := r.Read(filepath.Join(root, f.Name))
		if err != nil {
			return nil, err
		}
		storage.ParseJournal(path.Base(f.Name), content, func(segment string, pos int64, b []byte) {
			j[segment] = append(j[segment], journaled{pos, b})
		})
	}
	return j, nil
}

// replayed returns a segment's content after the replay. A segment that has changed since the
// journal was written stays as it is: a power loss leaves only zeros, and takes no older bytes.
func (j journal) replayed(segment string, content []byte) []byte {
	for i, w := range j[segment] {
		if i == 0 && w.pos > int64(len(content)) {
			return content
		}
		for k, b := range content[min(w.pos, int64(len(content))):] {
			if k == len(w.bytes) {
				break
			} else if b != 0 && b != w.bytes[k] {
				return content
			}
		}
	}
	for _, w := range j[segment] {
		if lacks := w.pos + int64(len(w.bytes)) - int64(len(content)); lacks > 0 {
			content = append(content, make([]byte, lacks)...)
		}
		copy(content[w.pos:], w.bytes)
	}
	return content
}
