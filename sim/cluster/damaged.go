package cluster

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// crcPosition is where a batch has its checksum.
const crcPosition = 17

// ShowDamage sees to it that a checksum tells of the damage. Two sorts hide from it: the first bytes of a batch, its offset and its
// leader epoch among them, are not covered, so that a broker may set them; and a whole batch may come to lie where another was. Kafka's
// recovery takes both for true, and nothing in the format could tell it better.
func (n *Node) ShowDamage(name string, was []byte) {
	now := n.Disk.Peek(name)
	for pos := 0; pos < len(now); {
		b, _, err := record.Parse(now[pos:])
		if err != nil || !b.CheckCRC() {
			return
		}
		if !bytes.Equal(b, was[pos:pos+len(b)]) {
			n.Disk.CorruptBit(name, int64(pos+crcPosition), 0)
		}
		pos += len(b)
	}
}

// CleanShutdownMark tells a broker that its logs need no recovery.
const CleanShutdownMark = ".kafka_cleanshutdown"

// segmentFile is a partition's last segment.
type segmentFile struct {
	Name      string
	Partition event.Partition
}

// LastSegments are the last segments of the node's partitions that hold anything, by partition; not the metadata's.
func (n *Node) LastSegments() (last []segmentFile) {
	o := &n.Cluster.schedule.Options
	for _, t := range o.TopicPointers() {
		for i := range t.Partitions {
			p := event.Partition{Topic: t.Name, Index: int32(i)}
			f := segmentFile{n.LastSegment(p), p}
			if f.Name != "" && len(n.Disk.Peek(f.Name)) > 0 {
				last = append(last, f)
			}
		}
	}
	return last
}

// IsSegment reports whether a file holds a log's records.
func IsSegment(name string) bool {
	return strings.HasSuffix(name, ".log") && !strings.Contains(name, "/truncated/") &&
		!strings.Contains(name, "/corrupt/") && !strings.Contains(name, "/damaged-")
}

// DiskOfLog is the disk that has a partition's log, or the first one.
func (n *Node) DiskOfLog(p event.Partition, topicID [16]byte) *simdisk.Disk {
	return n.diskWith(topicID, p.String()+"/")
}

// LastSegment is the name of a partition's last segment; empty if it has none.
func (n *Node) LastSegment(p event.Partition) (last string) {
	for _, name := range n.Disk.NamesIn(p.String() + "/") {
		if IsSegment(name) {
			last = name // they are sorted by their offsets
		}
	}
	return last
}

// BatchAt is the base offset of the batch that holds a position of a segment; where there is none, of the last before it.
func BatchAt(segment []byte, at int64) (offset int64) {
	for pos := int64(0); pos <= at; {
		b, _, err := record.Parse(segment[pos:])
		if err != nil {
			return offset
		}
		offset = b.BaseOffset()
		pos += int64(len(b))
	}
	return offset
}

// Flip plans to flip a bit of a batch below an offset, which its checksum tells of.
func (n *Node) Flip(random *rand.Rand, name string, below int64) func() int64 {
	type place struct{ from, to, offset int64 }
	var places []place
	pos := int64(0)
	for rest := n.Disk.Peek(name); len(rest) > 0; {
		b, next, err := record.Parse(rest)
		if err != nil || b.NextOffset() > below {
			break
		}
		places = append(places, place{pos + crcPosition, pos + int64(len(b)), b.BaseOffset()})
		pos, rest = pos+int64(len(b)), next
	}
	if len(places) == 0 {
		return nil
	}
	at := places[random.IntN(len(places))]
	if !IsSegment(name) {
		at.offset = 0 // without its snapshot a log is of no use
	}
	return func() int64 {
		n.Disk.CorruptBit(name, at.from+random.Int64N(at.to-at.from), uint(random.IntN(8)))
		return at.offset
	}
}

// Restore gives a directory of a node that is down the files that it had.
func (n *Node) Restore(dir string, files map[string][]byte) {
	n.Disk.Lose(strings.TrimSuffix(dir, "/"))
	names := make([]string, 0, len(files))
	for name := range files { // order: sorted below
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		if err := n.Disk.Put(name, files[name]); err != nil {
			panic(HarnessError(err.Error()))
		}
	}
}

// OwnLog is a log directory of a node that hosts the partition.
type OwnLog struct {
	Partition event.Partition
	TopicID   [16]byte
	Replicas  []int32
	Dir       simdisk.Dir
}

// OwnLogs are the directories of the logs that a node is to have as far as the newest metadata says. One
// without a record may be made again: the node may have died before it wrote whose it is.
func (n *Node) OwnLogs() (logs []OwnLog) {
	img := n.Cluster.NewestImage()
	if img == nil || len(n.More) > 0 { // a log may move from one directory to another
		return nil
	}
	img.Partitions(func(p *metadata.Partition) bool {
		if dir, ok := n.Disk.Dir(p.Key().String()); ok && p.HasReplica(n.ID) &&
			len(p.Adding)+len(p.Removing) == 0 && n.hasRecords(p.Key()) {
			logs = append(logs, OwnLog{p.Key(), p.TopicID, slices.Clone(p.Replicas), dir})
		}
		return true
	})
	return logs
}

func (n *Node) hasRecords(p event.Partition) bool {
	return slices.ContainsFunc(n.Disk.NamesIn(p.String()+"/"), func(name string) bool {
		return IsSegment(name) && len(n.Disk.Peek(name)) > 0
	})
}

// HasElsewhere reports whether a log of a partition is in a log directory other than the given one.
func (n *Node) HasElsewhere(p event.Partition, except int) bool {
	for i, d := range n.Disks() {
		if i != except && len(d.NamesIn(p.String()+"/")) > 0 {
			return true
		}
	}
	return false
}
