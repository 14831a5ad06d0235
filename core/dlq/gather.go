package dlq

import (
	"errors"
	"math"
	"time"

	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
)

// Bounds of what is read for one batch.
const (
	gatheredBytes   = 1 << 20
	gatheredLetters = 500
)

// part is what was read for a letter.
type part struct {
	letter *pending
	from   int64 // the letter's next offset
	copies bool  // key and value
	// log is batches with all records from readFrom up to readTo. Those between from and readFrom are
	// deleted, or cannot be read.
	log              []byte
	readFrom, readTo int64
	waited           time.Duration // for the remote store, or a repair
}

// gather reads the records of the next letter, and of those behind it while there is room.
func (q *queue) gather(parts []part, room int) {
	most := q.w.env.Buggify.Threshold("dlq/letters", gatheredLetters)
	if len(parts) == min(len(q.letters), most) || room <= 0 {
		q.compose(parts)
		return
	}
	x := q.letters[len(parts)]
	p := part{letter: x, from: x.next, copies: q.copies(x)}
	if n := len(parts); n > 0 && parts[n-1].has(x) {
		p.log, p.readFrom, p.readTo = parts[n-1].log, parts[n-1].readFrom, parts[n-1].readTo
		q.gather(append(parts, p), room)
		return
	}
	q.read(&p, room, func() { q.gather(append(parts, p), room-len(p.log)) })
}

// has reports whether the part's batches have the records of another letter, too.
func (p *part) has(x *pending) bool {
	return p.letter.Source == x.Source && p.readFrom <= x.next && x.Last < p.readTo
}

// read reads what the log has of a part.
func (q *queue) read(p *part, room int, done func()) {
	x := p.letter
	p.readFrom, p.readTo = x.Last+1, x.Last+1
	leads := q.w.needs.Replicas.Partition(x.Source)
	if leads == nil || !leads.IsLeader() || leads.Log().LogStartOffset() > x.Last {
		done()
		return
	}
	from := max(x.next, leads.Log().LogStartOffset())
	onRead := func(s replica.Records, err error) {
		if q.waitsFor(p, err, len(leads.Replicas())) {
			p.waited += firstBackoff
			q.w.remind(x, err)
			q.w.env.Loop.AfterFunc(firstBackoff, func() { q.readAgain(p, room, done) })
			return
		}
		if err != nil {
			done()
			return
		}
		s.Gather(func(b []byte, err error) {
			if err == nil {
				p.log, p.readFrom, p.readTo = b, from, s.NextOffset
			}
			if len(b) == 0 {
				p.readTo = x.Last + 1 // the log ends before
			}
			s.Release()
			done()
		})
	}
	// A new leader may have them above its high watermark, though they were below that of the last one.
	r := storage.ReadRequest{
		Offset: from, MaxBytes: room, UpTo: math.MaxInt64, MinOneBatch: true, Exact: true,
		Verify: true, ForConsumer: true,
	}
	leads.Read(r, false, onRead)
}

func (q *queue) copies(x *pending) bool {
	return q.w.needs.GroupConfig(x.Group, CopyRecord) == "true"
}

// waitsFor reports whether a failed read is repeated. A key and a value are awaited as long as the
// store or another replica may have them. Otherwise the read only shows which offsets have records.
func (q *queue) waitsFor(p *part, err error, replicas int) bool {
	isRemote, isCorrupt := errors.Is(err, replica.ErrNotLoaded), errors.Is(err, storage.ErrCorrupt)
	mayArrive := isRemote || isCorrupt && replicas > 1
	return mayArrive && p.copies || (isRemote || isCorrupt) && p.waited < leastPatience
}

// readAgain repeats a read, or abandons the batch if the letter is no longer for this queue.
func (q *queue) readAgain(p *part, room int, done func()) {
	switch x := p.letter; {
	case !x.IsMine():
		q.busy = false
		q.next()
	case q.isRedirected(x):
		q.postAgain(errRedirected)
	default:
		p.copies = q.copies(x)
		q.read(p, room, done)
	}
}
