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

// replayed returns a segment's content after the replay. The replay skips a segment that has
// changed since the journal was written: a power loss takes no older bytes.
func (j journal) replayed(
	segment string, content []byte, epochs []storage.EpochEntry,
) (_ []byte, isSkipped bool) {
	all := j[segment]
	if len(all) == 0 {
		return content, false
	}
	entries := func(yield func(int64, []byte) bool) {
		for _, w := range all {
			if !yield(w.pos, w.bytes) {
				return
			}
		}
	}
	if all[0].pos > int64(len(content)) || storage.IsRewritten(content, entries, epochs) {
		return content, true
	}
	for _, w := range all {
		if lacks := w.pos + int64(len(w.bytes)) - int64(len(content)); lacks > 0 {
			content = append(content, make([]byte, lacks)...)
		}
		copy(content[w.pos:], w.bytes)
	}
	return content, false
}
