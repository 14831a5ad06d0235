package raft

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// ErrMetadataLost is the error of an only voter whose metadata log lacks committed records: the
// cluster would go on without them.
var ErrMetadataLost = errors.New("raft: committed metadata is missing")

// committedFile is in the log directory's root, where it is still there when the metadata log's own directory is lost.
const committedFile = "metadata-committed-offset"

// CommittedFile is the file that must be moved or copied together with MetadataDir.
const CommittedFile = committedFile

const (
	committedInterval = time.Second // between syncs of the file
	committedUnknown  = -1          // there is no file: the log is of an older release, or Kafka's, or new
)

// committedMark remembers an offset below which this controller had all records, synced and committed, so that a log with less than that is
// known for what it is: damaged, or lost. A committed record is never truncated.
//
// Counter-example without it: one bit flips in the metadata log of a node that is down. Recovery takes the log for one that a crash has
// torn and cuts it there, and the node goes on as the only controller of a cluster that has hardly a topic.
type committedMark struct {
	n         *Node
	offset    int64   // what the file says or, while isWriting, is about to
	voters    []int32 // by the file that was found, when the log had all up to offset
	isKept    bool    // only a controller has promised anything
	file      disk.File
	isWriting bool
	isUnsaved bool // it is to be synced soon
	isOpen    bool // the file has been compared with the log
	// known is the end of a record in this log that a leader has reported as committed. Brokers keep
	// it, too. offset cannot take its place: that may cover an uncommitted tail that Kafka left.
	known    SnapshotID
	identity []byte // see identityLine
}

// readCommitted finds out what the file says of a directory.
func (o *opening) readCommitted() {
	storage.ReadFile(o.env.Disk, committedFile, func(b []byte, err error) {
		switch {
		case errors.Is(err, disk.ErrNotExist), errors.Is(err, disk.ErrIO):
			o.committed, err = committedUnknown, nil
		case err == nil:
			o.committed, o.votersThen = parseCommitted(b, o.cfg.DirectoryID)
			o.known = parseKnown(b, o.cfg.DirectoryID)
		}
		o.check(o.openLog)(err)
	})
}

// compare judges the log that was found by what is known to have been in it.
func (o *opening) compare(n *Node) {
	c, end := &n.committed, n.promised().EndOffset
	c.voters, c.isOpen = o.votersThen, true
	if held := min(o.known.EndOffset, end); held > 0 && n.epochBefore(held) == o.known.Epoch {
		c.known = SnapshotID{held, o.known.Epoch}
	}
	if c.isKept = o.cfg.CanBecomeVoter; !c.isKept {
		o.done(n, nil)
		return
	}
	then := func() {
		if end >= c.offset {
			o.done(n, nil)
			return
		}
		isAlone := n.isOnlyVoter() && !hasOtherVoters(&o.cfg, o.votersThen)
		if isAlone || slices.Equal(o.votersThen, []int32{o.cfg.NodeID}) {
			o.done(nil, errMissing(end, c.offset))
			return
		}
		n.election.memory = forgotten
		o.done(n, nil)
	}
	if c.offset = o.committed; c.offset != committedUnknown {
		then()
		return
	}
	c.offset = end + n.Log().RecordsSetAside()
	storage.WriteFileAtomic(o.env.Disk, committedFile, c.content(), o.check(then))
}

func errMissing(end, committed int64) error {
	return fmt.Errorf("%w: the log in %s ends at offset %d, and had at least %d. There is no "+
		"other voter to fetch the rest from. Restore that directory from a backup; or "+
		"remove the file %s next to it to continue without the rest: logs of partitions "+
		"that are then unknown are set aside",
		ErrMetadataLost, metadataDir, end, committed, committedFile)
}

// isShort reports whether a log that ends there lacks what was committed.
func (c *committedMark) isShort(end int64) bool { return c.isKept && end < c.offset }

// advance writes down what is committed by now. A process that is killed leaves all of that behind, a power loss what was synced: the file
// is synced once in a while only, as what an older one says is true as well.
func (c *committedMark) advance() {
	if !c.isOpen || c.isWriting || c.n.gone || !c.catchUp() {
		return
	}
	c.write(func(err error) {
		if c.isFailed(err) {
			return
		}
		c.syncSoon()
		c.advance()
	})
}

// catchUp moves the mark to what is committed by now, and reports whether it moved.
func (c *committedMark) catchUp() bool {
	end := c.n.hw
	if c.isKept {
		end = min(end, c.n.synced)
		c.offset = max(c.offset, end)
	}
	if end <= c.known.EndOffset {
		return false
	}
	c.known = c.n.SnapshotIDAt(end)
	return true
}

// isFailed stops a node that cannot write the file: its disk is in an unknown state.
func (c *committedMark) isFailed(err error) bool {
	if err != nil {
		c.n.step(func() { c.n.fail(err) })
	}
	return err != nil
}

// electorate returns the other voters of the time when the log, which is short now, was whole. What
// is left of the log may name older voters, or none. The result is nil if neither the file nor the
// log names any.
func (c *committedMark) electorate() (others []int32) {
	all := c.voters
	if all == nil {
		all = voterIDs(c.n.voters)
	}
	return slices.DeleteFunc(slices.Clone(all), func(id int32) bool { return id == c.n.cfg.NodeID })
}

func (c *committedMark) syncSoon() {
	if c.isUnsaved {
		return
	}
	c.isUnsaved = true
	c.n.env.Loop.AfterFunc(committedInterval, func() {
		if c.isUnsaved = false; !c.n.gone {
			c.sync(func(err error) { c.isFailed(err) })
		}
	})
}

// close writes it down for the last time.
func (c *committedMark) close(done func()) {
	if !c.isOpen || c.n.failure != nil {
		done()
		return
	}
	c.catchUp()
	end := func(error) {
		if c.file != nil {
			c.file.Close()
		}
		done()
	}
	c.write(func(err error) {
		if err != nil {
			end(err)
			return
		}
		c.sync(end)
	})
}

// sync leaves a file that was removed to the next write.
func (c *committedMark) sync(done func(error)) {
	if c.file == nil {
		done(nil)
		return
	}
	c.file.Sync(func(err error) {
		if errors.Is(err, disk.ErrRemoved) {
			err = nil
		}
		done(err)
	})
}

// write replaces the file's content, which never gets shorter. It creates a file again that
// another process has removed.
func (c *committedMark) write(done func(error)) {
	c.isWriting = true
	b := c.content()
	write := func() {
		f := c.file
		f.WriteAt([][]byte{b}, 0, func(err error) {
			if errors.Is(err, disk.ErrRemoved) {
				if c.file == f {
					c.file = nil
					f.Close()
				}
				c.write(done)
				return
			}
			c.isWriting = false
			done(err)
		})
	}
	if c.file != nil {
		write()
		return
	}
	c.n.env.Disk.Open(committedFile, func(f disk.File, _ int64, err error) {
		if err != nil {
			c.isWriting = false
			done(err)
			return
		}
		c.file = f
		write()
	})
}

// committedSize is that of the file with up to some 40 voters, so that nothing of an older one is behind what is written.
const committedSize = 256

// content names the directory, so that a file which outlives its metadata log says nothing of the next one, and the offset twice: a write
// that a crash has torn is none. The voters are between them, as a log that is damaged may have lost those, too.
func (c *committedMark) content() []byte {
	voters := c.voters
	if !c.isShort(c.n.synced) {
		voters = voterIDs(c.n.history.votersBefore(c.offset))
	}
	dir := c.n.cfg.DirectoryID
	b := appendMark(make([]byte, 0, committedSize*2), dir, c.offset, 1, voters...)
	b = append(b, spaces[min(len(b), len(spaces)):]...)
	return append(appendKnown(append(b, '\n'), dir, c.known), c.identityLine()...)
}

var spaces = strings.Repeat(" ", committedSize-1)

// appendKnown appends the file's second line, which older releases neither read nor overwrite.
func appendKnown(dst []byte, dir [16]byte, known SnapshotID) []byte {
	return append(appendMark(dst, dir, known.EndOffset, 10, known.Epoch), '\n')
}

// appendMark appends what parseCommitted reads. Each id has at least width digits.
func appendMark(dst []byte, dir [16]byte, offset int64, width int, ids ...int32) []byte {
	dst = append(base64.RawURLEncoding.AppendEncode(dst, dir[:]), ' ')
	dst = append(appendPadded(dst, offset, 19), ' ')
	for _, id := range ids {
		dst = append(appendPadded(dst, int64(id), width), ',')
	}
	if len(ids) == 0 {
		dst = append(dst, "-,"...)
	}
	return appendPadded(append(dst[:len(dst)-1], ' '), offset, 19)
}

// appendPadded appends a number that is not negative, with leading zeros. fmt is too slow for
// each commit.
func appendPadded(dst []byte, number int64, width int) []byte {
	digits := strconv.AppendInt(make([]byte, 0, 19), number, 10)
	return append(append(dst, "0000000000000000000"[:max(0, width-len(digits))]...), digits...)
}

// parseKnown reads the file's second line. It returns zero if that is absent, torn, or of another
// directory.
func parseKnown(b []byte, dir [16]byte) SnapshotID {
	_, line, _ := strings.Cut(string(b), "\n")
	offset, epoch := parseCommitted([]byte(line), dir) // the epoch stands in the voters' place
	if len(epoch) != 1 {
		return SnapshotID{}
	}
	return SnapshotID{offset, epoch[0]}
}

// parseIDs reads ids with commas between them, or a dash for none.
func parseIDs(s string) (ids []int32, err error) {
	if s == "-" {
		return nil, nil
	}
	for f := range strings.SplitSeq(s, ",") {
		id, err := strconv.ParseInt(f, 10, 32)
		if err != nil {
			return nil, err
		}
		ids = append(ids, int32(id))
	}
	return ids, nil
}

// parseCommitted returns the offset in a file, and the ids of the voters; 0 if the file says
// nothing of the directory.
func parseCommitted(b []byte, dir [16]byte) (offset int64, voters []int32) {
	line, _, isWhole := strings.Cut(string(b), "\n")
	f := strings.Fields(line)
	if !isWhole || len(f) != 4 || f[0] != base64.RawURLEncoding.EncodeToString(dir[:]) || f[1] != f[3] {
		return 0, nil
	}
	offset, err := strconv.ParseInt(f[1], 10, 64)
	voters, badIDs := parseIDs(f[2])
	if err != nil || badIDs != nil || offset < 0 {
		return 0, nil
	}
	return offset, voters
}
