package core

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// openLogDirs reads the meta.properties of all log directories and formats those that have none. It refuses a directory of another
// node or cluster, and new ones if the node would have to guess which cluster it is of. One that cannot be read is offline; if it has the metadata log, that is the error.
//
// A directory may be empty because it is new, because its disk was replaced, or because its volume is not mounted. It is formatted as
// one that is new, and says so until the cluster has taken it: a broker does not use it in the place of a directory that it had
// (mayRegister), and a voter takes no part in elections before the others have told it what it may have forgotten (raft's probation).
func (b *Broker) openLogDirs(done func(error)) {
	all := b.dirs
	if !slices.Contains(all, b.metadataDir) {
		all = append([]*storage.LogDir{b.metadataDir}, all...)
	}
	found := make([]Directory, len(all))
	inTurn(len(all), func(i int, next func(error)) {
		found[i] = Directory{Path: all[i].Path, IsMetadata: all[i].Metadata}
		b.readDirectory(all[i], &found[i], next)
	}, func(err error) {
		if err == nil {
			err = CheckDirectories(b.cfg, found)
		}
		if err != nil {
			done(err)
			return
		}
		b.format(all, found, done)
	})
}

// readDirectory finds out what is in a log directory. One that cannot be read is offline, unless it has the metadata log.
func (b *Broker) readDirectory(d *storage.LogDir, found *Directory, next func(error)) {
	b.readIdentity(d, func(m storage.MetaProperties, err error) {
		switch {
		case err == nil:
			found.Meta = m
		case errors.Is(err, disk.ErrNotExist):
		case !d.Metadata && !errors.Is(err, storage.ErrCorrupt):
			d.Break(err)
			next(nil)
			return
		case !errors.Is(err, storage.ErrCorrupt) && !errors.Is(err, disk.ErrIO):
			next(fmt.Errorf("meta.properties in %s: %w", d.Path, err))
			return
		default:
			next(fmt.Errorf("meta.properties: %w. If the file in %s is corrupt, restore it, or remove it "+
				"and run lockstepd format --ignore-formatted --cluster-id ID", err, d.Path))
			return
		}
		raft.HasLog(d.Disk(), func(has bool, err error) {
			if found.HasMetadataLog = has; !d.Metadata {
				err = nil // the storage manager reads this directory next, and takes it offline
			}
			next(err)
		})
	})
}

// readIdentity reads a directory's meta.properties. Next to the metadata log, it writes a lost,
// corrupt or unreadable one again from this node's saved identity. A valid file always wins,
// because the operator may have changed it.
func (b *Broker) readIdentity(d *storage.LogDir, done func(storage.MetaProperties, error)) {
	storage.ReadMetaProperties(d.Disk(), func(m storage.MetaProperties, cause error) {
		isLost := errors.Is(cause, disk.ErrNotExist) || errors.Is(cause, storage.ErrCorrupt) ||
			errors.Is(cause, disk.ErrIO)
		if !isLost || !d.Metadata {
			done(m, cause)
			return
		}
		readSavedIdentity(d.Disk(), b.cfg.NodeID, func(saved storage.MetaProperties, ok bool) {
			if !ok {
				done(m, cause)
				return
			}
			b.env.Event.Emit(&event.Event{
				Kind: event.FileCorrupt, Partition: event.MetadataPartition, Peer: -1, Epoch: -1,
				Offset: -1, Note: fmt.Sprintf("meta.properties in %s: %v", d.Path, cause),
			})
			storage.WriteMetaProperties(d.Disk(), saved, func(err error) { done(saved, err) })
		})
	})
}

// readSavedIdentity finds none without the metadata log: a voter must not keep its directory id
// after it has lost its records.
func readSavedIdentity(d disk.Disk, node int32, done func(m storage.MetaProperties, ok bool)) {
	raft.HasLog(d, func(hasLog bool, err error) {
		if !hasLog || err != nil {
			done(storage.MetaProperties{}, false)
			return
		}
		storage.ReadFile(d, raft.CommittedFile, func(content []byte, _ error) {
			done(raft.SavedIdentity(content, node))
		})
	})
}

// format gives each new directory an identity: that of the cluster which the others have, and an id of its own.
func (b *Broker) format(all []*storage.LogDir, found []Directory, done func(error)) {
	cluster := clusterOf(found)
	var random *rand.Rand
	stream := "format"
	if cluster != "" {
		stream = "format/more" // Format has drawn from the other in this very process, perhaps
	}
	inTurn(len(all), func(i int, next func(error)) {
		d, m := all[i], &found[i].Meta
		if !d.IsOnline() {
			next(nil)
			return
		}
		isNew := m.ClusterID == ""
		if isNew {
			if random == nil {
				random = b.env.Rand(stream)
			}
			*m = newMetaProperties(random, b.cfg)
			if m.IsNew = b.cfg.Broker; cluster != "" {
				m.ClusterID = cluster
			}
		}
		b.found = append(b.found, foundDirectory{d, *m})
		cluster, d.ID = m.ClusterID, m.DirectoryID
		if d.Metadata {
			b.meta = *m
		}
		if !isNew {
			next(nil)
			return
		}
		storage.WriteMetaProperties(d.Disk(), *m, func(err error) {
			if err != nil && !d.Metadata {
				d.Break(err)
				err = nil
			}
			next(err)
		})
	}, done)
}

// inTurn runs a step for 0 to n-1, each after the one before, until one fails.
func inTurn(n int, step func(i int, next func(error)), done func(error)) {
	steps := make([]func(func(error)), n)
	for i := range steps {
		steps[i] = func(next func(error)) { step(i, next) }
	}
	async.InOrder(steps, done)
}

// ErrNotFormatted and ErrFormatted are of a log directory.
var (
	ErrNotFormatted = errors.New("meta.properties: the log directory is not formatted: format it with the cluster's id (lockstepd format)")
	ErrFormatted    = errors.New("meta.properties: the log directory is already formatted")
)

// Formatting is what an operator says of a node's log directories before it first starts (kafka-storage format), or after a disk was replaced.
type Formatting struct {
	ClusterID   string   // empty: that of the node's other directories, or the one that follows from static voters
	DirectoryID [16]byte // of the one with the metadata log; zero: one is drawn
	// Dynamic: the metadata log is to say who votes (kraft.version 1), to begin with Voters. None, as on a node that
	// is to find the others, is no contradiction.
	Dynamic bool
	Voters  []raft.Voter
	// Metadata is what the metadata log is to begin with: finalized features, metadata.version first. nil: what this release has a new cluster run.
	Metadata []metadata.Record
	Purpose  Purpose
}

// Purpose says whether an empty voter may begin a new cluster.
type Purpose int8

const (
	// ForNewCluster lets a majority of empty voters begin a cluster while the other voters are down.
	ForNewCluster Purpose = iota
	// ForAnyCluster is for a disk that may be new or a replacement. The node begins a cluster only if
	// all voters report empty logs.
	ForAnyCluster
	// ForExistingCluster is for a replaced disk or an added node. The node never begins a cluster.
	ForExistingCluster
)

// Format makes the log directories of e ready for their node, and says so that what they had before, if anything, is gone for good.
// Those that are formatted already stay as they are; ErrFormatted if all of them are. done gets what the one with the metadata log says.
func Format(e *env.Env, cfg *config.Config, f Formatting, done func(storage.MetaProperties, error)) {
	w := &formatter{env: e, cfg: cfg, f: f, disks: []disk.Disk{e.Disk}}
	for _, d := range e.Disks {
		if d != e.Disk {
			w.disks = append(w.disks, d)
		}
	}
	w.found = make([]storage.MetaProperties, len(w.disks))
	async.InOrder([]func(func(error)){w.restore, w.read, w.write}, func(err error) { done(w.found[0], err) })
}

// formatter is a Format under way.
type formatter struct {
	env   *env.Env
	cfg   *config.Config
	f     Formatting
	disks []disk.Disk              // that of the metadata log first
	found []storage.MetaProperties // empty: not formatted
}

// restore writes a lost meta.properties again, so that a dynamic voter keeps its vote. It does not
// if the operator names other ids.
func (w *formatter) restore(done func(error)) {
	d := w.disks[0]
	storage.ReadMetaProperties(d, func(_ storage.MetaProperties, err error) {
		if !errors.Is(err, disk.ErrNotExist) {
			done(nil)
			return
		}
		readSavedIdentity(d, w.cfg.NodeID, func(saved storage.MetaProperties, ok bool) {
			isSame := cmp.Or(w.f.ClusterID, saved.ClusterID) == saved.ClusterID &&
				cmp.Or(w.f.DirectoryID, saved.DirectoryID) == saved.DirectoryID
			if !ok || !isSame {
				done(nil)
				return
			}
			storage.WriteMetaProperties(d, saved, done)
		})
	})
}

// read finds out which directories are formatted, and of which cluster.
func (w *formatter) read(done func(error)) {
	formatted := 0
	inTurn(len(w.disks), func(i int, next func(error)) {
		storage.ReadMetaProperties(w.disks[i], func(m storage.MetaProperties, err error) {
			w.found[i] = m
			switch {
			case errors.Is(err, disk.ErrNotExist):
				err = nil
			case err == nil && !m.IsNew:
				formatted++
				err = w.joinCluster(m.ClusterID)
			}
			next(err)
		})
	}, func(err error) {
		if err == nil && formatted == len(w.disks) {
			err = ErrFormatted
		}
		if formatted > 0 && w.f.Purpose == ForNewCluster {
			w.f.Purpose = ForAnyCluster // the node has been formatted before
		}
		done(err)
	})
}

// joinCluster takes the cluster's id from a formatted directory, unless the operator names another.
func (w *formatter) joinCluster(id string) error {
	if w.f.ClusterID != "" && w.f.ClusterID != id {
		return fmt.Errorf("meta.properties: a log directory of this node belongs to cluster %s, not "+
			"%s. If its id is wrong, move that file away and format again", id, w.f.ClusterID)
	}
	w.f.ClusterID = id
	return nil
}

func (w *formatter) write(done func(error)) {
	random := w.env.Rand("format")
	inTurn(len(w.disks), func(i int, next func(error)) {
		if m := &w.found[i]; m.ClusterID != "" && !m.IsNew {
			next(nil)
			return
		}
		m := newMetaProperties(random, w.cfg)
		if w.f.ClusterID != "" {
			m.ClusterID = w.f.ClusterID
		}
		w.f.ClusterID = m.ClusterID
		if i == 0 && w.f.DirectoryID != [16]byte{} {
			m.DirectoryID = w.f.DirectoryID
		}
		w.found[i] = m
		meta := func(next func(error)) { storage.WriteMetaProperties(w.disks[i], m, next) }
		if i == 0 && w.cfg.Controller {
			async.InOrder([]func(func(error)){w.writeQuorum, meta}, next)
			return
		}
		meta(next)
	}, done)
}

// writeQuorum says that the metadata log's directory is meant to be empty, and what the cluster is to begin with if the operator chose that.
func (w *formatter) writeQuorum(done func(error)) {
	bootstrap := func(next func(error)) {
		records := metadata.MarshalAll(w.f.Metadata, metadata.DefaultVersion)
		raft.WriteBootstrapSnapshot(w.env.Disk, raft.Bootstrap{Dynamic: w.f.Dynamic, Voters: w.f.Voters, Records: records}, w.env.Loop.UnixMilli(), next)
	}
	var steps []func(func(error))
	if w.f.Purpose != ForNewCluster { // first: a bootstrap snapshot alone means a new cluster
		steps = append(steps, func(next func(error)) {
			raft.WriteReplaced(w.env.Disk, w.f.Purpose == ForExistingCluster, next)
		})
	}
	if w.f.Dynamic || w.f.Metadata != nil {
		steps = append(steps, bootstrap)
	}
	if w.f.Purpose == ForNewCluster && !w.f.Dynamic {
		steps = append(steps, func(next func(error)) { raft.WriteFormatted(w.env.Disk, next) })
	}
	async.InOrder(steps, done)
}

// newMetaProperties makes up a directory's identity. The nodes of a cluster must agree on its id without talking, so
// it follows from the list of voters where one is configured; a node that is all by itself draws one.
func newMetaProperties(random *rand.Rand, cfg *config.Config) storage.MetaProperties {
	m := storage.MetaProperties{Version: 1, NodeID: cfg.NodeID}
	id := drawID(random)
	if cfg.IsSet("controller.quorum.voters") {
		id = hashVoters(cfg.Voters)
	}
	m.ClusterID = base64.RawURLEncoding.EncodeToString(asUUID(id))
	copy(m.DirectoryID[:], asUUID(drawID(random)))
	return m
}

// drawID draws an id whose text does not begin with a dash, which Kafka's tools take for a flag.
func drawID(random *rand.Rand) (id [16]byte) {
	for {
		binary.BigEndian.PutUint64(id[:8], random.Uint64())
		binary.BigEndian.PutUint64(id[8:], random.Uint64())
		if base64.RawURLEncoding.EncodeToString(id[:])[0] != '-' {
			return id
		}
	}
}

func hashVoters(voters []config.Voter) (id [16]byte) {
	h := fnv.New128a()
	for _, v := range voters {
		fmt.Fprintf(h, "%d@%s,", v.ID, v.Addr())
	}
	h.Sum(id[:0])
	return id
}

// asUUID sets the bits of a random (version 4) UUID.
func asUUID(id [16]byte) []byte {
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	return id[:]
}
