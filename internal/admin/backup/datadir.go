package backup

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// cleanEpoch is the broker epoch that all brokers have in a metadata log made here, and in their marks of a clean shutdown: to the
// controller they are brokers that were shut down one by one, with nothing lost.
const cleanEpoch = 1

// maxMetadata is the most that the first controller writes in one piece.
const maxMetadata = raft.MaxBatchBytes - 1<<10

// bootstrapName is the file with the records that a metadata log begins with.
var bootstrapName = path.Join(raft.MetadataDir, fmt.Sprintf("%020d-%010d.checkpoint", 0, 0))

// makeDataDir makes the backup's directory that of a node which is alone, number 1, as Kafka's formats have it. So it can be looked into
// with Kafka's tools, or served as it is.
func (b *backup) makeDataDir(m *Manifest, records []metadata.Record) error {
	if err := writeCheckpoints(b.o.Dir, m.Topics); err != nil {
		return err
	}
	cfg, _, err := config.Parse([]config.Property{{Key: "node.id", Value: "1"}})
	if err != nil {
		return err
	}
	if err := settle(b.o.Host, []seam.Dir{b.o.Dir}, m.Topics); err != nil {
		return err
	}
	n := newNodes(m, []int32{1}, nil)
	f := core.Formatting{ClusterID: m.Cluster, DirectoryID: n.dirs[1], Metadata: append(records, n.records(m.Topics, versionOf(records))...)}
	if err := format(b.o.Host, []seam.Dir{b.o.Dir}, cfg, f); err != nil {
		return err
	}
	return m.noteFiles(b.o.Dir)
}

// noteFiles adds what belongs to the logs besides their records, and the metadata, to the manifest.
func (m *Manifest) noteFiles(dir seam.Dir) (err error) {
	if m.Metadata, err = sumFile(dir, ".", bootstrapName); err != nil {
		return err
	}
	for i := range m.Topics {
		t := &m.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			logDir := fmt.Sprintf("%s-%d", t.Name, p.Index)
			names, err := dir.List(logDir)
			if err != nil {
				return err
			}
			isListed := map[string]bool{}
			for _, f := range p.Files {
				isListed[f.Name] = true
			}
			for _, name := range names {
				if isListed[name] {
					continue
				}
				f, err := sumFile(dir, logDir, name)
				if err != nil {
					return err
				}
				p.Files = append(p.Files, f)
			}
		}
	}
	return nil
}

func sumFile(dir seam.Dir, parent, name string) (File, error) {
	f, err := scan(dir, path.Join(parent, name), func([]byte) error { return nil })
	f.Name = name
	return f, err
}

// format is core.Format. It first creates the directory of the metadata log, which holds
// credentials, so that other users cannot read it now or while the node runs.
func format(host seam.Host, dirs []seam.Dir, cfg *config.Config, f core.Formatting) error {
	if err := checkSize(f.Metadata); err != nil {
		return err
	}
	if err := dirs[0].Mkdir(raft.MetadataDir); err != nil {
		return err
	}
	return seam.RunCore(host, dirs, func(e *env.Env, done func(error)) {
		core.Format(e, cfg, f, func(_ storage.MetaProperties, err error) { done(err) })
	})
}

func checkSize(records []metadata.Record) error {
	size := len(bytes.Join(metadata.MarshalAll(records, metadata.DefaultVersion), nil))
	if size > maxMetadata {
		return fmt.Errorf("the cluster's topics and configs take %d bytes of metadata; the "+
			"limit for a new cluster is %d", size, maxMetadata)
	}
	return nil
}

// settle opens the logs in directories as a broker would, and closes them: so they get their indexes and what else belongs to a clean shutdown.
// It makes sure that each has all of its offsets.
func settle(host seam.Host, dirs []seam.Dir, topics []Topic) error {
	return seam.RunCore(host, dirs, func(e *env.Env, done func(error)) {
		var logDirs []*storage.LogDir
		for i, dir := range dirs {
			own := *e
			own.Disk = e.Disks[i]
			logDirs = append(logDirs, storage.NewLogDir(&own, dir.Path(), [16]byte{15: byte(i + 1)}))
		}
		// The segments get no write time, so the default retention counts from the node's start.
		log := storage.DefaultLogConfig()
		log.HasOwnDefaults = true
		cfg := func(event.Partition) storage.LogConfig { return log }
		storage.OpenManager(e, logDirs, cfg, func(logs *storage.Manager, err error) {
			if err == nil {
				err = checkLogs(logs, topics)
			}
			if err != nil {
				done(err)
				return
			}
			logs.SetBrokerEpoch(cleanEpoch)
			logs.Shutdown(done)
		})
	})
}

// checkLogs compares what a broker finds in the logs with what they should have.
func checkLogs(logs *storage.Manager, topics []Topic) (err error) {
	for _, t := range topics {
		for _, p := range t.Partitions {
			at := event.Partition{Topic: t.Name, Index: p.Index}
			l := logs.Get(at)
			switch {
			case l == nil:
				err = errors.Join(err, fmt.Errorf("%s: there is no log", at))
			case l.LogStartOffset() != p.Start || l.LogEndOffset() != p.End:
				err = errors.Join(err, fmt.Errorf("%s: the log has offsets %d to %d, and should have %d to %d", at, l.LogStartOffset(), l.LogEndOffset(), p.Start, p.End))
			}
		}
	}
	return err
}

// readMetadata gives the records that a backup's metadata log begins with, without those about topics and brokers.
func readMetadata(dir seam.Dir, m *Manifest) (records []metadata.Record, err error) {
	content, err := seam.ReadFile(dir, bootstrapName)
	if errors.Is(err, fs.ErrNotExist) || err == nil && crc32.Checksum(content, castagnoli) != m.Metadata.CRC {
		return nil, fmt.Errorf("%s has changed since the backup", path.Join(dir.Path(), bootstrapName))
	}
	if err != nil {
		return nil, err
	}
	raw, err := raft.ParseSnapshot(content)
	if err != nil {
		return nil, err
	}
	for _, b := range raw {
		r, err := metadata.Unmarshal(b)
		if err != nil {
			return nil, err
		}
		switch r.Key() {
		case metadata.KeyTopic, metadata.KeyPartition, metadata.KeyRegisterBroker:
		default:
			records = append(records, r)
		}
	}
	return records, nil
}
