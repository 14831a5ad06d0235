package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/admin/seam"
)

// The files that say what a backup's directory is. A directory with unfinishedFile is not to be restored,
// and may be written anew; one with manifestFile is whole.
const (
	manifestFile   = "backup.json"
	unfinishedFile = "backup.unfinished"
)

// manifestVersion is of the manifest's form.
const manifestVersion = 1

// Manifest lists what is in a backup, and what the files of Kafka's formats do not say: which
// brokers had which replicas.
type Manifest struct {
	Version     int       `json:"version"`
	Cluster     string    `json:"cluster"`
	Taken       time.Time `json:"taken"`       // the moment that it shows, by the backup host's clock
	Credentials bool      `json:"credentials"` // whether users' SCRAM credentials are in it
	Brokers     []int32   `json:"brokers"`
	Topics      []Topic   `json:"topics"`
	Metadata    File      `json:"metadata"` // the records that the metadata log begins with
	Notes       []string  `json:"notes,omitempty"`
	// Settings are the source's values of settingKeys. Backups of earlier releases have none.
	Settings map[string]string `json:"settings,omitempty"`
	// Warnings are what the operator must check before starting a restored node. Only Restore
	// sets them.
	Warnings []string `json:"warnings,omitempty"`
}

// Topic is a topic of a backup.
type Topic struct {
	Name       string      `json:"name"`
	ID         string      `json:"id"` // as Kafka writes it
	Partitions []Partition `json:"partitions"`
	// Retention has the effective values of keptKeys. Backups of earlier releases have none.
	Retention map[string]string `json:"retention,omitempty"`
	// Tiered is remote.storage.enable. The backup's own metadata lacks that config, because its
	// directory has all records and needs no remote store.
	Tiered bool `json:"tiered,omitempty"`
}

// Partition is the log of a partition, whose offsets are Start to End, End excluded.
type Partition struct {
	Index       int32   `json:"partition"`
	Replicas    []int32 `json:"replicas"`
	LeaderEpoch int32   `json:"leaderEpoch"`
	Start       int64   `json:"start"`
	End         int64   `json:"end"`
	Files       []File  `json:"files"`
	// SkippedRemote counts the offsets below Start that Options.SkipRemote has left out.
	SkippedRemote int64 `json:"skippedRemote,omitempty"`
}

// File is one that must not have changed since.
type File struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
	CRC  uint32 `json:"crc32c"`
}

// Size is that of all records, in bytes.
func (m *Manifest) Size() (size int64) {
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			size += p.size()
		}
	}
	return size
}

// addReplicas adds brokers that have replicas, and were away while the backup was made.
func (m *Manifest) addReplicas() {
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			m.Brokers = append(m.Brokers, p.Replicas...)
		}
	}
	slices.Sort(m.Brokers)
	m.Brokers = slices.Compact(m.Brokers)
}

func (p *Partition) size() (size int64) {
	for _, f := range p.Files {
		size += f.Size
	}
	return size
}

// readManifest reads the manifest of a finished backup, and validates it.
func readManifest(dir seam.Dir) (*Manifest, error) {
	switch names, err := seam.OwnNames(dir); {
	case err != nil:
		return nil, err
	case slices.Contains(names, unfinishedFile):
		return nil, fmt.Errorf("%s: the backup there was not finished: run lockstepd backup --out %[1]s again", dir.Path())
	case !slices.Contains(names, manifestFile):
		return nil, fmt.Errorf("%s is not a backup: it has no %s", dir.Path(), manifestFile)
	}
	text, err := seam.ReadFile(dir, manifestFile)
	if err != nil {
		return nil, err
	}
	m := &Manifest{}
	if err = json.Unmarshal(text, m); err == nil && m.Version != manifestVersion {
		return nil, fmt.Errorf("%s: the backup has format version %d, and this release reads "+
			"version %d", dir.Path(), m.Version, manifestVersion)
	}
	if err == nil {
		err = m.validate()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is corrupt: %w. Nothing was restored: use another copy of "+
			"the backup",
			path.Join(dir.Path(), manifestFile), err)
	}
	return m, nil
}

func (m *Manifest) write(dir seam.Dir) error {
	text, err := json.MarshalIndent(m, "", " ")
	if err != nil {
		return err
	}
	return seam.WriteDurably(dir, manifestFile, append(text, '\n'))
}

// checkpoint is the content of one of Kafka's offset checkpoints.
func checkpoint(topics []Topic, offset func(*Partition) int64) []byte {
	var lines []string
	for i := range topics {
		for j := range topics[i].Partitions {
			p := &topics[i].Partitions[j]
			if at := offset(p); at > 0 {
				lines = append(lines, fmt.Sprintf("%s %d %d\n", topics[i].Name, p.Index, at))
			}
		}
	}
	return fmt.Appendf(nil, "0\n%d\n%s", len(lines), strings.Join(lines, ""))
}

// writeCheckpoints says where logs start and end. Without the recovery point a log whose last records were compacted away would
// seem to have lost them.
func writeCheckpoints(dir seam.Dir, topics []Topic) error {
	start, end := func(p *Partition) int64 { return p.Start }, func(p *Partition) int64 { return p.End }
	return errors.Join(
		seam.WriteDurably(dir, "log-start-offset-checkpoint", checkpoint(topics, start)),
		seam.WriteDurably(dir, "recovery-point-offset-checkpoint", checkpoint(topics, end)),
		seam.WriteDurably(dir, "replication-offset-checkpoint", checkpoint(topics, end)))
}
