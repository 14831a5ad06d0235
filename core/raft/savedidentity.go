package raft

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"hash/crc32"

	"github.com/lockstep/lockstep/core/storage"
)

// The third line of committedFile repeats the ids in meta.properties, so that the node can write
// that file again. Older releases neither read nor overwrite the line.

// identityLine is empty while the directory may stand in for a volume that is not mounted, and
// until a leader has reported a committed record: the cluster id may be wrong before that.
func (c *committedMark) identityLine() []byte {
	cfg := &c.n.cfg
	if c.identity == nil && c.known.EndOffset > 0 && cfg.IsOwnDirectory != nil &&
		cfg.IsOwnDirectory() {
		c.identity = marshalIdentity(cfg.DirectoryID, cfg.NodeID, cfg.ClusterID)
	}
	return c.identity
}

// marshalIdentity puts the cluster id last, because it may be any text. The checksum covers the
// directory id, which the first line has: a release that formats the directory again changes that.
func marshalIdentity(dir [16]byte, node int32, cluster string) []byte {
	sum := crc32.ChecksumIEEE(fmt.Appendf(dir[:], "%d %s", node, cluster))
	return fmt.Appendf(nil, "%08x %d %s\n", sum, node, cluster)
}

// SavedIdentity returns the meta.properties that the content of CommittedFile has saved. It returns
// false if there is none, or if it is corrupt or another node's. The result holds only for a
// directory that still has its metadata log.
func SavedIdentity(committed []byte, node int32) (m storage.MetaProperties, ok bool) {
	lines := bytes.SplitAfterN(committed, []byte("\n"), 4)
	if len(lines) < 4 {
		return m, false
	}
	text, _, _ := bytes.Cut(lines[0], []byte(" "))
	dir, err := base64.RawURLEncoding.AppendDecode(nil, text)
	fields := bytes.SplitN(bytes.TrimSuffix(lines[2], []byte("\n")), []byte(" "), 3)
	if err != nil || len(dir) != len(m.DirectoryID) || len(fields) < 3 {
		return m, false
	}
	id, cluster := [16]byte(dir), string(fields[2])
	if !bytes.Equal(lines[2], marshalIdentity(id, node, cluster)) {
		return m, false
	}
	return storage.MetaProperties{Version: 1, ClusterID: cluster, NodeID: node, DirectoryID: id}, true
}
