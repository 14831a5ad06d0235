package history

import (
	"fmt"
	"hash/crc32"
	"path/filepath"
)

// The topics.
const (
	Plain     = "plain"
	Compacted = "compacted"
	Tiered    = "tiered"
	Ledger    = "ledger" // has only transactions
	Copies    = "copies" // has a record for each one of Plain, whose ID is its key
	Metadata  = "__cluster_metadata"
)

// The consumers without a group. Each reads all Topics from their start, with read_committed.
const (
	Live  = "live"  // starts with the run
	Late  = "late"  // starts after the upgrade
	Final = "final" // starts after the last write
)

// The groups. Each consumes Plain.
const (
	Classic  = "classic"
	Consumer = "consumer" // uses the protocol of KIP-848
	Copier   = "copier"   // writes Copies, and commits its offsets in transactions
)

// The faults.
const (
	Kill     = "kill"
	Pause    = "pause"
	Drop     = "drop"
	Reject   = "reject"
	Damage   = "damage"
	Upgrade  = "upgrade"
	Rollback = "rollback"

	ZoneCrash   = "zone-crash"   // the nodes of a zone are killed
	ZoneSilence = "zone-silence" // all packets between a zone and the other hosts are dropped
	LinkMTU     = "link-mtu"     // large packets from one node to another are dropped
	LinkLoss    = "link-loss"    // some packets between two nodes are dropped
	LinkSlow    = "link-slow"    // packets between two nodes are dropped above a low rate
	LinkOneWay  = "link-one-way" // all packets from one node to another are dropped
)

// Topics returns the topics that the clients write.
func Topics() []string { return []string{Plain, Compacted, Tiered, Ledger, Copies} }

// Groups returns the groups that have members.
func Groups() []string { return []string{Classic, Consumer, Copier} }

// Faults returns the kinds of fault that each run must have.
func Faults() []string {
	return []string{
		Kill, Pause, Drop, Reject, Damage, Upgrade, Rollback,
		ZoneCrash, ZoneSilence, LinkMTU, LinkLoss, LinkSlow, LinkOneWay,
	}
}

// Partition names a partition.
type Partition struct {
	Topic string `json:",omitempty"`
	Index int32  `json:",omitempty"`
}

// Name returns TOPIC-INDEX, which is also the name of the partition's directory.
func (p Partition) Name() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// DataDir returns the directory with all log directories and the object store of the run in dir.
func DataDir(dir string) string { return filepath.Join(dir, "data") }

// LogDir returns a node's log directory.
func LogDir(dir string, node int32) string {
	return filepath.Join(DataDir(dir), fmt.Sprint("node-", node))
}

// StoreDir returns the object store.
func StoreDir(dir string) string { return filepath.Join(DataDir(dir), "store") }

// Sum returns a checksum of a record's content. A tombstone differs from an empty value.
func Sum(key, value []byte, timestampMs int64) uint32 {
	content := fmt.Appendf(nil, "%d %t %q %s", timestampMs, value == nil, key, value)
	return crc32.ChecksumIEEE(content)
}
