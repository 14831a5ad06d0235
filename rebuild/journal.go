package rebuild

import (
	"path"
	"path/filepath"

	"github.com/lockstep/lockstep/core/record"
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
// journal was written stays as it is: a power loss takes no older bytes.
func (j journal) replayed(segment string, content []byte, epochs []storage.EpochEntry) []byte {
	all := j[segment]
	if len(all) == 0 || all[0].pos > int64(len(content)) || isRewritten(content, all, epochs) {
		return content
	}
	for _, w := range all {
		if lacks := w.pos + int64(len(w.bytes)) - int64(len(content)); lacks > 0 {
			content = append(content, make([]byte, lacks)...)
		}
		copy(content[w.pos:], w.bytes)
	}
	return content
}

// isRewritten tells other records from corruption as a broker does: by the batches that have the
// first and the last byte that is neither the journal's nor a zero.
func isRewritten(content []byte, all []journaled, epochs []storage.EpochEntry) bool {
	first, last, entry := int64(-1), int64(-1), journaled{}
	for _, w := range all {
		for pos := w.pos; pos < min(w.pos+int64(len(w.bytes)), int64(len(content))); pos++ {
			if b := content[pos]; b == 0 || b == w.bytes[pos-w.pos] {
				continue
			}
			if last = pos; first < 0 {
				first, entry = pos, w
			}
		}
	}
	if first < 0 {
		return false
	}
	b, at, from := validBatchAt(content, first)
	if b == nil {
		return false
	}
	if at < entry.pos || !storage.IsCorruptCopy(b, entry.bytes[at-entry.pos:], from, epochs) {
		return true
	}
	b, lastAt, _ := validBatchAt(content, last)
	return b != nil && lastAt != at
}

// validBatchAt returns the batch that has a position, where it begins, and the offset at which the
// batch before it ends. It returns nil for a corrupt batch.
func validBatchAt(content []byte, pos int64) (_ record.Batch, at, from int64) {
	for {
		b, _, err := record.Parse(content[at:])
		switch {
		case err != nil:
			return nil, 0, 0
		case at+int64(len(b)) <= pos:
			at, from = at+int64(len(b)), b.NextOffset()
		case b.CheckCRC():
			return b, at, from
		default:
			return nil, 0, 0
		}
	}
}
