package takeover

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/datadir"
)

// keyMigrationState is the type of Kafka's ZkMigrationStateRecord. Its only field is the state.
const keyMigrationState = 21

// facts is the little of a node's metadata that Check needs, as of the end of its log. It runs at
// every start, so it decodes only a few types of records and builds no image of the partitions.
type facts struct {
	topics    map[[16]byte]string
	tiered    map[string]bool // by topic name
	features  *metadata.Image // has nothing else
	migration byte
	minISR    int64 // the cluster's dynamic default; 0 if there is none
}

// readFacts reads the newest snapshot in a metadata directory and the log after it.
func readFacts(dir string) *facts {
	f := &facts{topics: map[[16]byte]string{}, tiered: map[string]bool{}, features: metadata.NewImage()}
	entries, _ := os.ReadDir(dir) // sorted by name, and so by offset
	var r datadir.Reader
	defer r.Close()
	from := int64(0)
	for i := len(entries) - 1; i >= 0; i-- {
		id, ok := raft.ParseSnapshotName(entries[i].Name())
		if ok && f.readSnapshot(&r, filepath.Join(dir, entries[i].Name())) {
			from = id.EndOffset
			break
		}
	}
	var segments []string
	for _, e := range entries {
		name, isLog := strings.CutSuffix(e.Name(), ".log")
		base, err := strconv.ParseInt(name, 10, 64)
		if !isLog || err != nil {
			continue
		}
		if base <= from {
			segments = segments[:0] // the earlier ones are all in the snapshot
		}
		segments = append(segments, filepath.Join(dir, e.Name()))
	}
	for _, path := range segments {
		segment, _ := r.Read(path)
		f.readBatches(segment, from)
	}
	return f
}

// readSnapshot reports whether the file is a whole snapshot.
func (f *facts) readSnapshot(r *datadir.Reader, path string) bool {
	b, err := r.Read(path)
	if err != nil {
		return false
	}
	records, err := raft.ParseSnapshot(b)
	if err != nil {
		return false
	}
	for _, raw := range records {
		f.apply(raw)
	}
	return true
}

// readBatches applies a segment's records from an offset on. It skips corrupt batches.
func (f *facts) readBatches(segment []byte, from int64) {
	var scratch record.Scratch
	for len(segment) > 0 {
		b, rest, err := record.Parse(segment)
		if err != nil {
			return
		}
		segment = rest
		if b.NextOffset() > from && !b.IsControl() && b.CheckCRC() {
			_ = b.Each(&scratch, func(r record.Record) error {
				f.apply(r.Value)
				return nil
			})
		}
	}
}

func (f *facts) apply(raw []byte) {
	switch key, _, _ := metadata.KeyAndVersion(raw); key {
	case metadata.KeyTopic, metadata.KeyRemoveTopic, metadata.KeyConfig, metadata.KeyFeatureLevel:
	case keyMigrationState:
		if len(raw) > 3 { // frame, type and version take a byte each
			f.migration = raw[3]
		}
		return
	default:
		return
	}
	r, _ := metadata.Unmarshal(raw) // the start refuses a record that cannot be decoded
	switch r := r.(type) {
	case *metadata.TopicRecord:
		f.topics[r.TopicID] = r.Name
	case *metadata.RemoveTopicRecord:
		delete(f.tiered, f.topics[r.TopicID])
		delete(f.topics, r.TopicID)
	case *metadata.ConfigRecord:
		if r.ResourceType == metadata.ResourceTopic && r.Name == "remote.storage.enable" {
			f.tiered[r.ResourceName] = r.Value != nil && strings.EqualFold(strings.TrimSpace(*r.Value), "true")
		}
		if r.ResourceType == metadata.ResourceBroker && r.ResourceName == "" && r.Name == keyMinISR {
			if f.minISR = 0; r.Value != nil { // the controller has validated the value
				f.minISR, _ = strconv.ParseInt(strings.TrimSpace(*r.Value), 10, 32)
			}
		}
	case *metadata.FeatureLevelRecord:
		_ = f.features.Apply(r) // a feature level is never inconsistent
	}
}
