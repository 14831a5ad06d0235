// Package standby keeps a copy of a running cluster in the log directories of nodes that do not run
// as brokers yet, and promotes it to a new cluster without copying it again.
//
// Package backup reads the source and finds the cuts. This package stores the logs as a broker
// does, lets the nodes agree on a cut (agree.go), and never changes a record that a kept cut needs.
// It is deterministic and reaches the world only through package seam and Peers.
package standby

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// Node is one node of a standby.
type Node struct {
	Host   seam.Host
	Config *config.Config
	// Dirs has a directory for each path of backup.LogDirPaths, in that order.
	Dirs   []seam.Dir
	Peers  Peers
	Memory env.Memory
}

// Peers reads what the followers of other nodes have published. Jobs of Parallel may call it.
type Peers interface {
	Status(of Member) (*Status, error)
	Cut(of Member, id int64) (*backup.Cut, error)
}

// Member is a node as the others know it.
type Member struct {
	ID       int32  `json:"id"`
	Address  string `json:"address,omitempty"` // for Peers
	IsBroker bool   `json:"broker"`
}

// Layout is all nodes of a standby, sorted by id. At least one is a broker.
type Layout []Member

// mostReplicas is the replication factor of a standby with enough brokers.
const mostReplicas = 3

// Brokers returns the ids of the brokers.
func (l Layout) Brokers() (ids []int32) {
	for _, m := range l {
		if m.IsBroker {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Lead is the node that finds the cuts: the first broker.
func (l Layout) Lead() Member {
	return l[slices.IndexFunc(l, func(m Member) bool { return m.IsBroker })]
}

func (l Layout) without(ids ...int32) Layout {
	isListed := func(m Member) bool { return slices.Contains(ids, m.ID) }
	return slices.DeleteFunc(slices.Clone(l), isListed)
}

// Check fails unless the layout has the node in its role.
func (l Layout) Check(cfg *config.Config) error {
	i := slices.IndexFunc(l, func(m Member) bool { return m.ID == cfg.NodeID })
	switch {
	case i < 0:
		return fmt.Errorf("--nodes does not list this node, %d", cfg.NodeID)
	case l[i].IsBroker && !cfg.Broker:
		return fmt.Errorf("node %d is only a controller: list the brokers with --brokers", cfg.NodeID)
	case !l[i].IsBroker && cfg.Broker:
		return fmt.Errorf("--brokers lists %v, but not this broker, %d", l.Brokers(), cfg.NodeID)
	case l.Brokers() == nil:
		return fmt.Errorf("a standby needs a broker, and --brokers lists none of --nodes")
	}
	for _, voter := range cfg.Voters {
		if len(l.without(voter.ID)) == len(l) {
			return fmt.Errorf("controller.quorum.voters lists node %d, and --nodes does not", voter.ID)
		}
	}
	return nil
}

// placement has the brokers of a layout.
type placement []int32

// replicas depends on nothing but the partition, so that all nodes agree without an exchange.
// Standbys on disk rely on it: it must not change.
func (brokers placement) replicas(p event.Partition, topicID [16]byte) (ids []int32) {
	h := fnv.New32a()
	h.Write(topicID[:])
	first := int(binary.BigEndian.Uint16(h.Sum(nil))) + int(p.Index)
	for i := range min(len(brokers), mostReplicas) {
		ids = append(ids, brokers[(first+i)%len(brokers)])
	}
	return ids
}

// logDirs are those of log.dirs.
func (n *Node) logDirs() (indexes []int) {
	all := backup.LogDirPaths(n.Config)
	for _, path := range n.Config.LogDirs {
		indexes = append(indexes, slices.Index(all, path))
	}
	return indexes
}

// adoptOptions lack what only the operator of a promotion knows.
func (n *Node) adoptOptions(id *Identity, c *backup.Cut, s *backup.Settings) backup.AdoptOptions {
	brokers := id.Layout.Brokers()
	return backup.AdoptOptions{
		RestoreOptions: backup.RestoreOptions{Config: n.Config, LogDirs: n.Dirs, Brokers: brokers},
		Source:         id.Source, Cut: c, Settings: s, Replicas: placement(brokers).replicas,
	}
}
