package storage

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/disk"
)

// MetaProperties says whose a log directory is.
type MetaProperties struct {
	Version     int
	ClusterID   string
	NodeID      int32
	DirectoryID [16]byte
	// IsNew is of a directory that a node found empty and formatted by itself, as long as the cluster has not taken it. Kafka passes
	// over the key.
	IsNew bool
	// Siblings are the ids of the node's other log directories, with commas between them, as far as this one was told: so that they
	// are missed. It is no key of Kafka's either.
	Siblings string
}

const (
	// MetaPropertiesFile is in the root of each log directory.
	MetaPropertiesFile = "meta.properties"

	newKey      = "lockstep.new"
	siblingsKey = "lockstep.siblings"
)

// ReadMetaProperties reads meta.properties in the disk's root; disk.ErrNotExist if it is not formatted.
func ReadMetaProperties(d disk.Disk, done func(MetaProperties, error)) {
	ReadFile(d, MetaPropertiesFile, func(b []byte, err error) {
		done(ParseMetaProperties(b, err))
	})
}

// ParseMetaProperties understands a meta.properties that was read, or not.
func ParseMetaProperties(b []byte, err error) (MetaProperties, error) {
	if err != nil {
		return MetaProperties{}, err
	}
	return parseMetaProperties(b)
}

// WriteMetaProperties writes meta.properties, durably.
func WriteMetaProperties(d disk.Disk, m MetaProperties, done func(error)) {
	WriteFileAtomic(d, MetaPropertiesFile, marshalMetaProperties(m), done)
}

// marshalMetaProperties has the keys sorted and, unlike Java's, no comment with the date.
func marshalMetaProperties(m MetaProperties) []byte {
	b := fmt.Appendf(nil, "#\ncluster.id=%s\ndirectory.id=%s\n", m.ClusterID, uuidString(m.DirectoryID))
	if m.IsNew {
		b = append(b, newKey+"=true\n"...)
	}
	if m.Siblings != "" {
		b = fmt.Appendf(b, "%s=%s\n", siblingsKey, m.Siblings)
	}
	return fmt.Appendf(b, "node.id=%d\nversion=%d\n", m.NodeID, m.Version)
}

func parseMetaProperties(b []byte) (m MetaProperties, err error) {
	m.NodeID = -1
	unknown := ""
	for line := range strings.Lines(string(b)) {
		key, value, ok := cutProperty(line)
		if !ok || err != nil {
			continue
		}
		switch key {
		case "version":
			m.Version, err = strconv.Atoi(value)
		case "cluster.id":
			m.ClusterID = value
		case "node.id":
			var id int64
			id, err = strconv.ParseInt(value, 10, 32)
			m.NodeID = int32(id)
		case "directory.id":
			m.DirectoryID, err = parseUUID(value)
		case newKey:
			m.IsNew = value == "true"
		case siblingsKey:
			m.Siblings = value
		default:
			unknown = cmp.Or(key, strings.TrimSpace(line))
		}
	}
	if err == nil && m.Version == 1 && unknown != "" && m.DirectoryID == [16]byte{} {
		err = fmt.Errorf("no directory.id, and the unknown key %.60q", unknown) // old files have neither
	}
	if err == nil && (m.Version != 1 || m.ClusterID == "" || m.NodeID < 0) {
		err = fmt.Errorf("version %d, cluster id %.60q, node id %d", m.Version, m.ClusterID, m.NodeID)
	}
	if err != nil {
		return MetaProperties{}, fmt.Errorf("%w: meta.properties: %w", ErrCorrupt, err)
	}
	return m, nil
}

// JoinIDs is a list of directory ids as Siblings has it.
func JoinIDs(ids [][16]byte) string {
	text := make([]string, len(ids))
	for i, id := range ids {
		text[i] = uuidString(id)
	}
	return strings.Join(text, ",")
}

// SplitIDs reads such a list; what is no id in it is passed over.
func SplitIDs(list string) (ids [][16]byte) {
	for text := range strings.SplitSeq(list, ",") {
		if id, err := parseUUID(text); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// cutProperty splits a line of a Java properties file without escapes in its key; false for comments and blanks.
func cutProperty(line string) (key, value string, ok bool) {
	line = strings.TrimSpace(line)
	if line == "" || line[0] == '#' || line[0] == '!' {
		return "", "", false
	}
	at := strings.IndexAny(line, "=: \t")
	if at < 0 {
		return line, "", true
	}
	value = strings.TrimLeft(strings.TrimLeft(line[at:], " \t"), "=:")
	return line[:at], strings.ReplaceAll(strings.TrimSpace(value), `\`, ""), true
}

// MarshalMetaProperties is the content of a meta.properties, for who prepares a directory before there is a broker.
func MarshalMetaProperties(m MetaProperties) []byte { return marshalMetaProperties(m) }
