package standby

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// The files of a standby. All but the marker are only in the first directory.
const (
	// MarkerFile has the Identity. It is in each log directory, so that no broker starts there.
	MarkerFile = "standby.json"
	// PromotedFile is the first directory's marker after a promotion.
	PromotedFile = "standby.promoted.json"

	stateFile      = "standby.cuts.json"
	settingsPrefix = "standby.settings."
)

// fileVersion is of the form of all files.
const fileVersion = 1

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errCorrupt = errors.New("is corrupt")
)

// envelope is the form of a file.
type envelope struct {
	Version int             `json:"version"`
	CRC     uint32          `json:"crc32c"` // of the content's bytes
	Content json.RawMessage `json:"content"`
}

func encode(v any) ([]byte, error) {
	content, err := json.Marshal(v)
	return fmt.Appendf(nil, `{"version":%d,"crc32c":%d,"content":%s}`+"\n", fileVersion,
		crc32.Checksum(content, castagnoli), content), err
}

func writeFile(dir seam.Dir, name string, v any) error {
	content, err := encode(v)
	if err != nil {
		return err
	}
	return seam.WriteDurably(dir, name, content)
}

// readFile fails with fs.ErrNotExist or errCorrupt, among others.
func readFile(dir seam.Dir, name string, v any) error {
	text, err := seam.ReadFile(dir, name)
	if err != nil {
		return err
	}
	var e envelope
	err = json.Unmarshal(text, &e)
	isWhole := err == nil && crc32.Checksum(e.Content, castagnoli) == e.CRC
	if isWhole && e.Version != fileVersion {
		return fmt.Errorf("%s has format version %d, and this release reads version %d",
			path.Join(dir.Path(), name), e.Version, fileVersion)
	}
	if !isWhole || json.Unmarshal(e.Content, v) != nil {
		return fmt.Errorf("%s %w", path.Join(dir.Path(), name), errCorrupt)
	}
	return nil
}

// writeSettings returns the name of a file with the settings. The name follows from the content,
// so cuts with equal settings share a file.
func writeSettings(dir seam.Dir, s *backup.Settings, kept []Kept) (name string, err error) {
	content, err := encode(s)
	sum := sha256.Sum256(content)
	name = fmt.Sprintf("%s%x.json", settingsPrefix, sum[:8])
	if err != nil || slices.ContainsFunc(kept, func(k Kept) bool { return k.Settings == name }) {
		return name, err
	}
	return name, seam.WriteDurably(dir, name, content)
}

// removeSettings removes the files of settings that no kept cut has.
func removeSettings(dir seam.Dir, kept []Kept) error {
	names, err := dir.List(".")
	for _, name := range names {
		isKept := slices.ContainsFunc(kept, func(k Kept) bool { return k.Settings == name })
		isOwn := strings.HasPrefix(name, settingsPrefix) && strings.Contains(name, ".json")
		// A topic may have such a name. Its directories end with a partition's number.
		if err == nil && isOwn && !isKept && !strings.Contains(name, "-") {
			err = dir.Remove(name)
		}
	}
	return err
}

// removeFile does nothing if there is no such file.
func removeFile(dir seam.Dir, name string) error {
	if err := dir.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
