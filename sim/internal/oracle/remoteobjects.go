package oracle

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
)

// ObjectKey is the key of an object of a remote segment: DIR/START-ID.SUFFIX in both layouts.
type ObjectKey struct {
	Dir    string // ends in a slash
	Start  int64
	ID     [16]byte
	Suffix string // without the dot
}

// FormatID prints a UUID as Kafka does.
func FormatID(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// ParseObjectKey returns false for a key that belongs to no segment.
func ParseObjectKey(key string) (k ObjectKey, ok bool) {
	dir, file := path.Split(key)
	name, suffix, _ := strings.Cut(file, ".")
	digits, encoded, _ := strings.Cut(name, "-")
	start, err := strconv.ParseInt(digits, 10, 64)
	id, _ := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || len(digits) != 20 || len(id) != len(k.ID) || suffix == "" {
		return k, false
	}
	return ObjectKey{dir, start, [16]byte(id), suffix}, true
}

// IsMarker reports whether an object is the marker of a cluster.
func IsMarker(key string, content []byte) bool {
	_, id, found := strings.Cut(path.Base(key), "lockstep-cluster-")
	return found && string(content) == "cluster.id="+id+"\n"
}

// IsClaim reports whether an object is the claim of a broker process.
func IsClaim(key string) bool {
	return strings.Contains(key, "lockstep-cluster-") && strings.Contains(key, ".claims/")
}

// IsOf reports whether the key lies in a partition's directory, in the layout of Kafka's
// LocalTieredStorage or in that of Aiven's plugin.
func (k ObjectKey) IsOf(topic string, topicID [16]byte, partition int32) bool {
	id, index := FormatID(topicID), strconv.Itoa(int(partition))
	return strings.HasSuffix(k.Dir, "kafka-tiered-storage/"+topic+"-"+index+"-"+id+"/") ||
		strings.HasSuffix(k.Dir, topic+"-"+id+"/"+index+"/")
}

// RemoteFiles are the files of a remote segment. Only Transactions may be missing.
type RemoteFiles struct {
	Log, Offsets, Times, Transactions, Producers, Epochs []byte
}

// ReadRemoteFiles finds the files among the objects of one segment, which are given by suffix.
func ReadRemoteFiles(objects map[string][]byte) (f RemoteFiles, err error) {
	get := func(suffix string) []byte {
		content, exists := objects[suffix]
		if !exists && err == nil {
			err = fmt.Errorf("has no .%s object", suffix)
		}
		return content
	}
	f.Log = get("log")
	_, hasIndexes := objects["indexes"]
	if _, hasManifest := objects["rsm-manifest"]; hasIndexes || hasManifest {
		if indexes, manifest := get("indexes"), get("rsm-manifest"); err == nil {
			err = f.splitIndexes(indexes, manifest)
		}
		return f, err
	}
	f.Offsets, f.Times, f.Transactions = get("index"), get("timeindex"), objects["txnindex"]
	f.Producers, f.Epochs = get("snapshot"), get("leader_epoch_checkpoint")
	return f, err
}

// splitIndexes takes the files out of the .indexes object of Aiven's layout.
func (f *RemoteFiles) splitIndexes(indexes, manifest []byte) (err error) {
	type part struct{ Position, Size int }
	var m struct {
		ChunkIndex     struct{ OriginalFileSize int }
		SegmentIndexes struct{ Offset, Timestamp, ProducerSnapshot, LeaderEpoch, Transaction part }
	}
	if err := json.Unmarshal(manifest, &m); err != nil {
		return fmt.Errorf("has a malformed manifest: %w", err)
	}
	if size := m.ChunkIndex.OriginalFileSize; size != len(f.Log) {
		return fmt.Errorf("has %d bytes, but %d in its manifest", len(f.Log), size)
	}
	cut := func(p part) []byte {
		if p.Position < 0 || p.Size < 0 || p.Position+p.Size > len(indexes) {
			err = errors.New("has a manifest that points beyond its .indexes object")
			return nil
		}
		return indexes[p.Position : p.Position+p.Size]
	}
	x := &m.SegmentIndexes
	f.Offsets, f.Times, f.Transactions = cut(x.Offset), cut(x.Timestamp), cut(x.Transaction)
	f.Producers, f.Epochs = cut(x.ProducerSnapshot), cut(x.LeaderEpoch)
	return err
}
